//! Lists the ids that each value of `by` would read from an item.

use std::collections::BTreeMap;

use plan::FlowKey;
use plan::input::HistoryPosition;
use plan::matching::{Field, Part};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use trace::Name;

use crate::ids::{self, IdReader, LINE, parse_body, parse_json, plain_text};
use crate::item::Item;

/// The number of an item's fields that are listed.
const MAX_FIELDS: usize = 200;
/// The number of an array's elements that are listed by their index, and of a path's segments.
pub const MAX_POSITIONS: usize = 6;

/// One item.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// 0 for a row.
    pub at: u64,
    /// The ids that each value of `by` gives.
    pub fields: BTreeMap<String, Vec<String>>,
    /// `None` unless a built-in producer has sent the item, and the rest of its history.
    pub sender: Option<Sender>,
}

/// The origin of an input that is a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sender {
    /// The name of the producer.
    pub producer: String,
    /// The node and the number of the thing, if the message is a part of its history.
    pub thing: Option<(String, u64)>,
}

/// The way in which a path names the elements of an array.
#[derive(Clone, Copy)]
enum Elements {
    All,
    ByIndex,
}

impl Entry {
    /// The entry of a query's row.
    pub fn of_row(row: &str) -> Entry {
        Entry::of(&Item::row(Name::new(""), row))
    }

    pub(super) fn of(item: &Item) -> Entry {
        let mut fields = BTreeMap::new();
        for field in candidate_fields(item) {
            let name = field.to_string();
            if let Ok(ids) = IdReader::new(Part { field, pattern: None }).ids(item) {
                fields.insert(name, ids.iter().map(|id| String::from_utf8_lossy(id).into_owned()).collect());
            }
        }
        Entry { at: item.stored.at, fields, sender: None }
    }
}

fn candidate_fields(item: &Item) -> Vec<Field> {
    let mut keys = vec![FlowKey::Value];
    if !item.location.is_fact() {
        keys.push(FlowKey::Key);
    }
    let body = item.value.as_deref().unwrap_or_default();
    if let Some(json) = parse_body(body) {
        add_paths(&json, Vec::new(), Elements::All, &mut keys);
        add_paths(&json, Vec::new(), Elements::ByIndex, &mut keys);
    } else if !item.location.is_row() && plain_text(body).is_some() {
        keys.push(FlowKey::Field(vec![LINE.to_owned()]));
    }
    keys.extend(ids::fields(item));
    let mut fields: Vec<Field> = keys.into_iter().take(MAX_FIELDS).map(Field::Content).collect();
    let headers = item.envelope.headers.iter().filter(|(name, _)| name != HistoryPosition::HEADER);
    fields.extend(headers.map(|(name, _)| Field::Header(name.clone())));
    if item.envelope.url.is_some() {
        fields.extend((1..=MAX_POSITIONS as i32).map(Field::Segment));
    }
    fields
}

/// Adds the path of each value that has no parts. A path continues into a string that holds JSON.
fn add_paths(json: &Value, path: Vec<String>, naming: Elements, keys: &mut Vec<FlowKey>) {
    let child = |name: &str| [&path[..], &[name.to_owned()]].concat();
    let inner = json.as_str().filter(|text| text.starts_with(['{', '['])).and_then(|text| parse_json(text.as_bytes()));
    match (inner.as_ref().unwrap_or(json), naming) {
        (Value::Object(fields), _) => {
            for (name, value) in fields.iter().filter(|(name, _)| !name.split('.').any(str::is_empty)) {
                add_paths(value, child(name), naming, keys);
            }
        }
        (Value::Array(elements), Elements::All) => {
            if let Some(first) = elements.first() {
                add_paths(first, child(Field::EACH), naming, keys);
            }
        }
        (Value::Array(elements), Elements::ByIndex) => {
            for (index, element) in elements.iter().take(MAX_POSITIONS).enumerate() {
                add_paths(element, child(&index.to_string()), naming, keys);
            }
        }
        _ if path.is_empty() || keys.len() >= MAX_FIELDS => {}
        _ => {
            let key = FlowKey::Field(path);
            if !keys.contains(&key) {
                keys.push(key);
            }
        }
    }
}
