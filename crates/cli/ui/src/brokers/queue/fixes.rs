//! Proposes the settings of queues and their clients that may prevent a violation.

use scenario::{Plan, QueueType};
use sim::ViolationRecord;

use crate::fixes::{Candidate, is_one_of, place_of};

/// The losses that a second copy on another broker prevents.
const WITHOUT_QUORUM: [&str; 5] = [
    "lost-write/power-loss",
    "lost-write/disk-lost",
    "lost-write/mirror-promoted",
    "lost-write/split-brain",
    "lost-write/queue-down",
];

pub fn propose(plan: &Plan, violation: &ViolationRecord) -> Vec<Candidate> {
    let (is, mut candidates) = (|signatures: &[&str]| is_one_of(violation, signatures), Vec::new());
    for publisher in &plan.queueing.publishers {
        let name = &publisher.name;
        let mut enable = |key, cause: &str| {
            candidates.push(Candidate::new("producer", name, (key, "true"), format!("{name} {cause}.")))
        };
        if !publisher.confirms && is(&["lost-write/unconfirmed"]) {
            enable("confirms", "waits for no confirms, so it never learned that messages were not stored");
        }
        if !publisher.persistent && is(&["lost-write/transient", "lost-write/async-send"]) {
            enable("persistent", "sends messages that are not persistent, so no broker wrote them to its disk");
        }
        if !publisher.mandatory && is(&["lost-write/unroutable"]) {
            enable(
                "mandatory",
                "publishes without `mandatory`, so the broker confirmed and dropped messages that no binding matched",
            );
        }
    }
    for queue in plan.queueing.queues.iter().filter(|queue| place_of(violation).is_none_or(|place| place == queue.name))
    {
        let name = &queue.name;
        if !queue.durable && is(&["lost-write/transient"]) {
            let cause = format!("{name} is not durable, so the restart of its broker deleted it with its messages.");
            candidates.push(Candidate::new("queue", name, ("durable", "true"), cause));
        }
        if !matches!(queue.queue_type, QueueType::Quorum | QueueType::Shared) && is(&WITHOUT_QUORUM) {
            let cause = format!(
                "{name} is a {} queue, which confirms a message before a majority of brokers has synced it.",
                queue.queue_type.name()
            );
            candidates.push(Candidate::new("queue", name, ("type", r#""quorum""#), cause));
        }
    }
    for subscriber in &plan.queueing.subscribers {
        let habit = match subscriber.ack.name() {
            "auto" if is(&["lost-write/auto-ack", "unprocessed/auto"]) => "has ack = \"auto\", so the broker forgot",
            "before-processing" if is(&["unprocessed/before-processing"]) => {
                "acknowledges before it processes, so the broker removed"
            }
            _ => continue,
        };
        let cause = format!("{} {habit} messages that it had not finished.", subscriber.name);
        candidates.push(Candidate::new("consumer", &subscriber.name, ("ack", r#""after-processing""#), cause));
    }
    candidates
}
