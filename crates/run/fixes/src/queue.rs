//! Proposes the settings of queues, their brokers and their clients that may prevent a violation or shorten a wait.

use outcome::ViolationRecord;
use plan::{Plan, QueueType};
use results::explanation::place_of;
use state::story::Wait;

use crate::candidate::{Candidate, is_one_of};
use crate::trial::Proposer;

pub const PROPOSER: Proposer = Proposer { for_violation, for_wait };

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

fn for_wait(_: &Plan, wait: &Wait, setting: &str) -> Option<Candidate> {
    let client = Candidate::of(if wait.is_write { "producer" } else { "consumer" }, &wait.client);
    Some(match setting {
        "heartbeat" => client.key(setting, "5s"),
        "prefetch" => client.key(setting, "1"),
        "x-queue-type" => Candidate::of("queue", &wait.place).key("type", "quorum"),
        "net_ticktime" => Candidate::of_cluster().config((setting, "10")),
        "wireFormat.idleTimeout" | "wireFormat.maxInactivityDuration" => {
            Candidate::of_cluster().config((setting, "5s"))
        }
        "lockAcquireSleepInterval" => Candidate::of_cluster().config((setting, "1s")),
        _ => return None,
    })
}
