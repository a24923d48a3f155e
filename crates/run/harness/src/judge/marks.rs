//! Counts marks, the named rare states that a sweep should reach. Each component's fold detects its own.

use sorted::Map;
use trace::{Event, EventId, EventKind};

/// For each mark that a run has reached, its count and the first event that reached it.
#[derive(Default)]
pub struct Marks(Map<&'static str, (u64, EventId)>);

impl Marks {
    /// Counts a mark that a node reports by itself.
    #[inline]
    pub fn observe(&mut self, event: &Event) {
        if let EventKind::Mark { mark } = event.kind {
            self.reach(mark.as_str(), event.id);
        }
    }

    /// Counts a mark.
    pub fn reach(&mut self, mark: &'static str, event: EventId) {
        self.0.entry(mark).or_insert((0, event)).0 += 1;
    }

    /// The first event that reached the mark.
    pub fn first(&self, mark: &str) -> Option<EventId> {
        self.0.get(mark).map(|(_, first)| *first)
    }

    /// The number of times each mark was reached.
    pub(crate) fn counts(&self) -> Map<&'static str, u64> {
        self.0.iter().map(|(mark, (count, _))| (*mark, *count)).collect()
    }
}
