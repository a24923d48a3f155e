//! Remedies for `min.insync.replicas`.

use deployment::Sourced;
use deployment::kafka::{Cluster, Node, Topic};

use super::draft::Draft;
use super::durability::for_owners;
use super::nodes::grow_cluster;
use super::replication::{replicate_internal, replicate_row};
use super::settings::{Target, changed_topics, with_same_replication};
use super::{Context, REPLICAS, SAFE_MIN_ISR, metrics, rollout};
use crate::Rollout;
use crate::kafka::effective::{self, DEFAULT_REPLICATION, MIN_ISR, OFFSETS, brokers, number, topic_values};
use crate::kafka::text::{count, list, names};
use crate::subject::Remedy;

/// The highest minimum ISR of a topic on any broker, unless it lets a replica be down.
pub(super) fn without_spare_replica(cluster: &Cluster, topic: &Topic) -> Option<Sourced<i64>> {
    let highest = topic_values(cluster, topic, MIN_ISR).into_iter().map(number).rev().max_by_key(|entry| entry.value);
    highest.filter(|min_isr| min_isr.value >= i64::from(topic.replication.value).max(2))
}

pub(super) fn not_below_replicas(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let Sourced { value: min_isr, origin, .. } = without_spare_replica(context.cluster, context.topic)?;
    let replicas = context.topic.replication.value;
    // With one replica and enough brokers, `few_replicas` proposes the same change.
    if replicas == 1 && min_isr == 2 && context.brokers() >= REPLICAS {
        return None;
    }
    let draft = Draft::new(context, "min-isr-not-below-replication", &origin);
    let (mut draft, rollout) = if context.brokers() < REPLICAS {
        grow_cluster(draft, context)
    } else if replicas < REPLICAS {
        let (draft, steps) = replicate_row(draft, context, REPLICAS);
        (draft, rollout::deploy_after(steps))
    } else {
        (draft, Rollout::InPlace)
    };
    let highest = i64::from(replicas.max(REPLICAS)) - 1;
    if min_isr > highest {
        let target = Target::AtMost(highest);
        draft = draft.set_for_row(context, (MIN_ISR, target), |draft| draft.set_on_brokers(MIN_ISR, target));
    }
    let title = format!("{MIN_ISR}={min_isr} with {} leaves no replica that may be down", count(replicas, "replica"));
    draft.finish(rollout, title, metrics::at_min_isr(context.cluster))
}

/// Proposed only with three replicas, since with two the change lets any failure stop all writes. For the same reason,
/// each other topic that gets the value gets three replicas first.
pub(super) fn low(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const TARGET: Target = Target::AtLeast(SAFE_MIN_ISR);
    let Context { cluster, topic, .. } = *context;
    let lowest = topic_values(cluster, topic, MIN_ISR).into_iter().map(number).find(|it| it.value < SAFE_MIN_ISR)?;
    if topic.replication.value < REPLICAS {
        return None;
    }
    let is_weak = |topic: &&Topic| topic.replication.value < REPLICAS;
    let weak_heirs = || context.all_topics().filter(is_weak).filter(|topic| topic.settings.get(MIN_ISR).is_none());
    let (owners, heirs) = context.owners_and_heirs(MIN_ISR);
    let spares_others = weak_heirs().next().is_some() && heirs.iter().all(|topic| topic.settings.site.is_some());
    let changes_brokers = !heirs.is_empty() && !spares_others;
    let own = if changes_brokers { owners } else { context.topics() };
    let mut weak: Vec<&Topic> = changed_topics(cluster, &own, MIN_ISR, TARGET).into_iter().filter(is_weak).collect();
    let mut draft = Draft::new(context, "min-isr", &lowest.origin);
    let mut to_reassign = Vec::new();
    if changes_brokers {
        draft = draft.set_for_row(context, (MIN_ISR, TARGET), |draft| draft.set_on_brokers(MIN_ISR, TARGET));
        weak.extend(weak_heirs());
        if effective::lowest(cluster, DEFAULT_REPLICATION).value < REPLICAS.into() {
            draft = draft.set_on_brokers(DEFAULT_REPLICATION, Target::AtLeast(REPLICAS.into()));
            to_reassign.push(format!("all topics with fewer than {REPLICAS} replicas"));
        } else {
            draft = draft.caveat("The value also applies to the topics that no file describes.");
        }
        if effective::internal_replication(cluster, &OFFSETS).value < REPLICAS.into() {
            draft = replicate_internal(draft, &OFFSETS, REPLICAS);
            to_reassign.push(OFFSETS.name.to_owned());
        }
    } else {
        draft = draft.set_on_topics(&own, MIN_ISR, TARGET);
        if !heirs.is_empty() {
            draft = draft.caveat("The brokers' value stays, because other topics have fewer than three replicas.");
        }
    }
    if !weak.is_empty() {
        let weak = with_same_replication(cluster, weak);
        draft = draft.set_replication(&weak, REPLICAS);
        to_reassign.insert(0, names(&weak));
    }
    let steps = (!to_reassign.is_empty()).then(|| rollout::add_replicas(cluster, &list(&to_reassign), REPLICAS));
    let place = if changes_brokers { low_owners(context) } else { format!(" for {}", names(&own)) };
    draft.caveat("Writes with acks=all then fail while two replicas are down.").finish(
        rollout::deploy_after(steps.unwrap_or_default()),
        format!("{MIN_ISR}=1{place} lets a leader acknowledge a record that no follower has"),
        metrics::UNDER_REPLICATED,
    )
}

/// A part of a title: the row's topics with a value of their own, or else the brokers with a low one unless all have it.
fn low_owners(context: &Context<'_>) -> String {
    let is_low = |node: &&Node| node.settings.value(MIN_ISR).is_none_or(|value| value == "1");
    let low: Vec<&String> = brokers(context.cluster).filter(is_low).map(|node| &node.name).collect();
    match for_owners(context, MIN_ISR) {
        topics if topics.is_empty() && low.len() < context.brokers() as usize => format!(" on {}", list(&low)),
        topics => topics,
    }
}
