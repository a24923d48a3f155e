//! The cause of a loss, with a signature that tells hazards and bugs apart. Each broker's module `loss` has further causes.

use plan::Ack;
use trace::{EventId, Name, RemovalReason};

use super::MessageStep;
use super::ledger::{Ledger, Occurrence};
use super::rules::Rules;

/// The cause of a loss.
#[derive(Clone, Debug)]
pub(crate) struct Loss {
    /// The signature after `lost-write/`.
    pub kind: &'static str,
    /// The explanation. It has no counts, times or brokers, so it is the same under another schedule.
    pub why: String,
    /// The deciding event and its time in nanoseconds.
    pub event: (EventId, u64),
}

impl Loss {
    pub fn at_step(kind: &'static str, why: impl Into<String>, step: &MessageStep) -> Loss {
        Loss { kind, why: why.into(), event: (step.event, step.at) }
    }

    pub fn at(kind: &'static str, why: impl Into<String>, cause: Occurrence) -> Loss {
        Loss { kind, why: why.into(), event: (cause.event, cause.at) }
    }
}

pub(crate) const AUTO_ACK: &str =
    "with ack = \"auto\" the broker removes a message when it sends it, and the consumer's connection ended first";

/// The loss of a message that its queue removed although no rule permitted it.
pub(crate) fn removed_without_rule(rules: &Rules, removal: &MessageStep, reason: RemovalReason) -> Loss {
    let (kind, why) = match reason {
        RemovalReason::Acked if has_auto_ack(rules.ledger, rules.queue) => ("auto-ack", AUTO_ACK),
        RemovalReason::Acked => {
            ("removed/acked", "the queue removed it as acknowledged, but no consumer acknowledged it")
        }
        RemovalReason::Rejected => {
            ("removed/rejected", "the queue removed it as rejected, but no consumer rejected it")
        }
        RemovalReason::Expired if rules.permit(reason, u64::MAX / 2, 0) => {
            ("expired-early", "the queue expired it before its time to live had passed")
        }
        RemovalReason::Expired => ("removed/expired", "the queue expired it, but it has no time to live"),
        RemovalReason::MaxLength => ("removed/max-length", "the queue dropped it, but no length limit called for that"),
        RemovalReason::DeliveryLimit => {
            ("removed/delivery-limit", "the queue removed it before its deliveries had exceeded a delivery limit")
        }
        RemovalReason::Purged => ("removed/purged", "the queue was purged"),
    };
    Loss::at_step(kind, why, removal)
}

pub(crate) fn has_auto_ack(ledger: &Ledger, queue: Name) -> bool {
    let subscriber = |name: &Name| ledger.context.router.consumer(name.as_str())?.subscriber.as_ref();
    ledger.auto_acked.contains(&queue)
        || ledger
            .context
            .consumers_of(queue)
            .iter()
            .filter_map(subscriber)
            .any(|subscriber| subscriber.ack == Ack::Auto)
}
