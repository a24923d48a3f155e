//! AlterPartitionReassignments: starts or cancels the reassignment of partitions (KIP-455).

use trace::{Name, Partition};
use wire::kafka::messages::alter_partition_reassignments_request::ReassignableTopic;
use wire::kafka::messages::alter_partition_reassignments_response::{
    ReassignablePartitionResponse, ReassignableTopicResponse,
};
use wire::kafka::messages::{AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::topics::Topics;
use crate::request::{ApiError, Context, Reply};

/// Starts the reassignments, and reports a result for each.
pub async fn handle(topics: &Topics, context: Context, request: &AlterPartitionReassignmentsRequest) -> Reply {
    let response = AlterPartitionReassignmentsResponse::default();
    let refused = |error: ErrorCode| (response.clone().with_error_code(error.code()).into(), context.cause);
    if !topics.store.accepts_topic_changes() {
        return refused(ErrorCode::NotController);
    }
    let known = |topic: &ReassignableTopic| topics.view.cache().topic(&topic.name).map(|it| it.name);
    let names: Vec<Option<Name>> = request.topics.iter().map(known).collect();
    let mut targets = Vec::new();
    for (requested, topic) in
        request.topics.iter().zip(&names).filter_map(|(requested, name)| Some((requested, (*name)?)))
    {
        for partition in &requested.partitions {
            let replicas = partition.replicas.as_ref().map(|ids| ids.iter().map(|id| id.0).collect());
            targets.push((Partition { topic, index: partition.partition_index }, replicas));
        }
    }
    let (outcomes, cause) = match topics.store.reassign(targets, context.cause).await {
        Ok(begun) => begun,
        Err(error) => return refused(error),
    };
    let mut outcomes = outcomes.into_iter();
    let unknown = || Err(ApiError::new(ErrorCode::UnknownTopicOrPartition, "there is no such topic"));
    let responses = request.topics.iter().zip(&names).map(|(topic, name)| {
        let results = topic.partitions.iter().map(|partition| {
            let result = ReassignablePartitionResponse::default().with_partition_index(partition.partition_index);
            match name.and_then(|_| outcomes.next()).unwrap_or_else(unknown) {
                Ok(()) => result,
                Err(ApiError { error, message }) => {
                    result.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
                }
            }
        });
        ReassignableTopicResponse::default().with_name(topic.name.clone()).with_partitions(results.collect())
    });
    (response.with_responses(responses.collect()).into(), cause)
}
