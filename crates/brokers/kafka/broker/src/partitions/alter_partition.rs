//! Builds the AlterPartition request with which leaders propose ISR changes (KIP-497), and handles its response.

use sorted::Map;
use trace::{EventId, EventKind};
use uuid::Uuid;
use wire::kafka::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};
use wire::kafka::messages::{AlterPartitionRequest, AlterPartitionResponse};
use wire::kafka::{BrokerId, ErrorCode};

use super::proposal::Proposal;
use super::table::Partitions;

/// Builds one request for all waiting proposals. From version 3 it carries each replica's broker epoch, so that a
/// broker that returned with an empty disk is not mistaken for the incarnation that had caught up (KIP-903).
pub fn build_request(broker: i32, broker_epoch: i64, waiting: &[Proposal], version: i16) -> AlterPartitionRequest {
    let mut topics: Map<Uuid, Vec<PartitionData>> = Map::new();
    for Proposal { replica, change, .. } in waiting {
        let data = PartitionData::default()
            .with_partition_index(replica.partition.index)
            .with_leader_epoch(change.leader_epoch)
            .with_partition_epoch(change.partition_epoch);
        let ids = change.isr.iter().copied().map(BrokerId);
        let with_epoch =
            |(id, epoch): (BrokerId, &i64)| BrokerState::default().with_broker_id(id).with_broker_epoch(*epoch);
        let data = match version {
            ..3 => data.with_new_isr(ids.collect()),
            _ => data.with_new_isr_with_epochs(ids.zip(&change.epochs).map(with_epoch).collect()),
        };
        topics.entry(replica.topic_id.get()).or_default().push(data);
    }
    let topics =
        topics.into_iter().map(|(id, partitions)| TopicData::default().with_topic_id(id).with_partitions(partitions));
    AlterPartitionRequest::default()
        .with_broker_id(BrokerId(broker))
        .with_broker_epoch(broker_epoch)
        .with_topics(topics.collect())
}

/// The proposed ISR, from a request of any version.
pub fn requested_isr(data: &PartitionData) -> Vec<i32> {
    let with_epochs = data.new_isr_with_epochs.iter().map(|member| member.broker_id);
    data.new_isr.iter().copied().chain(with_epochs).map(|id| id.0).collect()
}

/// Applies the response. Returns the proposals that must be retried.
pub fn handle_response(
    partitions: &Partitions,
    waiting: Vec<Proposal>,
    response: &AlterPartitionResponse,
    cause: EventId,
) -> Vec<Proposal> {
    let mut results = Map::new();
    for topic in &response.topics {
        let all = topic.partitions.iter();
        results.extend(all.map(|it| ((topic.topic_id, it.partition_index), it)));
    }
    let mut retries = Vec::new();
    for proposal in waiting {
        let Proposal { replica, change, .. } = &proposal;
        let Some(result) = results.get(&(replica.topic_id.get(), replica.partition.index)) else {
            retries.push(proposal);
            continue;
        };
        let refused = EventKind::IsrRefused { partition: replica.partition, leader_epoch: change.leader_epoch };
        match ErrorCode::from_code(result.error_code) {
            // The change completed a reassignment and began a new epoch. The next metadata update has the new state.
            ErrorCode::None if result.leader_epoch > change.leader_epoch => {
                partitions.local.host.emit(cause, refused);
            }
            ErrorCode::None => {
                partitions.on_isr_stored(&proposal, result.partition_epoch, cause);
            }
            // The new member has died, so the leader keeps its current ISR.
            ErrorCode::IneligibleReplica | ErrorCode::OperationNotAttempted => {
                if replica.withdraw_isr_change(change) {
                    partitions.local.host.emit(cause, refused);
                }
            }
            // The change stays pending until the next metadata update.
            ErrorCode::FencedLeaderEpoch
            | ErrorCode::InvalidUpdateVersion
            | ErrorCode::InvalidRequest
            | ErrorCode::UnknownTopicId
            | ErrorCode::UnknownTopicOrPartition => {
                partitions.local.host.emit(cause, refused);
            }
            _ => retries.push(proposal),
        }
    }
    retries
}
