//! Describes the events of queue brokers in ActiveMQ's words, where those differ from RabbitMQ's.

mod labels;

use trace::{DeadLetter, EventKind, Name, PublishFailure, RemovalReason, Settlement};

use crate::describe::{MessageNames, truncate_text};
pub use labels::limit_name;

/// Returns `None` if the general description fits.
pub(crate) fn describe(kind: &EventKind, name_of: MessageNames<'_>) -> Option<String> {
    if kind.is_client_event() { describe_client(kind, name_of) } else { describe_broker(kind, name_of) }
}

fn describe_client(kind: &EventKind, name_of: MessageNames<'_>) -> Option<String> {
    use EventKind as K;
    Some(match kind {
        K::MessagePublished { message, sequence, exchange, routing_key, attempt, text } => {
            let target = match exchange.as_str() {
                "" => format!("queue {routing_key}"),
                _ => format!("topic {exchange}"),
            };
            let again =
                if *attempt == 0 { String::new() } else { format!(" again (attempt {})", u64::from(*attempt) + 1) };
            let body = text.0.as_ref().map_or(String::new(), |text| format!(": {}", truncate_text(&text.value)));
            format!(
                "sends message {message} (its number {sequence}) to {target}{again}{body}",
                message = name_of(*message)
            )
        }
        K::MessageConfirmed { message } => format!("message {message} is accepted", message = name_of(*message)),
        K::MessageSentUnconfirmed { message } => {
            format!("message {message} is sent, without waiting for a response", message = name_of(*message))
        }
        K::PublishFailed { message, reason, will_retry } => {
            let reason = match reason {
                PublishFailure::Nacked | PublishFailure::Returned => "is rejected by the broker",
                PublishFailure::ConnectionLost => "has no response, and its connection is gone",
                PublishFailure::BufferFull => "is not sent, because too many are waiting",
            };
            format!(
                "message {message} {reason}{}",
                if *will_retry { "; will send it again" } else { "" },
                message = name_of(*message)
            )
        }
        K::PublisherBlocked { blocked: true } => "is blocked by producer flow control".into(),
        K::MessageReceived { queue, message, redelivered, delivery_count, .. } => {
            let mut text = format!("receives message {message} from {queue}", message = name_of(*message));
            text.extend(redelivered.then_some(", redelivered"));
            text.extend((*delivery_count > 0).then(|| format!(", delivery-count {delivery_count}")));
            text
        }
        K::MessageSettled { queue, message, outcome, .. } => {
            let verb = match outcome {
                Settlement::Ack => "acknowledges",
                Settlement::Requeue => "gives back",
                Settlement::Reject => "rejects",
            };
            format!("{verb} message {message} from {queue}", message = name_of(*message))
        }
        _ => return None,
    })
}

fn describe_broker(kind: &EventKind, name_of: MessageNames<'_>) -> Option<String> {
    use EventKind as K;
    Some(match kind {
        K::QueueDeclared { queue, durable: true, .. } => format!("opens {queue}"),
        K::QueueDeclared { queue, .. } => format!("opens {queue}, which is not durable"),
        K::QueueDeleted { queue, reason, .. } => format!("deletes {queue}: {}", deletion_label(*reason)),
        K::ExchangeChanged { exchange, .. } => format!("opens topic {exchange}"),
        K::BindingChanged { exchange, destination, .. } => {
            format!("{destination} gets the messages of topic {exchange}")
        }
        K::QueueRecovered { queue, entries } => {
            format!("{queue} starts from the store; messages: {}", entries.len())
        }
        // The broker knows only a link's credit, which changes all the time.
        K::ConsumerAdded { queue, consumer, client, auto_ack: false, .. } => {
            format!("{queue} has consumer {consumer} of {client}")
        }
        K::MessageRemoved { queue, message, reason, dead_letter, .. } if *reason != RemovalReason::Acked => {
            match dead_letter {
                DeadLetter::No => {
                    format!("{queue} drops message {message}: {}", removal_label(*reason), message = name_of(*message))
                }
                _ => format!(
                    "{queue} moves message {message} to ActiveMQ.DLQ: {}",
                    removal_label(*reason),
                    message = name_of(*message)
                ),
            }
        }
        K::MessageRefused { queue, message, reason, .. } => match reason.as_str() {
            "unroutable" => {
                format!("message {message} for {queue} reaches no queue or subscription", message = name_of(*message))
            }
            _ => format!("rejects message {message} for {queue}: there is no space", message = name_of(*message)),
        },
        K::AlarmChanged { resource, active: true } => format!("has reached {}", limit_label(*resource)),
        K::AlarmChanged { resource, active: false } => format!("is below {} again", limit_label(*resource)),
        _ => return None,
    })
}

pub(crate) fn removal_label(reason: RemovalReason) -> &'static str {
    match reason {
        RemovalReason::MaxLength => "over the pending message limit",
        other => super::queue::removal_label(other),
    }
}

/// The limit behind the `resource` of an `AlarmChanged`.
pub(crate) fn limit_label(resource: Name) -> &'static str {
    if resource.as_str() == "memory" { "its memory limit" } else { "its store or temp limit" }
}

/// Describes the `reason` of a `QueueDeleted`.
pub(crate) fn deletion_label(reason: Name) -> &'static str {
    match reason.as_str() {
        "client" => "its client unsubscribed",
        _ => "it is not durable, and its consumer is gone",
    }
}
