//! CreatePartitions: a topic grows. The controller's broker places the new partitions; the controller stores them.

use std::time::Duration;

use host::Time;
use sorted::Map;
use trace::{EventId, Name};
use wire::kafka::messages::create_partitions_request::{CreatePartitionsAssignment, CreatePartitionsTopic};
use wire::kafka::messages::create_partitions_response::CreatePartitionsTopicResult;
use wire::kafka::messages::{CreatePartitionsRequest, CreatePartitionsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::topics::{MAXIMUM_PARTITIONS, Topics, within_limit};
use crate::metadata::placement;
use crate::request::{Context, Refused, Reply};
use crate::util::{is_legal_topic, repeated};

/// Grows topics, and waits until the new partitions' leaders are known here.
pub async fn handle(topics: &Topics, context: Context, request: &CreatePartitionsRequest) -> Reply {
    let mut cause = context.cause;
    let deadline = topics.local.host.now() + Duration::from_millis(u64::try_from(request.timeout_ms).unwrap_or(0));
    let mut results = Vec::new();
    let mut left = MAXIMUM_PARTITIONS;
    let repeated = repeated(request.topics.iter().map(|topic| topic.name.as_str()));
    for topic in &request.topics {
        let outcome = if !topics.store.changes_topics() {
            Err(Refused::new(ErrorCode::NotController, "this broker is not the controller"))
        } else if repeated.contains(topic.name.as_str()) {
            Err(Refused::new(ErrorCode::InvalidRequest, "the topic is named twice"))
        } else {
            let added = added(topics, topic, left);
            left -= added.as_ref().map_or(0, Map::len);
            match added {
                Ok(added) if !request.validate_only => grow(topics, topic, added, deadline, &mut cause).await,
                checked => checked.map(drop),
            }
        };
        let result = CreatePartitionsTopicResult::default().with_name(topic.name.clone());
        results.push(match outcome {
            Ok(()) => result,
            Err(Refused { error, message }) => {
                result.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
            }
        });
    }
    (CreatePartitionsResponse::default().with_results(results).into(), cause)
}

/// The replicas of the partitions that are to come, if they are no more than the request has `left`.
fn added(topics: &Topics, topic: &CreatePartitionsTopic, left: usize) -> Result<Map<i32, Vec<i32>>, Refused> {
    let name = topic.name.as_str();
    let cache = topics.view.cache();
    let unknown = || Refused::new(ErrorCode::UnknownTopicOrPartition, format!("The topic '{name}' does not exist."));
    let view = Some(name).filter(|name| is_legal_topic(name)).and_then(|name| cache.topic(name)).ok_or_else(unknown)?;
    let existing = view.partitions.len();
    let count = usize::try_from(topic.count).unwrap_or(0);
    if count <= existing {
        let message = no_increase(name, existing, topic.count, topics.store.has_quorum());
        return Err(Refused::new(ErrorCode::InvalidPartitions, message));
    }
    within_limit(count - existing, left)?;
    let first = view.partitions.values().next().ok_or_else(unknown)?;
    let brokers: Vec<i32> = cache.alive().keys().copied().collect();
    let replicas = match &topic.assignments {
        Some(manual) => checked(manual, count - existing, first.replicas.len(), &brokers)?,
        None => {
            // As Kafka continues: from the place of the first partition's preferred leader.
            let start = brokers.iter().position(|id| first.replicas.first() == Some(id)).unwrap_or(0);
            let factor = first.replicas.len();
            let placed = placement::place(&brokers, count, factor, start, start);
            let mut placed = placed.map_err(|_| topics.too_few_brokers(factor, brokers.len()))?;
            placed.split_off(existing)
        }
    };
    Ok(replicas.into_iter().enumerate().map(|(place, replicas)| ((existing + place) as i32, replicas)).collect())
}

/// Why a topic does not get `wanted` partitions, in the words of Kafka's controller.
fn no_increase(topic: &str, existing: usize, wanted: i32, has_quorum: bool) -> String {
    match (has_quorum, usize::try_from(wanted) == Ok(existing)) {
        (false, true) => format!("Topic already has {existing} partitions."),
        (false, false) => {
            format!("Topic currently has {existing} partitions, which is higher than the requested {wanted}.")
        }
        (true, true) => format!("Topic already has {existing} partition(s)."),
        (true, false) => {
            format!("The topic {topic} currently has {existing} partition(s); {wanted} would not be an increase.")
        }
    }
}

/// A manual assignment, if it can be used.
fn checked(
    manual: &[CreatePartitionsAssignment],
    wanted: usize,
    factor: usize,
    alive: &[i32],
) -> Result<Vec<Vec<i32>>, Refused> {
    let invalid = |message: String| Err(Refused::new(ErrorCode::InvalidReplicaAssignment, message));
    if manual.len() != wanted {
        return invalid(format!("{} assignments for {wanted} new partitions", manual.len()));
    }
    let mut all = Vec::new();
    for assignment in manual {
        let replicas: Vec<i32> = assignment.broker_ids.iter().map(|id| id.0).collect();
        let mut distinct = replicas.clone();
        distinct.sort_unstable();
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

async fn grow(
    topics: &Topics,
    topic: &CreatePartitionsTopic,
    added: Map<i32, Vec<i32>>,
    deadline: Time,
    cause: &mut EventId,
) -> Result<(), Refused> {
    let late = || Refused::new(ErrorCode::RequestTimedOut, "leaders are not elected yet");
    let (host, name) = (&topics.local.host, Name::new(topic.name.as_str()));
    let stored = host.timeout(deadline - host.now(), topics.store.add_partitions(name, added, *cause));
    *cause = stored.await.map_err(|_| late())?.map_err(|error| Refused::new(error, "not stored"))?;
    while !topics.has_leaders(name.as_str(), usize::try_from(topic.count).unwrap_or(0)) {
        *cause = host.timeout(deadline - host.now(), topics.view.changed()).await.map_err(|_| late())?;
    }
    Ok(())
}
