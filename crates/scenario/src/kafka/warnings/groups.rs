//! Settings under which a consumer group cannot work.

use super::{Found, cluster_setting};
use crate::{Consumer, Duration, OFFSETS_TOPIC, Plan, Problem};

pub(super) fn check(plan: &Plan, found: &mut Found<'_>) {
    let members: Vec<&Consumer> = plan.consumers.iter().filter(|consumer| consumer.group.is_some()).collect();
    if !members.is_empty() {
        offsets_topic(plan, found);
    }
    for member in members {
        session(plan, member, found);
        if plan.expect.violation.is_empty() {
            names(plan, member, found);
            polls(member, found);
        }
    }
}

/// Brokers create their own topic when a group first asks for it, and cannot with fewer brokers than replicas.
fn offsets_topic(plan: &Plan, found: &mut Found<'_>) {
    let name = "offsets.topic.replication.factor";
    let (wanted, brokers) = (plan.cluster.config.integer(name), plan.cluster.brokers);
    if wanted <= i64::from(brokers) || plan.topics.iter().any(|topic| topic.name == OFFSETS_TOPIC) {
        return;
    }
    let by_default = if plan.cluster.config.gives(name) { "" } else { " by default" };
    let there = if brokers == 1 { "there is 1 broker".to_owned() } else { format!("there are {brokers} brokers") };
    let message = format!(
        "{name} is {wanted}{by_default}, and {there}: `{OFFSETS_TOPIC}` cannot be created, so no consumer group gets anything"
    );
    found
        .add(&cluster_setting(name), Problem::with_help(message, format!("write {name} = {brokers} in this `config`")));
}

/// Brokers refuse a member that asks for a session outside their range, and the client gives up.
fn session(plan: &Plan, member: &Consumer, found: &mut Found<'_>) {
    let limit = |name| plan.cluster.config.duration(name);
    let (least, most) = (limit("group.min.session.timeout.ms"), limit("group.max.session.timeout.ms"));
    let asked = member.config.duration("session.timeout.ms");
    if (least..=most).contains(&asked) {
        return;
    }
    let message = format!(
        "session.timeout.ms of `{}` is {asked}, and brokers take {least} to {most}: they refuse it as a member",
        member.name
    );
    let help = match asked < least {
        true => format!("raise it, or set group.min.session.timeout.ms = \"{asked}\" in the `config` of [cluster]"),
        false => format!("lower it, or set group.max.session.timeout.ms = \"{asked}\" in the `config` of [cluster]"),
    };
    found.add(&setting(member, "session.timeout.ms"), Problem::with_help(message, help));
}

/// Two members of one name throw each other out.
fn names(plan: &Plan, member: &Consumer, found: &mut Found<'_>) {
    let Some(name) = member.config.text("group.instance.id") else { return };
    let count = plan.group(&member.name).map_or(0, |nodes| nodes.len());
    if count < 2 || name.contains("{node}") {
        return;
    }
    let message = format!(
        "{count} nodes of `{}` have the same group.instance.id: each that joins fences the one before",
        member.name
    );
    let help = format!("write group.instance.id = \"{name}-{{node}}\"");
    found.add(&setting(member, "group.instance.id"), Problem::with_help(message, help));
}

/// A member that works longer than max.poll.interval.ms on what a poll returned is out of its group.
fn polls(member: &Consumer, found: &mut Found<'_>) {
    let (records, limit) = (member.config.integer("max.poll.records"), member.config.duration("max.poll.interval.ms"));
    let work = member.process.nanos().saturating_mul(u64::try_from(records).unwrap_or(0));
    if work <= limit.nanos() {
        return;
    }
    let message = format!(
        "a full poll of {records} records takes `{}` {}, and max.poll.interval.ms is {limit}: the group gives its partitions \
         away while it works",
        member.name,
        Duration::from_nanos(work)
    );
    let fits = (limit.nanos() / member.process.nanos().max(1)).max(1);
    let help = format!("write max.poll.records = {fits} or less, or raise max.poll.interval.ms");
    found.add(&setting(member, "max.poll.records"), Problem::with_help(message, help));
}

/// Where a consumer's setting stands, or would stand.
fn setting(consumer: &Consumer, name: &str) -> [String; 2] {
    let config = format!("consumer.{}.config", consumer.name);
    [format!("{config}.{name}"), config]
}
