//! Stores the result of a sweep in its folder, for its page.

use std::path::Path;

use results::json::Json;
use results::sweep::{LAST_SWEEP, LastSweep, Summary};
use runner::error::CliError;
use runner::files::{input, output};

use crate::Aggregate;
use crate::ledger::KnownFailures;

const KIND: output::Kind =
    output::Kind("the result of a sweep", |file| output::start_of(file).starts_with(r#"{"summary":{"type":"summary""#));

/// Reads the result of the sweep that ended last in this folder, if it has one.
pub fn read(folder: &Path) -> Result<Option<LastSweep>, CliError> {
    let path = folder.join(LAST_SWEEP);
    if !path.is_file() {
        return Ok(None);
    }
    let last = LastSweep::from_json(&input::bytes(&path, plan::limits::LEDGER_BYTES)?);
    last.map(Some).map_err(|error| CliError::invalid(&path, format!("{error}; repeat the sweep, or delete the file")))
}

/// Stores the result of a sweep that has ended.
pub fn write(folder: &Path, aggregate: &Aggregate, summary: &Summary, known: &KnownFailures) -> Result<(), CliError> {
    let last =
        LastSweep { summary: summary.clone(), known: known.keys().cloned().collect(), runs: aggregate.seen().clone() };
    let json =
        last.to_json().map_err(|error| CliError::broken(format!("error: cannot write {LAST_SWEEP}: {error}")))?;
    output::write(&folder.join(LAST_SWEEP), KIND, json + "\n")
}

/// Removes the result of an earlier sweep, which would else be taken for that of a sweep that was killed.
pub(crate) fn remove(folder: &Path) -> Result<(), CliError> {
    output::remove(&folder.join(LAST_SWEEP), KIND)
}
