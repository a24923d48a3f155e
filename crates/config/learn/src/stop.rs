//! Defines one place of a way, with the items that each input has there.

use flows::inventory::{Entry, Place, PlaceKind, ProgramStep};

use crate::ids::Reader;

/// One place of a way.
pub struct Stop<'a> {
    pub place: &'a Place,
    pub label: String,
    /// The entries of each input.
    pub entries: Vec<Vec<&'a Entry>>,
    /// The reader for each of the way's ids that the place has.
    pub readers: Vec<Option<Reader>>,
    /// The step that brought the first input here.
    pub write: Option<&'a ProgramStep>,
    /// The reason why the place is no destination, such as `an outbox`.
    pub exclusion: Option<&'static str>,
}

impl Stop<'_> {
    /// The number of the place's items that belong to no input of this way.
    pub fn other_traffic(&self) -> usize {
        let is_own = |entry: &Entry| self.entries.iter().flatten().any(|own| std::ptr::eq(*own, entry));
        self.place.entries.iter().filter(|entry| !is_own(entry)).count()
    }

    pub fn has_rows(&self) -> bool {
        matches!(self.place.kind, PlaceKind::Rows(..))
    }

    /// The number of entries that each input has, unless it varies.
    pub fn count(&self) -> Option<usize> {
        Some(self.entries[0].len()).filter(|count| self.entries.iter().all(|it| it.len() == *count))
    }

    /// The time at which the first input arrived. A row that a trigger or a procedure has written comes last.
    pub fn time(&self) -> u64 {
        if self.has_rows() { self.write.map_or(u64::MAX, |step| step.at) } else { self.entries[0][0].at }
    }
}
