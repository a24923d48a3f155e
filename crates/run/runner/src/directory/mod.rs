//! Defines the files of a run directory, and reads and writes its `verdict.json`.

mod draft;
mod location;

use std::path::Path;

use outcome::{Measures, RunRecord, Warning};
use results::VerdictFile;
use results::sweep::Line;
use serde::Deserialize;

pub use draft::{Draft, store_explanation};
pub use location::{Location, continue_option, source_of};

use crate::build;
use crate::error::CliError;
use crate::files::input;
use crate::files::lines::end_line;

/// The file name of the trace in a run directory.
pub const TRACE: &str = "trace.jsonl.zst";
/// The file name of the plan.
pub const PLAN: &str = "plan.toml";
/// The file name of the run's record.
pub const VERDICT: &str = "verdict.json";
/// The file name of the digest.
pub const DIGEST: &str = "digest.txt";
/// The file name of the programs' output. Only a run with programs has one.
pub const OUTPUT: &str = "program-output.txt";
/// The file that lists the values which `odradek redact` of release 0.5.0 has hidden in the plan.
pub const REDACTED: &str = "redacted.json";
/// The first bytes of that file.
pub const REDACTED_PREFIX: &str = "{\"type\":\"redacted\"";
/// The default file name for `odradek report`.
pub const REPORT: &str = "report.html";
/// The first bytes of every report, which distinguish it from other HTML files.
pub const HTML_PREFIX: &str = "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
    <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
    <meta name=\"color-scheme\" content=\"light dark\">\n<title>";

/// The file in which the library `odradek` names the test that has written a run directory.
const TEST: &str = "test.txt";

/// The files that a run writes. The verdict is the last, so that a reader who sees a new verdict sees the new run.
const FILES: [&str; 4] = [TRACE, DIGEST, PLAN, VERDICT];

/// Registers all files of a run as inputs of this command, so that no output replaces them.
pub fn protect(directory: &Path) {
    FILES.iter().chain(&[OUTPUT]).for_each(|name| input::protect(&directory.join(name)));
}

/// A record with this build's commit.
fn verdict_file<'a>(
    record: &'a RunRecord,
    measures: Option<Measures>,
    warnings: &[Warning],
) -> VerdictFile<&'a RunRecord> {
    let commit = Some(build::commit().into());
    VerdictFile {
        record,
        warnings: warnings.to_vec(),
        explanation: None,
        measures,
        waits: Vec::new(),
        commit,
        source: None,
        directory: None,
    }
}

/// Serializes a record with this build's commit, for `verdict.json` and `--json`.
pub fn record_line(record: &RunRecord, measures: Option<Measures>, warnings: &[Warning]) -> Result<String, CliError> {
    end_line(verdict_file(record, measures, warnings).to_json())
}

/// Serializes the result of a sweep's run for `--json`.
pub fn sweep_line(line: &Line) -> Result<String, CliError> {
    let file = verdict_file(&line.record, line.measures, &line.warnings);
    end_line(VerdictFile { explanation: line.explanation.clone(), ..file }.to_json())
}

/// The fields of an earlier run's verdict that decide whether it may be replaced. Every release writes `type` and `again`.
#[derive(Deserialize)]
struct EarlierRun {
    #[serde(rename = "type")]
    kind: String,
    again: String,
    fingerprint: Option<String>,
    source: Option<String>,
}

impl EarlierRun {
    fn read(directory: &Path) -> Option<EarlierRun> {
        let bytes = input::peek(&directory.join(VERDICT), input::TEXT_LIMIT)?;
        serde_json::from_slice(&bytes).ok().filter(|run: &EarlierRun| run.kind == "run")
    }
}

/// Whether Odradek has written a run into `directory`.
pub fn is_run(directory: &Path) -> bool {
    EarlierRun::read(directory).is_some()
}

/// Whether `directory` has the run with this fingerprint.
pub fn holds_run(directory: &Path, fingerprint: &str) -> bool {
    EarlierRun::read(directory).is_some_and(|run| run.fingerprint.as_deref() == Some(fingerprint))
}

/// Returns the command that repeats the run in `directory`, if a test that uses the library `odradek` has written it.
pub fn test_command(directory: &Path, seed: u64) -> Option<String> {
    let owner = input::peek(&directory.join(TEST), input::TEXT_LIMIT)?;
    match EarlierRun::read(directory) {
        Some(run) => run.again.starts_with("ODRADEK_SEED=").then_some(run.again),
        // Older versions of the library wrote a trace and no verdict.
        None if directory.join(TRACE).exists() => {
            let owner = String::from_utf8_lossy(&owner);
            Some(format!("ODRADEK_SEED={seed} cargo test {}", owner.lines().next()?))
        }
        None => None,
    }
}

/// Reads a directory's `verdict.json`, if it has one.
pub fn read_verdict(directory: &Path) -> Result<Option<VerdictFile>, CliError> {
    protect(directory);
    let path = directory.join(VERDICT);
    if !path.exists() {
        return Ok(None);
    }
    let text = input::text(&path)?;
    let recorded = VerdictFile::from_json(text.as_bytes()).map_err(|error| {
        CliError::input(format!(
            "error: {}:{}:{}: not a verdict of this version: {error}",
            path.display(),
            error.line(),
            error.column()
        ))
    })?;
    Ok(Some(recorded))
}

/// Like [`read_verdict`], but returns only the record.
pub fn read_record(directory: &Path) -> Result<Option<RunRecord>, CliError> {
    Ok(read_verdict(directory)?.map(|recorded| recorded.record))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_directory_of_a_rust_test_has_a_test_command() {
        let command = |again: &str| {
            let folder = tempfile::tempdir().unwrap();
            std::fs::write(folder.path().join(TEST), "pays\ncluster.toml\n").unwrap();
            std::fs::write(folder.path().join(VERDICT), format!(r#"{{"type":"run","again":"{again}"}}"#)).unwrap();
            test_command(folder.path(), 4)
        };
        assert_eq!(command("ODRADEK_SEED=4 cargo sim pays").as_deref(), Some("ODRADEK_SEED=4 cargo sim pays"));
        assert_eq!(command("odradek run cluster.toml --seed 4"), None);
    }
}
