//! Creates the scenario's topics, as an operator would before the services start.

use std::time::Duration;

use client::{Admin, ClientConfig, ClientError, NewTopic};
use host::Host;
use scenario::Plan;
use trace::{EventId, Name, Partition};

use super::{SharedLedger, bootstrap, settings};

/// The node that creates the topics.
pub const SETUP: &str = "setup";
/// How long one attempt may take.
pub(super) const ATTEMPT: Duration = Duration::from_secs(5);
/// How long an operator waits before it tries again.
pub(super) const PAUSE: Duration = Duration::from_millis(250);

/// Creates the topics: the cluster may still have to come up.
pub async fn create_topics(host: Host, plan: &Plan, ledger: SharedLedger) {
    let admin = Admin::new(host.clone(), bootstrap(plan), ClientConfig::default());
    let now = plan.topics.iter().filter(|topic| !plan.is_created_by_a_fault(&topic.name));
    let topics: Vec<NewTopic> = now.map(new_topic).collect();
    let failed = |error| *ledger.setup_failed.borrow_mut() = Some(error);
    let mut ready = EventId::ROOT;
    for part in in_attempts(topics) {
        ready = create(&host, &admin, EventId::ROOT, &part, failed).await;
    }
    ledger.setup_failed.borrow_mut().take();
    ledger.topics_ready.set(Some(ready));
}

/// So many partitions are created within one attempt, also with ZooKeeper, where each topic takes its time.
const AT_ONCE: i32 = 500;

/// The topics, in parts that one attempt can create.
fn in_attempts(topics: Vec<NewTopic>) -> Vec<Vec<NewTopic>> {
    let (mut parts, mut partitions) = (vec![Vec::new()], 0);
    for topic in topics {
        partitions += topic.partitions;
        if partitions > AT_ONCE {
            partitions = topic.partitions;
            parts.push(Vec::new());
        }
        parts.last_mut().expect("there is one").push(topic);
    }
    parts
}

/// Creates topics, until the controller says that they exist; tells of every failure. Returns the answer.
pub(super) async fn create(
    host: &Host,
    admin: &Admin,
    cause: EventId,
    topics: &[NewTopic],
    failed: impl Fn(String),
) -> EventId {
    // Kafka creates a topic only with equally many replicas for each partition: those that have more get them by a reassignment.
    let mut even = topics.to_vec();
    let mut larger = Vec::new();
    for topic in &mut even {
        for (index, replicas) in (0..).zip(topic.assignment.iter_mut().flatten()) {
            if replicas.len() > topic.replication as usize {
                larger.push((Partition { topic: topic.name, index }, replicas.clone()));
                replicas.truncate(topic.replication as usize);
            }
        }
    }
    let mut answer = retry(host, &failed, || admin.create_topics(cause, &even, ATTEMPT)).await;
    for (partition, replicas) in &larger {
        answer = retry(host, &failed, || admin.reassign(answer, *partition, replicas, ATTEMPT)).await;
    }
    for (partition, _) in &larger {
        answer = retry(host, &failed, || admin.reassigned(answer, *partition, ATTEMPT)).await;
    }
    answer
}

/// Repeats a request until it succeeds, and reports every failure. Returns the response's event.
async fn retry<F>(host: &Host, failed: impl Fn(String), request: impl Fn() -> F) -> EventId
where
    F: Future<Output = Result<EventId, ClientError>>,
{
    loop {
        match request().await {
            Ok(answer) => return answer,
            Err(error) => {
                failed(error.to_string());
                host.sleep(PAUSE).await;
            }
        }
    }
}

/// A topic as the scenario describes it.
pub(super) fn new_topic(topic: &scenario::Topic) -> NewTopic {
    let assignment = topic
        .assignment
        .as_ref()
        .map(|partitions| partitions.iter().map(|replicas| replicas.iter().map(|id| *id as i32).collect()).collect());
    let mut configs = settings(&topic.config);
    if topic.is_internal() {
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
