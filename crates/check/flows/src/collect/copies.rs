//! Recognises the messages that are a service's copies of an input, as in a retry queue or among dead letters.

use std::collections::{BTreeMap, BTreeSet};

use judge::service_of;
use trace::Name;

use super::run::FinishedRun;
use crate::ids::{IdReader, is_copy};
use crate::item::{Item, Location, Stamp};

/// Removes the inputs that a reader of their topic or queue has published as copies of earlier ones. They need no output of their own, and
/// permit none.
pub fn remove_from_inputs(run: &FinishedRun<'_>, inputs: &mut Vec<Item>, reader: &IdReader) {
    let Some(place) = inputs.first().and_then(|input| input.location.place()) else { return };
    let by_readers = published_by_readers(run, place);
    if by_readers.is_empty() {
        return;
    }
    let mut originals: BTreeMap<_, Item> = BTreeMap::new();
    inputs.retain(|input| {
        let Ok(ids) = reader.ids(input) else { return true };
        let original = originals.entry(ids).or_insert_with(|| input.clone());
        let is_original = original.position() == input.position();
        is_original || !by_readers.contains(&input.position()) || !is_copy(input, original)
    });
}

/// The positions of the messages that a service has published to a topic or queue after it had read from there.
fn published_by_readers(run: &FinishedRun<'_>, place: Name) -> BTreeSet<(Location, Stamp)> {
    let mut first_reads = BTreeMap::new();
    for delivery in run.steps.steps.iter().filter(|logged| logged.step.source() == Some(place.as_str())) {
        first_reads.entry(service_of(delivery.node)).or_insert(delivery.event);
    }
    let messages = run.all_messages.iter().filter(|message| {
        message.item.location.place() == Some(place)
            && first_reads.get(service_of(message.writer)).is_some_and(|read| *read < message.item.stored.event)
    });
    messages.map(|message| message.item.position()).collect()
}
