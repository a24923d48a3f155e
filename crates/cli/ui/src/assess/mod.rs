//! Runs the scenarios of `odradek assess`, and renders the result for the terminal, as JSON, as HTML, as SARIF and as a patch.

pub mod batches;
pub mod gate;
pub mod html;
pub mod json;
pub mod patch;
pub mod repeat;
pub mod sarif;
pub mod scenario_folder;
pub mod terminal;
mod text;

use assess::Assessment;

use gate::Gate;
use patch::WrittenPatch;
use repeat::Repeat;

/// The content of every output.
pub struct Report {
    pub assessment: Assessment,
    pub gate: Gate,
    pub repeat: Repeat,
    /// The file of `--patch`.
    pub patch: Option<WrittenPatch>,
}
