//! ElectLeaders: elects preferred leaders, or unclean leaders for partitions without one (KIP-460).

use std::collections::BTreeMap;

use trace::Partition;
use wire::kafka::messages::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use wire::kafka::messages::{ElectLeadersRequest, ElectLeadersResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::topics::Topics;
use crate::metadata::cache::TopicView;
use crate::request::{ApiError, Context, Reply};
use crate::util::topic_name;

const PREFERRED: i8 = 0;
const UNCLEAN: i8 = 1;

/// Elects leaders for the requested partitions, or for all.
pub async fn handle(topics: &Topics, context: Context, request: &ElectLeadersRequest) -> Reply {
    let response = ElectLeadersResponse::default();
    let refused = |error: ErrorCode| {
        // Version 0 has no top-level error code.
        let response = response.clone().with_error_code(if context.version > 0 { error.code() } else { 0 });
        (response.into(), context.cause)
    };
    if !topics.store.accepts_topic_changes() {
        return refused(ErrorCode::NotController);
    }
    if !matches!(request.election_type, PREFERRED | UNCLEAN) {
        return refused(ErrorCode::InvalidRequest);
    }
    let is_for_all_partitions = request.topic_partitions.is_none();
    let (known, unknown) = requested_partitions(topics, request);
    let unclean = request.election_type == UNCLEAN;
    let elected = topics.store.elect_leaders(known.clone(), unclean, context.cause).await;
    let (outcomes, cause) = match elected {
        Ok(elected) => elected,
        Err(error) => return refused(error),
    };
    let mut results: BTreeMap<String, Vec<PartitionResult>> = BTreeMap::new();
    for (partition, outcome) in known.iter().zip(outcomes) {
        let result = PartitionResult::default().with_partition_id(partition.index);
        let result = match outcome {
            // A request for all partitions omits those that need no election.
            Err(ApiError { error: ErrorCode::ElectionNotNeeded, .. }) if is_for_all_partitions => continue,
            Ok(()) => result,
            Err(ApiError { error, message }) => {
                result.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
            }
        };
        results.entry(partition.topic.to_string()).or_default().push(result);
    }
    for (topic, index) in unknown {
        let reason = match topics.store.has_quorum() {
            true => format!("No such topic as {topic}"),
            false => "The partition does not exist.".to_owned(),
        };
        let result = PartitionResult::default()
            .with_partition_id(index)
            .with_error_code(ErrorCode::UnknownTopicOrPartition.code())
            .with_error_message(Some(StrBytes::from_string(reason)));
        results.entry(topic).or_default().push(result);
    }
    let results = results.into_iter().map(|(topic, results)| {
        ReplicaElectionResult::default().with_topic(topic_name(&topic)).with_partition_result(results)
    });
    (response.with_replica_election_results(results.collect()).into(), cause)
}

/// Splits the requested partitions into existing and unknown ones.
fn requested_partitions(topics: &Topics, request: &ElectLeadersRequest) -> (Vec<Partition>, Vec<(String, i32)>) {
    let cache = topics.view.cache();
    let Some(requested) = &request.topic_partitions else {
        let partitions_of = |topic: &TopicView| {
            let name = topic.name;
            topic.partitions.keys().map(move |index| Partition { topic: name, index: *index }).collect::<Vec<_>>()
        };
        return (cache.topics().values().flat_map(partitions_of).collect(), Vec::new());
    };
    let (mut known, mut unknown) = (Vec::new(), Vec::new());
    for topic in requested {
        for index in &topic.partitions {
            match cache.topic(&topic.topic).filter(|it| it.partitions.contains_key(index)) {
                Some(it) => known.push(Partition { topic: it.name, index: *index }),
                None => unknown.push((topic.topic.to_string(), *index)),
            }
        }
    }
    (known, unknown)
}
