//! Stores each cell when it is finished, so that a sweep resumes however it has ended.

use std::collections::BTreeMap;
use std::path::Path;

use outcome::{Checks, FlowRecord};
use results::Key;
use results::crash_points::{Cell, Outcome};
use runner::directory;
use runner::error::CliError;
use runner::files::lines::JsonLines;
use runner::programs::files::Hashes;
use runner::resume::Freshness;
use runner::warnings::AllWarnings;
use serde::{Deserialize, Serialize};
use steps::{Role as StepRole, StepKind};

/// The name of the file in a sweep's folder.
const FILE: &str = "cells.jsonl";

/// A cell with everything that its trials add to the table.
#[derive(Default, Serialize, Deserialize)]
pub struct CellResult {
    pub key: Key,
    /// See [`Row::cell_name`](results::crash_points::Row::cell_name). Only people read it.
    #[serde(default)]
    pub name: String,
    #[serde(with = "results::json")]
    pub cell: Cell,
    /// The checks that failed.
    #[serde(with = "results::json")]
    pub checks: Checks,
    /// The fingerprint of the first trial that failed.
    pub fingerprint: String,
    /// Those of the other trials that failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub further_fingerprints: Vec<String>,
    /// Whether `--fail-fast` has left out some of the cell's trials.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_partial: bool,
    /// Whether a new failure has made a harsher trial needless. Once that failure is accepted, the trial must run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_escalation: bool,
    pub warnings: AllWarnings,
    /// The files that the trials have read. A recovery may read more than a run without faults.
    pub files: Hashes,
    #[serde(skip)]
    pub installed_files: Hashes,
    /// The key under which `installed_files` are stored.
    installed: Option<Key>,
    pub recoveries: Vec<Recovery>,
    /// See [`runner::Report::rests_on_cache`].
    #[serde(skip)]
    pub rests_on_cache: bool,
    /// The CPU time of all its runs.
    #[serde(default)]
    pub cpu_seconds: f64,
}

results::impl_json!(CellResult);

/// A trial that passed.
#[derive(Serialize, Deserialize)]
pub struct Recovery {
    /// The index among the cell's plans.
    pub trial: usize,
    #[serde(default)]
    pub fingerprint: String,
    pub steps: Vec<StepKind>,
    #[serde(with = "results::json")]
    pub flows: Vec<FlowRecord>,
}

impl CellResult {
    pub fn new(key: Key) -> CellResult {
        CellResult { key, ..CellResult::default() }
    }

    /// Whether a trial has led the application to a step that it does not make without faults, such as a write to a retry topic.
    /// Requests that only set up a connection or a membership are the library's.
    pub fn has_new_work(&self) -> bool {
        let mut steps = self.recoveries.iter().flat_map(|recovery| &recovery.steps);
        steps.any(|kind| kind.role != StepRole::Control && !kind.role.is_response())
    }
}

/// The cells of earlier sweeps. The default stores nothing.
#[derive(Default)]
pub struct Journal {
    files: Option<(JsonLines<CellResult>, Freshness)>,
    stored: BTreeMap<Key, CellResult>,
    /// The state of each file when a stored cell last read it.
    latest_files: Hashes,
    /// The cells of the current round that rest on the cache.
    unconfirmed: Vec<Key>,
}

impl Journal {
    pub fn open(folder: &Path) -> Result<Journal, CliError> {
        let (mut stored, mut latest_files) = (BTreeMap::new(), Hashes::new());
        let file = JsonLines::open(&folder.join(FILE), |result: CellResult| {
            latest_files.extend(result.files.clone());
            stored.insert(result.key, result);
        })?;
        Ok(Journal { files: Some((file, Freshness::open(folder)?)), stored, latest_files, unconfirmed: Vec::new() })
    }

    /// Whether one of these files was different when a stored cell last read it.
    pub(super) fn has_changed(&self, files: &Hashes) -> bool {
        files.iter().any(|(path, hash)| self.latest_files.get(path).is_some_and(|latest| latest != hash))
    }

    /// Ends a round. With `is_rejected`, withdraws its cells that rest on the cache, and offers the others for reuse.
    pub(super) fn end_round(&mut self, folder: &Path, is_rejected: bool) -> Result<(), CliError> {
        let unconfirmed = std::mem::take(&mut self.unconfirmed);
        let Some((file, _)) = self.files.as_mut().filter(|_| is_rejected) else { return Ok(()) };
        // The last result of a cell counts, and one without files is never reused.
        unconfirmed.into_iter().try_for_each(|key| file.append(&CellResult::new(key)))?;
        Journal::open(folder).map(|reopened| *self = reopened)
    }

    /// Removes a stored cell, and returns it if its files are unchanged and its failing run is still saved.
    ///
    /// # Errors
    /// The files that have changed, if that is the reason.
    pub(super) fn take(&mut self, key: Key) -> Result<CellResult, Vec<String>> {
        let is_saved = |result: &CellResult| {
            let fingerprints = [&result.fingerprint].into_iter().chain(&result.further_fingerprints);
            result
                .cell
                .trials()
                .zip(fingerprints)
                .all(|(it, fingerprint)| directory::holds_run(&it.directory, fingerprint))
        };
        let result = self.stored.remove(&key).filter(is_saved).ok_or_else(Vec::new)?;
        let (_, freshness) = self.files.as_mut().ok_or_else(Vec::new)?;
        freshness.check(&result.files, result.installed).map(|()| result)
    }

    /// Stores a cell, unless a run broke: the cause may be the machine or `--timeout`.
    pub(super) fn add(&mut self, result: &mut CellResult) -> Result<(), CliError> {
        let installed = std::mem::take(&mut result.installed_files);
        let Some((file, freshness)) = self.files.as_mut().filter(|_| result.cell.outcome != Outcome::Error) else {
            return Ok(());
        };
        result.installed = Some(freshness.add(installed)?);
        self.unconfirmed.extend(result.rests_on_cache.then_some(result.key));
        file.append(result)
    }
}
