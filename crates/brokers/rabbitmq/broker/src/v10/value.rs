//! Converts the values in headers, properties and annotations between the two versions of AMQP.

use amqp::v10::{Timestamp, Value};
use amqp::v091::{AMQPValue, FieldTable, ShortString};

use super::address::MAX_NAME_BYTES;

/// Returns `None` if the text does not fit into a name or a property of 0-9-1.
pub fn short_string(text: &str) -> Option<ShortString> {
    (text.len() <= MAX_NAME_BYTES && !text.contains('\0')).then(|| text.into())
}

/// Adds a header, unless 0-9-1 cannot express its name or its value.
pub fn insert_header(table: &mut FieldTable, name: &str, value: &Value) {
    if let Some((name, value)) = short_string(name).zip(to_v091(value)) {
        table.insert(name, value);
    }
}

pub fn to_seconds(time: &Timestamp) -> u64 {
    (time.milliseconds() / 1000).try_into().unwrap_or(0)
}

pub fn from_seconds(seconds: u64) -> Timestamp {
    Timestamp::from_milliseconds(seconds.saturating_mul(1000).try_into().unwrap_or(i64::MAX))
}

fn to_v091(value: &Value) -> Option<AMQPValue> {
    let array = |items: &[Value]| AMQPValue::FieldArray(items.iter().filter_map(to_v091).collect::<Vec<_>>().into());
    Some(match value {
        Value::Null => AMQPValue::Void,
        Value::Bool(it) => AMQPValue::Boolean(*it),
        Value::Ubyte(it) => AMQPValue::ShortShortUInt(*it),
        Value::Byte(it) => AMQPValue::ShortShortInt(*it),
        Value::Ushort(it) => AMQPValue::ShortUInt(*it),
        Value::Short(it) => AMQPValue::ShortInt(*it),
        Value::Uint(it) => AMQPValue::LongUInt(*it),
        Value::Int(it) => AMQPValue::LongInt(*it),
        Value::Ulong(it) => AMQPValue::LongLongInt(it.cast_signed()),
        Value::Long(it) => AMQPValue::LongLongInt(*it),
        Value::Float(it) => AMQPValue::Float(it.0),
        Value::Double(it) => AMQPValue::Double(it.0),
        Value::Timestamp(it) => AMQPValue::Timestamp(to_seconds(it)),
        Value::Binary(it) => AMQPValue::LongString(it[..].into()),
        Value::String(it) => AMQPValue::LongString(it.as_str().into()),
        Value::Symbol(it) => AMQPValue::LongString(it.as_str().into()),
        Value::List(items) => array(items),
        Value::Array(items) => array(&items.0),
        Value::Map(entries) => {
            let mut table = FieldTable::default();
            for (name, value) in entries {
                match name {
                    Value::String(name) => insert_header(&mut table, name, value),
                    Value::Symbol(name) => insert_header(&mut table, name, value),
                    _ => {}
                }
            }
            AMQPValue::FieldTable(table)
        }
        Value::Described(_)
        | Value::Char(_)
        | Value::Uuid(_)
        | Value::Decimal32(_)
        | Value::Decimal64(_)
        | Value::Decimal128(_) => return None,
    })
}

/// Returns `None` for a decimal.
pub fn to_v10(value: &AMQPValue) -> Option<Value> {
    Some(match value {
        AMQPValue::Void => Value::Null,
        AMQPValue::Boolean(it) => Value::Bool(*it),
        AMQPValue::ShortShortUInt(it) => Value::Ubyte(*it),
        AMQPValue::ShortShortInt(it) => Value::Byte(*it),
        AMQPValue::ShortUInt(it) => Value::Ushort(*it),
        AMQPValue::ShortInt(it) => Value::Short(*it),
        AMQPValue::LongUInt(it) => Value::Uint(*it),
        AMQPValue::LongInt(it) => Value::Int(*it),
        AMQPValue::LongLongInt(it) => Value::Long(*it),
        AMQPValue::Float(it) => Value::Float((*it).into()),
        AMQPValue::Double(it) => Value::Double((*it).into()),
        AMQPValue::Timestamp(it) => Value::Timestamp(from_seconds(*it)),
        AMQPValue::ShortString(it) => Value::String(it.to_string()),
        AMQPValue::LongString(it) => match str::from_utf8(it.as_bytes()) {
            Ok(text) if !text.contains('\0') => Value::String(text.into()),
            _ => Value::Binary(it.as_bytes().to_vec().into()),
        },
        AMQPValue::ByteArray(it) => Value::Binary(it.as_slice().to_vec().into()),
        AMQPValue::FieldArray(items) => Value::List(items.into_iter().filter_map(to_v10).collect()),
        AMQPValue::FieldTable(table) => {
            let entry = |(name, value): (&ShortString, _)| Some((Value::Symbol(name.as_str().into()), to_v10(value)?));
            Value::Map(table.into_iter().filter_map(entry).collect())
        }
        AMQPValue::DecimalValue(_) => return None,
    })
}
