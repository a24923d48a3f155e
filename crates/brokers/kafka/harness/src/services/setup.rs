//! Creates the scenario's topics and configures its groups, as an operator would before the services start.

use std::time::Duration;

use client::{Admin, ClientConfig, ClientError, NewTopic};
use host::Host;
use plan::Plan;
use sorted::Map;
use trace::{EventId, Name, Partition, broker_name};
use wire::kafka::ErrorCode;

use super::{SharedState, bootstrap, settings};

/// The name of the node that creates the topics.
pub const SETUP: &str = "setup";
/// The timeout of one admin request.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The delay before a failed admin request is retried.
pub(super) const RETRY_BACKOFF: Duration = Duration::from_millis(250);

/// Creates the topics and configures the groups, retrying while the cluster starts up.
///
/// Unused topics come last, when the services have started, so that they change neither the time of that start nor the
/// placement of another topic. With `has_user_code`, any topic may be in use.
pub async fn create_topics(host: Host, plan: &Plan, state: SharedState, has_user_code: bool) {
    let admin = Admin::new(host.clone(), bootstrap(plan), ClientConfig::default());
    let unused_names = plan.unused_topics();
    let initial = plan.topics().iter().filter(|topic| !plan.is_created_by_a_fault(&topic.name));
    let (unused, used): (Vec<NewTopic>, Vec<NewTopic>) = initial
        .map(|topic| new_topic(plan, topic))
        .partition(|topic| !has_user_code && unused_names.contains(topic.name.as_str()));
    let on_error = |error| *state.setup_error.borrow_mut() = Some(explain_setup_error(plan, &error));
    let mut ready = EventId::ROOT;
    for chunk in split_into_requests(used) {
        ready = create(&host, &admin, EventId::ROOT, &chunk, on_error).await;
    }
    for group in plan.groups() {
        let (name, configs) = (Name::new(&group.name), settings(&group.config));
        ready = retry(&host, on_error, || admin.configure_group(ready, name, &configs, REQUEST_TIMEOUT)).await;
    }
    state.setup_error.borrow_mut().take();
    state.topics_ready.set(Some(ready));
    if unused.is_empty() {
        return;
    }
    for chunk in split_into_requests(unused.into_iter().map(|topic| with_placement(&host, plan, topic)).collect()) {
        create(&host, &admin, ready, &chunk, on_error).await;
    }
    state.setup_error.borrow_mut().take();
}

/// Places a topic as a controller would, from a random stream of its own. The controller's stream also places the internal topics.
fn with_placement(host: &Host, plan: &Plan, topic: NewTopic) -> NewTopic {
    let is_running = |id: &u32| plan.added_brokers().all(|added| added != broker_name(*id as i32).as_str());
    let brokers = (1..=plan.machines().brokers).filter(is_running);
    let racks: Map<i32, &str> = brokers.map(|id| (id as i32, plan.machines().rack(id).unwrap_or_default())).collect();
    let mut entropy = host.entropy(&format!("placement/{}", topic.name));
    let [start, shift] = [(); 2].map(|()| entropy.below(plan.machines().brokers.into()) as usize);
    let (partitions, replicas) = (topic.partitions as usize, topic.replication as usize);
    // Without a placement, the controller refuses the topic and says why.
    let placed = broker::assign_replicas_rack_aware(&racks, partitions, replicas, start, shift).ok();
    NewTopic { assignment: topic.assignment.or(placed), ..topic }
}

/// Adds the responsible setting, if known, to an error of topic creation.
fn explain_setup_error(plan: &Plan, error: &ClientError) -> String {
    let brokers = 1..=plan.machines().brokers;
    let without_rack = brokers.clone().filter(|id| plan.machines().rack(*id).is_none()).count();
    let (ClientError::Broker(code) | ClientError::Topic { error: code, .. }) = error else { return error.to_string() };
    // With ZooKeeper, Kafka has no error code for this refusal.
    let is_placement = matches!(code, ErrorCode::UnknownServerError | ErrorCode::InvalidReplicationFactor);
    if (1..brokers.count()).contains(&without_rack) && is_placement {
        return format!("{error} (not all brokers have rack information: set broker.rack on all brokers or on none)");
    }
    error.to_string()
}

/// The number of partitions that one request can create within its timeout, even with ZooKeeper, where each topic is
/// slow.
const MAX_PARTITIONS_PER_REQUEST: i32 = 500;

/// Splits the topics into chunks that one request can create.
fn split_into_requests(topics: Vec<NewTopic>) -> Vec<Vec<NewTopic>> {
    let (mut chunks, mut partitions) = (vec![Vec::new()], 0);
    for topic in topics {
        partitions += topic.partitions;
        if partitions > MAX_PARTITIONS_PER_REQUEST {
            partitions = topic.partitions;
            chunks.push(Vec::new());
        }
        chunks.last_mut().expect("the list starts with one chunk").push(topic);
    }
    chunks
}

/// Creates topics, retrying until the controller confirms them, and reports every failure. Returns the last response's
/// event.
pub(super) async fn create(
    host: &Host,
    admin: &Admin,
    cause: EventId,
    topics: &[NewTopic],
    on_error: impl Fn(ClientError),
) -> EventId {
    // Kafka creates a topic only with the same number of replicas for each partition. Extra replicas are added by a
    // reassignment.
    let mut uniform_topics = topics.to_vec();
    let mut reassignments = Vec::new();
    for topic in &mut uniform_topics {
        for (index, replicas) in (0..).zip(topic.assignment.iter_mut().flatten()) {
            if replicas.len() > topic.replication as usize {
                reassignments.push((Partition { topic: topic.name, index }, replicas.clone()));
                replicas.truncate(topic.replication as usize);
            }
        }
    }
    let mut response = retry(host, &on_error, || admin.create_topics(cause, &uniform_topics, REQUEST_TIMEOUT)).await;
    for (partition, replicas) in &reassignments {
        response = retry(host, &on_error, || admin.reassign(response, *partition, replicas, REQUEST_TIMEOUT)).await;
    }
    for (partition, _) in &reassignments {
        response = retry(host, &on_error, || admin.wait_for_reassignment(response, *partition, REQUEST_TIMEOUT)).await;
    }
    response
}

/// Repeats a request until it succeeds, and reports every failure. Returns the response's event.
async fn retry<F>(host: &Host, on_error: impl Fn(ClientError), request: impl Fn() -> F) -> EventId
where
    F: Future<Output = Result<EventId, ClientError>>,
{
    loop {
        match request().await {
            Ok(response) => return response,
            Err(error) => {
                on_error(error);
                host.sleep(RETRY_BACKOFF).await;
            }
        }
    }
}

/// Converts a scenario's topic to a CreateTopics entry.
pub(super) fn new_topic(plan: &Plan, topic: &plan::Topic) -> NewTopic {
    let assignment = topic
        .assignment
        .as_ref()
        .map(|partitions| partitions.iter().map(|replicas| replicas.iter().map(|id| *id as i32).collect()).collect());
    let mut configs = settings(&topic.config);
    if plan.original.is_selected() {
        configs.extend(topic.original_config.clone());
    }
    if topic.name == plan::SHARE_STATE_TOPIC {
        // Compaction would lose state, because an update record holds only a part of it.
        configs.entry("cleanup.policy".into()).or_insert_with(|| "delete".into());
        configs.entry("retention.ms".into()).or_insert_with(|| "-1".into());
    } else if topic.is_internal() {
        configs.entry("cleanup.policy".into()).or_insert_with(|| "compact".into());
    }
    NewTopic {
        name: Name::new(&topic.name),
        partitions: topic.partitions as i32,
        replication: topic.replication as i16,
        assignment,
        configs,
    }
}
