//! Converts between JSON and AMQP's field tables, as `rabbit_misc:to_amqp_table` and `amqp_table` do.

use amq_protocol_types::{AMQPValue, FieldTable, is_sendable_short_string};
use serde_json::{Map, Value};

/// The deepest nesting of lists and objects in a table.
const MAX_DEPTH: usize = 8;

/// Returns the value of an integer of any width.
pub fn integer(value: &AMQPValue) -> Option<i64> {
    Some(match *value {
        AMQPValue::ShortShortInt(number) => number.into(),
        AMQPValue::ShortShortUInt(number) => number.into(),
        AMQPValue::ShortInt(number) => number.into(),
        AMQPValue::ShortUInt(number) => number.into(),
        AMQPValue::LongInt(number) => number.into(),
        AMQPValue::LongUInt(number) => number.into(),
        AMQPValue::LongLongInt(number) => number,
        _ => return None,
    })
}

/// Returns the name of the value's type in RabbitMQ's error texts.
pub fn type_name(value: &AMQPValue) -> &'static str {
    match value {
        AMQPValue::Boolean(_) => "bool",
        AMQPValue::ShortShortInt(_) => "byte",
        AMQPValue::ShortShortUInt(_) => "unsignedbyte",
        AMQPValue::ShortInt(_) => "short",
        AMQPValue::ShortUInt(_) => "unsignedshort",
        AMQPValue::LongInt(_) => "signedint",
        AMQPValue::LongUInt(_) => "unsignedint",
        AMQPValue::LongLongInt(_) => "long",
        AMQPValue::Float(_) => "float",
        AMQPValue::Double(_) => "double",
        AMQPValue::DecimalValue(_) => "decimal",
        AMQPValue::ShortString(_) | AMQPValue::LongString(_) => "longstr",
        AMQPValue::FieldArray(_) => "array",
        AMQPValue::Timestamp(_) => "timestamp",
        AMQPValue::FieldTable(_) => "table",
        AMQPValue::ByteArray(_) => "binary",
        AMQPValue::Void => "void",
    }
}

/// Returns the content of a string in UTF-8.
pub fn text(value: &AMQPValue) -> Option<&str> {
    match value {
        AMQPValue::LongString(text) => std::str::from_utf8(text.as_bytes()).ok(),
        AMQPValue::ShortString(text) => Some(text.as_str()),
        _ => None,
    }
}

/// Converts an object. `null` and `[]`, which old releases export, are the empty table.
///
/// # Errors
/// If the value is no object, or AMQP cannot carry it. The text continues the name of the value.
pub fn table_from_json(value: &Value) -> Result<FieldTable, String> {
    match value {
        Value::Object(object) => table(object, 0),
        Value::Null => Ok(FieldTable::default()),
        Value::Array(items) if items.is_empty() => Ok(FieldTable::default()),
        _ => Err("must be an object".into()),
    }
}

fn table(object: &Map<String, Value>, depth: usize) -> Result<FieldTable, String> {
    let mut table = FieldTable::default();
    for (key, value) in object {
        if key.len() > usize::from(u8::MAX) || !is_sendable_short_string(key) {
            return Err("has a key of more than 255 bytes, or with a character that AMQP does not permit".into());
        }
        table.insert(key.as_str().into(), field(value, depth)?);
    }
    Ok(table)
}

fn field(value: &Value, depth: usize) -> Result<AMQPValue, String> {
    Ok(match value {
        _ if depth > MAX_DEPTH => return Err(format!("has more than {MAX_DEPTH} levels")),
        Value::Null => AMQPValue::Void,
        Value::Bool(flag) => AMQPValue::Boolean(*flag),
        Value::Number(number) => match number.as_i64() {
            Some(number) => AMQPValue::LongLongInt(number),
            None => AMQPValue::Double(number.as_f64().unwrap_or_default()),
        },
        Value::String(text) => AMQPValue::LongString(text.as_str().into()),
        Value::Array(items) => {
            let items = items.iter().map(|item| field(item, depth + 1));
            AMQPValue::FieldArray(items.collect::<Result<Vec<_>, _>>()?.into())
        }
        Value::Object(object) => AMQPValue::FieldTable(table(object, depth + 1)?),
    })
}

/// Converts a table to an object. Bytes that are not UTF-8 become replacement characters.
pub fn table_to_json(table: &FieldTable) -> Value {
    Value::Object(table.inner().iter().map(|(key, value)| (key.to_string(), to_json(value))).collect())
}

fn to_json(value: &AMQPValue) -> Value {
    match value {
        AMQPValue::Boolean(flag) => (*flag).into(),
        AMQPValue::Float(number) => (*number).into(),
        AMQPValue::Double(number) => (*number).into(),
        AMQPValue::DecimalValue(decimal) => {
            (0..decimal.scale).fold(f64::from(decimal.value), |number, _| number / 10.0).into()
        }
        AMQPValue::Timestamp(seconds) => (*seconds).into(),
        AMQPValue::ShortString(text) => text.as_str().into(),
        AMQPValue::LongString(text) => String::from_utf8_lossy(text.as_bytes()).into(),
        AMQPValue::ByteArray(bytes) => String::from_utf8_lossy(bytes.as_slice()).into(),
        AMQPValue::FieldArray(items) => items.as_slice().iter().map(to_json).collect(),
        AMQPValue::FieldTable(table) => table_to_json(table),
        other => integer(other).into(),
    }
}
