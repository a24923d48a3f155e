//! Voters and brokers fetch the metadata log from its leader.

use std::rc::Rc;
use std::time::Duration;

use bytes::BytesMut;
use host::Address;
use quorum::{OffsetAndEpoch, Replica};
use trace::EventId;
use wire::kafka::messages::fetch_request::{FetchPartition, FetchTopic};
use wire::kafka::messages::fetch_response::PartitionData;
use wire::kafka::messages::{FetchRequest, FetchResponse, FetchSnapshotRequest, fetch_snapshot_request};
use wire::kafka::{BrokerId, ErrorCode, Request, Response};

use super::journal::{Journal, TOPIC};
use crate::config::milliseconds;
use crate::rpc::Rpc;
use crate::util::topic_name;

/// How long a leader without news may keep a fetch (`MAX_FETCH_WAIT_MS` of KafkaRaftClient).
const MAX_WAIT: Duration = Duration::from_millis(500);
/// Before another replica is asked who leads. Kafka's clients begin with `controller.quorum.retry.backoff.ms` (20 ms) and then wait
/// longer each time.
const PAUSE: Duration = Duration::from_millis(100);

/// Follows the leader of the moment, for as long as the node lives.
pub async fn run_follower(journal: Rc<Journal>) {
    let mut connection: Option<(i32, Rpc)> = None;
    let mut next = 0;
    loop {
        if journal.ask(Replica::is_leader) {
            connection = None;
            journal.changed().await;
            continue;
        }
        // Who knows of no leader that answers asks the voters in turn.
        let now = Duration::from_nanos(journal.host.now().as_nanos());
        let trusted = journal.leader().filter(|_| journal.ask(|replica| replica.follows_live_leader(now)));
        let Some((peer, address)) = trusted.or_else(|| another_voter(&journal, &mut next)) else {
            journal.changed().await;
            continue;
        };
        let mut rpc = match connection.take() {
            Some((known, rpc)) if known == peer => rpc,
            _ => Rpc::new(journal.host.clone(), format!("raft-client-{}", journal.id), address),
        };
        let timeout = milliseconds(journal.settings.controller_quorum_request_timeout_ms);
        let answer = rpc.call(journal.cause(), &request(&journal), timeout).await;
        let served = match &answer {
            Ok(answer) => match &answer.response {
                Response::Fetch(response) => {
                    take(&journal, peer, response, answer.cause).await
                        && take_snapshot(&journal, &mut rpc, response, answer.cause).await
                }
                _ => false,
            },
            Err(_) => false,
        };
        if served {
            connection = Some((peer, rpc));
        } else {
            let _ = journal.host.timeout(PAUSE, journal.changed()).await;
        }
    }
}

fn another_voter(journal: &Journal, next: &mut usize) -> Option<(i32, Address)> {
    let others: Vec<(i32, Address)> =
        journal.voters.iter().filter(|(id, _)| **id != journal.id).map(|(id, address)| (*id, *address)).collect();
    *next += 1;
    others.get(*next % others.len().max(1)).copied()
}

fn request(journal: &Journal) -> Request {
    let end = journal.end();
    let partition = FetchPartition::default()
        .with_current_leader_epoch(journal.ask(Replica::epoch))
        .with_fetch_offset(end.offset)
        .with_last_fetched_epoch(end.epoch)
        .with_partition_max_bytes(i32::MAX);
    let topic = FetchTopic::default().with_topic(topic_name(TOPIC)).with_partitions(vec![partition]);
    FetchRequest::default()
        .with_replica_id(BrokerId(journal.id))
        .with_max_wait_ms(MAX_WAIT.as_millis() as i32)
        .with_max_bytes(i32::MAX)
        .with_topics(vec![topic])
        .into()
}

/// Takes an answer over. False if the peer does not lead: it says who does, as far as it knows.
async fn take(journal: &Journal, peer: i32, response: &FetchResponse, cause: EventId) -> bool {
    let Some(said) = response.responses.first().and_then(|topic| topic.partitions.first()) else { return false };
    let leader = Some(said.current_leader.leader_id.0).filter(|leader| *leader >= 0);
    let late = journal.tell(cause, |replica, now| replica.observe_epoch(said.current_leader.leader_epoch, leader, now));
    journal.settle().await;
    if late || ErrorCode::from_code(said.error_code) != ErrorCode::None || leader != Some(peer) {
        return false;
    }
    journal.tell(cause, |replica, now| replica.handle_fetch_response(now.time));
    journal.heard(cause);
    journal.copy(said.records.clone().unwrap_or_default(), diverging(said), cause).await;
    // The high watermark is about the leader's records. This log is only known to have them if the leader accepted the fetch offset.
    if diverging(said).is_none() && said.snapshot_id.end_offset < 0 {
        journal.commit(said.high_watermark, cause);
    }
    true
}

/// Copies the leader's snapshot if its log begins behind the end of this one. False if that fails.
async fn take_snapshot(journal: &Journal, rpc: &mut Rpc, response: &FetchResponse, cause: EventId) -> bool {
    let said = response.responses.first().and_then(|topic| topic.partitions.first()).map(|said| &said.snapshot_id);
    let Some(id) = said.filter(|id| id.end_offset >= 0) else { return true };
    let end = OffsetAndEpoch { epoch: id.epoch, offset: id.end_offset };
    let (mut bytes, mut cause) = (BytesMut::new(), cause);
    loop {
        let timeout = milliseconds(journal.settings.controller_quorum_request_timeout_ms);
        let request = snapshot_request(journal, end, bytes.len());
        let Ok(answer) = rpc.call(cause, &request, timeout).await else { return false };
        cause = answer.cause;
        let Response::FetchSnapshot(response) = &answer.response else { return false };
        let Some(part) = response.topics.first().and_then(|topic| topic.partitions.first()) else { return false };
        if part.error_code != 0 || part.unaligned_records.is_empty() {
            return false;
        }
        bytes.extend_from_slice(&part.unaligned_records);
        journal.tell(cause, |replica, now| replica.handle_fetch_response(now.time));
        if bytes.len() as i64 >= part.size {
            return journal.install(end, bytes.freeze(), cause).await;
        }
    }
}

fn snapshot_request(journal: &Journal, end: OffsetAndEpoch, position: usize) -> Request {
    let id = fetch_snapshot_request::SnapshotId::default().with_end_offset(end.offset).with_epoch(end.epoch);
    let partition = fetch_snapshot_request::PartitionSnapshot::default()
        .with_current_leader_epoch(journal.ask(Replica::epoch))
        .with_snapshot_id(id)
        .with_position(position as i64);
    let topic =
        fetch_snapshot_request::TopicSnapshot::default().with_name(topic_name(TOPIC)).with_partitions(vec![partition]);
    FetchSnapshotRequest::default().with_replica_id(BrokerId(journal.id)).with_topics(vec![topic]).into()
}

fn diverging(said: &PartitionData) -> Option<OffsetAndEpoch> {
    let end = &said.diverging_epoch;
    (end.epoch >= 0).then_some(OffsetAndEpoch { epoch: end.epoch, offset: end.end_offset })
}
