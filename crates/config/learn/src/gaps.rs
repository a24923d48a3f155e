//! Collects the effects that no check covers, by whether a loss could hide among them.

use flows::{Unreached, UnreachedKind};
use indexmap::IndexSet;

/// The lines for the scenario's `undecided`, `unchecked` and `unreached`. An effect that is harmless is in none.
#[derive(Default)]
pub struct Gaps {
    /// A missing item would not be noticed there.
    pub undecided: IndexSet<String>,
    /// Only a wrong value or a repeat would not be noticed.
    pub unchecked: IndexSet<String>,
    /// The code behind these has not run.
    pub unreached: Vec<Unreached>,
}

/// A sentence about the further sample that would reach a place.
pub fn closing_sample(place: &Unreached) -> String {
    match &place.kind {
        UnreachedKind::Delivery(name) if name.contains('*') => {
            "Learn a sample that leads to a message there.".to_owned()
        }
        UnreachedKind::Delivery(name) => format!("To test its handler, learn again with --message '{name}={{...}}'."),
        UnreachedKind::Write => "Learn a sample that takes this path.".to_owned(),
    }
}
