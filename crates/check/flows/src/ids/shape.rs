//! Finds the key, the headers and the fields that a flow's outputs have, for snapshots and reviews.

use std::collections::BTreeSet;

use outcome::OutputShape;

use super::body::parse_body;
use super::flat::{FlatFields, flatten_body, is_transport_header};
use crate::item::Item;

/// The number of outputs that must have a part. A name that holds an id, or a value that equals the key by chance, is not in all of them.
const COMPARED: usize = 8;
/// The number of fields that are named.
const MAX_FIELDS: usize = 100;

/// The parts that the first outputs have in common. `None` for rows, whose columns the scenario chooses, and for facts without fields.
pub fn shape_of(outputs: &[Item]) -> Option<OutputShape> {
    let outputs = &outputs[..outputs.len().min(COMPARED)];
    let location = outputs.first()?.location;
    let bodies: Vec<FlatFields> = outputs.iter().map(fields_of).collect();
    let mut shape = OutputShape::default();
    shape.fields = in_all(bodies.iter().map(|fields| fields.keys().map(|path| without_indexes(path)).collect()));
    shape.fields = shape.fields.into_iter().take(MAX_FIELDS).collect();
    shape.headers = in_all(outputs.iter().map(headers_of));
    shape.has_key = location.is_record() && outputs.iter().all(|output| output.key.is_some());
    if shape.has_key {
        let equal_to_key = |(output, fields): (&Item, &FlatFields)| {
            let is_key = |value: &String| output.key.as_deref() == Some(value.as_bytes());
            fields.iter().filter(|(_, value)| is_key(value)).map(|(path, _)| path.clone()).collect()
        };
        shape.key_field = in_all(outputs.iter().zip(&bodies).map(equal_to_key)).pop_first();
    }
    let is_bare_fact = location.is_fact() && shape == OutputShape::default();
    if location.is_row() || is_bare_fact { None } else { Some(shape) }
}

fn fields_of(output: &Item) -> FlatFields {
    let body = output.value.as_deref().unwrap_or_default();
    let has_fields = parse_body(body).is_some_and(|json| json.is_object() || json.is_array());
    if has_fields { flatten_body(body) } else { FlatFields::new() }
}

fn headers_of(output: &Item) -> BTreeSet<String> {
    let names = output.envelope.headers.iter().map(|(name, _)| name.to_lowercase());
    names.filter(|name| !is_transport_header(name)).collect()
}

/// Turns `items.0.sku` into `items.*.sku`, since the length of an array is a value.
fn without_indexes(path: &str) -> String {
    let parts = path.split('.').map(|part| if part.parse::<usize>().is_ok() { "*" } else { part });
    parts.collect::<Vec<_>>().join(".")
}

fn in_all(sets: impl Iterator<Item = BTreeSet<String>>) -> BTreeSet<String> {
    sets.reduce(|common, set| &common & &set).unwrap_or_default()
}
