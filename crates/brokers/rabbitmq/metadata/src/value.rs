//! Compares and describes the values of field tables as RabbitMQ does.

use amqp::v091::AMQPValue;
use rabbitmq_definitions::integer;
pub(crate) use rabbitmq_definitions::type_name;

/// Returns the content of a string or a byte array.
pub(crate) fn bytes(value: &AMQPValue) -> Option<&[u8]> {
    match value {
        AMQPValue::LongString(text) => Some(text.as_bytes()),
        AMQPValue::ShortString(text) => Some(text.as_str().as_bytes()),
        AMQPValue::ByteArray(bytes) => Some(bytes.as_slice()),
        _ => None,
    }
}

pub(crate) fn text(value: &AMQPValue) -> Option<&str> {
    std::str::from_utf8(bytes(value)?).ok()
}

fn float(value: &AMQPValue) -> Option<f64> {
    match *value {
        AMQPValue::Float(number) => Some(number.into()),
        AMQPValue::Double(number) => Some(number),
        _ => None,
    }
}

/// Compares two values without regard to the width of a number. An integer never equals a float.
pub(crate) fn equal(left: &AMQPValue, right: &AMQPValue) -> bool {
    left == right
        || integer(left).is_some_and(|left| Some(left) == integer(right))
        || float(left).is_some_and(|left| Some(left) == float(right))
        || bytes(left).is_some_and(|left| Some(left) == bytes(right))
}

/// Formats a value as Erlang does. The content of tables and arrays is left out.
pub(crate) fn erlang_term(value: &AMQPValue) -> String {
    match value {
        AMQPValue::Boolean(flag) => flag.to_string(),
        AMQPValue::Timestamp(seconds) => seconds.to_string(),
        AMQPValue::DecimalValue(decimal) => format!("{{{},{}}}", decimal.scale, decimal.value),
        AMQPValue::Void => "undefined".to_owned(),
        _ => (integer(value).map(|number| number.to_string()))
            .or_else(|| float(value).map(|number| format!("{number:?}")))
            .or_else(|| bytes(value).map(|bytes| format!("<<{:?}>>", String::from_utf8_lossy(bytes))))
            .unwrap_or_else(|| "[...]".to_owned()),
    }
}
