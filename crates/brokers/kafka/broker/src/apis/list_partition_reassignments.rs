//! ListPartitionReassignments: lists the reassignments in progress (KIP-455).

use sorted::Map;
use wire::kafka::BrokerId;
use wire::kafka::messages::list_partition_reassignments_response::{
    OngoingPartitionReassignment, OngoingTopicReassignment,
};
use wire::kafka::messages::{ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse};

use super::topics::Topics;
use crate::request::{Context, Reply};
use crate::util::topic_name;

/// Lists the reassignments of the requested partitions, or of all.
pub async fn handle(topics: &Topics, context: Context, request: &ListPartitionReassignmentsRequest) -> Reply {
    let response = ListPartitionReassignmentsResponse::default();
    let ongoing = match topics.store.reassignments(context.cause).await {
        Ok(ongoing) => ongoing,
        Err(error) => return (response.with_error_code(error.code()).into(), context.cause),
    };
    let is_requested = |topic: &str, index: i32| {
        let requested_topics = request.topics.as_ref();
        requested_topics
            .is_none_or(|all| all.iter().any(|it| it.name.as_str() == topic && it.partition_indexes.contains(&index)))
    };
    let ids = |ids: &[i32]| ids.iter().copied().map(BrokerId).collect();
    let mut listed: Map<&str, Vec<OngoingPartitionReassignment>> = Map::new();
    for (partition, placement) in ongoing.iter().filter(|(it, _)| is_requested(it.topic.as_str(), it.index)) {
        let reassignment = OngoingPartitionReassignment::default()
            .with_partition_index(partition.index)
            .with_replicas(ids(&placement.replicas))
            .with_adding_replicas(ids(&placement.adding))
            .with_removing_replicas(ids(&placement.removing));
        listed.entry(partition.topic.as_str()).or_default().push(reassignment);
    }
    let listed = listed.into_iter().map(|(topic, partitions)| {
        OngoingTopicReassignment::default().with_name(topic_name(topic)).with_partitions(partitions)
    });
    (response.with_topics(listed.collect()).into(), context.cause)
}
