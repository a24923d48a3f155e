//! Replicates the metadata log from its leader, on voters and on brokers.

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

use super::metadata_log::{MetadataLog, TOPIC};
use crate::config::milliseconds;
use crate::rpc::Rpc;
use crate::util::topic_name;

/// How long the leader may hold a fetch when it has nothing new (`MAX_FETCH_WAIT_MS` in `KafkaRaftClient`).
const MAX_WAIT: Duration = Duration::from_millis(500);
/// The pause after a failed fetch. Kafka starts with `controller.quorum.retry.backoff.ms` (20 ms) and backs off further
/// each time.
const RETRY_BACKOFF: Duration = Duration::from_millis(100);

/// Fetches from the current leader for as long as the node lives.
pub async fn run_follower(metadata_log: Rc<MetadataLog>) {
    let mut connection: Option<(i32, Rpc)> = None;
    let mut next = 0;
    loop {
        if metadata_log.with_replica(Replica::is_leader) {
            connection = None;
            metadata_log.changed().await;
            continue;
        }
        // Without a live leader, tries the voters in turn.
        let now = Duration::from_nanos(metadata_log.host.now().as_nanos());
        let live_leader =
            metadata_log.leader().filter(|_| metadata_log.with_replica(|replica| replica.follows_live_leader(now)));
        let Some((peer, address)) = live_leader.or_else(|| next_voter(&metadata_log, &mut next)) else {
            metadata_log.changed().await;
            continue;
        };
        let mut rpc = match connection.take() {
            Some((known, rpc)) if known == peer => rpc,
            _ => Rpc::new(metadata_log.host.clone(), format!("raft-client-{}", metadata_log.id), address),
        };
        let timeout = milliseconds(metadata_log.settings.controller_quorum_request_timeout_ms);
        let reply = rpc.call(metadata_log.cause(), &fetch_request(&metadata_log), timeout).await;
        let succeeded = match &reply {
            Ok(reply) => match &reply.response {
                Response::Fetch(response) => {
                    handle_fetch_response(&metadata_log, peer, response, reply.cause).await
                        && fetch_snapshot(&metadata_log, &mut rpc, response, reply.cause).await
                }
                _ => false,
            },
            Err(_) => false,
        };
        if succeeded {
            connection = Some((peer, rpc));
        } else {
            let _ = metadata_log.host.timeout(RETRY_BACKOFF, metadata_log.changed()).await;
        }
    }
}

fn next_voter(metadata_log: &MetadataLog, next: &mut usize) -> Option<(i32, Address)> {
    let others: Vec<(i32, Address)> = metadata_log
        .voters
        .iter()
        .filter(|(id, _)| **id != metadata_log.id)
        .map(|(id, address)| (*id, *address))
        .collect();
    *next += 1;
    others.get(*next % others.len().max(1)).copied()
}

fn fetch_request(metadata_log: &MetadataLog) -> Request {
    let end = metadata_log.end();
    let partition = FetchPartition::default()
        .with_current_leader_epoch(metadata_log.with_replica(Replica::epoch))
        .with_fetch_offset(end.offset)
        .with_last_fetched_epoch(end.epoch)
        .with_partition_max_bytes(i32::MAX);
    let topic = FetchTopic::default().with_topic(topic_name(TOPIC)).with_partitions(vec![partition]);
    FetchRequest::default()
        .with_replica_id(BrokerId(metadata_log.id))
        .with_max_wait_ms(MAX_WAIT.as_millis() as i32)
        .with_max_bytes(i32::MAX)
        .with_topics(vec![topic])
        .into()
}

/// Applies a Fetch response. Returns false if the peer is not the leader, or its epoch ends meanwhile. Its response may
/// name the leader.
async fn handle_fetch_response(
    metadata_log: &MetadataLog,
    peer: i32,
    response: &FetchResponse,
    cause: EventId,
) -> bool {
    let Some(data) = response.responses.first().and_then(|topic| topic.partitions.first()) else { return false };
    let leader = Some(data.current_leader.leader_id.0).filter(|leader| *leader >= 0);
    let epoch = data.current_leader.leader_epoch;
    metadata_log.update_replica(cause, |replica, now| replica.observe_epoch(epoch, leader, now));
    metadata_log.persist_election_state().await;
    let is_from_leader = ErrorCode::from_code(data.error_code) == ErrorCode::None && leader == Some(peer);
    if !is_from_leader || !metadata_log.is_follower_in(epoch) {
        return false;
    }
    metadata_log.update_replica(cause, |replica, now| replica.handle_fetch_response(now.time));
    metadata_log.set_cause(cause);
    metadata_log
        .append_as_follower(data.records.clone().unwrap_or_default(), diverging_epoch(data), epoch, cause)
        .await;
    if !metadata_log.is_follower_in(epoch) {
        return false;
    }
    // The high watermark is about the leader's records. This log is only known to have them if the leader accepted the
    // fetch offset.
    if diverging_epoch(data).is_none() && data.snapshot_id.end_offset < 0 {
        metadata_log.advance_high_watermark(data.high_watermark, cause);
    }
    true
}

/// Fetches and installs the leader's snapshot if the response names one. Returns false if that fails.
async fn fetch_snapshot(metadata_log: &MetadataLog, rpc: &mut Rpc, response: &FetchResponse, cause: EventId) -> bool {
    let data = response.responses.first().and_then(|topic| topic.partitions.first());
    let Some(data) = data.filter(|data| data.snapshot_id.end_offset >= 0) else { return true };
    let end = OffsetAndEpoch { epoch: data.snapshot_id.epoch, offset: data.snapshot_id.end_offset };
    let epoch = data.current_leader.leader_epoch;
    let (mut bytes, mut cause) = (BytesMut::new(), cause);
    let max_bytes =
        metadata_log.host.buggify_threshold("thresholds/snapshot-chunk", i32::MAX as u64, 200..2_001, cause);
    loop {
        let timeout = milliseconds(metadata_log.settings.controller_quorum_request_timeout_ms);
        let request = snapshot_request(metadata_log, end, bytes.len(), max_bytes as i32);
        let Ok(reply) = rpc.call(cause, &request, timeout).await else { return false };
        cause = reply.cause;
        let Response::FetchSnapshot(response) = &reply.response else { return false };
        let Some(chunk) = response.topics.first().and_then(|topic| topic.partitions.first()) else { return false };
        if chunk.error_code != 0 || chunk.unaligned_records.is_empty() || !metadata_log.is_follower_in(epoch) {
            return false;
        }
        bytes.extend_from_slice(&chunk.unaligned_records);
        metadata_log.update_replica(cause, |replica, now| replica.handle_fetch_response(now.time));
        if bytes.len() as i64 >= chunk.size {
            return metadata_log.install_snapshot(end, bytes.freeze(), epoch, cause).await;
        }
    }
}

fn snapshot_request(metadata_log: &MetadataLog, end: OffsetAndEpoch, position: usize, max_bytes: i32) -> Request {
    let id = fetch_snapshot_request::SnapshotId::default().with_end_offset(end.offset).with_epoch(end.epoch);
    let partition = fetch_snapshot_request::PartitionSnapshot::default()
        .with_current_leader_epoch(metadata_log.with_replica(Replica::epoch))
        .with_snapshot_id(id)
        .with_position(position as i64);
    let topic =
        fetch_snapshot_request::TopicSnapshot::default().with_name(topic_name(TOPIC)).with_partitions(vec![partition]);
    let request = FetchSnapshotRequest::default().with_replica_id(BrokerId(metadata_log.id));
    request.with_max_bytes(max_bytes).with_topics(vec![topic]).into()
}

fn diverging_epoch(data: &PartitionData) -> Option<OffsetAndEpoch> {
    let end = &data.diverging_epoch;
    (end.epoch >= 0).then_some(OffsetAndEpoch { epoch: end.epoch, offset: end.end_offset })
}
