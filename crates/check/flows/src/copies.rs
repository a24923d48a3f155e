//! Recognises the messages that are a service's copies of an input, as in a retry queue or among dead letters.

use std::collections::{BTreeMap, BTreeSet};

use judge::service_of;

use crate::collect::FinishedRun;
use crate::item::Item;
use crate::part::IdReader;

/// The words of a content that have no digit, and so are the same for all inputs of one kind.
pub fn words(content: &[u8]) -> impl Iterator<Item = &[u8]> {
    let words = content.split(|byte| !byte.is_ascii_alphanumeric() && !b"-_".contains(byte));
    words.filter(|word| !word.is_empty() && !word.iter().any(u8::is_ascii_digit))
}

pub fn words_of(item: &Item) -> BTreeSet<&[u8]> {
    words(item.value.as_deref().unwrap_or_default()).collect()
}

/// Whether an item has all the words of an earlier one with the same id. A copy may add an error, and count its attempts.
pub fn is_copy(item: &Item, earlier: &Item) -> bool {
    words_of(item).is_superset(&words_of(earlier))
}

/// Removes the inputs that a reader of their topic or queue has published as copies of earlier ones. They need no output of their own, and
/// permit none.
pub fn remove_from_inputs(run: &FinishedRun<'_>, inputs: &mut Vec<Item>, reader: &IdReader) {
    let Some(place) = inputs.first().and_then(|input| input.location.place()) else { return };
    let deliveries = run.steps.steps.iter().filter(|it| it.step.source() == Some(place.as_str()));
    let mut first_reads = BTreeMap::new();
    deliveries.for_each(|it| _ = first_reads.entry(service_of(it.node)).or_insert(it.event));
    let by_readers = run.all_messages.iter().filter(|it| {
        it.item.location.place() == Some(place)
            && first_reads.get(service_of(it.writer)).is_some_and(|read| *read < it.item.stored.event)
    });
    let by_readers: BTreeSet<_> = by_readers.map(|message| message.item.position()).collect();
    if by_readers.is_empty() {
        return;
    }
    let mut originals: BTreeMap<_, Item> = BTreeMap::new();
    inputs.retain(|input| {
        let Ok(ids) = reader.ids(input) else { return true };
        let original = originals.entry(ids).or_insert_with(|| input.clone());
        original.position() == input.position() || !by_readers.contains(&input.position()) || !is_copy(input, original)
    });
}
