//! Extracts the ids of items, as a flow's `by` says.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use plan::Flow;
use plan::matching::{Field, Part};
use regex_lite::Regex;

use super::field::{NoId, Text, compile, is_of_response, texts};
use super::json::without_trailing_zeros;
use super::search::IdSearch;
use crate::item::{End, Item};

/// A [`Part`] with its compiled pattern.
pub struct IdReader {
    pub(crate) part: Part,
    pattern: Option<Regex>,
    /// The ids that an item of the flow has as a number. If they are unknown, each text that may be one is read as one.
    numbers: Option<Arc<BTreeSet<Bytes>>>,
    /// The ids of the flow's inputs, if the part is [`Part::ANYWHERE`]. Without them, an item's whole value is its id.
    search: Option<IdSearch>,
}

impl IdReader {
    /// The reader of a part of a validated plan.
    pub fn new(part: Part) -> IdReader {
        IdReader { pattern: part.pattern.as_deref().map(compile), part, numbers: None, search: None }
    }

    /// The reader of the outputs of inputs with these ids.
    pub(crate) fn of_outputs<'a>(part: Part, ids: impl Iterator<Item = &'a Bytes>) -> IdReader {
        let mut reader = IdReader::new(part);
        if reader.part == Part::ANYWHERE {
            reader.search = Some(IdSearch::new(ids.map(|id| String::from_utf8_lossy(id).into_owned())));
        }
        reader
    }

    /// The reader of each end of a flow. The text `1.10` is the number 1.1 if an item has that, and otherwise differs from `1.1`.
    pub(crate) fn of_ends(flow: &Flow, inputs: &End, outputs: &[End]) -> Vec<IdReader> {
        let mut readers = vec![IdReader::new(flow.part(0))];
        let mut ids = Vec::new();
        if flow.part(1) == Part::ANYWHERE {
            let written = inputs.items.iter().flat_map(|input| readers[0].written_ids(input).unwrap_or_default());
            ids.extend(written.map(|id| id.bytes));
        }
        readers.extend((1..=outputs.len()).map(|end| IdReader::of_outputs(flow.part(end), ids.iter())));
        let mut numbers = BTreeSet::new();
        for (end, reader) in std::iter::once(inputs).chain(outputs).zip(&readers) {
            let ids = end.items.iter().flat_map(|item| reader.written_ids(item).unwrap_or_default());
            numbers.extend(ids.filter(|id| id.is_number).map(|id| without_trailing_zeros(id.bytes)));
        }
        let numbers = Arc::new(numbers);
        readers.into_iter().map(|reader| IdReader { numbers: Some(Arc::clone(&numbers)), ..reader }).collect()
    }

    /// Whether the id of a caller's request is in its response.
    pub(crate) fn reads_response(&self) -> bool {
        is_of_response(&self.part.field)
    }

    /// The item's ids: one, or with `*` one for each element of the array.
    ///
    /// # Errors
    /// If the item has no such part.
    pub fn ids(&self, item: &Item) -> Result<Vec<Bytes>, NoId> {
        Ok(self.written_ids(item)?.into_iter().map(|id| self.normalize(id.bytes)).collect())
    }

    /// Whether the item has this id.
    pub(crate) fn has_id(&self, item: &Item, id: &Bytes) -> bool {
        self.ids(item).is_ok_and(|ids| ids.contains(id))
    }

    /// The ids if they are outside the key and the value, where they distinguish items that are otherwise repeats.
    pub fn envelope_ids(&self, item: &Item) -> Option<Vec<Bytes>> {
        match self.part.field {
            Field::Content(_) => None,
            _ => Some(self.written_ids(item).ok()?.into_iter().map(|id| id.bytes).collect()),
        }
    }

    fn normalize(&self, id: Bytes) -> Bytes {
        let number = without_trailing_zeros(id.clone());
        let is_number = self.numbers.as_ref().is_none_or(|numbers| numbers.contains(&number));
        if is_number { number } else { id }
    }

    fn written_ids(&self, item: &Item) -> Result<Vec<Text>, NoId> {
        if let Some(search) = &self.search {
            let ids: Vec<Text> = search.in_item(item).into_iter().map(|id| Text::new(id.to_owned())).collect();
            return if ids.is_empty() { Err(NoId::NoMatch) } else { Ok(ids) };
        }
        let texts: Option<Vec<Text>> = texts(item, &self.part.field)?.into_iter().collect();
        let texts = texts.ok_or(NoId::NoField)?;
        let Some(pattern) = &self.pattern else { return Ok(texts) };
        let ids: Vec<Text> = texts.iter().filter_map(|text| first_group(pattern, text)).collect();
        if ids.is_empty() { Err(NoId::NoMatch) } else { Ok(ids) }
    }
}

fn first_group(pattern: &Regex, text: &Text) -> Option<Text> {
    let text = String::from_utf8_lossy(&text.bytes);
    let group = pattern.captures(&text)?.get(1)?;
    Some(Text::new(group.as_str().to_owned()))
}
