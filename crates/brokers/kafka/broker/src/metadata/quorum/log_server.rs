//! Serves the metadata log: handles Fetch, FetchSnapshot and DescribeQuorum.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use quorum::{OffsetAndEpoch, Replica};
use sorted::Map;
use wire::kafka::messages::describe_quorum_response::{self, ReplicaState};
use wire::kafka::messages::fetch_response::{
    EpochEndOffset, FetchableTopicResponse, LeaderIdAndEpoch, PartitionData as FetchPartitionData, SnapshotId,
};
use wire::kafka::messages::{
    DescribeQuorumResponse, FetchRequest, FetchResponse, FetchSnapshotRequest, FetchSnapshotResponse,
    fetch_snapshot_response,
};
use wire::kafka::{BrokerId, ErrorCode, Request};

use super::metadata_log::{MetadataLog, TOPIC};
use super::snapshot::Snapshot;
use crate::request::{Context, Reply};
use crate::util::topic_name;

/// The maximum number of snapshot bytes in one response.
const MAX_CHUNK_BYTES: usize = 1 << 20;

/// The leader's record of a fetching replica.
#[derive(Clone, Copy, Debug)]
struct ReplicaProgress {
    /// The high watermark last sent to the replica.
    last_sent_high_watermark: i64,
    /// The replica's log end offset at its last fetch. `leader_end` is the leader's at that time.
    end: i64,
    leader_end: i64,
    /// The time of the last fetch, by the leader's wall clock.
    fetched_ms: i64,
    /// The last time that the replica was caught up.
    caught_up_ms: i64,
}

impl Default for ReplicaProgress {
    fn default() -> ReplicaProgress {
        ReplicaProgress {
            last_sent_high_watermark: -1,
            end: -1,
            leader_end: i64::MAX,
            fetched_ms: -1,
            caught_up_ms: -1,
        }
    }
}

/// Handles requests for this node's replica of the metadata log.
pub struct LogServer {
    metadata_log: Rc<MetadataLog>,
    progress: RefCell<Map<i32, ReplicaProgress>>,
}

impl LogServer {
    pub fn new(metadata_log: Rc<MetadataLog>) -> LogServer {
        LogServer { metadata_log, progress: RefCell::default() }
    }

    /// Handles Fetch, FetchSnapshot or DescribeQuorum. `None` for any other request.
    pub async fn handle(&self, context: Context, request: &Request) -> Option<Reply> {
        match request {
            Request::Fetch(request) => self.handle_fetch(context, request).await,
            Request::FetchSnapshot(request) => Some((self.handle_fetch_snapshot(request)?.into(), context.cause)),
            Request::DescribeQuorum(_) => Some((self.handle_describe_quorum().into(), context.cause)),
            _ => None,
        }
    }

    /// Records a fetch from offset `end`, which shows that the replica has all earlier records.
    fn record_fetch(&self, replica: i32, end: i64) {
        let (now, leader_end) = (self.metadata_log.host.wall(), self.metadata_log.end().offset);
        let mut progress = self.progress.borrow_mut();
        let known = progress.entry(replica).or_default();
        // As for data partitions, a replica that reaches the leader's end offset of its previous fetch was caught up
        // then.
        if end >= leader_end {
            known.caught_up_ms = now;
        } else if end >= known.leader_end {
            known.caught_up_ms = known.fetched_ms;
        }
        (known.end, known.leader_end, known.fetched_ms) = (end, leader_end, now);
    }

    /// Handles Fetch. The fetch offset may advance the high watermark. Waits up to `max_wait_ms` if there is nothing
    /// new.
    async fn handle_fetch(&self, context: Context, request: &FetchRequest) -> Option<Reply> {
        let requested = request.topics.first().filter(|topic| topic.topic.as_str() == TOPIC)?.partitions.first()?;
        let (metadata_log, follower) = (&self.metadata_log, request.replica_id.0);
        let end = OffsetAndEpoch { epoch: requested.last_fetched_epoch, offset: requested.fetch_offset };
        let wait = Duration::from_millis(u64::try_from(request.max_wait_ms).unwrap_or(0));
        let deadline = metadata_log.host.now() + wait;
        let is_stale = metadata_log.update_replica(context.cause, |replica, now| {
            replica.observe_epoch(requested.current_leader_epoch, None, now)
        });
        let mut cause = context.cause;
        let refused = |error: ErrorCode| FetchPartitionData::default().with_error_code(error.code());
        let result = if is_stale {
            refused(ErrorCode::FencedLeaderEpoch)
        } else if !metadata_log.with_replica(Replica::is_leader) {
            refused(ErrorCode::NotLeaderOrFollower)
        } else if let Some(end) = metadata_log.snapshot_for(end) {
            FetchPartitionData::default()
                .with_snapshot_id(SnapshotId::default().with_end_offset(end.offset).with_epoch(end.epoch))
        } else if let Some(diverging) = metadata_log.diverging_epoch(end) {
            let diverging = EpochEndOffset::default().with_epoch(diverging.epoch).with_end_offset(diverging.offset);
            FetchPartitionData::default().with_diverging_epoch(diverging)
        } else {
            self.record_fetch(follower, end.offset);
            metadata_log.update_end_offset(follower, end.offset, context.cause);
            loop {
                let known = self.progress.borrow().get(&follower).map_or(-1, |it| it.last_sent_high_watermark);
                let has_update = metadata_log.end().offset > end.offset || metadata_log.high_watermark() > known;
                let remaining = deadline - metadata_log.host.now();
                if has_update || remaining.is_zero() || !metadata_log.is_leader_in(requested.current_leader_epoch) {
                    break;
                }
                if metadata_log.host.timeout(remaining, metadata_log.changed()).await.is_ok() {
                    cause = metadata_log.cause().max(cause);
                }
            }
            // The fetch offset was validated against the log of that epoch only.
            match metadata_log.is_leader_in(requested.current_leader_epoch) {
                true => FetchPartitionData::default()
                    .with_records(Some(metadata_log.read(end.offset, i64::MAX).unwrap_or_default())),
                false => refused(ErrorCode::NotLeaderOrFollower),
            }
        };
        let (epoch, leader) =
            metadata_log.with_replica(|replica| (replica.epoch(), BrokerId(replica.leader().unwrap_or(-1))));
        let committed = metadata_log.high_watermark();
        if result.error_code == 0 {
            self.progress.borrow_mut().entry(follower).or_default().last_sent_high_watermark = committed;
        }
        let result = result
            .with_high_watermark(committed)
            .with_current_leader(LeaderIdAndEpoch::default().with_leader_id(leader).with_leader_epoch(epoch));
        let topic = FetchableTopicResponse::default().with_topic(topic_name(TOPIC)).with_partitions(vec![result]);
        Some((FetchResponse::default().with_responses(vec![topic]).into(), cause))
    }

    /// Returns one chunk of the latest snapshot.
    fn handle_fetch_snapshot(&self, request: &FetchSnapshotRequest) -> Option<FetchSnapshotResponse> {
        let requested = request.topics.first().filter(|topic| topic.name.as_str() == TOPIC)?.partitions.first()?;
        let snapshot_end =
            OffsetAndEpoch { epoch: requested.snapshot_id.epoch, offset: requested.snapshot_id.end_offset };
        let position = usize::try_from(requested.position).unwrap_or(usize::MAX);
        let refused =
            |error: ErrorCode| fetch_snapshot_response::PartitionSnapshot::default().with_error_code(error.code());
        let result = match self.metadata_log.snapshot().filter(|snapshot| snapshot.end == snapshot_end) {
            _ if !self.metadata_log.with_replica(Replica::is_leader) => refused(ErrorCode::NotLeaderOrFollower),
            None => refused(ErrorCode::SnapshotNotFound),
            Some(snapshot) if position >= snapshot.bytes.len() => refused(ErrorCode::PositionOutOfRange),
            Some(Snapshot { bytes, .. }) => {
                let max_bytes = usize::try_from(request.max_bytes).unwrap_or(0).clamp(1, MAX_CHUNK_BYTES);
                let chunk = bytes.slice(position..bytes.len().min(position + max_bytes));
                fetch_snapshot_response::PartitionSnapshot::default()
                    .with_size(bytes.len() as i64)
                    .with_position(requested.position)
                    .with_unaligned_records(chunk)
            }
        };
        let id = fetch_snapshot_response::SnapshotId::default()
            .with_end_offset(snapshot_end.offset)
            .with_epoch(snapshot_end.epoch);
        let topic = fetch_snapshot_response::TopicSnapshot::default()
            .with_name(topic_name(TOPIC))
            .with_partitions(vec![result.with_snapshot_id(id)]);
        Some(FetchSnapshotResponse::default().with_topics(vec![topic]))
    }

    /// Returns the leader and each replica's progress, for `kafka-metadata-quorum describe`. Only the leader can.
    fn handle_describe_quorum(&self) -> DescribeQuorumResponse {
        let metadata_log = &self.metadata_log;
        let data = describe_quorum_response::PartitionData::default();
        let result = match metadata_log.with_replica(Replica::is_leader) {
            false => data.with_error_code(ErrorCode::NotLeaderOrFollower.code()),
            true => {
                let progress = self.progress.borrow();
                let voters = metadata_log.voters.keys().map(|id| match *id == metadata_log.id {
                    true => replica_state(
                        *id,
                        &ReplicaProgress { end: metadata_log.end().offset, ..self.leader_progress() },
                    ),
                    false => replica_state(*id, progress.get(id).unwrap_or(&ReplicaProgress::default())),
                });
                let observers = progress.iter().filter(|(id, _)| !metadata_log.voters.contains_key(id));
                data.with_leader_id(BrokerId(metadata_log.id))
                    .with_leader_epoch(metadata_log.with_replica(Replica::epoch))
                    .with_high_watermark(metadata_log.high_watermark())
                    .with_current_voters(voters.collect())
                    .with_observers(observers.map(|(id, progress)| replica_state(*id, progress)).collect())
            }
        };
        let topic = describe_quorum_response::TopicData::default()
            .with_topic_name(topic_name(TOPIC))
            .with_partitions(vec![result]);
        DescribeQuorumResponse::default().with_topics(vec![topic])
    }

    /// The leader is always caught up with itself.
    fn leader_progress(&self) -> ReplicaProgress {
        let now = self.metadata_log.host.wall();
        ReplicaProgress { fetched_ms: now, caught_up_ms: now, ..ReplicaProgress::default() }
    }
}

fn replica_state(id: i32, progress: &ReplicaProgress) -> ReplicaState {
    ReplicaState::default()
        .with_replica_id(BrokerId(id))
        .with_log_end_offset(progress.end)
        .with_last_fetch_timestamp(progress.fetched_ms)
        .with_last_caught_up_timestamp(progress.caught_up_ms)
}
