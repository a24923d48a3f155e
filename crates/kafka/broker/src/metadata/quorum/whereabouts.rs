//! Which replicas a broker has lost with a log directory, and which it has again, as a request names them.

use sorted::Map;
use uuid::Uuid;
use wire::kafka::messages::AssignReplicasToDirsRequest;
use wire::kafka::messages::assign_replicas_to_dirs_request::{DirectoryData, PartitionData, TopicData};
use wire::kafka::{BrokerId, Request};
use wire::metadata::{LOST, UNASSIGNED};

/// Partitions by their topics' ids, with whether their replicas here are lost.
pub type Whereabouts = Map<(Uuid, i32), bool>;

/// Names them to the active controller.
pub(super) fn request(broker: i32, epoch: i64, told: &Whereabouts) -> Request {
    let directory = |id: Uuid, lost: bool| {
        let mut topics: Map<Uuid, Vec<PartitionData>> = Map::new();
        for ((topic, index), _) in told.iter().filter(|(_, it)| **it == lost) {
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

/// What a broker has named.
pub fn named(request: &AssignReplicasToDirsRequest) -> Whereabouts {
    let of = |directory: &DirectoryData| {
        let lost = directory.id == LOST;
        let topics = directory.topics.clone().into_iter();
        topics.flat_map(move |topic| {
            topic.partitions.into_iter().map(move |it| ((topic.topic_id, it.partition_index), lost))
        })
    };
    request.directories.iter().flat_map(of).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_controller_reads_what_the_broker_names() {
        let told = Whereabouts::from([
            ((Uuid::from_u128(7), 0), true),
            ((Uuid::from_u128(7), 1), false),
            ((Uuid::from_u128(8), 0), true),
        ]);
        let Request::AssignReplicasToDirs(request) = request(1, 5, &told) else { panic!("another request") };
        assert_eq!(named(&request), told);
    }
}
