//! The request by which leaders ask the controller for other ISRs (KIP-497), and what its answers mean to them.

use sorted::Map;
use trace::{EventId, EventKind};
use uuid::Uuid;
use wire::kafka::messages::alter_partition_request::{BrokerState, PartitionData, TopicData};
use wire::kafka::messages::{AlterPartitionRequest, AlterPartitionResponse};
use wire::kafka::{BrokerId, ErrorCode};

use super::proposal::Proposal;
use super::table::Partitions;

/// Asks for all of these at once. Since version 3 the request names each replica's broker epoch, so that a broker that has come back
/// without its disk is not taken for the one that had caught up (KIP-903).
pub fn request(broker: i32, broker_epoch: i64, waiting: &[Proposal], version: i16) -> AlterPartitionRequest {
    let mut topics: Map<Uuid, Vec<PartitionData>> = Map::new();
    for Proposal { replica, change, .. } in waiting {
        let wanted = PartitionData::default()
            .with_partition_index(replica.partition.index)
            .with_leader_epoch(change.leader_epoch)
            .with_partition_epoch(change.partition_epoch);
        let ids = change.isr.iter().copied().map(BrokerId);
        let with_epoch =
            |(id, epoch): (BrokerId, &i64)| BrokerState::default().with_broker_id(id).with_broker_epoch(*epoch);
        let wanted = match version {
            ..3 => wanted.with_new_isr(ids.collect()),
            _ => wanted.with_new_isr_with_epochs(ids.zip(&change.epochs).map(with_epoch).collect()),
        };
        topics.entry(replica.topic_id.get()).or_default().push(wanted);
    }
    let topics =
        topics.into_iter().map(|(id, partitions)| TopicData::default().with_topic_id(id).with_partitions(partitions));
    AlterPartitionRequest::default()
        .with_broker_id(BrokerId(broker))
        .with_broker_epoch(broker_epoch)
        .with_topics(topics.collect())
}

/// The ISR that a request of any version asks for.
pub fn wanted_isr(asked: &PartitionData) -> Vec<i32> {
    let with_epochs = asked.new_isr_with_epochs.iter().map(|member| member.broker_id);
    asked.new_isr.iter().copied().chain(with_epochs).map(|id| id.0).collect()
}

/// Takes the answers over; returns the changes that must be asked for again.
pub fn settle(
    partitions: &Partitions,
    waiting: Vec<Proposal>,
    response: &AlterPartitionResponse,
    cause: EventId,
) -> Vec<Proposal> {
    let mut answers = Map::new();
    for topic in &response.topics {
        let all = topic.partitions.iter();
        answers.extend(all.map(|it| ((topic.topic_id, it.partition_index), it)));
    }
    let mut again = Vec::new();
    for proposal in waiting {
        let Proposal { replica, change, .. } = &proposal;
        let Some(answer) = answers.get(&(replica.topic_id.get(), replica.partition.index)) else {
            again.push(proposal);
            continue;
        };
        let refused = EventKind::IsrRefused { partition: replica.partition, leader_epoch: change.leader_epoch };
        match ErrorCode::from_code(answer.error_code) {
            // The change has ended a reassignment, and a new epoch began: the next metadata says what counts.
            ErrorCode::None if answer.leader_epoch > change.leader_epoch => {
                partitions.local.host.emit(cause, refused);
            }
            ErrorCode::None => {
                partitions.isr_stored(&proposal, answer.partition_epoch, cause);
            }
            // The new member has died: the leader goes on with the ISR that it has.
            ErrorCode::IneligibleReplica | ErrorCode::OperationNotAttempted => {
                if replica.isr_withdrawn(change) {
                    partitions.local.host.emit(cause, refused);
                }
            }
            // The next metadata says what counts.
            ErrorCode::FencedLeaderEpoch
            | ErrorCode::InvalidUpdateVersion
            | ErrorCode::InvalidRequest
            | ErrorCode::UnknownTopicId
            | ErrorCode::UnknownTopicOrPartition => {
                partitions.local.host.emit(cause, refused);
            }
            _ => again.push(proposal),
        }
    }
    again
}
