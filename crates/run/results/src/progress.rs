//! Defines the lines of progress and the errors, as the program reports them to the app.

use serde::{Deserialize, Serialize};

/// The state of a command that is still working.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ProgressLine {
    /// The state as text, such as `mail seed 1: 30 s of 120 s simulated`.
    pub progress: String,
    /// The finished share of a single run, from 0 to 1.
    pub fraction: Option<f32>,
}

/// An error of a command.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ErrorLine {
    /// The whole message, with its help.
    pub error: String,
}
