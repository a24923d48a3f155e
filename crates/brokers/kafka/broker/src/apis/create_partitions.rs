//! CreatePartitions: adds partitions to topics. The handler places the new replicas, and the controller stores them.

use std::time::Duration;

use host::Time;
use sorted::Map;
use trace::{EventId, Name};
use wire::kafka::messages::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use wire::kafka::messages::create_partitions_response::CreatePartitionsTopicResult;
use wire::kafka::messages::{CreatePartitionsRequest, CreatePartitionsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::topics::{MAX_PARTITIONS_PER_REQUEST, Topics, check_partition_limit};
use crate::metadata::placement;
use crate::request::{ApiError, Context, Reply};
use crate::util::{duplicates, is_legal_topic};

/// Adds the partitions, and waits until their leaders are in the local metadata cache.
pub async fn handle(topics: &Topics, context: Context, request: &CreatePartitionsRequest) -> Reply {
    let mut cause = context.cause;
    let deadline = topics.local.host.now() + Duration::from_millis(u64::try_from(request.timeout_ms).unwrap_or(0));
    let mut results = Vec::new();
    let mut remaining_partitions = MAX_PARTITIONS_PER_REQUEST;
    let repeated = duplicates(request.topics.iter().map(|topic| topic.name.as_str()));
    for topic in &request.topics {
        let outcome = if !topics.store.accepts_topic_changes() {
            Err(ApiError::new(ErrorCode::NotController, "this broker is not the controller"))
        } else if repeated.contains(topic.name.as_str()) {
            Err(ApiError::new(ErrorCode::InvalidRequest, "the topic is named twice"))
        } else {
            let added = assign_new_partitions(topics, topic, remaining_partitions);
            remaining_partitions -= added.as_ref().map_or(0, Map::len);
            match added {
                Ok(added) if !request.validate_only => {
                    add_partitions_and_wait(topics, topic, added, deadline, &mut cause).await
                }
                checked => checked.map(drop),
            }
        };
        let result = CreatePartitionsTopicResult::default().with_name(topic.name.clone());
        results.push(match outcome {
            Ok(()) => result,
            Err(ApiError { error, message }) => {
                result.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
            }
        });
    }
    (CreatePartitionsResponse::default().with_results(results).into(), cause)
}

/// Assigns replicas to the new partitions. The request may create at most `remaining_partitions` more partitions.
fn assign_new_partitions(
    topics: &Topics,
    topic: &CreatePartitionsTopic,
    remaining_partitions: usize,
) -> Result<Map<i32, Vec<i32>>, ApiError> {
    let name = topic.name.as_str();
    let cache = topics.view.cache();
    let unknown = || ApiError::new(ErrorCode::UnknownTopicOrPartition, format!("The topic '{name}' does not exist."));
    let view = Some(name).filter(|name| is_legal_topic(name)).and_then(|name| cache.topic(name)).ok_or_else(unknown)?;
    let existing = view.partitions.len();
    let count = usize::try_from(topic.count).unwrap_or(0);
    if count <= existing {
        let message = no_increase_message(name, existing, topic.count, topics.store.has_quorum());
        return Err(ApiError::new(ErrorCode::InvalidPartitions, message));
    }
    check_partition_limit(count - existing, remaining_partitions)?;
    let first = view.partitions.values().next().ok_or_else(unknown)?;
    let brokers: Vec<i32> = cache.alive().keys().copied().collect();
    let replicas = match &topic.assignments {
        Some(manual) => check_manual_assignment(manual, count - existing, first.replicas.len(), &brokers)?,
        None => {
            // As in Kafka, start from the index of the first partition's preferred leader.
            let start = brokers.iter().position(|id| first.replicas.first() == Some(id)).unwrap_or(0);
            let factor = first.replicas.len();
            let placed = placement::assign_replicas(&brokers, count, factor, start, start);
            let mut placed = placed.map_err(|_| topics.too_few_brokers(factor, brokers.len()))?;
            placed.split_off(existing)
        }
    };
    Ok(replicas.into_iter().enumerate().map(|(index, replicas)| ((existing + index) as i32, replicas)).collect())
}

/// Kafka's error message for a partition count that is not an increase.
fn no_increase_message(topic: &str, existing: usize, requested: i32, has_quorum: bool) -> String {
    match (has_quorum, usize::try_from(requested) == Ok(existing)) {
        (false, true) => format!("Topic already has {existing} partitions."),
        (false, false) => {
            format!("Topic currently has {existing} partitions, which is higher than the requested {requested}.")
        }
        (true, true) => format!("Topic already has {existing} partition(s)."),
        (true, false) => {
            format!("The topic {topic} currently has {existing} partition(s); {requested} would not be an increase.")
        }
    }
}

/// Validates a manual assignment.
fn check_manual_assignment(
    manual: &[CreatePartitionsAssignment],
    requested: usize,
    factor: usize,
    alive: &[i32],
) -> Result<Vec<Vec<i32>>, ApiError> {
    let invalid = |message: String| Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
    if manual.len() != requested {
        return invalid(format!("{} assignments for {requested} new partitions", manual.len()));
    }
    let mut all = Vec::new();
    for assignment in manual {
        let replicas: Vec<i32> = assignment.broker_ids.iter().map(|id| id.0).collect();
        let mut distinct = replicas.clone();
        sorted::sort(&mut distinct);
        distinct.dedup();
        if distinct.len() != replicas.len() || replicas.len() != factor {
            return invalid(format!("each new partition needs {factor} distinct brokers"));
        }
        if let Some(unknown) = replicas.iter().find(|id| !alive.contains(id)) {
            return invalid(format!("broker {unknown} is unknown"));
        }
        all.push(replicas);
    }
    Ok(all)
}

async fn add_partitions_and_wait(
    topics: &Topics,
    topic: &CreatePartitionsTopic,
    added: Map<i32, Vec<i32>>,
    deadline: Time,
    cause: &mut EventId,
) -> Result<(), ApiError> {
    let timed_out = || ApiError::new(ErrorCode::RequestTimedOut, "leaders are not elected yet");
    let (host, name) = (&topics.local.host, Name::new(topic.name.as_str()));
    let stored = host.timeout(deadline - host.now(), topics.store.add_partitions(name, added, *cause));
    *cause = stored.await.map_err(|_| timed_out())?.map_err(|error| ApiError::new(error, "not stored"))?;
    while !topics.has_leaders(name.as_str(), usize::try_from(topic.count).unwrap_or(0)) {
        *cause = host.timeout(deadline - host.now(), topics.view.changed()).await.map_err(|_| timed_out())?;
    }
    Ok(())
}
