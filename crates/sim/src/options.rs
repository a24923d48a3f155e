//! The options of a run.

use trace::Mode;

use crate::progress::Progress;

/// How to run a plan. Nothing here changes the fingerprint.
#[derive(Clone, Debug, Default)]
pub struct RunOptions {
    /// How much is kept.
    pub trace: Mode,
    /// The variant's name, for the record.
    pub variant: Option<String>,
    /// The command that repeats the run, for the record.
    pub again: String,
    /// Tells how far the run has come.
    pub progress: Progress,
}
