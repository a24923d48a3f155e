//! Defines `last-sweep.json`, from which a page shows the result that the terminal has shown.

use serde::{Deserialize, Serialize};
use sorted::Set;

use super::Summary;
use crate::Key;

/// The file, beside `results.jsonl`. It is absent while a sweep runs, and older builds did not write it.
pub const LAST_SWEEP: &str = "last-sweep.json";

/// The result of the sweep that ended last in a folder.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LastSweep {
    pub summary: Summary,
    /// The signatures that the ledger had from other sweeps.
    pub known: Set<String>,
    /// The keys of its runs. `results.jsonl` may also have the runs of other sweeps.
    pub runs: Set<Key>,
}
