//! Proposes the settings of Kafka's brokers, topics and clients that may prevent a violation or shorten a wait.

use outcome::ViolationRecord;
use outcome::remedies::kafka::{self as safe, ALL_ACKS, CLEAN_ELECTIONS, EARLIEST_OFFSET, SYNC_EACH_RECORD};
use plan::{Commit, Config, Consumer, Duration, Plan, Producer, Topic, is_idempotent};
use results::explanation::place_of;
use state::story::Wait;

use crate::candidate::{Candidate, is_one_of};
use crate::trial::Proposer;
use crate::wait::{shorter, with_defaults};

pub const PROPOSER: Proposer = Proposer { for_violation, timeouts, other_settings };

const MIN_ISR: &str = "min.insync.replicas";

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
    let min_isr = (MIN_ISR, "2");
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

/// The timeouts of brokers that have no lower bound.
const BROKER_TIMEOUTS: [&str; 5] = [
    "zookeeper.session.timeout.ms",
    "replica.lag.time.max.ms",
    "replica.socket.timeout.ms",
    "controller.quorum.fetch.timeout.ms",
    "group.initial.rebalance.delay.ms",
];
/// The timeouts that producers and consumers both have.
const CLIENT_TIMEOUTS: [&str; 3] = ["request.timeout.ms", "socket.connection.setup.timeout.ms", "metadata.max.age.ms"];

/// A timeout after which records fail, such as `delivery.timeout.ms`, is never proposed.
fn timeouts(plan: &Plan, wait: &Wait) -> Vec<Candidate> {
    let broker = plan.machines().broker_config(1);
    // A session must outlast one heartbeat, with a margin.
    let above_heartbeat = |config: &Config, name: &str| Duration::from_millis(config.duration(name).millis() * 3 / 2);
    let mut candidates = Vec::new();
    let mut add = |owner: Candidate, config: &Config, names: &[&str], floor: Duration| {
        if let Some(value) = shorter(config.duration(names[0]), floor, wait) {
            candidates.push(names.iter().fold(owner, |owner, name| owner.config((name, &value))));
        }
    };
    let floor = above_heartbeat(&broker, "broker.heartbeat.interval.ms");
    add(Candidate::of_cluster(), &broker, &["broker.session.timeout.ms"], floor);
    for name in BROKER_TIMEOUTS {
        add(Candidate::of_cluster(), &broker, &[name], Duration::ZERO);
    }
    if readers(plan, wait).any(Consumer::uses_consumer_protocol) {
        let names = ["group.consumer.session.timeout.ms", "group.consumer.min.session.timeout.ms"];
        add(Candidate::of_cluster(), &broker, &names, above_heartbeat(&broker, "group.consumer.heartbeat.interval.ms"));
    }
    for Consumer { name, config, .. } in readers(plan, wait) {
        let floor =
            above_heartbeat(config, "heartbeat.interval.ms").max(broker.duration("group.min.session.timeout.ms"));
        add(Candidate::of("consumer", name), config, &["session.timeout.ms"], floor);
        add(Candidate::of("consumer", name), config, &["max.poll.interval.ms"], Duration::ZERO);
    }
    for (client, config) in clients(plan, wait) {
        CLIENT_TIMEOUTS.iter().for_each(|name| add(client.clone(), config, &[name], Duration::ZERO));
    }
    for producer in
        plan.producers.iter().filter(|it| it.topic == wait.place && it.transactions.is_some() && !wait.is_write)
    {
        add(Candidate::of("producer", &producer.name), &producer.config, &["transaction.timeout.ms"], Duration::ZERO);
    }
    // A topic itself waits for the deletion of its segments.
    for topic in plan.topics().iter().filter(|it| it.name == wait.place && it.name == wait.client) {
        add(
            Candidate::of("topic", &topic.name),
            &topic.effective_config(plan.machines()),
            &["segment.ms"],
            Duration::ZERO,
        );
    }
    candidates
}

fn other_settings(plan: &Plan, wait: &Wait) -> Vec<Candidate> {
    let topic = plan.topics().iter().find(|topic| wait.is_write && topic.name == wait.place);
    let mut candidates = Vec::from_iter(topic.and_then(|topic| with_spare_replica(plan, topic)));
    candidates.extend(clients(plan, wait).iter().flat_map(|(client, config)| with_defaults(plan, client, config)));
    candidates
}

/// Lowers a min ISR that needs every replica, where it is set. At least two replicas still have each acknowledged record.
fn with_spare_replica(plan: &Plan, topic: &Topic) -> Option<Candidate> {
    let needs_all = topic.effective_config(plan.machines()).integer(MIN_ISR) >= i64::from(topic.replication);
    if !needs_all || topic.replication < 3 {
        return None;
    }
    let is_own = topic.config.given().any(|(name, _)| name == MIN_ISR);
    let owner = if is_own { Candidate::of("topic", &topic.name) } else { Candidate::of_cluster() };
    Some(Candidate { relaxes: Some(MIN_ISR), ..owner.config((MIN_ISR, &(topic.replication - 1).to_string())) })
}

/// The consumers that wait, alone or as a group.
fn readers<'a>(plan: &'a Plan, wait: &'a Wait) -> impl Iterator<Item = &'a Consumer> {
    plan.consumers.iter().filter(|it| it.name == wait.client || it.group.as_ref() == Some(&wait.client))
}

/// The clients that wait, with their settings.
fn clients<'a>(plan: &'a Plan, wait: &'a Wait) -> Vec<(Candidate, &'a Config)> {
    let writers = plan.producers.iter().filter(|it| it.name == wait.client);
    let of_writers = writers.map(|it| (Candidate::of("producer", &it.name), &it.config));
    of_writers.chain(readers(plan, wait).map(|it| (Candidate::of("consumer", &it.name), &it.config))).collect()
}
