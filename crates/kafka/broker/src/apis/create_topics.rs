//! CreateTopics: the controller's broker stores the assignment; the controller does the rest when it sees that.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use trace::EventId;
use uuid::Uuid;
use wire::kafka::messages::create_topics_request::CreatableTopic;
use wire::kafka::messages::create_topics_response::{CreatableTopicConfigs, CreatableTopicResult};
use wire::kafka::messages::{CreateTopicsRequest, CreateTopicsResponse};
use wire::kafka::{ErrorCode, StrBytes};

use super::described::{Brokers, Detail};
use super::topics::{MAXIMUM_PARTITIONS, Topics, within_limit};
use crate::metadata::store::{Assigned, NewTopic, Own, Owner, StoreError};
use crate::request::{Context, Refused, Reply};
use crate::util::{check_topic_name, join_all, repeated};

/// What became of one topic.
type Outcome = Result<Created, Refused>;

struct Created {
    id: Uuid,
    partitions: usize,
    replication: usize,
    /// The topic's own settings.
    settings: Own,
}

/// Creates topics, and waits until their leaders are known here.
pub async fn handle(topics: &Topics, context: Context, request: CreateTopicsRequest) -> Reply {
    let progress = Progress { left: Cell::new(MAXIMUM_PARTITIONS), cause: Cell::new(context.cause) };
    let repeated = repeated(request.topics.iter().map(|topic| topic.name.as_str()));
    let create = async |topic: &CreatableTopic| {
        if !topics.store.changes_topics() {
            Err(Refused::new(ErrorCode::NotController, "this broker is not the controller"))
        } else if repeated.contains(topic.name.as_str()) {
            Err(Refused::new(ErrorCode::InvalidRequest, "the topic is named twice"))
        } else {
            create(topics, topic, request.validate_only, &progress).await
        }
    };
    let mut outcomes = Vec::new();
    if topics.store.has_quorum() {
        // One write for the metadata log.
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

/// How far a request is.
struct Progress {
    /// How many partitions it may still create.
    left: Cell<usize>,
    /// The event behind its last topic.
    cause: Cell<EventId>,
}

/// Creates a topic, unless it has more partitions than the request has left.
async fn create(topics: &Topics, topic: &CreatableTopic, validate_only: bool, progress: &Progress) -> Outcome {
    let (name, cause) = (topic.name.as_str(), progress.cause.get());
    check_topic_name(name)?;
    // Before all else: who creates a topic at each start ignores this error, and no other.
    if topics.store.has_topic(name, cause).await.map_err(|error| failed(name, error))? {
        return Err(failed(name, StoreError::Exists));
    }
    topics.check_collisions(name)?;
    let settings = settings(topics, topic)?;
    let left = progress.left.get();
    within_limit(usize::try_from(topic.num_partitions).unwrap_or(0).max(topic.assignments.len()), left)?;
    let partitions = assignment(topics, topic)?;
    within_limit(partitions.len(), left)?;
    let created = Created {
        id: topics.local.new_id("topic-ids"),
        partitions: partitions.len(),
        replication: partitions.values().next().map_or(0, Vec::len),
        settings: settings.clone(),
    };
    progress.left.set(left - created.partitions);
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
            progress.left.set(progress.left.get() + created.partitions);
            Err(failed(name, error))
        }
    }
}

/// What a client is told of the store's error; another broker may have created the topic meanwhile.
fn failed(topic: &str, error: StoreError) -> Refused {
    match error {
        StoreError::Exists => Refused::new(ErrorCode::TopicAlreadyExists, format!("Topic '{topic}' already exists.")),
        StoreError::Failed(why) => Refused::new(ErrorCode::UnknownServerError, why),
    }
}

fn settings(topics: &Topics, topic: &CreatableTopic) -> Result<Own, Refused> {
    let mut settings = BTreeMap::new();
    for config in &topic.configs {
        if let Some(value) = &config.value {
            settings.insert(config.name.to_string(), value.to_string());
        }
    }
    Owner::Topic(topic.name.as_str()).check(&settings, &topics.view.settings(), topics.catalogue())?;
    Ok(settings)
}

fn assignment(topics: &Topics, topic: &CreatableTopic) -> Result<Assigned, Refused> {
    let invalid = |message: &str| Err(Refused::new(ErrorCode::InvalidReplicaAssignment, message));
    if topic.assignments.is_empty() {
        let wanted = |asked: i64, default: i64| if asked == -1 { default } else { asked };
        let partitions = wanted(i64::from(topic.num_partitions), topics.local.settings.num_partitions);
        let replication = wanted(i64::from(topic.replication_factor), topics.local.settings.default_replication_factor);
        return topics.place(partitions, replication);
    }
    let brokers = topics.view.cache();
    let mut assignment = BTreeMap::new();
    for manual in &topic.assignments {
        let replicas: Vec<i32> = manual.broker_ids.iter().map(|id| id.0).collect();
        let mut distinct = replicas.clone();
        distinct.sort_unstable();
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

/// Waits until each created topic has all its leaders in the metadata cache, or the request's time is up.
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
        for (place, pair) in request.topics.iter().zip(outcomes.iter()).enumerate() {
            if !ready(pair) {
                unready.push(place);
            }
        }
        if unready.is_empty() {
            return cause;
        }
        match topics.local.host.timeout(deadline - topics.local.host.now(), topics.view.changed()).await {
            Ok(changed) => cause = changed,
            Err(_elapsed) => {
                for place in unready {
                    outcomes[place] = Err(Refused::new(ErrorCode::RequestTimedOut, "leaders are not elected yet"));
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
            .with_configs(Some(described(topics, &created.settings))),
        Ok(_) => result,
        Err(Refused { error, message }) => {
            result.with_error_code(error.code()).with_error_message(Some(StrBytes::from_string(message)))
        }
    }
}

/// All settings of a new topic, as DescribeConfigs tells them.
fn described(topics: &Topics, own: &Own) -> Vec<CreatableTopicConfigs> {
    let detail = Detail { synonyms: false, types: false };
    let brokers = Brokers::of(topics);
    let settings = topics.catalogue().topics.values().map(|known| brokers.of_topic(own, known, detail));
    let told = settings.map(|it| {
        CreatableTopicConfigs::default()
            .with_name(it.name)
            .with_value(it.value)
            .with_read_only(it.read_only)
            .with_config_source(it.config_source)
    });
    told.collect()
}
