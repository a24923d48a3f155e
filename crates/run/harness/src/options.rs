//! The options of a run.

use trace::Mode;

use crate::progress::Progress;

/// Options for running a plan. None of them changes the fingerprint.
#[derive(Clone, Debug, Default)]
pub struct RunOptions {
    /// Selects the events to keep in the outcome.
    pub trace: Mode,
    /// The variant's name, copied to the run's record.
    pub variant: Option<String>,
    /// The command that repeats the run, copied to the run's record.
    pub again: String,
    /// Receives the simulated time that the run has reached.
    pub progress: Progress,
}

/// Selects the results that a run collects only on request. Collecting them does not change the run.
#[derive(Clone, Copy, Debug, Default)]
pub struct Extras {
    /// Whether to collect [`Measures`](outcome::Measures).
    pub measures: bool,
    /// Whether to collect [`Coverage`](crate::coverage::Coverage).
    pub coverage: bool,
}
