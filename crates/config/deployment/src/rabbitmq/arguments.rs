//! Checks the arguments of a queue against its type, after `rabbit_amqqueue:check_declare_arguments`.

use super::version::is_at_least;
use super::{Queue, QueueType};
use crate::Message;

/// The arguments of other types, with which the declaration of a quorum queue fails. None of them is simulated.
pub(crate) const NOT_FOR_QUORUM: [&str; 7] = [
    "x-max-priority",
    "x-queue-mode",
    "x-queue-version",
    "x-queue-master-locator",
    "x-max-age",
    "x-stream-max-segment-size-bytes",
    "x-initial-cluster-size",
];
const ONLY_FOR_QUORUM: [&str; 3] = ["x-dead-letter-strategy", "x-delivery-limit", "x-quorum-initial-group-size"];

/// Whether a quorum queue of this version can have an argument. Before 3.10, RabbitMQ checks only three.
pub(super) fn quorum_accepts(argument: &str, version: &str) -> bool {
    match is_at_least(version, &[3, 10]) {
        true => !NOT_FOR_QUORUM.contains(&argument),
        false => !["x-max-priority", "x-queue-mode", "x-message-ttl"].contains(&argument),
    }
}

/// Refuses a quorum queue with an argument of another type. A classic queue only gets a warning, because a default type
/// that no file gives may make it a quorum queue.
pub(super) fn check(queue: &Queue, version: &str, warnings: &mut Vec<Message>) -> Result<(), Message> {
    let is_quorum = queue.declaration.kind.value == QueueType::Quorum;
    for (argument, entry) in &queue.declaration.arguments.entries {
        let Some(location) = entry.origin.location() else { continue };
        let message = |kind: &str| {
            let text = format!("RabbitMQ {version} does not accept {argument} for the {kind} queue {}", queue.label);
            Message::new(location.clone(), text)
        };
        if is_quorum && !quorum_accepts(argument, version) {
            return Err(message("quorum").help(format!("remove {argument}, or keep the queue classic")));
        }
        if !is_quorum && ONLY_FOR_QUORUM.contains(&argument.as_str()) && is_at_least(version, &[3, 10]) {
            warnings.push(message("classic").help(format!("remove {argument}, or make it a quorum queue")));
        }
    }
    Ok(())
}
