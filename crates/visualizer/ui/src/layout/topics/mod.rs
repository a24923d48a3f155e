//! Lays out every partition or queue as a row of records, below the group or the consumers that read it.

pub(crate) mod kafka;
pub(crate) mod queue;

use state::ClusterState;
use trace::Name;

use crate::model::wording::node::has_ended;
use crate::model::{Channel, Model, RecordId};
use crate::run::Experiment;

/// The instant for which the rows are built.
#[derive(Clone, Copy)]
pub(crate) struct Instant<'a> {
    pub model: &'a Model,
    pub state: &'a ClusterState,
    /// The index of the last event that has happened.
    pub event: usize,
    /// The time in ns.
    pub time: u64,
}

/// The functions that build the lines for one kind of broker.
pub(crate) struct Contents {
    /// Lists all lines. Only the visible ones are then built.
    pub lines: fn(Instant) -> Vec<Line>,
    pub heading: fn(Instant, source: Name, reader: Option<Name>) -> Heading,
    /// Builds a row with at most so many cells.
    pub row: fn(Instant, Channel, reader: Option<Name>, cells: usize) -> Row,
    /// The meaning of each state that a cell can have.
    pub legend: &'static [(CellState, &'static str)],
}

/// A line of the view. The reader is a group, or a consumer without one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Line {
    /// A topic or a queue, and its reader.
    Heading(Name, Option<Name>),
    Row(Channel, Option<Name>),
}

/// A few words, and whether they mean trouble.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Phrase {
    pub text: String,
    pub is_trouble: bool,
}

impl Phrase {
    fn new(text: impl Into<String>, is_trouble: bool) -> Phrase {
        Phrase { text: text.into(), is_trouble }
    }

    /// A client's name, with its state if that is not ordinary.
    fn of_client(at: Instant, node: Name) -> Phrase {
        let state = match at.state.nodes.get(&node) {
            Some(_) if has_ended(at.model, at.state, node) => None,
            Some(process) if !process.up => Some("down"),
            Some(process) if process.paused => Some("paused"),
            _ => super::MemberState {
                is_rebalancing: false,
                ..super::MemberState::of(at.model, at.state, (at.event, at.time), node)
            }
            .label(),
        };
        Phrase::new(state.map_or(node.to_string(), |state| format!("{node} ({state})")), state.is_some())
    }
}

/// A topic or queue with its reader.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct Heading {
    /// For example `topic email`.
    pub title: String,
    /// For example `group mail: rebalancing`.
    pub reader: Phrase,
    pub members: Vec<Phrase>,
    /// The changes that can be tried, each with the text of its button.
    pub experiments: Vec<(String, Experiment)>,
}

/// A partition or a queue, as one reader sees it.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct Row {
    pub name: String,
    /// `None` if no broker serves the partition or queue.
    pub leader: Option<Name>,
    pub cells: Vec<Cell>,
    /// The index of the first cell that the reader has not finished.
    pub cursor: Option<usize>,
    /// For example `committed 25, lag 42`.
    pub progress: Phrase,
    /// The member that owns the partition, or the count of a queue's dead letters.
    pub owner: Phrase,
}

/// The progress of a record.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum CellState {
    /// Committed, or acknowledged.
    Done,
    /// With a consumer.
    Delivered,
    /// Ready to be read.
    Waiting,
    /// On the leader, and not yet on all in-sync replicas.
    Unreplicated,
}

/// A record, or several that do not fit.
#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Cell {
    Record {
        number: String,
        key: String,
        state: CellState,
        target: Target,
    },
    Omitted(u64),
    /// So many acknowledged records that the leader lacks.
    Lost(u64),
}

/// The selection that a click on a record makes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Target {
    Offset(trace::Partition, i64, Option<RecordId>),
    Message(u64),
}

/// The content of one cell of a row.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Slot {
    /// The record at this position.
    Position(u64),
    /// So many omitted positions.
    Gap(u64),
}

impl Slot {
    fn into_cell(self, record_at: impl FnOnce(u64) -> Cell) -> Cell {
        match self {
            Slot::Position(position) => record_at(position),
            Slot::Gap(length) => Cell::Omitted(length),
        }
    }
}

/// Chooses at most `room` slots for the positions `0..count`: a few before `cursor`, those from it on, and the last ones.
/// Also returns the index of the slot at the cursor.
fn window(count: u64, cursor: u64, room: usize) -> (Vec<Slot>, usize) {
    let room = room.max(5) as u64;
    let cursor = cursor.min(count);
    // The last slots are those of the finished positions, as far as the unfinished ones leave room.
    let start = if count <= room { 0 } else { (count - (room - 1)).min(cursor.saturating_sub((room / 5).max(1))) };
    let mut slots = Vec::new();
    if start > 0 {
        slots.push(Slot::Gap(start));
    }
    let index = slots.len() + (cursor - start) as usize;
    let left = room - slots.len() as u64;
    if count - start <= left {
        slots.extend((start..count).map(Slot::Position));
    } else {
        let tail = (room / 4).max(1);
        let end = start + left - tail - 1;
        slots.extend((start..end).map(Slot::Position));
        slots.push(Slot::Gap(count - tail - end));
        slots.extend((count - tail..count).map(Slot::Position));
    }
    (slots, index)
}

#[cfg(test)]
mod tests {
    use super::{Slot, window};

    fn covered(slots: &[Slot]) -> u64 {
        let length = |slot: &Slot| match slot {
            Slot::Position(_) => 1,
            Slot::Gap(length) => *length,
        };
        slots.iter().map(length).sum()
    }

    #[test]
    fn a_window_fits_its_room_accounts_for_every_position_and_shows_the_cursor_and_the_end() {
        for (room, count) in (5..16).flat_map(|room| (0..40).map(move |count| (room, count))) {
            for cursor in 0..=count {
                let (cells, index) = window(count, cursor, room);
                assert!(cells.len() <= room && covered(&cells) == count, "{cells:?}");
                assert_eq!(covered(&cells[..index]), cursor, "{cells:?}");
                assert_eq!(cells.last().copied(), count.checked_sub(1).map(Slot::Position));
            }
        }
    }
}
