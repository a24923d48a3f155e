//! Finds the reason why a partition, a group or a service of a Kafka cluster makes no progress.

use harness::judge::Finding;
use harness::judge::View;
use harness::topology::nodes_of;
use plan::{Comparison, Metrics, Target, Unit};
use sorted::Map;
use state::Obstacle;
use trace::{Name, Partition};

/// The brokers' internal topics, each with the setting for its replication factor.
const INTERNAL_TOPICS: [(&str, &str); 3] = [
    (plan::OFFSETS_TOPIC, "offsets.topic.replication.factor"),
    ("__transaction_state", "transaction.state.log.replication.factor"),
    ("__share_group_state", "share.coordinator.state.topic.replication.factor"),
];

/// Finds the obstacle that blocks a comparison's subject.
pub fn find(comparison: &Comparison, target: &Target, view: &View<'_>) -> Option<Obstacle> {
    match target {
        Target::Partition(topic, index) => partition_obstacle(Partition::new(topic, *index as i32), view),
        Target::EveryPartition(topic) => topic_obstacle(topic, comparison, view),
        Target::Name(name) => {
            let is_topic = view.plan.topics().iter().any(|topic| topic.name == *name);
            if is_topic { topic_obstacle(name, comparison, view) } else { service_obstacle(name, view) }
        }
        Target::Cluster => view.state.nodes.keys().find_map(|node| view.state.obstacle_of_node(*node)),
        Target::Error(..) | Target::Events(..) => None,
    }
}

/// The topics of the members of stable groups, if every partition can take writes with `acks=all`.
pub fn served_readers(View { plan, state, .. }: &View<'_>) -> Vec<(Name, Name)> {
    let is_up = |id: i32| state.obstacle_of_node(trace::broker_name(id)).is_none();
    let of_brokers = plan.machines().broker_config(1);
    let min_insync = |topic: &str| match plan.topics().iter().find(|it| it.name == topic) {
        Some(topic) => topic.effective_config(plan.machines()).integer("min.insync.replicas"),
        None if topic == plan::TRANSACTIONS_TOPIC => of_brokers.integer("transaction.state.log.min.isr"),
        // A program may have created the topic with the usual 2.
        None => of_brokers.integer("min.insync.replicas").max(2),
    };
    let is_serving = state.partitions.iter().filter(|(_, it)| !it.deleted).all(|(partition, it)| {
        let has_enough =
            it.isr.len() == it.assignment.len() || it.isr.len() as i64 >= min_insync(partition.topic.as_str());
        it.leader.is_some() && it.isr.iter().all(is_up) && has_enough
    });
    let groups = state.groups.iter().filter(|(name, _)| is_serving && state.obstacle_of_group(**name).is_none());
    let members = groups.flat_map(|(_, group)| group.members.values());
    members.flat_map(|member| member.assigned.iter().map(|partition| (partition.topic, member.client))).collect()
}

/// Adds the obstacle and its event to the liveness findings from index `first_new` on, since that oracle reports only
/// an expired deadline. Findings of one internal topic with the same signature are merged into the first.
pub fn explain(findings: &mut Vec<Finding>, first_new: usize, view: &View<'_>) {
    explain_missing_offsets_topic(&mut findings[first_new..], view);
    let mut internal: Map<(Name, String), usize> = Map::new();
    let mut index = first_new;
    while let Some(finding) = findings.get_mut(index) {
        let stalled_partition = if finding.oracle == "liveness" { finding.subject.partition() } else { None };
        let Some(partition) = stalled_partition else {
            index += 1;
            continue;
        };
        if state::is_internal(partition.topic) {
            let occurrences = internal.entry((partition.topic, finding.signature.clone())).or_default();
            *occurrences += 1;
            if *occurrences > 1 {
                findings.remove(index);
                continue;
            }
        }
        let found = match finding.signature.as_str() {
            "liveness/lag" => finding
                .participant
                .and_then(|node| reader_of(node, view))
                .and_then(|reader| reader_obstacle(reader, partition, view)),
            _ => partition_obstacle(partition, view),
        };
        if let Some(obstacle) = found {
            finding.summary = format!("{}: {}", finding.summary, obstacle.words);
            if finding.event != obstacle.event {
                // The finding moves to the obstacle, whose cause is not the reader that waits behind it.
                finding.event = obstacle.event;
                finding.participant = None;
            }
        }
        index += 1;
    }
    for ((topic, signature), count) in internal.into_iter().filter(|(_, count)| *count > 1) {
        let is_same_group = |finding: &&mut Finding| {
            finding.signature == signature
                && finding.subject.partition().is_some_and(|partition| partition.topic == topic)
        };
        if let Some(first) = findings[first_new..].iter_mut().find(is_same_group) {
            first.summary = format!("{} ({} more partitions of {topic} too)", first.summary, count - 1);
        }
    }
}

/// Appends the replication factor setting if `needed` is an internal topic that is missing for lack of brokers.
fn with_setting(obstacle: Obstacle, needed: &str, view: &View<'_>) -> Obstacle {
    match describe_lack_of_brokers(needed, view) {
        Some(setting) => Obstacle { words: format!("{} ({setting})", obstacle.words), ..obstacle },
        None => obstacle,
    }
}

fn describe_lack_of_brokers(needed: &str, view: &View<'_>) -> Option<String> {
    let (topic, setting) = INTERNAL_TOPICS.iter().find(|(topic, _)| *topic == needed)?;
    let (replicas, brokers) = (view.plan.machines().broker_config(1).integer(setting), view.plan.machines().brokers);
    let exists = view.state.partitions.keys().any(|partition| partition.topic.as_str() == *topic);
    (!exists && replicas > i64::from(brokers)).then(|| format!("{setting}={replicas}, brokers: {brokers}"))
}

/// A program may be in a group that the scenario does not declare, so its plan gets no warning.
fn explain_missing_offsets_topic(findings: &mut [Finding], view: &View<'_>) {
    if !view.plan.has_programs() {
        return;
    }
    let setting = describe_lack_of_brokers(plan::OFFSETS_TOPIC, view);
    if let Some((finding, setting)) =
        findings.iter_mut().find(|it| plan::Signature(&it.signature).begins_with("flow/unfinished")).zip(setting)
    {
        finding.add_detail(&format!(
            "No consumer group can work, because the brokers cannot create {} ({setting}); lower that setting in `cluster.config`",
            plan::OFFSETS_TOPIC
        ));
    }
}

/// Finds the obstacle that keeps a partition from working, given its topic's `min.insync.replicas`.
fn partition_obstacle(partition: Partition, view: &View<'_>) -> Option<Obstacle> {
    let topic = view.plan.topics().iter().find(|topic| topic.name == partition.topic.as_str());
    let config = topic.map(|topic| topic.effective_config(view.plan.machines()));
    let min_insync = config.map_or(1, |config| config.integer("min.insync.replicas"));
    let found = view.state.obstacle_of_partition(partition, min_insync.max(1) as usize);
    found.map(|obstacle| with_setting(obstacle, partition.topic.as_str(), view))
}

/// Finds the obstacle that keeps a group or a consumer from reading a partition.
fn reader_obstacle(reader: &str, partition: Partition, view: &View<'_>) -> Option<Obstacle> {
    let is_group = view.plan.consumers.iter().any(|consumer| consumer.group.as_deref() == Some(reader));
    if !is_group {
        return service_obstacle(reader, view);
    }
    let (state, group) = (view.state, Name::new(reader));
    let found =
        state.obstacle_of_offsets_topic(group, view.plan).or_else(|| state.obstacle_of_reader(group, partition));
    found.map(|obstacle| with_setting(obstacle, plan::OFFSETS_TOPIC, view))
}

/// Finds the obstacle of the topic's first blocked partition. For a condition on a duration, partitions are tried
/// longest wait first.
fn topic_obstacle(topic: &str, comparison: &Comparison, view: &View<'_>) -> Option<Obstacle> {
    let mut indexes: Vec<u32> = (0..view.partitions(topic)?).collect();
    if comparison.function.unit == Unit::Duration {
        let waited = |index: &u32| view.value(comparison.function, &Target::Partition(topic.to_owned(), *index));
        sorted::sort_by_key(&mut indexes, |index| std::cmp::Reverse(waited(index)));
    }
    indexes.into_iter().find_map(|index| partition_obstacle(Partition::new(topic, index as i32), view))
}

/// Finds the obstacle that keeps a group, a consumer or a producer from making progress.
fn service_obstacle(name: &str, view: &View<'_>) -> Option<Obstacle> {
    let plan = view.plan;
    let down = nodes_of(plan, name).into_iter().find_map(|node| view.state.obstacle_of_node(node));
    let consumers = plan.consumers.iter().filter(|it| it.name == name || it.group.as_deref() == Some(name));
    let consumers: Vec<_> = consumers.collect();
    let group = consumers.iter().find_map(|consumer| consumer.group.as_deref());
    let group = || {
        group
            .map(Name::new)
            .and_then(|it| view.state.obstacle_of_offsets_topic(it, plan).or_else(|| view.state.obstacle_of_group(it)))
    };
    let group = || group().map(|obstacle| with_setting(obstacle, plan::OFFSETS_TOPIC, view));
    let produced = plan.producers.iter().filter(|producer| producer.name == name).map(|producer| &producer.topic);
    let mut topics = consumers.iter().flat_map(|consumer| &consumer.topics).chain(produced);
    let partitions = |topic: &String| {
        let indexes = 0..view.partitions(topic).unwrap_or(0);
        indexes.into_iter().find_map(|index| partition_obstacle(Partition::new(topic, index as i32), view))
    };
    down.or_else(group).or_else(|| topics.find_map(partitions))
}

/// The group of a consumer's node, or the consumer if it has no group.
fn reader_of<'a>(node: Name, view: &View<'a>) -> Option<&'a str> {
    let consumer = view.plan.consumers.iter().find(|it| nodes_of(view.plan, &it.name).contains(&node))?;
    Some(consumer.group.as_deref().unwrap_or(&consumer.name))
}
