//! Describes a queue broker's cluster in one line.

use harness::conclude::abbreviate;
use plan::{Plan, Queue, QueueType};

/// The first line of the digest. `product` is the broker's name, such as `RabbitMQ`.
///
/// `others` are listed after the queues. `more` follows the number of those that are left out.
pub fn title(plan: &Plan, product: &str, others: Vec<String>, more: &str) -> String {
    let label = |queue: &Queue| match queue.queue_type {
        QueueType::Shared => format!("queue {}", queue.name),
        other => format!("{} queue {}", other.name(), queue.name),
    };
    let queues = abbreviate(plan.queueing().declared_queues().map(label).chain(others).collect(), more);
    let (brokers, version) = (plan.machines().brokers, &plan.queueing().version);
    let mut parts = vec![format!("{product} {version}, {}", strings::counted(brokers, "broker"))];
    parts.extend((!queues.is_empty()).then(|| queues.join(", ")));
    parts
        .extend((!plan.machines().flaws.is_empty()).then(|| format!("with flaw {}", plan.machines().flaws.join(", "))));
    parts.join("; ")
}
