//! The options of a run.

/// Selects the results that a run collects only on request. Collecting them does not change the run.
#[derive(Clone, Debug, Default)]
pub struct Extras {
    /// Whether to collect [`Measures`](outcome::Measures).
    pub measures: bool,
    /// Whether to collect [`Coverage`](crate::coverage::Coverage).
    pub coverage: bool,
    /// The ids of the faults that no description of an obstacle may name, since they were shown not to matter.
    pub harmless_faults: Vec<String>,
}
