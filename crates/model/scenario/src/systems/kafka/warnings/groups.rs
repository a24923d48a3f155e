//! Warns about settings under which a consumer group cannot work.

use plan::{ClientLibrary, Consumer, Duration, Group, OFFSETS_TOPIC, Plan, Problem, SHARE_STATE_TOPIC};

use super::Warnings;
use crate::lint::warnings::cluster_setting_paths;

pub(super) fn check(plan: &Plan, warnings: &mut Warnings<'_>) {
    // A program has settings of its own, and may be in a group that the scenario does not name.
    let is_program = |consumer: &Consumer| consumer.program.is_some();
    if plan.consumers.iter().any(|consumer| consumer.group.is_some() || is_program(consumer)) {
        check_internal_topic(plan, OFFSETS_TOPIC, "offsets.topic.replication.factor", "consumer", warnings);
    }
    if plan.has_share_groups() {
        let setting = "share.coordinator.state.topic.replication.factor";
        check_internal_topic(plan, SHARE_STATE_TOPIC, setting, "share", warnings);
    }
    plan.groups().iter().for_each(|group| check_group_settings(plan, group, warnings));
    for member in plan.consumers.iter().filter(|consumer| consumer.group.is_some() && !is_program(consumer)) {
        if !member.uses_consumer_protocol() && member.share_group().is_none() {
            check_session_timeout(plan, member, warnings);
        }
        if plan.expect.violation.is_empty() {
            check_instance_ids(plan, member, warnings);
            // A share consumer that leaves its group keeps its records.
            if member.share_group().is_none() {
                check_poll_interval(member, warnings);
            }
        }
    }
}

/// A group's setting applies only to the protocol that its name begins with.
fn check_group_settings(plan: &Plan, group: &Group, warnings: &mut Warnings<'_>) {
    let members = || plan.consumers.iter().filter(|it| it.group.as_ref() == Some(&group.name));
    if members().all(|it| it.program.is_some()) {
        return;
    }
    let (prefix, kind) = if plan.is_share_group(&group.name) {
        (Some("share."), "a share group")
    } else if members().any(|it| it.uses_consumer_protocol() || it.program.is_some()) {
        (Some("consumer."), "a consumer group")
    } else {
        (None, "a group with the classic protocol")
    };
    for (name, _) in group.config.given().filter(|(name, _)| prefix.is_none_or(|prefix| !name.starts_with(prefix))) {
        let paths = [format!("group.{}.config.{name}", group.name)];
        warnings.add(&paths, Problem::new(format!("`{name}` has no effect in {kind}")));
    }
}

/// Brokers create an internal topic on first use, which fails if there are fewer brokers than the setting `name` needs.
fn check_internal_topic(plan: &Plan, topic: &str, name: &str, kind: &str, warnings: &mut Warnings<'_>) {
    let (replication_factor, brokers) = (plan.machines().config.integer(name), plan.machines().brokers);
    if plan.topics().iter().any(|it| it.name == topic) {
        return;
    }
    // Only since Kafka 3.7 is the setting capped at the number of replicas (KAFKA-15583).
    let min_insync = plan.machines().config.integer("min.insync.replicas");
    if topic == OFFSETS_TOPIC && min_insync > replication_factor && !plan.machines().is_at_least(3, 7) {
        let message = format!(
            "{name} is {replication_factor}, and min.insync.replicas is {min_insync}: before Kafka 3.7 every write to `{topic}` \
             fails with NOT_ENOUGH_REPLICAS, so no {kind} group finishes its rebalance"
        );
        let help = format!("raise {name} to at least {min_insync}, or lower min.insync.replicas");
        warnings.add(&cluster_setting_paths(name), Problem::with_help(message, help));
    }
    if replication_factor <= i64::from(brokers) {
        return;
    }
    let by_default = if plan.machines().config.gives(name) { "" } else { " by default" };
    let broker_count =
        if brokers == 1 { "there is 1 broker".to_owned() } else { format!("there are {brokers} brokers") };
    let message = format!(
        "{name} is {replication_factor}{by_default}, and {broker_count}: `{topic}` cannot be created, so no {kind} group can consume"
    );
    warnings.add(
        &cluster_setting_paths(name),
        Problem::with_help(message, format!("write {name} = {brokers} in this `config`")),
    );
}

/// Brokers reject a member whose session timeout is out of range, which is fatal to the client.
fn check_session_timeout(plan: &Plan, member: &Consumer, warnings: &mut Warnings<'_>) {
    let limit = |name| plan.machines().config.duration(name);
    let (min, max) = (limit("group.min.session.timeout.ms"), limit("group.max.session.timeout.ms"));
    let requested = member.config.duration("session.timeout.ms");
    if (min..=max).contains(&requested) {
        return;
    }
    let message = format!(
        "session.timeout.ms of `{}` is {requested}, and brokers accept {min} to {max}: the consumer cannot join its group",
        member.name
    );
    let help = match requested < min {
        true => format!("raise it, or set group.min.session.timeout.ms = \"{requested}\" in the `config` of [cluster]"),
        false => {
            format!("lower it, or set group.max.session.timeout.ms = \"{requested}\" in the `config` of [cluster]")
        }
    };
    warnings.add(&consumer_setting_paths(member, "session.timeout.ms"), Problem::with_help(message, help));
}

/// Two members with the same `group.instance.id` fence each other.
fn check_instance_ids(plan: &Plan, member: &Consumer, warnings: &mut Warnings<'_>) {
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
    warnings.add(&consumer_setting_paths(member, "group.instance.id"), Problem::with_help(message, help));
}

/// A member that takes longer than max.poll.interval.ms to process one poll leaves its group.
fn check_poll_interval(member: &Consumer, warnings: &mut Warnings<'_>) {
    let (records, limit) = (member.config.integer("max.poll.records"), member.config.duration("max.poll.interval.ms"));
    let processing_nanos = member.process.nanos().saturating_mul(u64::try_from(records).unwrap_or(0));
    if processing_nanos <= limit.nanos() {
        return;
    }
    if member.config.library() == ClientLibrary::Librdkafka {
        return check_record_interval(member, warnings);
    }
    let message = format!(
        "a full poll of {records} records takes `{}` {}, and max.poll.interval.ms is {limit}: the group reassigns its partitions \
         while it works",
        member.name,
        Duration::from_nanos(processing_nanos)
    );
    let max_records = (limit.nanos() / member.process.nanos().max(1)).max(1);
    let help = format!("write max.poll.records = {max_records} or less, or raise max.poll.interval.ms");
    warnings.add(&consumer_setting_paths(member, "max.poll.records"), Problem::with_help(message, help));
}

/// A member on librdkafka polls for each record, so only the time for one record counts.
fn check_record_interval(member: &Consumer, warnings: &mut Warnings<'_>) {
    let limit = member.config.duration("max.poll.interval.ms");
    if member.process > limit {
        let message = format!(
            "one record takes `{}` {}, and max.poll.interval.ms is {limit}: the group reassigns its partitions while it works",
            member.name, member.process
        );
        warnings.add(&consumer_setting_paths(member, "max.poll.interval.ms"), Problem::new(message));
    }
}

/// The paths at which to report a consumer's setting, most specific first.
fn consumer_setting_paths(consumer: &Consumer, name: &str) -> [String; 2] {
    let config = format!("consumer.{}.config", consumer.name);
    [format!("{config}.{name}"), config]
}
