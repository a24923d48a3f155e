//! Describes a queue broker's cluster in one line.

use plan::{Plan, Queue, QueueType};
use state::{LISTED_WHEN_TRUNCATED, MAX_LISTED};

/// The first line of the digest. `product` is the broker's name, such as `RabbitMQ`.
///
/// `others` are listed after the queues. `more` follows the number of those that are left out.
pub fn title(plan: &Plan, product: &str, others: Vec<String>, more: &str) -> String {
    let label = |queue: &Queue| match queue.queue_type {
        QueueType::Shared => format!("queue {}", queue.name),
        other => format!("{} queue {}", other.name(), queue.name),
    };
    let mut queues: Vec<String> = plan.queueing.declared_queues().map(label).chain(others).collect();
    if queues.len() > MAX_LISTED {
        let rest = queues.split_off(LISTED_WHEN_TRUNCATED).len();
        queues.push(format!("{rest} {more}"));
    }
    let (brokers, version) = (plan.cluster.brokers, &plan.queueing.version);
    let mut parts = vec![format!("{product} {version}, {}", strings::counted(brokers, "broker"))];
    parts.extend((!queues.is_empty()).then(|| queues.join(", ")));
    parts.extend((!plan.cluster.flaws.is_empty()).then(|| format!("with flaw {}", plan.cluster.flaws.join(", "))));
    parts.join("; ")
}
