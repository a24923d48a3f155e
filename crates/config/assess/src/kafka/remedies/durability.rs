//! Remedies for the settings that decide whether a stored record is kept.

use deployment::kafka::{Cluster, Node};
use outcome::remedies::kafka::{CLEAN_ELECTIONS, SYNC_EACH_RECORD};
use plan::Scope;

use super::draft::Draft;
use super::rollout::{self, BOOTSTRAP};
use super::settings::Target;
use super::{Context, metrics};
use crate::Rollout;
use crate::kafka::effective::{self, BROKER_RETENTION_BYTES, RETENTION_BYTES, UNCLEAN_ELECTION};
use crate::kafka::effective::{brokers, number, topic_values};
use crate::kafka::text::{duration, names};
use crate::subject::Remedy;

/// Kafka's default time for which records and offsets are kept, in milliseconds.
const WEEK: i64 = 7 * 24 * 3_600_000;

/// The end of a title: the row's topics that have a value of their own, or nothing.
pub(super) fn for_owners(context: &Context<'_>, name: &str) -> String {
    let (owners, _) = context.owners_and_heirs(name);
    if owners.is_empty() { String::new() } else { format!(" for {}", names(&owners)) }
}

pub(super) fn unclean_election(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const OFF: Target = Target::Exactly(CLEAN_ELECTIONS.1);
    let values = topic_values(context.cluster, context.topic, UNCLEAN_ELECTION);
    let is_inherited = context.topic.settings.get(UNCLEAN_ELECTION).is_none();
    let of_controllers = context.cluster.nodes.iter().filter_map(|node| node.settings.get(UNCLEAN_ELECTION));
    let enabled = values.iter().chain(of_controllers.filter(|_| is_inherited)).find(|entry| entry.value == "true")?;
    Draft::new(context, "unclean-election", &enabled.origin)
        .set_for_row(context, (UNCLEAN_ELECTION, OFF), |draft| draft.set_on_brokers(UNCLEAN_ELECTION, OFF))
        .caveat("A partition is then offline until a replica with all its records returns.")
        .finish(
            Rollout::InPlace,
            format!(
                "Unclean leader election is on{}, so a replica that lacks records can become the leader",
                for_owners(context, UNCLEAN_ELECTION)
            ),
            metrics::unclean_elections(context.cluster),
        )
}

pub(super) fn syncs_each_record(context: &Context<'_>) -> bool {
    match context.topic.settings.value("flush.messages") {
        Some(own) => own == "1",
        None => brokers(context.cluster).all(|node| node.settings.value("log.flush.interval.messages") == Some("1")),
    }
}

pub(super) fn flush(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = SYNC_EACH_RECORD.0;
    const EACH: Target = Target::Exactly(SYNC_EACH_RECORD.1);
    let origin = effective::setting(&context.topic.settings, Scope::Topic, NAME).origin;
    let trial =
        "Check with `kafka-producer-perf-test` on a topic with flush.messages=1 that the disks carry your load.";
    Draft::new(context, "flush", &origin)
        .optional(true)
        .set_for_row(context, (NAME, EACH), |draft| draft.set_on_brokers("log.flush.interval.messages", EACH))
        .caveat("A sync for each write lowers throughput a lot. Most clusters use independent power supplies instead.")
        .finish(
            rollout::deploy_after([trial.to_owned()]),
            "Kafka acknowledges records before it syncs them to disk",
            "kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs far below the rate of writes",
        )
}

pub(super) fn retention(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "retention.ms";
    let shortest = brokers(context.cluster).min_by_key(|node| effective::retention(node).value as u64)?;
    let retention = context.topic.settings.get(NAME).cloned().map_or_else(|| effective::retention(shortest), number);
    if !(0..WEEK).contains(&retention.value) {
        return None;
    }
    let of_broker = |node: &Node| {
        let (name, unit) = effective::retention_setting(node);
        (name, Target::AtLeast(WEEK / unit))
    };
    let time = duration(retention.value);
    Draft::new(context, "retention", &retention.origin)
        .set_for_row(context, (NAME, Target::AtLeast(WEEK)), |draft| draft.set_on_each_broker(of_broker))
        .finish(
            check_disks(&format!("the records of a week instead of {time}")),
            format!("A retention of {time}{} deletes records before the consumers return", for_owners(context, NAME)),
            records_lead(context),
        )
}

pub(super) fn retention_size(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const UNLIMITED: Target = Target::Exactly("-1");
    let limit = effective::retention_bytes(context.cluster, context.topic)?;
    Draft::new(context, "retention-size", &limit.origin)
        .set_for_row(context, (RETENTION_BYTES, UNLIMITED), |it| it.set_on_brokers(BROKER_RETENTION_BYTES, UNLIMITED))
        .finish(
            check_disks("all records of the retention time"),
            format!("A size limit{} deletes records that are unread", for_owners(context, RETENTION_BYTES)),
            records_lead(context),
        )
}

/// A longer retention deletes nothing, but a broker whose disk fills up stops.
fn check_disks(records: &str) -> Rollout {
    rollout::deploy_after([format!(
        "Get the present sizes from `kafka-log-dirs {BOOTSTRAP} --describe`, and enlarge each disk that cannot hold \
         {records}: a broker with a full disk stops."
    )])
}

fn records_lead(context: &Context<'_>) -> String {
    let lead = metrics::of_client(
        &context.client(Scope::Consumer),
        "kafka.consumer:type=consumer-fetch-manager-metrics,client-id=* records-lead-min near 0",
        "committed_offset near lo_offset in librdkafka's statistics",
    );
    format!("{lead}; while the consumers are down, the age of the group's oldest unread record")
}

pub(super) fn offsets_retention(context: &Context<'_>) -> Option<Remedy<Cluster>> {
    const NAME: &str = "offsets.retention.minutes";
    const MINUTE: i64 = 60_000;
    let minutes = effective::lowest(context.cluster, NAME);
    if minutes.value >= WEEK / MINUTE {
        return None;
    }
    Draft::new(context, "offsets-retention", &minutes.origin)
        .set_on_brokers(NAME, Target::AtLeast(WEEK / MINUTE))
        .finish(
            Rollout::InPlace,
            format!("The offsets of a group without members are deleted after {}", duration(minutes.value * MINUTE)),
            metrics::empty_groups(&context.client(Scope::Consumer)),
        )
}
