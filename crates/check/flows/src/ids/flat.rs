//! Lists all values of an item under their names, so that two items can be compared field by field.

use std::collections::BTreeMap;

use plan::FlowKey;
use plan::matching::Field;
use serde_json::Value;

use super::body::parse_body;
use super::json::parse_json;
use crate::item::Item;

/// The values of an item, by the names that `by` has for them. A null is left out.
pub type FlatFields = BTreeMap<String, String>;

/// The name of the path and the query of a request.
const URL: &str = "url";
/// The beginnings of the names of headers that describe the transport or the sender, and not the content.
const TRANSPORT_HEADERS: &str = "accept amqp authorization b3 baggage connection content- cookie date expect host jms message-id \
    odradek sentry-trace timestamp trace transfer-encoding uber-trace user-agent x-amz x-api-key x-b3 x-death x-delivery x-first-death x-last-death";

/// All values of the item's body, its headers, its URL, and the key of a record.
pub fn flatten(item: &Item) -> FlatFields {
    let mut fields = flatten_body(item.value.as_deref().unwrap_or_default());
    if item.location.is_record()
        && let Some(key) = &item.key
    {
        fields.insert(FlowKey::Key.to_string(), String::from_utf8_lossy(key).into_owned());
    }
    for (name, value) in item.envelope.headers.iter().filter(|(name, _)| !is_transport_header(name)) {
        fields.insert(Field::Header(name.to_lowercase()).to_string(), String::from_utf8_lossy(value).into_owned());
    }
    if let Some(url) = &item.envelope.url {
        fields.entry(URL.to_owned()).or_insert_with(|| url.clone());
    }
    fields
}

/// The values of a body. One without fields is the single value `value`.
pub fn flatten_body(body: &[u8]) -> FlatFields {
    let mut fields = FlatFields::new();
    match parse_body(body) {
        Some(json) if json.is_object() || json.is_array() => add_values(&json, &mut Vec::new(), &mut fields),
        _ => _ = fields.insert(FlowKey::Value.to_string(), String::from_utf8_lossy(body).trim().to_owned()),
    }
    fields
}

pub(super) fn is_transport_header(name: &str) -> bool {
    let name = name.to_lowercase();
    TRANSPORT_HEADERS.split_whitespace().any(|beginning| name.starts_with(beginning))
}

fn add_values(json: &Value, path: &mut Vec<String>, fields: &mut FlatFields) {
    let parts: Vec<(String, &Value)> = match json {
        Value::Null => return,
        Value::Object(object) => object.iter().map(|(name, value)| (name.clone(), value)).collect(),
        Value::Array(elements) => {
            elements.iter().enumerate().map(|(index, value)| (index.to_string(), value)).collect()
        }
        Value::String(text) => {
            // A column or an envelope often holds JSON as a text.
            let inner = if text.starts_with(['{', '[']) { parse_json(text.as_bytes()) } else { None };
            return match inner {
                Some(inner) => add_values(&inner, path, fields),
                None => add_value(text, path, fields),
            };
        }
        other => return add_value(&other.to_string(), path, fields),
    };
    // A mail has its headers in a field.
    let are_headers = path == &["headers"];
    for (name, value) in parts {
        if !(are_headers && is_transport_header(&name)) {
            path.push(name);
            add_values(value, path, fields);
            path.pop();
        }
    }
}

/// Rounds a fraction, since its last digits depend on the order of additions.
fn add_value(text: &str, path: &[String], fields: &mut FlatFields) {
    let value = match text.parse::<f64>() {
        Ok(number) if text.contains('.') && number.abs() < 1e9 => ((number * 1e6).round() / 1e6 + 0.0).to_string(),
        _ => text.to_owned(),
    };
    fields.insert(FlowKey::Field(path.to_vec()).to_string(), value);
}
