//! Runs the scenarios of `odradek assess`, and renders the result for the terminal, as JSON, as HTML and as SARIF.

pub mod gate;
pub mod html;
pub mod json;
pub mod repeat;
pub mod runner;
pub mod sarif;
pub mod scenario_folder;
pub mod terminal;
mod text;

use assess::Assessment;

use gate::Gate;
use repeat::Repeat;

/// The content of every output.
pub struct Report {
    pub assessment: Assessment,
    pub gate: Gate,
    pub repeat: Repeat,
}
