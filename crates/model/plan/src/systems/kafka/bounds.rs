//! Bounds the functions of Kafka by the topics, the replicas and the metadata nodes of a plan.

use crate::{Bound, Bounds, Function, Plan, Target};

/// Functions that stay 0 while no record is written to their target.
const RECORD_FUNCTIONS: [&str; 11] =
    ["hw", "leo", "log-start", "log-size", "cleaned", "lag", "blocked", "acked", "failed", "refused", "delivered"];

pub(super) fn bound(bounds: &Bounds<'_>, function: &Function, target: &Target) -> Option<Bound> {
    if let Some(topics) = unwritten_topics(bounds, function, target) {
        let partition = if let Target::Partition(_, index) = target { format!("/{index}") } else { String::new() };
        return Some(Bound::Unwritten(topics.iter().map(|topic| format!("{topic}{partition}")).collect()));
    }
    match (function.name, target) {
        ("isr", Target::Partition(topic, _) | Target::EveryPartition(topic)) => {
            Some(Bound::Replicas(max_replicas(bounds.plan, topic)))
        }
        ("sessions", _) if bounds.plan.quorum().zookeepers == 0 => Some(Bound::NoZooKeeper),
        _ => None,
    }
}

/// During a reassignment a partition has its old and its new replicas.
fn max_replicas(plan: &Plan, topic: &str) -> u32 {
    let brokers = plan.machines().brokers;
    let Some(topic) = plan.topics().iter().find(|it| it.name == topic) else { return brokers };
    let has_admin_action = plan.faults.iter().any(|fault| fault.kind.operated_topic() == Some(&topic.name));
    if has_admin_action { brokers } else { topic.replication }
}

/// The topics that the function measures, if it counts records and none is written to them.
fn unwritten_topics<'t>(bounds: &'t Bounds<'_>, function: &Function, target: &'t Target) -> Option<Vec<&'t str>> {
    let plan = bounds.plan;
    let (topics, partition) = match target {
        _ if !RECORD_FUNCTIONS.contains(&function.name) => return None,
        Target::Cluster | Target::Events(..) => return None,
        Target::Error(inner, _) => return unwritten_topics(bounds, function, inner),
        Target::Partition(topic, partition) => (vec![topic.as_str()], Some(*partition)),
        Target::EveryPartition(topic) => (vec![topic.as_str()], None),
        Target::Name(name) if function.name != "lag" && plan.topics().iter().any(|it| it.name == *name) => {
            (vec![name.as_str()], None)
        }
        Target::Name(name) => (topics_of_client(plan, name), None),
    };
    // Brokers write their internal topics themselves.
    let is_written = |topic: &&str| topic.starts_with("__") || (bounds.is_written)(topic, partition);
    (!topics.is_empty() && !topics.iter().any(is_written)).then_some(topics)
}

/// The topics that a service or group writes or reads. The name of a directly called service counts as a topic.
fn topics_of_client<'p>(plan: &'p Plan, name: &str) -> Vec<&'p str> {
    let producers = plan.producers.iter().filter(|it| it.name == name);
    let written = producers.map(|it| it.direct.as_ref().unwrap_or(&it.topic));
    let consumers = plan.consumers.iter().filter(|it| it.name == name || it.group.as_deref() == Some(name));
    let read = consumers.flat_map(|it| it.topics.iter().chain(plan.is_called(&it.name).then_some(&it.name)));
    written.chain(read).map(String::as_str).collect()
}

pub(super) fn has_writer(plan: &Plan, topic: &str) -> bool {
    let mut outputs = plan.consumers.iter().filter_map(|it| it.output.as_ref());
    let mut copies = plan.consumers.iter().flat_map(|consumer| consumer.failures.destinations());
    plan.producers.iter().any(|it| it.topic == topic)
        || outputs.any(|it| it.to == topic)
        || copies.any(|to| to == topic)
}
