//! Reads from the simulated run what the real run needs to know about topics: replica assignments, internal topics and compaction.

use plan::keys::Section;
use plan::{OFFSETS_TOPIC, Plan, SHARE_STATE_TOPIC, TRANSACTIONS_TOPIC, Topic};
use sorted::{Map, Set};
use trace::{Event, EventKind, Name};

use crate::events::warmup;
use crate::plan::kafka::InternalTopic;

/// Gives each topic without an explicit assignment the one that the simulated controller chose.
pub fn pin_assignments(plan: &mut Plan, events: &[Event]) {
    for topic in plan.topics_mut().into_iter().flatten().filter(|topic| topic.assignment.is_none()) {
        let mut assignment = assignment(events, &topic.name);
        // A fault may have added partitions.
        assignment.truncate(topic.partitions as usize);
        topic.assignment = (assignment.len() == topic.partitions as usize).then_some(assignment);
    }
}

/// The replica assignment with which a topic's partitions were first created.
fn assignment(events: &[Event], topic: &str) -> Vec<Vec<u32>> {
    let mut replicas_by_index: Map<i32, Vec<u32>> = Map::new();
    for event in events {
        if let EventKind::PartitionCreated { partition, replicas } = &event.kind
            && partition.topic.as_str() == topic
        {
            replicas_by_index.entry(partition.index).or_insert_with(|| replicas.iter().map(|id| id as u32).collect());
        }
    }
    replicas_by_index.into_values().collect()
}

/// The internal topics that the simulated brokers created during the warm-up.
pub fn internal_topics(plan: &Plan, events: &[Event]) -> Vec<InternalTopic> {
    let config = plan.machines().broker_config(1);
    let number = |name: &str| config.integer(name).to_string();
    let offsets =
        vec![("compression.type", "producer".into()), ("segment.bytes", number("offsets.topic.segment.bytes"))];
    let transactions = vec![
        ("compression.type", "uncompressed".into()),
        ("min.insync.replicas", number("transaction.state.log.min.isr")),
        ("unclean.leader.election.enable", "false".into()),
    ];
    let share_state = vec![
        ("compression.type", "producer".into()),
        ("segment.bytes", number("share.coordinator.state.topic.segment.bytes")),
        ("min.insync.replicas", number("share.coordinator.state.topic.min.isr")),
        ("retention.ms", "-1".into()),
    ];
    let mut topics = Vec::new();
    for (name, policy, mut configs) in [
        (OFFSETS_TOPIC, "compact", offsets),
        (TRANSACTIONS_TOPIC, "compact", transactions),
        (SHARE_STATE_TOPIC, "delete", share_state),
    ] {
        let assignment = assignment(warmup(events), name);
        if !assignment.is_empty() && plan.topics().iter().all(|declared| declared.name != name) {
            configs.push(("cleanup.policy", policy.into()));
            topics.push(InternalTopic { name, assignment, configs });
        }
    }
    topics
}

/// Declares the [`internal_topics`], so that the run's setup creates them before a client needs a coordinator.
pub fn declare_internal_topics(plan: &mut Plan, events: &[Event]) {
    for InternalTopic { name, assignment, configs } in internal_topics(plan, events) {
        let (partitions, replication) = (assignment.len() as u32, assignment[0].len() as u32);
        plan.topics_mut().expect("the plan is for Kafka").push(Topic {
            name: name.to_owned(),
            partitions,
            replication,
            assignment: Some(assignment),
            original_config: configs.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
            ..Topic::blank()
        });
    }
}

/// The user topics in which the simulated log cleaner compacted a log.
pub fn compacted_topics(events: &[Event]) -> Set<Name> {
    let cleaned = events.iter().filter_map(|event| match &event.kind {
        EventKind::LogCleaned { partition, .. } => Some(partition.topic),
        _ => None,
    });
    cleaned.filter(|topic| ![OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC].contains(&topic.as_str())).collect()
}
