//! Proposes the settings of queues, their brokers and their clients that may prevent a violation or shorten a wait.

use outcome::ViolationRecord;
use plan::{Duration, Kind, Plan, QueueType, Scope};
use results::explanation::place_of;
use state::story::Wait;

use crate::candidate::{Candidate, is_one_of};
use crate::trial::Proposer;
use crate::wait::shorter;

pub const PROPOSER: Proposer = Proposer { for_violation, timeouts, other_settings };

/// The losses that a second copy on another broker prevents.
const WITHOUT_QUORUM: [&str; 5] = [
    "lost-write/power-loss",
    "lost-write/disk-lost",
    "lost-write/mirror-promoted",
    "lost-write/split-brain",
    "lost-write/queue-down",
];

fn for_violation(plan: &Plan, violation: &ViolationRecord) -> Vec<Candidate> {
    [of_publishers(plan, violation), of_queues(plan, violation), of_consumers(plan, violation)].concat()
}

fn of_publishers(plan: &Plan, violation: &ViolationRecord) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for plan::Producer { name, publisher, .. } in &plan.producers {
        let Some(publisher) = publisher else { continue };
        let mut enable = |key, cause: &str| {
            candidates.push(Candidate::of("producer", name).key(key, "true").because(format!("{name} {cause}.")));
        };
        if !publisher.confirms && is_one_of(violation, &["lost-write/unconfirmed", "lost-write/async-send"]) {
            enable("confirms", "waits for no confirms, so it never learned that messages were not stored");
        }
        if !publisher.persistent && is_one_of(violation, &["lost-write/transient", "lost-write/async-send"]) {
            enable("persistent", "sends messages that are not persistent, so no broker wrote them to its disk");
        }
        if !publisher.mandatory && is_one_of(violation, &["lost-write/unroutable"]) {
            enable(
                "mandatory",
                "publishes without `mandatory`, so the broker confirmed and dropped messages that no binding matched",
            );
        }
    }
    candidates
}

fn of_queues(plan: &Plan, violation: &ViolationRecord) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for queue in plan.queueing().queues.iter().filter(|it| place_of(violation).is_none_or(|place| place == it.name)) {
        let name = &queue.name;
        if !queue.durable && is_one_of(violation, &["lost-write/transient"]) {
            let cause = format!("{name} is not durable, so the restart of its broker deleted it with its messages.");
            candidates.push(Candidate::of("queue", name).key("durable", "true").because(cause));
        }
        if !matches!(queue.queue_type, QueueType::Quorum | QueueType::Shared) && is_one_of(violation, &WITHOUT_QUORUM) {
            let cause = format!(
                "{name} is a {} queue, which confirms a message before a majority of brokers has synced it.",
                queue.queue_type.name()
            );
            candidates.push(Candidate::of("queue", name).key("type", "quorum").because(cause));
        }
    }
    candidates
}

fn of_consumers(plan: &Plan, violation: &ViolationRecord) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for consumer in &plan.consumers {
        let Some(subscriber) = &consumer.subscriber else { continue };
        let habit = match subscriber.ack.name() {
            "auto" if is_one_of(violation, &["lost-write/auto-ack", "unprocessed/auto"]) => {
                "has ack = \"auto\", so the broker forgot"
            }
            "before-processing" if is_one_of(violation, &["unprocessed/before-processing"]) => {
                "acknowledges before it processes, so the broker removed"
            }
            _ => continue,
        };
        let cause = format!("{} {habit} messages that it had not finished.", consumer.name);
        candidates.push(Candidate::of("consumer", &consumer.name).key("ack", "after-processing").because(cause));
    }
    candidates
}

/// The timeouts of both queue brokers.
const BROKER_TIMEOUTS: [&str; 5] = [
    "net_ticktime",
    "raft.adaptive_failure_detector.poll_interval",
    "lockAcquireSleepInterval",
    "wireFormat.idleTimeout",
    "wireFormat.maxInactivityDuration",
];

fn timeouts(plan: &Plan, wait: &Wait) -> Vec<Candidate> {
    let broker = plan.machines().broker_config(1);
    let of_broker = |name: &str| match plan::find_setting(plan.system(), Scope::Broker, name)?.kind {
        Kind::Seconds => Some(Duration::from_secs(broker.integer(name).unsigned_abs())),
        _ => Some(broker.duration(name)),
    };
    let mut candidates = Vec::new();
    let mut add = |owner: Candidate, key: &str, value: Option<Duration>| {
        let shorter = value.and_then(|value| shorter(value, Duration::ZERO, wait));
        candidates.extend(shorter.map(|value| owner.key(key, &value)));
    };
    for name in BROKER_TIMEOUTS {
        add(Candidate::of_cluster(), &format!("config.{name}"), of_broker(name));
    }
    for producer in plan.producers.iter().filter(|it| it.name == wait.client) {
        let heartbeat = producer.publisher.as_ref().and_then(|it| it.heartbeat).or_else(|| of_broker("heartbeat"));
        add(Candidate::of("producer", &producer.name), "heartbeat", heartbeat);
    }
    for consumer in plan.consumers.iter().filter(|it| it.name == wait.client) {
        let heartbeat = consumer.subscriber.as_ref().and_then(|it| it.heartbeat).or_else(|| of_broker("heartbeat"));
        add(Candidate::of("consumer", &consumer.name), "heartbeat", heartbeat);
        add(
            Candidate::of("consumer", &consumer.name),
            "redelivery_delay",
            consumer.receiver.as_ref().map(|it| it.redelivery.delay),
        );
    }
    candidates
}

/// Changes the setting that defines the wait's obstacle.
fn other_settings(plan: &Plan, wait: &Wait) -> Vec<Candidate> {
    let Some(setting) = &wait.setting else { return Vec::new() };
    let queue = Candidate::of("queue", &wait.place);
    Vec::from_iter(match setting.name.as_str() {
        "prefetch" => Some(Candidate::of("consumer", &wait.client).key("prefetch", "1")),
        "x-queue-type" => Some(queue.key("type", "quorum")),
        "x-quorum-initial-group-size" => {
            Some(queue.key("arguments.x-quorum-initial-group-size", &plan.machines().brokers.to_string()))
        }
        _ => None,
    })
}
