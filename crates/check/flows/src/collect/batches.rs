//! Replaces each batch with its items.

use plan::FlowKey;
use plan::matching::{Field, Part};

use crate::ids::{IdReader, LINE, split_batch};
use crate::item::Item;

/// Splits the batches whose items have the field that a flow compares. A search splits all, and any other `by` reads a body as a whole.
pub fn split_for(part: Part, items: &mut Vec<Item>) {
    if part == Part::ANYWHERE {
        *items = items.iter().flat_map(items_of).collect();
    }
    let Field::Content(FlowKey::Field(path)) = &part.field else { return };
    if path[0] == Field::EACH || path[0].parse::<usize>().is_ok() {
        return;
    }
    let reads_lines = path == &[LINE];
    let reader = IdReader::new(Part { field: part.field.clone(), pattern: None });
    // A fact without fields has its whole value as its id.
    let has_field = |part: &Item| {
        let is_whole = |ids: &[bytes::Bytes]| ids.first() == part.value.as_ref();
        reader.ids(part).is_ok_and(|ids| reads_lines || !is_whole(&ids))
    };
    for item in std::mem::take(items) {
        let mut parts = parts_of(&item);
        // A bulk request may have a line with an action before each document.
        parts.retain(has_field);
        if parts.is_empty() {
            items.push(item);
        }
        items.append(&mut parts);
    }
}

/// The items of a batch, or else the item itself.
pub fn items_of(item: &Item) -> Vec<Item> {
    let parts = parts_of(item);
    if parts.is_empty() { vec![item.clone()] } else { parts }
}

/// Empty unless the item is a batch. Each part has the batch's key, headers and time.
fn parts_of(item: &Item) -> Vec<Item> {
    if item.location.is_row() {
        return Vec::new();
    }
    let bodies = item.value.as_ref().and_then(split_batch).unwrap_or_default();
    let part = |body: bytes::Bytes| {
        let key = if item.location.is_fact() { Some(body.clone()) } else { item.key.clone() };
        Item { key, value: Some(body), ..item.clone() }
    };
    bodies.into_iter().map(part).collect()
}
