//! The arguments that each type of queue knows, and the valid values of each.

use amqp::v091::{AMQPValue, FieldTable};

use super::value::{check_expiry, check_non_negative, integer, string, type_name};
use crate::{Kind, Version};

/// The arguments of classic queues, in the order in which a redeclaration compares them.
const CLASSIC: &[&str] = &[
    "x-expires",
    "x-message-ttl",
    "x-dead-letter-exchange",
    "x-dead-letter-routing-key",
    "x-max-length",
    "x-max-length-bytes",
    "x-max-priority",
    "x-overflow",
    "x-queue-mode",
    "x-queue-version",
    "x-single-active-consumer",
    "x-queue-type",
    "x-queue-master-locator",
    // Must be last, because RabbitMQ 3.10 lacks it.
    "x-queue-leader-locator",
];

/// The arguments of quorum queues, in the order in which a redeclaration compares them.
const QUORUM: &[&str] = &[
    "x-dead-letter-exchange",
    "x-dead-letter-routing-key",
    "x-dead-letter-strategy",
    "x-expires",
    "x-max-length",
    "x-max-length-bytes",
    "x-max-in-memory-length",
    "x-max-in-memory-bytes",
    "x-overflow",
    "x-single-active-consumer",
    "x-queue-type",
    "x-quorum-initial-group-size",
    "x-delivery-limit",
    "x-message-ttl",
    "x-queue-leader-locator",
];

const STREAM_ONLY: &[&str] = &["x-max-age", "x-stream-max-segment-size-bytes", "x-initial-cluster-size"];

pub(super) fn known_arguments(kind: Kind, version: Version) -> &'static [&'static str] {
    match (kind, version) {
        (Kind::Classic, Version::V3_10) => &CLASSIC[..CLASSIC.len() - 1],
        (Kind::Classic, Version::V4_2) => CLASSIC,
        (Kind::Quorum, _) => QUORUM,
    }
}

/// Whether any type of queue knows the argument. All others are ignored.
pub(super) fn is_queue_argument(key: &str) -> bool {
    [CLASSIC, QUORUM, STREAM_ONLY].iter().any(|keys| keys.contains(&key))
}

/// Checks one argument. The error is the reason in RabbitMQ's text.
pub(super) fn check_value(key: &str, value: &AMQPValue, arguments: &FieldTable) -> Result<(), String> {
    let unacceptable = || format!("{{unacceptable_type,{}}}", type_name(value));
    let text = || string(value).ok_or_else(unacceptable);
    let one_of = |choices: &[&str], reason: &str| require(choices.contains(&text()?.as_str()), reason);
    let count = || check_integer(value).and_then(check_non_negative);
    match key {
        "x-expires" => require(check_expiry(check_integer(value)?)? > 0, "{value_zero,0}"),
        "x-message-ttl" => check_expiry(check_integer(value)?).map(drop),
        "x-dead-letter-exchange" => text().map(drop),
        "x-dead-letter-routing-key" => {
            text().and(require(arguments.contains_key("x-dead-letter-exchange"), "routing_key_but_no_dlx_defined"))
        }
        "x-dead-letter-strategy" => one_of(&["at-most-once", "at-least-once"], "invalid_dlx_strategy"),
        "x-max-length" | "x-max-length-bytes" | "x-max-in-memory-length" | "x-max-in-memory-bytes" => count().map(drop),
        "x-max-priority" => require(count()? <= 255, &format!("{{max_value_exceeded,{}}}", count()?)),
        "x-overflow" => one_of(&["drop-head", "reject-publish", "reject-publish-dlx"], "invalid_overflow"),
        "x-queue-mode" => one_of(&["default", "lazy"], &format!("\"unsupported queue mode '{}'\"", text()?)),
        "x-queue-version" => {
            require(matches!(count()?, 1 | 2), &format!("\"unsupported queue version '{}'\"", count()?))
        }
        "x-single-active-consumer" => require(matches!(value, AMQPValue::Boolean(_)), &unacceptable()),
        "x-queue-type" => {
            one_of(&["classic", "quorum", "stream"], &format!("\"unsupported queue type '{}'\"", text()?))
        }
        "x-quorum-initial-group-size" => require(count()? > 0, "{value_zero,0}"),
        "x-queue-leader-locator" => {
            one_of(&["client-local", "balanced", "random", "least-leaders", "min-masters"], "invalid_queue_locator_arg")
        }
        // RabbitMQ does not check `x-delivery-limit` and `x-queue-master-locator`.
        _ => Ok(()),
    }
}

pub(super) fn check_integer(value: &AMQPValue) -> Result<i64, String> {
    integer(value).ok_or_else(|| format!("\"expected integer, got {}\"", type_name(value)))
}

fn require(condition: bool, reason: &str) -> Result<(), String> {
    if condition { Ok(()) } else { Err(reason.to_owned()) }
}
