//! Proposes the settings of Kafka's brokers, topics and clients that may prevent a violation or shorten a wait.

use outcome::ViolationRecord;
use outcome::remedies::kafka::{self as safe, ALL_ACKS, CLEAN_ELECTIONS, EARLIEST_OFFSET, SYNC_EACH_RECORD};
use plan::{Commit, Consumer, Plan, Producer, Topic, is_idempotent};
use results::explanation::place_of;
use state::story::Wait;

use crate::candidate::{Candidate, is_one_of};
use crate::trial::Proposer;

pub const PROPOSER: Proposer = Proposer { for_violation, for_wait };

fn for_violation(plan: &Plan, violation: &ViolationRecord) -> Vec<Candidate> {
    let is = |signatures: &[&str]| is_one_of(violation, signatures);
    let is_affected = |topic: &str| place_of(violation).is_none_or(|place| place == topic);
    let producers = plan.producers.iter().filter(|producer| is_affected(&producer.topic));
    let consumers = plan.consumers.iter().filter(|consumer| consumer.topics.iter().any(|topic| is_affected(topic)));
    let topics = plan.topics().iter().filter(|topic| is_affected(&topic.name));
    if is(&["lost-write"]) {
        let of_topics = topics.flat_map(|topic| with_safe_replicas(plan, topic, violation));
        producers.filter_map(with_all_acks).chain(of_topics).collect()
    } else if is(&["duplicate", "out-of-order"]) {
        producers.filter_map(with_idempotence).collect()
    } else if is(&["unprocessed/committed/before-processing", "unprocessed/committed/auto-commit"]) {
        consumers.filter_map(with_late_commit).collect()
    } else if is(&["never-read/offset-reset", "never-read/before-start"]) {
        consumers.map(|consumer| Candidate::of("consumer", &consumer.name).config(EARLIEST_OFFSET)).collect()
    } else if is(&["never-read/retention"]) {
        let unlimited = |topic: &Topic| {
            Candidate::of("topic", &topic.name).config(("retention.ms", "-1")).config(("retention.bytes", "-1"))
        };
        topics.map(unlimited).collect()
    } else {
        Vec::new()
    }
}

fn with_all_acks(producer: &Producer) -> Option<Candidate> {
    let name = &producer.name;
    let cause = match producer.config.text("acks")?.as_str() {
        "0" => format!("{name} has acks=0, so it counted records as written that no broker had stored safely."),
        "1" => format!("{name} has acks=1, so a leader acknowledged records that no follower had."),
        _ => return None,
    };
    Some(Candidate::of("producer", name).config(ALL_ACKS).because(cause))
}

fn with_safe_replicas(plan: &Plan, topic: &Topic, violation: &ViolationRecord) -> Vec<Candidate> {
    let name = &topic.name;
    let config = topic.effective_config(plan.machines());
    let has_part = |part: &str| violation.signature.split('/').any(|own| own == part);
    let change = || Candidate::of("topic", name);
    let min_isr = ("min.insync.replicas", "2");
    let mut candidates = Vec::new();
    if has_part("after-unclean-election") && config.boolean(CLEAN_ELECTIONS.0) {
        let cause =
            format!("{name} permits unclean elections, so a replica that lacked the records became its leader.");
        candidates.push(change().config(CLEAN_ELECTIONS).because(cause));
    }
    if topic.replication == 1 && plan.machines().brokers >= 3 {
        let cause = format!("{name} has one replica, so only one broker had the records.");
        candidates.push(change().key("replication", "3").config(min_isr).because(cause));
    } else if topic.replication >= 3 && config.integer(min_isr.0) == 1 {
        let cause = format!(
            "{name} has min.insync.replicas=1, so a leader without followers in sync still acknowledged records."
        );
        candidates.push(change().config(min_isr).because(cause));
    }
    if has_part("after-power-loss") && config.integer(SYNC_EACH_RECORD.0) != 1 {
        let cause = "Kafka acknowledges records before it syncs them, and all brokers that had them lost power.";
        candidates.push(change().config(SYNC_EACH_RECORD).because(cause.to_owned()));
    }
    candidates
}

fn with_idempotence(producer: &Producer) -> Option<Candidate> {
    if producer.transactions.is_some() || is_idempotent(&producer.config) {
        return None;
    }
    let name = &producer.name;
    let cause = format!("{name} is not idempotent, so a broker could not recognise the requests that it sent again.");
    let changes = safe::idempotence(|setting| match producer.config.value(setting) {
        plan::Value::Unset => None,
        value => Some(value.to_string()),
    });
    Some(changes.into_iter().fold(Candidate::of("producer", name), Candidate::config).because(cause))
}

fn with_late_commit(consumer: &Consumer) -> Option<Candidate> {
    let habit = match consumer.commit {
        Commit::BeforeProcessing => "commits before it processes",
        Commit::Auto => "commits automatically",
        _ => return None,
    };
    let cause = format!("{} {habit}, so it had committed records that it never finished.", consumer.name);
    Some(Candidate::of("consumer", &consumer.name).key("commit", "after-processing").because(cause))
}

/// A shorter timeout ends a wait sooner. A change that gives up data, as an unclean election does, is never proposed.
fn for_wait(plan: &Plan, wait: &Wait, setting: &str) -> Option<Candidate> {
    let of_consumer = || {
        let consumer =
            plan.consumers.iter().find(|it| it.name == wait.client || it.group.as_ref() == Some(&wait.client))?;
        Some(Candidate::of("consumer", &consumer.name))
    };
    Some(match setting {
        "replica.lag.time.max.ms" | "zookeeper.session.timeout.ms" => Candidate::of_cluster().config((setting, "6s")),
        "broker.session.timeout.ms" => Candidate::of_cluster().config((setting, "6s")),
        "session.timeout.ms" | "metadata.max.age.ms" => of_consumer()?.config((setting, "10s")),
        "max.poll.interval.ms" => of_consumer()?.config((setting, "15s")),
        "request.timeout.ms" => Candidate::of("producer", &wait.client).config((setting, "5s")),
        "segment.ms" => Candidate::of("topic", &wait.place).config((setting, "10s")),
        "transaction.timeout.ms" => {
            let producer = plan.producers.iter().find(|it| it.topic == wait.place && it.transactions.is_some())?;
            Candidate::of("producer", &producer.name).config((setting, "10s"))
        }
        _ => return None,
    })
}
