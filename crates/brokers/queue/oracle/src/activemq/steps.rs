//! Describes the steps of a message in ActiveMQ's words.

use trace::{DeadLetter, Name, PublishFailure, RemovalReason};

use crate::{MessageLife, MessageStep, StepKind};

/// Returns `None` if the general description fits.
pub fn describe(life: &MessageLife, step: &MessageStep) -> Option<String> {
    let queue = step.queue.map_or("", Name::as_str);
    let label = |reason| match reason {
        RemovalReason::MaxLength => "over the pending message limit".to_owned(),
        other => other.to_string(),
    };
    Some(match step.kind {
        StepKind::Published if step.event != life.steps[0].event => "sent it again".into(),
        StepKind::Published if life.exchange.as_str().is_empty() => format!("sent it to {}", life.routing_key),
        StepKind::Published => format!("sent it to topic {}", life.exchange),
        StepKind::Confirmed => "learned that it is accepted".into(),
        StepKind::SentUnconfirmed => "did not wait for a response".into(),
        StepKind::Failed(PublishFailure::Nacked | PublishFailure::Returned, _) => "learned that it is rejected".into(),
        StepKind::Failed(PublishFailure::ConnectionLost, _) => "lost its connection before the response".into(),
        StepKind::Refused(_) if step.queue.is_none() => "had no queue or subscription for it".into(),
        StepKind::Refused(_) => format!("had no space for it in {queue}"),
        StepKind::Removed(RemovalReason::Acked, _) => return None,
        StepKind::Removed(reason, DeadLetter::No) => format!("dropped it from {queue}: {}", label(reason)),
        StepKind::Removed(reason, _) => format!("moved it from {queue} to ActiveMQ.DLQ: {}", label(reason)),
        _ => return None,
    })
}
