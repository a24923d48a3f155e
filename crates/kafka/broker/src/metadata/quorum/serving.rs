//! What a replica answers about its log: followers fetch it, or a snapshot of its beginning, and administrators ask how far each is.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use quorum::{OffsetAndEpoch, Replica};
use sorted::Map;
use wire::kafka::messages::describe_quorum_response::{self, ReplicaState};
use wire::kafka::messages::fetch_response::{
    EpochEndOffset, FetchableTopicResponse, LeaderIdAndEpoch, PartitionData as Fetched, SnapshotId,
};
use wire::kafka::messages::{
    DescribeQuorumResponse, FetchRequest, FetchResponse, FetchSnapshotRequest, FetchSnapshotResponse,
    fetch_snapshot_response,
};
use wire::kafka::{BrokerId, ErrorCode, Request};

use super::journal::{Journal, TOPIC};
use super::snapshot::Snapshot;
use crate::request::{Context, Reply};
use crate::util::topic_name;

/// The most bytes of a snapshot in one answer.
const CHUNK: usize = 1 << 20;

/// What the leader knows of a replica that fetches.
#[derive(Clone, Copy, Debug)]
struct Heard {
    /// Up to where it was told that the log is committed.
    told: i64,
    /// How far its log reached when it last fetched, and where the leader's ended then.
    end: i64,
    leader_end: i64,
    /// When it fetched last, by the leader's wall clock.
    fetched_ms: i64,
    /// When it last had all that the leader had.
    caught_up_ms: i64,
}

impl Default for Heard {
    fn default() -> Heard {
        Heard { told: -1, end: -1, leader_end: i64::MAX, fetched_ms: -1, caught_up_ms: -1 }
    }
}

/// Answers about the log of this replica.
pub struct Serving {
    journal: Rc<Journal>,
    heard: RefCell<Map<i32, Heard>>,
}

impl Serving {
    /// Over this replica.
    pub fn new(journal: Rc<Journal>) -> Serving {
        Serving { journal, heard: RefCell::default() }
    }

    /// Answers what is asked of the log; none for any other request.
    pub async fn handle(&self, context: Context, request: &Request) -> Option<Reply> {
        match request {
            Request::Fetch(request) => self.fetch(context, request).await,
            Request::FetchSnapshot(request) => Some((self.fetch_snapshot(request)?.into(), context.cause)),
            Request::DescribeQuorum(_) => Some((self.describe().into(), context.cause)),
            _ => None,
        }
    }

    /// A replica fetches from `end` on: it has all before.
    fn hear(&self, replica: i32, end: i64) {
        let (now, leader_end) = (self.journal.host.wall(), self.journal.end().offset);
        let mut heard = self.heard.borrow_mut();
        let known = heard.entry(replica).or_default();
        // As in the rest of replication: it was caught up when it had what the leader had at its last fetch.
        if end >= leader_end {
            known.caught_up_ms = now;
        } else if end >= known.leader_end {
            known.caught_up_ms = known.fetched_ms;
        }
        (known.end, known.leader_end, known.fetched_ms) = (end, leader_end, now);
    }

    /// Serves the log. What a replica asks for says how far its own reaches; without news it waits for some.
    async fn fetch(&self, context: Context, request: &FetchRequest) -> Option<Reply> {
        let asked = request.topics.first().filter(|topic| topic.topic.as_str() == TOPIC)?.partitions.first()?;
        let (journal, follower) = (&self.journal, request.replica_id.0);
        let end = OffsetAndEpoch { epoch: asked.last_fetched_epoch, offset: asked.fetch_offset };
        let wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
        let deadline = journal.host.now() + wait;
        let late =
            journal.tell(context.cause, |replica, now| replica.observe_epoch(asked.current_leader_epoch, None, now));
        let mut cause = context.cause;
        let refused = |error: ErrorCode| Fetched::default().with_error_code(error.code());
        let said = if late {
            refused(ErrorCode::FencedLeaderEpoch)
        } else if !journal.ask(Replica::is_leader) {
            refused(ErrorCode::NotLeaderOrFollower)
        } else if let Some(end) = journal.snapshot_for(end) {
            Fetched::default().with_snapshot_id(SnapshotId::default().with_end_offset(end.offset).with_epoch(end.epoch))
        } else if let Some(shared) = journal.diverges(end) {
            let shared = EpochEndOffset::default().with_epoch(shared.epoch).with_end_offset(shared.offset);
            Fetched::default().with_diverging_epoch(shared)
        } else {
            self.hear(follower, end.offset);
            journal.reached(follower, end.offset, context.cause);
            loop {
                let known = self.heard.borrow().get(&follower).map_or(-1, |it| it.told);
                let has_news = journal.end().offset > end.offset || journal.committed() > known;
                let left = deadline - journal.host.now();
                if has_news || left.is_zero() || !journal.ask(Replica::is_leader) {
                    break;
                }
                if journal.host.timeout(left, journal.changed()).await.is_ok() {
                    cause = journal.cause().max(cause);
                }
            }
            match journal.ask(Replica::is_leader) {
                true => Fetched::default().with_records(Some(journal.read(end.offset, i64::MAX))),
                false => refused(ErrorCode::NotLeaderOrFollower),
            }
        };
        let (epoch, leader) = journal.ask(|replica| (replica.epoch(), BrokerId(replica.leader().unwrap_or(-1))));
        let committed = journal.committed();
        if said.error_code == 0 {
            self.heard.borrow_mut().entry(follower).or_default().told = committed;
        }
        let said = said
            .with_high_watermark(committed)
            .with_current_leader(LeaderIdAndEpoch::default().with_leader_id(leader).with_leader_epoch(epoch));
        let topic = FetchableTopicResponse::default().with_topic(topic_name(TOPIC)).with_partitions(vec![said]);
        Some((FetchResponse::default().with_responses(vec![topic]).into(), cause))
    }

    /// A part of the snapshot that the log begins with.
    fn fetch_snapshot(&self, request: &FetchSnapshotRequest) -> Option<FetchSnapshotResponse> {
        let asked = request.topics.first().filter(|topic| topic.name.as_str() == TOPIC)?.partitions.first()?;
        let wanted = OffsetAndEpoch { epoch: asked.snapshot_id.epoch, offset: asked.snapshot_id.end_offset };
        let position = usize::try_from(asked.position).unwrap_or(usize::MAX);
        let refused =
            |error: ErrorCode| fetch_snapshot_response::PartitionSnapshot::default().with_error_code(error.code());
        let said = match self.journal.snapshot().filter(|snapshot| snapshot.end == wanted) {
            _ if !self.journal.ask(Replica::is_leader) => refused(ErrorCode::NotLeaderOrFollower),
            None => refused(ErrorCode::SnapshotNotFound),
            Some(snapshot) if position >= snapshot.bytes.len() => refused(ErrorCode::PositionOutOfRange),
            Some(Snapshot { bytes, .. }) => {
                let most = usize::try_from(request.max_bytes).unwrap_or(0).clamp(1, CHUNK);
                let part = bytes.slice(position..bytes.len().min(position + most));
                fetch_snapshot_response::PartitionSnapshot::default()
                    .with_size(bytes.len() as i64)
                    .with_position(asked.position)
                    .with_unaligned_records(part)
            }
        };
        let id = fetch_snapshot_response::SnapshotId::default().with_end_offset(wanted.offset).with_epoch(wanted.epoch);
        let topic = fetch_snapshot_response::TopicSnapshot::default()
            .with_name(topic_name(TOPIC))
            .with_partitions(vec![said.with_snapshot_id(id)]);
        Some(FetchSnapshotResponse::default().with_topics(vec![topic]))
    }

    /// Who leads, and how far each replica is, as `kafka-metadata-quorum describe` shows it. Only the leader knows.
    fn describe(&self) -> DescribeQuorumResponse {
        let journal = &self.journal;
        let data = describe_quorum_response::PartitionData::default();
        let said = match journal.ask(Replica::is_leader) {
            false => data.with_error_code(ErrorCode::NotLeaderOrFollower.code()),
            true => {
                let heard = self.heard.borrow();
                let voters = journal.voters.keys().map(|id| match *id == journal.id {
                    true => state(*id, &Heard { end: journal.end().offset, ..self.now() }),
                    false => state(*id, heard.get(id).unwrap_or(&Heard::default())),
                });
                let observers = heard.iter().filter(|(id, _)| !journal.voters.contains_key(id));
                data.with_leader_id(BrokerId(journal.id))
                    .with_leader_epoch(journal.ask(Replica::epoch))
                    .with_high_watermark(journal.committed())
                    .with_current_voters(voters.collect())
                    .with_observers(observers.map(|(id, heard)| state(*id, heard)).collect())
            }
        };
        let topic = describe_quorum_response::TopicData::default()
            .with_topic_name(topic_name(TOPIC))
            .with_partitions(vec![said]);
        DescribeQuorumResponse::default().with_topics(vec![topic])
    }

    /// The leader is always caught up with itself.
    fn now(&self) -> Heard {
        let now = self.journal.host.wall();
        Heard { fetched_ms: now, caught_up_ms: now, ..Heard::default() }
    }
}

fn state(id: i32, heard: &Heard) -> ReplicaState {
    ReplicaState::default()
        .with_replica_id(BrokerId(id))
        .with_log_end_offset(heard.end)
        .with_last_fetch_timestamp(heard.fetched_ms)
        .with_last_caught_up_timestamp(heard.caught_up_ms)
}
