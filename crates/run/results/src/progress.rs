//! Defines a line of progress, as the program reports it to the app.

use serde::{Deserialize, Serialize};

/// The state of a command that is still working.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct ProgressLine {
    /// The state as text, such as `mail seed 1: 30 s of 120 s simulated`.
    pub progress: String,
    /// The finished share of a single run, from 0 to 1.
    pub fraction: Option<f32>,
}
