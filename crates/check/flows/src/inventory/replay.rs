//! Judges a flow again on the entries of an inventory, so that `odradek new --learn` can change an effect and see whether the flow notices.

use bytes::Bytes;
use plan::Flow;
use plan::matching::Field;
use trace::{EventId, Name};

use super::entry::{Entry, MAX_POSITIONS};
use super::list::PlaceKind;
use crate::item::{End, Envelope, Item, Location, Progress, Stamp};
use crate::verdict::{Circumstances, judge};

/// Some entries of one place.
pub struct Entries<'a> {
    /// The kind of the place.
    pub kind: &'a PlaceKind,
    /// The entries at the end of the run.
    pub last: &'a [&'a Entry],
    /// The rows before the first input.
    pub initial: &'a [&'a Entry],
}

/// Whether a flow with one destination holds, if `allow` has these entries.
pub fn holds(flow: &Flow, inputs: &Entries<'_>, outputs: &Entries<'_>, allow: &[String]) -> bool {
    let run = Circumstances { end: u64::MAX / 2, allow, ..Circumstances::default() };
    judge(flow, &end_of(inputs), &[end_of(outputs)], &run).success.is_some()
}

fn end_of(Entries { kind, last, initial }: &Entries<'_>) -> End {
    let name = Name::new("");
    let location = match kind {
        PlaceKind::Messages => Location::Message(name),
        PlaceKind::Facts => Location::Fact(name),
        PlaceKind::Rows(..) => Location::Row { server: name, has_origin: false },
    };
    let items =
        |entries: &[&Entry]| entries.iter().zip(1..).map(|(entry, event)| item_of(entry, location, event)).collect();
    End { items: items(last), initial: items(initial), ..End::default() }
}

fn item_of(entry: &Entry, location: Location, event: u64) -> Item {
    let text = |field: &str| entry.fields.get(field)?.first().cloned();
    let header =
        |field: &String| Some((field.strip_prefix("header(")?.strip_suffix(')')?.to_owned(), text(field)?.into()));
    let segments = (1..=MAX_POSITIONS as i32).map_while(|position| text(&Field::Segment(position).to_string()));
    let path: String = segments.map(|segment| format!("/{segment}")).collect();
    Item {
        key: text(if location.is_fact() { "value" } else { "key" }).map(Bytes::from),
        value: text("value").map(Bytes::from),
        envelope: Envelope {
            headers: entry.fields.keys().filter_map(header).collect(),
            url: if path.is_empty() { None } else { Some(path) },
            ..Envelope::default()
        },
        location,
        stored: Stamp { event: EventId(event), at: entry.at },
        progress: Progress::Unknown,
    }
}
