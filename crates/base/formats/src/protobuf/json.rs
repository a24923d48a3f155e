//! Converts a message to Protobuf's JSON mapping, with the fields' own names and with 64-bit integers as numbers.
//!
//! The library gives up on the whole message if one field has no such form, as an `Any` of an unknown type has none. Here that
//! field keeps its raw form.

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use prost_reflect::{DynamicMessage, Kind, MapKey, ReflectMessage, SerializeOptions, Value as Field};
use serde_json::{Map, Value, json};

use crate::decoded::with_same_digits;

const ANY: &str = "google.protobuf.Any";
const FLOAT_VALUE: &str = "google.protobuf.FloatValue";
/// The deepest nesting of messages. The library's own limit starts again within each `Any`.
const MAX_DEPTH: usize = 100;

pub(super) struct Converter<'a> {
    pub floats: &'a mut Vec<f32>,
    pub depth: usize,
}

impl Converter<'_> {
    pub fn message(&mut self, message: &DynamicMessage) -> Value {
        self.depth += 1;
        let json = self.well_known(message).unwrap_or_else(|| self.fields(message).into());
        self.depth -= 1;
        json
    }

    /// The form of one of Protobuf's own types, such as a timestamp. `None` for any other type, and for a value out of range.
    fn well_known(&mut self, message: &DynamicMessage) -> Option<Value> {
        let descriptor = message.descriptor();
        match descriptor.full_name() {
            ANY => self.any(message),
            FLOAT_VALUE => self.fields(message).remove("value"),
            _ if descriptor.package_name() == "google.protobuf" => {
                let options = SerializeOptions::new().use_proto_field_name(true).stringify_64_bit_integers(false);
                message.serialize_with_options(serde_json::value::Serializer, &options).ok()
            }
            _ => None,
        }
    }

    /// The fields of the packed message, or else its bytes as `value`.
    fn any(&mut self, any: &DynamicMessage) -> Option<Value> {
        let url = any.get_field_by_name("type_url")?;
        let bytes = any.get_field_by_name("value")?;
        let (url, bytes) = (url.as_str()?, bytes.as_bytes()?);
        let descriptor = any.descriptor().parent_pool().get_message_by_name(url.rsplit('/').next()?);
        let packed = match descriptor {
            Some(descriptor) if self.depth < MAX_DEPTH => DynamicMessage::decode(descriptor, bytes.clone()).ok(),
            _ => None,
        };
        let Some(packed) = packed else { return Some(json!({ "@type": url, "value": BASE64.encode(bytes) })) };
        let is_well_known = packed.descriptor().package_name() == "google.protobuf";
        let mut json = self.message(&packed);
        if is_well_known {
            json = json!({ "value": json });
        }
        json["@type"] = url.into();
        Some(json)
    }

    fn fields(&mut self, message: &DynamicMessage) -> Map<String, Value> {
        let mut fields = Map::new();
        for field in message.descriptor().fields().filter(|it| !it.supports_presence() || message.has_field(it)) {
            fields.insert(field.name().to_owned(), self.value(&message.get_field(&field), &field.kind()));
        }
        for (extension, value) in message.extensions() {
            fields.insert(extension.json_name().to_owned(), self.value(value, &extension.kind()));
        }
        fields
    }

    fn value(&mut self, value: &Field, kind: &Kind) -> Value {
        match value {
            Field::Bool(value) => json!(value),
            Field::I32(number) => json!(number),
            Field::I64(number) => json!(number),
            Field::U32(number) => json!(number),
            Field::U64(number) => json!(number),
            Field::F32(number) => {
                self.floats.push(*number);
                real(with_same_digits(*number))
            }
            Field::F64(number) => real(*number),
            Field::String(text) => json!(text),
            Field::Bytes(bytes) => BASE64.encode(bytes).into(),
            Field::EnumNumber(number) => match kind.as_enum().and_then(|it| it.get_value(*number)) {
                Some(value) if value.parent_enum().full_name() == "google.protobuf.NullValue" => Value::Null,
                Some(value) => value.name().into(),
                None => json!(number),
            },
            Field::Message(message) => self.message(message),
            Field::List(items) => items.iter().map(|item| self.value(item, kind)).collect(),
            Field::Map(entries) => {
                let kind = kind.as_message().map_or(kind.clone(), |entry| entry.map_entry_value_field().kind());
                let sorted: std::collections::BTreeMap<_, _> = entries.iter().collect();
                sorted.into_iter().map(|(key, value)| (key_text(key), self.value(value, &kind))).collect()
            }
        }
    }
}

fn real(number: f64) -> Value {
    match number {
        f64::INFINITY => "Infinity".into(),
        f64::NEG_INFINITY => "-Infinity".into(),
        _ if number.is_nan() => "NaN".into(),
        _ => number.into(),
    }
}

fn key_text(key: &MapKey) -> String {
    match key {
        MapKey::Bool(key) => key.to_string(),
        MapKey::I32(key) => key.to_string(),
        MapKey::I64(key) => key.to_string(),
        MapKey::U32(key) => key.to_string(),
        MapKey::U64(key) => key.to_string(),
        MapKey::String(key) => key.clone(),
    }
}
