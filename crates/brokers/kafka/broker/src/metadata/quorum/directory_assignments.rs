//! Encodes and decodes AssignReplicasToDirs, with which a broker reports lost and recovered replicas.

use sorted::Map;
use uuid::Uuid;
use wire::kafka::messages::AssignReplicasToDirsRequest;
use wire::kafka::messages::assign_replicas_to_dirs_request::{DirectoryData, PartitionData, TopicData};
use wire::kafka::{BrokerId, Request};
use wire::metadata::{LOST, UNASSIGNED};

/// Maps a topic id and partition index to whether the broker's replica is lost.
pub type DirectoryAssignments = Map<(Uuid, i32), bool>;

pub(super) fn build_request(broker: i32, epoch: i64, assignments: &DirectoryAssignments) -> Request {
    let directory = |id: Uuid, lost: bool| {
        let mut topics: Map<Uuid, Vec<PartitionData>> = Map::new();
        for ((topic, index), _) in assignments.iter().filter(|(_, it)| **it == lost) {
            topics.entry(*topic).or_default().push(PartitionData::default().with_partition_index(*index));
        }
        let topic = |(id, partitions)| TopicData::default().with_topic_id(id).with_partitions(partitions);
        DirectoryData::default().with_id(id).with_topics(topics.into_iter().map(topic).collect())
    };
    let directories = vec![directory(LOST, true), directory(UNASSIGNED, false)];
    AssignReplicasToDirsRequest::default()
        .with_broker_id(BrokerId(broker))
        .with_broker_epoch(epoch)
        .with_directories(directories)
        .into()
}

pub fn parse_request(request: &AssignReplicasToDirsRequest) -> DirectoryAssignments {
    let partitions_of = |directory: &DirectoryData| {
        let lost = directory.id == LOST;
        let topics = directory.topics.clone().into_iter();
        topics.flat_map(move |topic| {
            topic.partitions.into_iter().map(move |it| ((topic.topic_id, it.partition_index), lost))
        })
    };
    request.directories.iter().flat_map(partitions_of).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assignments_round_trip_through_the_request() {
        let assignments = DirectoryAssignments::from([
            ((Uuid::from_u128(7), 0), true),
            ((Uuid::from_u128(7), 1), false),
            ((Uuid::from_u128(8), 0), true),
        ]);
        let Request::AssignReplicasToDirs(request) = build_request(1, 5, &assignments) else {
            panic!("expected AssignReplicasToDirs")
        };
        assert_eq!(parse_request(&request), assignments);
    }
}
