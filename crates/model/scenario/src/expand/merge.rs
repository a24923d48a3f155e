//! Adds the deployment's tables and values to the scenario's, which override them.

use crate::syntax::document::{Item, Node};
use crate::syntax::overrides::{METADATA_NODE_KEYS, find_value};

/// Gives `own` all that it lacks of `given`. Tables merge key by key, and the tables of a list by their `name` or `id`.
pub(super) fn fill(own: &mut Item, given: &Item) {
    match (&mut own.node, &given.node) {
        (Node::Table(entries), Node::Table(given)) => {
            let is_metadata_key = |key: &String| METADATA_NODE_KEYS.contains(&key.as_str());
            let has_metadata_nodes = entries.iter().any(|entry| is_metadata_key(&entry.key));
            for entry in given.iter().filter(|entry| !(has_metadata_nodes && is_metadata_key(&entry.key))) {
                if let Some(known) = entries.iter_mut().find(|known| known.key == entry.key) {
                    fill(&mut known.item, &entry.item);
                } else if find_value(entries, &entry.key).is_none() {
                    // The scenario may have a setting's name as nested tables.
                    entries.push(entry.clone());
                }
            }
        }
        (Node::Array(elements), Node::Array(given)) if given.iter().any(|element| element.entries().is_some()) => {
            let mut rest = std::mem::take(elements);
            for element in given {
                let position = rest.iter().position(|own| has_same_name(own, element));
                let mut merged = position.map_or_else(|| element.clone(), |position| rest.remove(position));
                fill(&mut merged, element);
                elements.push(merged);
            }
            elements.extend(rest);
        }
        _ => {}
    }
}

fn has_same_name(one: &Item, other: &Item) -> bool {
    fn label(item: &Item) -> (Option<&str>, Option<i64>) {
        (item.get("name").and_then(Item::text), item.get("id").and_then(Item::integer))
    }
    label(one) != (None, None) && label(one) == label(other)
}
