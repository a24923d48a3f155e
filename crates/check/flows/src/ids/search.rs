//! Searches the whole of an output for the ids of a flow's inputs.

use std::collections::BTreeSet;

use strings::percent_decode;

use super::flat::flatten_body;
use super::owners::{Owners, Piece};
use crate::item::Item;

/// Ids that are found in any text, as a whole value or word.
pub struct IdSearch {
    ids: Vec<String>,
    owners: Owners,
}

impl IdSearch {
    /// A search for those of the ids that [can be searched](IdSearch::is_possible).
    pub fn new(ids: impl IntoIterator<Item = String>) -> IdSearch {
        let distinct: BTreeSet<String> = ids.into_iter().filter(|id| IdSearch::is_possible(id)).collect();
        let ids = Vec::from_iter(distinct);
        IdSearch { owners: Owners::of_values(&ids), ids }
    }

    /// Whether a text is unlikely to have this id by chance, as it may have a small number or a time.
    pub fn is_possible(id: &str) -> bool {
        Owners::can_recognise(id)
    }

    /// The ids in a text, in their order.
    pub fn in_text(&self, text: &str) -> Vec<&str> {
        let mut found = Vec::new();
        for piece in self.owners.split(text) {
            if let Piece::Own(index) = piece {
                found.push(self.ids[index].as_str());
            }
        }
        found
    }

    /// The distinct ids in the item's key, body, headers and URL, also if JSON or a form has escaped them.
    pub(crate) fn in_item(&self, item: &Item) -> BTreeSet<&str> {
        let headers = item.envelope.headers.iter().map(|(_, value)| value);
        let raw = item.key.iter().chain(&item.value).chain(headers);
        let mut texts: Vec<String> = raw.map(|bytes| String::from_utf8_lossy(bytes).into_owned()).collect();
        texts.extend(item.envelope.url.clone());
        texts.extend(flatten_body(item.value.as_deref().unwrap_or_default()).into_values());
        let encoded = texts.iter().filter(|text| text.contains(['%', '+']));
        let decoded: Vec<String> = encoded.map(|text| percent_decode(&text.replace('+', " "))).collect();
        texts.iter().chain(&decoded).flat_map(|text| self.in_text(text)).collect()
    }
}
