//! Why a reader stands where it stands in a partition: the last move of its position without delivery.

use trace::{EventId, Name};

use crate::sparse::Table;

/// Why a position moved.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Debug, Default)]
pub(crate) enum Move {
    /// The reader has its first position there, by `auto.offset.reset`.
    First,
    /// The group went on where it had committed.
    #[default]
    Committed,
    /// The group had committed nothing when the partition changed hands, and began by `auto.offset.reset` again.
    NothingCommitted,
    /// What the group had committed had expired.
    OffsetsExpired,
    /// A consumer without a group started again, and remembers nothing.
    Restarted,
    /// The log no longer has the offset.
    OutOfRange,
    /// The log was cut, or is that of a new topic with the same name.
    OtherLog,
    /// The service went there itself.
    Seek,
}

/// A position moved forward without delivery: what lies between was passed over.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Skip {
    pub reader: usize,
    pub partition: u32,
    pub from: i64,
    pub to: i64,
    /// Where the log began then: retention had deleted all before.
    pub log_start: i64,
    pub why: Move,
    pub event: EventId,
    pub at: u64,
}

/// What readers had before: without it no first position can be told from a later one.
#[derive(Default)]
pub(crate) struct Past {
    /// When a reader had its first position in a partition.
    begun: Table<(usize, u32), EventId>,
    /// When a group's offset for a partition expired last.
    expired: Table<(Name, u32), EventId>,
}

impl Past {
    /// A group's committed offset expired.
    pub fn expire(&mut self, group: Name, partition: u32, event: EventId) {
        self.expired.insert((group, partition), event);
    }

    /// What a move for this declared `reason` means, for a reader that is a group, or is not.
    pub fn classify(&mut self, reason: &str, reader: (usize, Name, bool), partition: u32, event: EventId) -> Move {
        let (place, name, is_group) = reader;
        let begun = self.begun.contains_key(&(place, partition));
        self.begun.entry((place, partition)).or_insert(event);
        match reason {
            "committed" => Move::Committed,
            "out-of-range" => Move::OutOfRange,
            "log-truncation" => Move::OtherLog,
            "seek" => Move::Seek,
            _ if !begun => Move::First,
            _ if !is_group => Move::Restarted,
            _ if self.expired.contains_key(&(name, partition)) => Move::OffsetsExpired,
            _ => Move::NothingCommitted,
        }
    }
}
