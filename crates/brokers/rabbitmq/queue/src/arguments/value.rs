//! Reads the values of field tables, and names them as RabbitMQ's error texts do.

use amqp::v091::AMQPValue;
pub(crate) use rabbitmq_definitions::{integer, type_name};

/// The longest time to live: ten years, in milliseconds.
const MAX_EXPIRY: i64 = 315_360_000_000;

pub(crate) fn string(value: &AMQPValue) -> Option<String> {
    match value {
        AMQPValue::LongString(text) => Some(String::from_utf8_lossy(text.as_bytes()).into_owned()),
        AMQPValue::ShortString(text) => Some(text.to_string()),
        _ => None,
    }
}

pub(crate) fn text_value(text: &str) -> AMQPValue {
    AMQPValue::LongString(text.into())
}

/// Formats a value for an error text. Integers of different widths give the same text.
pub(super) fn display(value: &AMQPValue) -> String {
    match value {
        AMQPValue::Boolean(flag) => flag.to_string(),
        AMQPValue::Float(number) => format!("{number:?}"),
        AMQPValue::Double(number) => format!("{number:?}"),
        AMQPValue::Void => "undefined".to_owned(),
        _ => integer(value)
            .map(|number| number.to_string())
            .or_else(|| string(value))
            .unwrap_or_else(|| format!("{value:?}")),
    }
}

/// Checks the range of a time to live. The error is the reason in RabbitMQ's text.
pub(crate) fn check_expiry(milliseconds: i64) -> Result<u64, String> {
    if milliseconds > MAX_EXPIRY {
        return Err(format!("{{value_too_large,{milliseconds}}}"));
    }
    check_non_negative(milliseconds)
}

pub(super) fn check_non_negative(number: i64) -> Result<u64, String> {
    u64::try_from(number).map_err(|_| format!("{{value_negative,{number}}}"))
}
