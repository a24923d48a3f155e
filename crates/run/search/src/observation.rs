//! Defines the result of a run as the search sees it.

use serde::{Deserialize, Serialize};
use sorted::Map;

/// The cost, the verdict and the states of a run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Observation {
    /// The number of simulated events, which stands for the run's cost.
    pub events: u64,
    /// Whether the run met all expectations.
    pub has_passed: bool,
    /// By area, the id of each state and the milliseconds from the start of chaos until it was first reached.
    pub areas: Map<String, Vec<(u64, u32)>>,
}

impl Observation {
    /// Takes each state as its area, its id and its time in milliseconds. Ids must be unique across areas.
    pub fn new<'a>(
        events: u64,
        has_passed: bool,
        states: impl IntoIterator<Item = (&'a str, u64, u64)>,
    ) -> Observation {
        let mut areas: Map<String, Vec<_>> = Map::new();
        for (area, id, at_ms) in states {
            areas.entry(area.to_owned()).or_default().push((id, u32::try_from(at_ms).unwrap_or(u32::MAX)));
        }
        Observation { events, has_passed, areas }
    }

    /// The id and the time of each state.
    pub(crate) fn states(&self) -> impl Iterator<Item = (u64, u32)> + '_ {
        self.areas.values().flatten().copied()
    }
}
