//! Readers that are away for longer than something is kept for them.

use std::collections::BTreeSet;

use super::{Found, cluster_setting, faults};
use crate::{Config, Consumer, Direction, Duration, Fault, FaultKind, Plan, Problem, Selector, Topic};

pub(super) fn check(plan: &Plan, found: &mut Found<'_>) {
    // Listing a consumer's nodes looks at every fault, so it is done once.
    let readers: Vec<_> = plan.consumers.iter().map(|reader| (reader, substitutes(plan, reader))).collect();
    for fault in plan.faults.iter().filter(|fault| !fault.optional) {
        let (Some(nodes), Some((lasts, _))) = (unreachable(plan, fault), faults::duration(plan, fault)) else {
            continue;
        };
        for (reader, _) in readers.iter().filter(|(reader, own)| all_away(reader, own, &nodes)) {
            for topic in plan.topics.iter().filter(|topic| reader.topics.contains(&topic.name)) {
                records(plan, topic, (fault, lasts), reader, found);
            }
            offsets(plan, (fault, lasts), reader, found);
        }
    }
}

/// Records that are surely deleted before the reader is back: their segment was closed, they were old enough, and brokers looked.
fn records(plan: &Plan, topic: &Topic, (fault, lasts): (&Fault, Duration), reader: &Consumer, found: &mut Found<'_>) {
    let config = topic.effective_config(&plan.cluster);
    let Some(kept) = retention(&config, plan) else { return };
    let closed = config.duration("segment.ms");
    let looked = plan.cluster.config.duration("log.retention.check.interval.ms");
    if kept.plus(closed).plus(looked) > lasts {
        return;
    }
    let (topic, id, reader) = (&topic.name, &fault.id, &reader.name);
    let message = format!(
        "`{topic}` keeps records for {kept}, and {id} keeps `{reader}` away for {lasts}: it never gets what is deleted meanwhile"
    );
    let places = [
        format!("topic.{topic}.config.retention.ms"),
        "cluster.config.log.retention.ms".into(),
        "cluster.config.log.retention.minutes".into(),
        "cluster.config.log.retention.hours".into(),
        format!("fault.{id}"),
    ];
    found.add(&places, Problem::with_help(message, format!("keep them for longer than {lasts}")));
}

/// How long a topic's records are kept; `None` if for ever.
fn retention(config: &Config, plan: &Plan) -> Option<Duration> {
    let deletes = config.text("cleanup.policy").is_some_and(|policy| policy.contains("delete"));
    let cluster = &plan.cluster.config;
    let millis = match config.gives("retention.ms") {
        true => config.integer("retention.ms"),
        false if cluster.gives("log.retention.minutes") => {
            cluster.integer("log.retention.minutes").saturating_mul(60_000)
        }
        false => cluster.integer("log.retention.hours").saturating_mul(3_600_000),
    };
    u64::try_from(millis).ok().filter(|_| deletes).map(Duration::from_millis)
}

/// Offsets that a group loses: it is empty once its members' sessions are over.
fn offsets(plan: &Plan, (fault, lasts): (&Fault, Duration), reader: &Consumer, found: &mut Found<'_>) {
    let Some(group) = &reader.group else { return };
    let config = &plan.cluster.config;
    let kept = Duration::from_secs(u64::try_from(config.integer("offsets.retention.minutes")).unwrap_or(0) * 60);
    let empty = reader.config.duration("session.timeout.ms");
    if empty.plus(kept).plus(config.duration("offsets.retention.check.interval.ms")) > lasts {
        return;
    }
    let reset = reader.config.text("auto.offset.reset").unwrap_or_default();
    let begins = match reset.as_str() {
        "earliest" => "it reads everything again (auto.offset.reset=earliest)",
        "latest" => "it never gets what came meanwhile (auto.offset.reset=latest)",
        _ => "it cannot go on (auto.offset.reset=none)",
    };
    let message = format!(
        "offsets of an empty group are kept for {kept}, and {} keeps all of `{group}` away for {lasts}: {begins}",
        fault.id
    );
    let help = format!("keep them for longer than {lasts}");
    found.add(&cluster_setting("offsets.retention.minutes"), Problem::with_help(message, help));
}

/// Whether no one reads in a consumer's place: all members of its group are away, or a node that reads by itself.
fn all_away(reader: &Consumer, nodes: &[String], away: &BTreeSet<String>) -> bool {
    match &reader.group {
        None => nodes.iter().any(|node| away.contains(node)),
        Some(_) => nodes.iter().all(|node| away.contains(node)),
    }
}

/// A consumer's nodes, with the other members of its group.
fn substitutes(plan: &Plan, reader: &Consumer) -> Vec<String> {
    let shares =
        |other: &&Consumer| other.name == reader.name || (reader.group.is_some() && other.group == reader.group);
    plan.consumers.iter().filter(shares).flat_map(|consumer| plan.group(&consumer.name).unwrap_or_default()).collect()
}

/// The nodes that a fault surely keeps from reading.
fn unreachable(plan: &Plan, fault: &Fault) -> Option<BTreeSet<String>> {
    match &fault.kind {
        FaultKind::KillClient { node, .. }
        | FaultKind::Crash { node, .. }
        | FaultKind::Shutdown { node, .. }
        | FaultKind::PowerLoss { node, .. }
        | FaultKind::ReplaceDisk { node, .. }
        | FaultKind::NewAddress { node, .. }
        | FaultKind::Pause { node, .. }
        | FaultKind::Isolate { node, except: None, .. } => Some(certain(plan, node)),
        FaultKind::Partition { from, to, direction: Direction::Both, .. } => {
            let (from, to) = (certain(plan, from), certain(plan, to));
            let brokers = plan.group("brokers").unwrap_or_default();
            let has_all = |side: &BTreeSet<String>| brokers.iter().all(|broker| side.contains(broker));
            if has_all(&to) { Some(from) } else { has_all(&from).then_some(to) }
        }
        _ => None,
    }
}

/// The nodes that a selector means whatever the cluster's state is.
pub(super) fn certain(plan: &Plan, selector: &Selector) -> BTreeSet<String> {
    match selector {
        Selector::Node(name) => BTreeSet::from([name.clone()]),
        Selector::Group(name) => plan.group(name).unwrap_or_default().into_iter().collect(),
        Selector::All(inner) => certain(plan, inner),
        Selector::List(parts) => parts.iter().flat_map(|part| certain(plan, part)).collect(),
        _ => BTreeSet::new(),
    }
}
