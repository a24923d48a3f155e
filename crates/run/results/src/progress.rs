//! Defines the lines of progress, the errors and the warnings, as the program reports them to the app and to Python.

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

/// A warning of a command, which also prints it as text.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct WarningLine {
    /// The message, without a label.
    pub warning: String,
}
