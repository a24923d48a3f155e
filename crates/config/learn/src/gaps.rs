//! Collects the effects that no check covers, by whether a loss could hide among them.

use indexmap::IndexSet;

/// The lines for the scenario's `undecided` and `unchecked`. An effect that is harmless is in neither.
#[derive(Default)]
pub struct Gaps {
    /// A missing item would not be noticed there.
    pub undecided: IndexSet<String>,
    /// Only a wrong value or a repeat would not be noticed.
    pub unchecked: IndexSet<String>,
}
