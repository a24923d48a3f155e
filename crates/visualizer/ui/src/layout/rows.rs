//! Builds the rows of the event list. Only visible rows are built.

use trace::{EventId, Name};

use super::format_time;
use crate::model::{Class, Model, Query, Severity};

/// The events in the list.
#[derive(Clone, PartialEq, Debug)]
pub enum EventRows {
    /// All events of a trace of this length.
    All(usize),
    /// The indexes of the events that match a search, in order.
    Some(Vec<u32>),
}

impl EventRows {
    /// Lists all events.
    pub fn all(model: &Model) -> EventRows {
        EventRows::All(model.len())
    }

    /// Lists the events that match a query.
    pub fn filtered(model: &Model, query: &Query) -> EventRows {
        EventRows::Some(model.find_all(query, usize::MAX))
    }

    /// The number of rows.
    pub fn len(&self) -> usize {
        match self {
            EventRows::All(count) => *count,
            EventRows::Some(indexes) => indexes.len(),
        }
    }

    /// Whether the list has no rows.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The index of the event in a row.
    pub fn index(&self, row: usize) -> Option<usize> {
        match self {
            EventRows::All(count) => (row < *count).then_some(row),
            EventRows::Some(indexes) => indexes.get(row).map(|event| *event as usize),
        }
    }

    /// The row of an event, or else of the last listed event before it.
    pub fn row_of(&self, index: usize) -> Option<usize> {
        match self {
            EventRows::All(count) => count.checked_sub(1).map(|last| index.min(last)),
            EventRows::Some(indexes) => indexes.partition_point(|event| *event as usize <= index).checked_sub(1),
        }
    }
}

/// A row of the event list.
#[derive(Clone, PartialEq, Debug)]
pub struct EventRow {
    /// The event's index in the trace.
    pub index: usize,
    /// The event's id.
    pub id: EventId,
    /// The simulated time, in ns.
    pub at: u64,
    /// The formatted time.
    pub time: String,
    /// The node on which the event happened.
    pub node: Name,
    /// The name of the event's kind.
    pub kind: &'static str,
    /// A one-line description of the event.
    pub text: String,
    /// The class of the event's kind.
    pub class: Class,
    /// The severity, as classified by kind.
    pub severity: Severity,
}

/// Builds up to `count` rows, starting at row `first`.
pub fn event_rows(model: &Model, rows: &EventRows, first: usize, count: usize) -> Vec<EventRow> {
    let indexes = (first..first.saturating_add(count).min(rows.len())).filter_map(|row| rows.index(row));
    let row = |index: usize| {
        let event = model.events().get(index)?;
        Some(EventRow {
            index,
            id: event.id,
            at: event.at,
            time: format_time(event.at),
            node: event.node,
            kind: event.kind.name(),
            text: model.describe(event),
            class: model.class(index),
            severity: model.severity(index),
        })
    };
    indexes.filter_map(row).collect()
}
