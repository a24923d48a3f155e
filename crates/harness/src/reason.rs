//! Explains a condition's value or a finding by the cluster state behind it and the event that caused that state.

use oracle::Finding;
use scenario::{Argument, Comparison, Condition, Metrics, Target, Unit};
use sorted::Map;
use state::Obstacle;
use trace::{Name, Partition};

use crate::kafka::obstacle::{partition_obstacle, with_setting};
use crate::view::View;

/// Finds the obstacle that blocks a condition's subjects, or else a fault that is still active.
pub fn find_obstacle(condition: &Condition, view: &View<'_>) -> Option<Obstacle> {
    let decisive = decisive_comparisons(condition, view);
    decisive
        .into_iter()
        .find_map(|comparison| subject_obstacle(comparison, &comparison.target, view))
        .or_else(|| last_active_fault(view))
}

/// The comparisons that made a condition true, or keep it false.
fn decisive_comparisons<'c>(condition: &'c Condition, view: &View<'_>) -> Vec<&'c Comparison> {
    let (overall_truth, truths) = (condition.holds(view), condition.truths(view));
    let is_same = |(_, truth): &&(&Comparison, Option<bool>)| *truth == overall_truth;
    let decisive: Vec<&Comparison> = truths.iter().filter(is_same).map(|(comparison, _)| *comparison).collect();
    // Under `not`, no comparison may have the same truth value as the whole condition.
    if decisive.is_empty() { condition.comparisons() } else { decisive }
}

/// Finds the obstacle that blocks a comparison's subject, or the active fault that it names.
fn subject_obstacle(comparison: &Comparison, target: &Target, view: &View<'_>) -> Option<Obstacle> {
    match (target, comparison.function.argument) {
        (Target::Events(..), _) => None,
        (Target::Error(inner, _), _) => subject_obstacle(comparison, inner, view),
        (Target::Partition(topic, index), _) => partition_obstacle(Partition::new(topic, *index as i32), view),
        (Target::EveryPartition(topic), _) => topic_obstacle(topic, comparison, view),
        (Target::Name(name), Argument::Fault) => {
            let fault = view.state.faults.get(&Name::new(name))?;
            let words = format!("fault {name} ({} {}) lasts", fault.kind, fault.target);
            fault.ended.is_none().then_some(Obstacle { event: fault.event, words })
        }
        (Target::Name(name), _) if view.plan.has_queues() => crate::queue::obstacle::find(name, view),
        (Target::Name(name), _) => {
            let is_topic = view.plan.topics.iter().any(|topic| topic.name == *name);
            if is_topic { topic_obstacle(name, comparison, view) } else { service_obstacle(name, view) }
        }
        // The node that declares the queues exits when it is done, which blocks nothing.
        (Target::Cluster, _) if view.plan.has_queues() => {
            view.plan.nodes().iter().find_map(|node| view.state.obstacle_of_node(Name::new(node)))
        }
        (Target::Cluster, _) => view.state.nodes.keys().find_map(|node| view.state.obstacle_of_node(*node)),
    }
}

/// Whether the event that made a condition true also explains it. False for values that grow with time or traffic.
pub fn is_explained_by_event(condition: &Condition) -> bool {
    const EVENT_DRIVEN: [&str; 11] = [
        "events",
        "consumers",
        "dead-letters",
        "redelivered",
        "isr",
        "leader-epoch",
        "sessions",
        "members",
        "generations",
        "done",
        "reached",
    ];
    condition.comparisons().iter().all(|comparison| EVENT_DRIVEN.contains(&comparison.function.name))
}

/// Describes the state behind a condition as a suffix for a sentence: ` (it was 312): broker-1 is down`.
pub fn describe_state(condition: &Condition, view: &View<'_>) -> String {
    let is_single_comparison = condition.comparisons().len() == 1;
    let value = |comparison: &&Comparison| {
        let is_whole_topic = matches!(comparison.target, Target::EveryPartition(_));
        let value = if is_whole_topic { None } else { view.value(comparison.function, &comparison.target) };
        let subject = if is_single_comparison {
            "it".to_owned()
        } else {
            format!("{}{}", comparison.function.name, comparison.target)
        };
        match (value?, comparison.function.unit) {
            (value, Unit::Duration) => Some(format!("{subject} was {:.1}s", value as f64 / 1e9)),
            (value, Unit::Count) => Some(format!("{subject} was {value}")),
            (_, Unit::Truth) => None,
        }
    };
    let values: Vec<String> = decisive_comparisons(condition, view).iter().filter_map(value).collect();
    let values = if values.is_empty() { String::new() } else { format!(" ({})", values.join(", ")) };
    let obstacle = find_obstacle(condition, view).map_or(String::new(), |obstacle| format!(": {}", obstacle.words));
    values + &obstacle
}

/// Adds the obstacle and its event to the liveness findings from index `first_new` on, since that oracle reports only
/// an expired deadline. Findings of one internal topic with the same signature are merged into the first.
pub fn explain(findings: &mut Vec<Finding>, first_new: usize, view: &View<'_>) {
    let mut internal: Map<(Name, String), usize> = Map::new();
    let mut index = first_new;
    while let Some(finding) = findings.get_mut(index) {
        if finding.signature == "unseen/retry-delay" {
            finding.summary += &describe_retry_delay(&finding.summary, view).unwrap_or_default();
        }
        let Some(partition) = finding.partition.filter(|_| finding.oracle == "liveness") else {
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
            "liveness/lag" => {
                reader_named_in(&finding.summary, view).and_then(|reader| reader_obstacle(reader, partition, view))
            }
            _ => partition_obstacle(partition, view),
        };
        if let Some(obstacle) = found {
            finding.summary = format!("{}: {}", finding.summary, obstacle.words);
            finding.event = obstacle.event;
        }
        index += 1;
    }
    for ((topic, signature), count) in internal.into_iter().filter(|(_, count)| *count > 1) {
        let is_same_group = |finding: &&mut Finding| {
            finding.signature == signature && finding.partition.is_some_and(|partition| partition.topic == topic)
        };
        if let Some(first) = findings[first_new..].iter_mut().find(is_same_group) {
            first.summary = format!("{} ({} more partitions of {topic} too)", first.summary, count - 1);
        }
    }
}

/// Names the `delay` of the retry topic or queue in a finding, as a suffix. Several services may each have a delay for it.
fn describe_retry_delay(summary: &str, view: &View<'_>) -> Option<String> {
    let name = summary.split_once("next attempt in ")?.1.split(' ').next()?;
    let stages = view
        .plan
        .failure_policies
        .iter()
        .flat_map(|(service, it)| it.retry_stages.iter().map(move |stage| (service, stage)));
    let delays = stages
        .filter(|(_, stage)| stage.to == name)
        .map(|(service, it)| format!("{service} has delay = \"{}\"", it.delay));
    Some(format!(": {} there; shorten it, or make `settle` longer", delays.reduce(|all, next| all + " and " + &next)?))
}

/// Finds the obstacle that keeps a group or a consumer from reading a partition.
fn reader_obstacle(reader: &str, partition: Partition, view: &View<'_>) -> Option<Obstacle> {
    let is_group = view.plan.consumers.iter().any(|consumer| consumer.group.as_deref() == Some(reader));
    let found = if is_group {
        view.state.obstacle_of_reader(Name::new(reader), partition)
    } else {
        service_obstacle(reader, view)
    };
    found.map(|obstacle| with_setting(obstacle, view))
}

/// Finds the obstacle of the topic's first blocked partition. For a condition on a duration, partitions are tried
/// longest wait first.
fn topic_obstacle(topic: &str, comparison: &Comparison, view: &View<'_>) -> Option<Obstacle> {
    let mut indexes: Vec<u32> = (0..view.partitions(topic)?).collect();
    if comparison.function.unit == Unit::Duration {
        let waited = |index: &u32| view.value(comparison.function, &Target::Partition(topic.to_owned(), *index));
        indexes.sort_by_key(|index| std::cmp::Reverse(waited(index)));
    }
    indexes.into_iter().find_map(|index| partition_obstacle(Partition::new(topic, index as i32), view))
}

/// Finds the obstacle that keeps a group, a consumer or a producer from making progress.
fn service_obstacle(name: &str, view: &View<'_>) -> Option<Obstacle> {
    let plan = view.plan;
    let nodes = plan.group(name).unwrap_or_default();
    let down = nodes.iter().find_map(|node| view.state.obstacle_of_node(Name::new(node)));
    let consumers = plan.consumers.iter().filter(|it| it.name == name || it.group.as_deref() == Some(name));
    let consumers: Vec<_> = consumers.collect();
    let group = consumers.iter().find_map(|consumer| consumer.group.as_deref());
    let group = || group.and_then(|group| view.state.obstacle_of_group(Name::new(group)));
    let group = || group().map(|obstacle| with_setting(obstacle, view));
    let produced = plan.producers.iter().filter(|producer| producer.name == name).map(|producer| &producer.topic);
    let mut topics = consumers.iter().flat_map(|consumer| &consumer.topics).chain(produced);
    let partitions = |topic: &String| {
        let indexes = 0..view.partitions(topic).unwrap_or(0);
        indexes.into_iter().find_map(|index| partition_obstacle(Partition::new(topic, index as i32), view))
    };
    down.or_else(group).or_else(|| topics.find_map(partitions))
}

/// The group of the consumer node that a finding names, or the consumer if it has no group.
fn reader_named_in<'a>(summary: &str, view: &View<'a>) -> Option<&'a str> {
    let is_named = |node: &String| summary.split([' ', ':']).any(|word| word == node);
    let plan = view.plan;
    let consumer = plan.consumers.iter().find(|it| plan.group(&it.name).unwrap_or_default().iter().any(is_named))?;
    Some(consumer.group.as_deref().unwrap_or(&consumer.name))
}

/// The most recently started fault that is still active.
fn last_active_fault(view: &View<'_>) -> Option<Obstacle> {
    let active = view.state.faults.iter().filter(|(_, fault)| fault.ended.is_none());
    let (name, fault) = active.max_by_key(|(_, fault)| fault.event)?;
    Some(Obstacle { event: fault.event, words: format!("fault {name} ({} {}) lasts", fault.kind, fault.target) })
}
