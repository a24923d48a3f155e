//! Remedies for the settings that decide whether a stored record is kept.

use deployment::kafka::{Cluster, Node, Topic};
use scenario::Scope;

use super::draft::{Draft, names};
use super::replication::set_internal_replication;
use super::{Context, REPLICAS};
use crate::kafka::effective::{self, MIN_ISR, OFFSETS, UNCLEAN_ELECTION, brokers, number, topic_values};
use crate::kafka::text::{duration, list};
use crate::subject::Remedy;

/// Kafka's default time for which records and offsets are kept, in milliseconds.
const WEEK: i64 = 7 * 24 * 3_600_000;
const RECORDS_LEAD: &str = "kafka.consumer:type=consumer-fetch-manager-metrics,client-id=* records-lead-min near 0; \
                            while the consumers are down, the age of the group's oldest unread record";

/// The end of a title: the row's topics that have a value of their own, or nothing.
fn for_owners(context: &Context<'_>, name: &str) -> String {
    let mut topics = context.topics();
    topics.retain(|topic| topic.settings.get(name).is_some());
    if topics.is_empty() { String::new() } else { format!(" for {}", names(&topics)) }
}

/// Proposed only with three replicas, since with two the change lets any failure stop all writes.
pub(super) fn low_min_isr(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const TARGET: i64 = 2;
    let Context { cluster, topic, .. } = context;
    let lowest = topic_values(cluster, topic, MIN_ISR).into_iter().map(number).find(|entry| entry.value < TARGET)?;
    if topic.replication.value < REPLICAS {
        return None;
    }
    let is_low = |node: &&Node| node.settings.value(MIN_ISR).is_none_or(|value| value == "1");
    let low_brokers: Vec<&String> = brokers(cluster).filter(is_low).map(|node| &node.name).collect();
    let is_low_on_all = low_brokers.len() == brokers(cluster).count();
    let mut owners = for_owners(context, MIN_ISR);
    let mut draft = Draft::new(context, "min-isr", &lowest.origin);
    let would_stop = |other: &Topic| other.replication.value < REPLICAS && other.settings.get(MIN_ISR).is_none();
    if !is_low_on_all {
        draft = draft.set_for_row(context, (MIN_ISR, TARGET), (MIN_ISR, TARGET));
        if owners.is_empty() {
            owners = format!(" on {}", list(&low_brokers));
        }
    } else if context.all_topics().any(would_stop) {
        owners = format!(" for {}", names(&context.topics()));
        draft = draft.subject(&topic.name).set_on_topics(&context.topics(), MIN_ISR, TARGET);
        draft = draft.caveat("Do not raise the brokers' default while other topics have fewer than three replicas.");
    } else {
        draft = draft.set_for_row(context, (MIN_ISR, TARGET), (MIN_ISR, TARGET));
        if effective::internal_replication(cluster, &OFFSETS).value < REPLICAS.into() {
            draft = draft.set_inherited(context, MIN_ISR, |draft| {
                set_internal_replication(draft, context, &OFFSETS, REPLICAS)
                    .caveat("The brokers' value applies to __consumer_offsets too, so give it three replicas first.")
            });
        }
    }
    draft.caveat("Writes with acks=all then fail while two replicas are down.").finish(
        format!("{MIN_ISR}=1{owners} lets a leader acknowledge a record that no follower has"),
        "kafka.server:type=ReplicaManager,name=UnderReplicatedPartitions above 0",
    )
}

pub(super) fn unclean_election(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    let values = topic_values(context.cluster, context.topic, UNCLEAN_ELECTION);
    let is_inherited = context.topic.settings.get(UNCLEAN_ELECTION).is_none();
    let of_controllers = context.cluster.nodes.iter().filter_map(|node| node.settings.get(UNCLEAN_ELECTION));
    let enabled = values.iter().chain(of_controllers.filter(|_| is_inherited)).find(|entry| entry.value == "true")?;
    Draft::new(context, "unclean-election", &enabled.origin)
        .set_inherited(context, UNCLEAN_ELECTION, |draft| draft.set_on_brokers(UNCLEAN_ELECTION, false))
        .set_own(context, UNCLEAN_ELECTION, false)
        .caveat("A partition is then offline until a replica with all its records returns.")
        .finish(
            format!(
                "Unclean leader election is on{}, so a replica that lacks records can become the leader",
                for_owners(context, UNCLEAN_ELECTION)
            ),
            "kafka.controller:type=ControllerStats,name=UncleanLeaderElectionsPerSec above 0",
        )
}

pub(super) fn syncs_each_record(context: &Context<'_>) -> bool {
    match context.topic.settings.value("flush.messages") {
        Some(own) => own == "1",
        None => brokers(context.cluster).all(|node| node.settings.value("log.flush.interval.messages") == Some("1")),
    }
}

pub(super) fn flush(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "flush.messages";
    let origin = effective::setting(&context.topic.settings, Scope::Topic, NAME).origin;
    Draft::new(context, "flush", &origin)
        .optional(true)
        .set_for_row(context, (NAME, 1), ("log.flush.interval.messages", 1))
        .caveat("A sync for each write lowers throughput a lot. Most clusters use independent power supplies instead.")
        .finish(
            "Kafka acknowledges records before it syncs them to disk",
            "kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs far below the rate of writes",
        )
}

pub(super) fn retention(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "retention.ms";
    let is_short = |millis: i64| (0..WEEK).contains(&millis);
    let shortest = brokers(context.cluster).min_by_key(|node| effective::retention(node).value as u64)?;
    let retention = context.topic.settings.get(NAME).cloned().map_or_else(|| effective::retention(shortest), number);
    if !is_short(retention.value) {
        return None;
    }
    let (broker_name, unit) = effective::retention_setting(shortest);
    Draft::new(context, "retention", &retention.origin)
        .set_for_row(context, (NAME, WEEK), (broker_name, WEEK / unit))
        .caveat("A week of records must fit on the disks.")
        .finish(
            format!(
                "A retention of {}{} deletes records before the consumers return",
                duration(retention.value),
                for_owners(context, NAME)
            ),
            RECORDS_LEAD,
        )
}

pub(super) fn retention_size(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "retention.bytes";
    const BROKER_NAME: &str = "log.retention.bytes";
    let inherited = || brokers(context.cluster).find_map(|node| node.settings.get(BROKER_NAME));
    let limit = context.topic.settings.get(NAME).or_else(inherited).filter(|limit| limit.value != "-1")?;
    Draft::new(context, "retention-size", &limit.origin)
        .set_for_row(context, (NAME, -1), (BROKER_NAME, -1))
        .caveat("Only the retention time then limits the use of the disks.")
        .finish(format!("A size limit{} deletes records that are unread", for_owners(context, NAME)), RECORDS_LEAD)
}

pub(super) fn offsets_retention(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "offsets.retention.minutes";
    const MINUTE: i64 = 60_000;
    let minutes = effective::lowest(context.cluster, NAME);
    if minutes.value >= WEEK / MINUTE {
        return None;
    }
    Draft::new(context, "offsets-retention", &minutes.origin).set_on_brokers(NAME, WEEK / MINUTE).finish(
        format!("The offsets of a group without members are deleted after {}", duration(minutes.value * MINUTE)),
        "kafka.coordinator.group:type=GroupMetadataManager,name=NumGroupsEmpty above 0 for hours",
    )
}
