//! CreateTopics: stores each topic's assignment, from which the controller creates the partitions.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::future::join_all;
use trace::EventId;
use uuid::Uuid;
use wire::kafka::messages::create_topics_request::CreatableTopic;
use wire::kafka::messages::create_topics_response::{CreatableTopicConfigs, CreatableTopicResult};
use wire::kafka::messages::{CreateTopicsRequest, CreateTopicsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::config_entries::{BrokerSettings, DescribeOptions};
use super::topics::{MAX_PARTITIONS_PER_REQUEST, Topics, check_partition_limit};
use crate::metadata::store::{ConfigOverrides, ConfigResource, NewTopic, ReplicaAssignment, StoreError};
use crate::request::{ApiError, Context, Reply};
use crate::util::{check_topic_name, duplicates};

/// The result for one topic.
type Outcome = Result<CreatedTopic, ApiError>;

struct CreatedTopic {
    id: Uuid,
    partitions: usize,
    replication: usize,
    /// The topic's overrides.
    settings: ConfigOverrides,
}

/// Creates topics, and waits until their leaders are in the local metadata cache.
pub async fn handle(topics: &Topics, context: Context, request: CreateTopicsRequest) -> Reply {
    let progress = RequestProgress {
        remaining_partitions: Cell::new(MAX_PARTITIONS_PER_REQUEST),
        cause: Cell::new(context.cause),
    };
    let repeated = duplicates(request.topics.iter().map(|topic| topic.name.as_str()));
    let create = async |topic: &CreatableTopic| {
        if !topics.store.accepts_topic_changes() {
            Err(ApiError::new(ErrorCode::NotController, "this broker is not the controller"))
        } else if repeated.contains(topic.name.as_str()) {
            Err(ApiError::new(ErrorCode::InvalidRequest, "the topic is named twice"))
        } else {
            create(topics, topic, request.validate_only, &progress).await
        }
    };
    let mut outcomes = Vec::new();
    if topics.store.has_quorum() {
        // Concurrent, so that all topics share one write to the metadata log.
        outcomes = join_all(request.topics.iter().map(&create)).await;
    } else {
        for topic in &request.topics {
            outcomes.push(create(topic).await);
        }
    }
    let mut cause = progress.cause.get();
    if !request.validate_only {
        cause = await_leaders(topics, &request, &mut outcomes, cause).await;
    }
    let results = request.topics.iter().zip(outcomes).map(|(topic, outcome)| respond(topics, context, topic, outcome));
    (CreateTopicsResponse::default().with_topics(results.collect()).into(), cause)
}

/// State shared by the topics of one request.
struct RequestProgress {
    /// How many more partitions the request may create.
    remaining_partitions: Cell<usize>,
    /// The event of the last created topic.
    cause: Cell<EventId>,
}

/// Validates and creates one topic, within the request's partition limit.
async fn create(topics: &Topics, topic: &CreatableTopic, validate_only: bool, progress: &RequestProgress) -> Outcome {
    let (name, cause) = (topic.name.as_str(), progress.cause.get());
    check_topic_name(name)?;
    // Checked first, because applications that create their topic at each start ignore only this error.
    if topics.store.has_topic(name, cause).await.map_err(|error| store_error(name, error))? {
        return Err(store_error(name, StoreError::Exists));
    }
    topics.check_collisions(name)?;
    let settings = settings(topics, topic)?;
    let remaining_partitions = progress.remaining_partitions.get();
    check_partition_limit(
        usize::try_from(topic.num_partitions).unwrap_or(0).max(topic.assignments.len()),
        remaining_partitions,
    )?;
    let partitions = assignment(topics, topic)?;
    check_partition_limit(partitions.len(), remaining_partitions)?;
    let created = CreatedTopic {
        id: topics.local.new_id("topic-ids"),
        partitions: partitions.len(),
        replication: partitions.values().next().map_or(0, Vec::len),
        settings: settings.clone(),
    };
    progress.remaining_partitions.set(remaining_partitions - created.partitions);
    if validate_only {
        return Ok(created);
    }
    let topic = NewTopic { name: name.to_owned(), id: created.id, partitions, settings };
    match topics.store.create_topic(topic, cause).await {
        Ok(stored) => {
            progress.cause.set(stored.max(progress.cause.get()));
            Ok(created)
        }
        Err(error) => {
            progress.remaining_partitions.set(progress.remaining_partitions.get() + created.partitions);
            Err(store_error(name, error))
        }
    }
}

/// Converts a store error for the response. Another broker may have created the topic meanwhile.
fn store_error(topic: &str, error: StoreError) -> ApiError {
    match error {
        StoreError::Exists => ApiError::new(ErrorCode::TopicAlreadyExists, format!("Topic '{topic}' already exists.")),
        StoreError::Failed(reason) => ApiError::new(ErrorCode::UnknownServerError, reason),
    }
}

fn settings(topics: &Topics, topic: &CreatableTopic) -> Result<ConfigOverrides, ApiError> {
    let mut settings = BTreeMap::new();
    for config in &topic.configs {
        let missing = || format!("Null value not supported for topic configs: {}", config.name);
        let value = config.value.as_ref().ok_or_else(|| ApiError::new(ErrorCode::InvalidConfig, missing()))?;
        settings.insert(config.name.to_string(), value.to_string());
    }
    ConfigResource::Topic(topic.name.as_str()).validate(&settings, &topics.view.settings(), topics.catalogue())?;
    Ok(settings)
}

fn assignment(topics: &Topics, topic: &CreatableTopic) -> Result<ReplicaAssignment, ApiError> {
    let invalid = |message: &str| Err(ApiError::new(ErrorCode::InvalidReplicaAssignment, message));
    if topic.assignments.is_empty() {
        let or_default = |requested: i64, default: i64| if requested == -1 { default } else { requested };
        let partitions = or_default(i64::from(topic.num_partitions), topics.local.settings.num_partitions);
        let replication =
            or_default(i64::from(topic.replication_factor), topics.local.settings.default_replication_factor);
        return topics.place(partitions, replication);
    }
    if topic.num_partitions != -1 || topic.replication_factor != -1 {
        let message = "with a manual assignment, the number of partitions and the replication factor must be -1";
        return Err(ApiError::new(ErrorCode::InvalidRequest, message));
    }
    let brokers = topics.view.cache();
    let mut assignment = BTreeMap::new();
    for manual in &topic.assignments {
        let replicas: Vec<i32> = manual.broker_ids.iter().map(|id| id.0).collect();
        let mut distinct = replicas.clone();
        sorted::sort(&mut distinct);
        distinct.dedup();
        if replicas.is_empty() || distinct.len() != replicas.len() {
            return invalid("replicas must be distinct brokers");
        }
        if let Some(id) = replicas.iter().find(|id| !brokers.is_alive(**id) && !brokers.fenced().contains_key(id)) {
            let message = "The manual partition assignment includes broker";
            return invalid(&format!("{message} {id}, but no such broker is registered."));
        }
        assignment.insert(manual.partition_index, replicas);
    }
    let consecutive = assignment.keys().copied().eq(0..assignment.len() as i32);
    if !consecutive || assignment.len() != topic.assignments.len() {
        return invalid("partitions must be numbered from 0 on");
    }
    Ok(assignment.into_iter().collect())
}

/// Waits until all leaders of the created topics are in the metadata cache, or the request times out.
async fn await_leaders(
    topics: &Topics,
    request: &CreateTopicsRequest,
    outcomes: &mut [Outcome],
    cause: EventId,
) -> EventId {
    let deadline = topics.local.host.now() + Duration::from_millis(u64::try_from(request.timeout_ms).unwrap_or(0));
    let mut cause = cause;
    loop {
        let ready = |(topic, outcome): (&CreatableTopic, &Outcome)| {
            outcome.as_ref().map_or(true, |created| topics.has_leaders(topic.name.as_str(), created.partitions))
        };
        let mut unready: Vec<usize> = Vec::new();
        for (index, pair) in request.topics.iter().zip(outcomes.iter()).enumerate() {
            if !ready(pair) {
                unready.push(index);
            }
        }
        if unready.is_empty() {
            return cause;
        }
        match topics.local.host.timeout(deadline - topics.local.host.now(), topics.view.changed()).await {
            Ok(changed) => cause = changed,
            Err(_elapsed) => {
                for index in unready {
                    outcomes[index] = Err(ApiError::new(ErrorCode::RequestTimedOut, "leaders are not elected yet"));
                }
                return cause;
            }
        }
    }
}

fn respond(topics: &Topics, context: Context, topic: &CreatableTopic, outcome: Outcome) -> CreatableTopicResult {
    let result = CreatableTopicResult::default().with_name(topic.name.clone());
    match outcome {
        Ok(created) if context.version >= 5 => result
            .with_topic_id(created.id)
            .with_num_partitions(created.partitions as i32)
            .with_replication_factor(created.replication as i16)
            .with_configs(Some(describe_topic_configs(topics, &created.settings))),
        Ok(_) => result,
        Err(ApiError { error, message }) => {
            result.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
        }
    }
}

/// All settings of a new topic, as DescribeConfigs reports them.
fn describe_topic_configs(topics: &Topics, overrides: &ConfigOverrides) -> Vec<CreatableTopicConfigs> {
    let describe_options = DescribeOptions { synonyms: false, types: false };
    let brokers = BrokerSettings::of(topics);
    let settings = topics
        .catalogue()
        .topics
        .values()
        .map(|known| brokers.describe_topic_setting(overrides, known, describe_options));
    let configs = settings.map(|it| {
        CreatableTopicConfigs::default()
            .with_name(it.name)
            .with_value(it.value)
            .with_read_only(it.read_only)
            .with_config_source(it.config_source)
    });
    configs.collect()
}
