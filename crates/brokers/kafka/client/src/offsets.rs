//! Builds ListOffsets requests and sends them to the partitions' leaders.

use std::collections::BTreeMap;

use host::Time;
use trace::{EventId, Partition};
use wire::kafka::messages::ListOffsetsRequest;
use wire::kafka::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use wire::kafka::messages::list_offsets_response::ListOffsetsPartitionResponse;
use wire::kafka::{BrokerId, ErrorCode, Request, Response};

use crate::config::Isolation;
use crate::consumer::{ErrorAction, error_action};
use crate::error::ClientError;
use crate::network::{Network, Reply, timeout_at, topic_name};

/// Selects the offset that a ListOffsets request looks up.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OffsetSpec {
    /// The log start offset.
    Earliest,
    /// The high watermark or, with `read_committed`, the last stable offset.
    Latest,
    /// The offset of the first record with this timestamp (ms) or a later one; -1 if there is none.
    Timestamp(i64),
}

impl OffsetSpec {
    /// The value on the wire.
    pub(crate) const fn timestamp(self) -> i64 {
        match self {
            OffsetSpec::Earliest => -2,
            OffsetSpec::Latest => -1,
            OffsetSpec::Timestamp(at) => at,
        }
    }
}

/// Builds a request. Each target is a partition, its current leader epoch and the offset to look up.
pub(crate) fn list_offsets_request(targets: &[(Partition, i32, OffsetSpec)], isolation: Isolation) -> Request {
    let mut topics: Vec<ListOffsetsTopic> = Vec::new();
    for (partition, leader_epoch, spec) in targets {
        let entry = ListOffsetsPartition::default()
            .with_partition_index(partition.index)
            .with_current_leader_epoch(*leader_epoch)
            .with_timestamp(spec.timestamp());
        match topics.iter_mut().find(|topic| topic.name.as_str() == partition.topic.as_str()) {
            Some(topic) => topic.partitions.push(entry),
            None => topics
                .push(ListOffsetsTopic::default().with_name(topic_name(partition.topic)).with_partitions(vec![entry])),
        }
    }
    ListOffsetsRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_isolation_level(isolation.code())
        .with_topics(topics)
        .into()
}

pub(crate) fn offsets_by_partition(response: &Response) -> BTreeMap<Partition, &ListOffsetsPartitionResponse> {
    let Response::ListOffsets(response) = response else { return BTreeMap::new() };
    let mut by_partition = BTreeMap::new();
    for topic in &response.topics {
        let name = trace::Name::new(topic.name.as_str());
        for partition in &topic.partitions {
            by_partition.insert(Partition { topic: name, index: partition.partition_index }, partition);
        }
    }
    by_partition
}

/// Looks up the offset of each partition, retrying until all are known.
///
/// # Errors
/// On a non-retriable error, or when `deadline` passes.
pub(crate) async fn list_offsets(
    network: &Network,
    cause: EventId,
    partitions: &[Partition],
    spec: OffsetSpec,
    isolation: Isolation,
    deadline: Time,
) -> Result<BTreeMap<Partition, i64>, ClientError> {
    partitions.iter().for_each(|partition| network.track_topic(partition.topic, cause));
    let retry_loop = async {
        let mut offsets = BTreeMap::new();
        let mut failures = 0;
        loop {
            let mut by_leader: BTreeMap<i32, Vec<(Partition, i32, OffsetSpec)>> = BTreeMap::new();
            for partition in partitions.iter().filter(|partition| !offsets.contains_key(*partition)) {
                let current_leader = network.current_leader(*partition);
                if let Some(leader) = current_leader.leader {
                    by_leader.entry(leader).or_default().push((*partition, current_leader.epoch, spec));
                }
            }
            for (leader, targets) in by_leader {
                let request = list_offsets_request(&targets, isolation);
                if let Ok(Reply { response: Some(response), .. }) = network.call(leader, cause, &request).await {
                    collect_offsets(&response, &mut offsets)?;
                }
            }
            if partitions.iter().all(|partition| offsets.contains_key(partition)) {
                return Ok(offsets);
            }
            failures += 1;
            network.request_refresh(cause);
            network.host().sleep(network.config().retry_policy().delay(failures, network.random())).await;
        }
    };
    timeout_at(network.host(), deadline, retry_loop).await.unwrap_or(Err(ClientError::TimedOut))
}

fn collect_offsets(response: &Response, offsets: &mut BTreeMap<Partition, i64>) -> Result<(), ClientError> {
    for (partition, partition_response) in offsets_by_partition(response) {
        let error = ErrorCode::from_code(partition_response.error_code);
        if error.is_none() {
            offsets.insert(partition, partition_response.offset);
        } else if error_action(error) == ErrorAction::Stop {
            return Err(ClientError::Topic { topic: partition.topic, error });
        }
    }
    Ok(())
}
