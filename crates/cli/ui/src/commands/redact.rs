//! `odradek redact`: removes the secrets from runs that release 0.5.0 or an earlier one has stored. Later runs have none.

use std::io::Write;
use std::path::{Path, PathBuf};

use plan::keys::Section;
use plan::secrets::{Document, Masker, without_references};
use plan::{Plan, Secret};
use results::VerdictFile;
use runner::Status;
use runner::directory::{self, DIGEST, HTML_PREFIX, OUTPUT, PLAN, REDACTED, TRACE, VERDICT};
use runner::error::CliError;
use runner::files::input::{begins_with, peek};
use runner::files::output::replace;
use runner::trace_spool::TRACE_FILE;
use trace::{Header, TraceReader, TraceWriter};
use walkdir::WalkDir;

use crate::arguments::Redact;
use crate::input::redacted::plan_of_scenario;
use crate::output;

/// The files of a folder that has a run's verdict are that run's.
const FILE_OF_RUN: output::Kind = output::Kind("a file of a run", |_| true);

/// A stored run that may have secrets.
struct EarlierRun {
    folder: PathBuf,
    plan: Plan,
    /// The secrets of its plan and of its scenario.
    secrets: Vec<String>,
}

/// Redacts all runs below the folders. Fails if another file there, or a name, still has one of their secrets.
pub fn redact(arguments: &Redact) -> Result<Status, CliError> {
    let mut paths = Vec::new();
    for folder in &arguments.folders {
        add_paths(&mut paths, folder)?;
    }
    let mut runs = Vec::new();
    for folder in paths.iter().filter(|path| directory::is_run(path)) {
        runs.extend(EarlierRun::read(folder)?);
    }
    let mut has_changed_trace = false;
    for run in &runs {
        has_changed_trace |= run.redact()?;
    }
    writeln!(output::stdout(), "hid the secrets of {}", strings::counted(runs.len(), "run"))?;
    if runs.is_empty() {
        return Ok(Status::Good);
    }

    let masker = masker_of(runs.iter().flat_map(|run| &run.secrets), &runs[0].plan);
    // A page holds its trace in compressed form.
    let may_have_trace = |path: &Path| has_changed_trace && begins_with(path, HTML_PREFIX);
    let remaining = Vec::from_iter(paths.iter().filter(|path| may_have_trace(path) || has_secret(path, &masker)));
    for path in &remaining {
        errln!("error: {} may still have a secret", state::one_line(&path.display().to_string()));
    }
    if remaining.is_empty() {
        return Ok(Status::Good);
    }
    errln!("help: delete these results, and repeat the command that wrote them");
    Ok(Status::Failed)
}

fn add_paths(paths: &mut Vec<PathBuf>, folder: &Path) -> Result<(), CliError> {
    folder.read_dir().map_err(|error| CliError::file(folder, "read", &error))?;
    // Links are not followed, since one may lead out of the folder, or back into it.
    for entry in WalkDir::new(folder) {
        let entry = entry.map_err(|error| CliError::file(folder, "read", &error.into()))?;
        paths.push(entry.into_path());
    }
    Ok(())
}

/// Hides these values, unless the plan shows them as names.
fn masker_of<'a>(values: impl Iterator<Item = &'a String>, plan: &Plan) -> Masker {
    let declared = Vec::from_iter(values.map(|value| Secret { value: Some(value.clone()), ..Secret::blank() }));
    Document::new(plan.to_toml(), &declared).into_masker()
}

/// Whether a file or a name has a secret. The name of a folder has the words of a step's name in lower case.
fn has_secret(path: &Path, masker: &Masker) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let content = peek(path, u64::MAX).unwrap_or_default();
    masker.hide_in_name(&name).is_some() || masker.occur_in(&String::from_utf8_lossy(&content))
}

impl EarlierRun {
    /// Returns `None` for a run that has no secrets, or only references to them.
    fn read(folder: &Path) -> Result<Option<EarlierRun>, CliError> {
        let path = folder.join(PLAN);
        if !path.exists() {
            return Ok(None);
        }
        // The plan is replaced, so it must not count as an input.
        let text = output::text_of(&path);
        let plan = scenario::parse_plan(&path.display().to_string(), &without_references(&text))?;
        let mut secrets = Vec::from_iter(plan.document().values().map(str::to_owned));
        if secrets.is_empty() && !folder.join(REDACTED).exists() {
            return Ok(None);
        }
        // This also makes the scenario and its files inputs, to which the new plan can refer.
        if let Some(of_scenario) = plan_of_scenario(folder) {
            secrets.extend(of_scenario.document().values().map(str::to_owned));
        }
        Ok(Some(EarlierRun { folder: folder.to_owned(), plan, secrets }))
    }

    /// Returns whether an event of the trace had a secret.
    fn redact(&self) -> Result<bool, CliError> {
        let masker = masker_of(self.secrets.iter(), &self.plan);
        let has_changed_trace = self.folder.join(TRACE).exists() && self.redact_trace(&masker)?;
        for name in [DIGEST, OUTPUT] {
            if let Some(bytes) = peek(&self.folder.join(name), u64::MAX) {
                self.replace(name, masker.hide(String::from_utf8_lossy(&bytes).into_owned()))?;
            }
        }
        let verdict = output::text_of(&self.folder.join(VERDICT));
        if masker.occur_in(&verdict) {
            let invalid = |error: serde_json::Error| CliError::invalid(&self.folder.join(VERDICT), error);
            let mut verdict: VerdictFile = serde_json::from_str(&verdict).map_err(invalid)?;
            masker.hide_in(&mut verdict);
            self.replace(VERDICT, serde_json::to_string(&verdict).map_err(invalid)? + "\n")?;
        }
        // The plan comes last, so that a command that is interrupted finds the secrets again.
        self.replace(PLAN, runner::secrets::stored_plan(&self.plan, None))?;
        Ok(has_changed_trace)
    }

    fn redact_trace(&self, masker: &Masker) -> Result<bool, CliError> {
        let path = self.folder.join(TRACE);
        let write_error = |error: std::io::Error| CliError::file(&path, "write", &error);
        // The trace is replaced, so it must not count as an input.
        let bytes = peek(&path, u64::MAX).unwrap_or_default();
        let reader = TraceReader::new(bytes.as_slice()).map_err(|error| CliError::invalid(&path, error))?;
        let mut header: Header = reader.header().clone();
        header.plan = Document::new(header.plan, &[]).masked();
        masker.hide_in(&mut header);
        let mut has_changed = header != *reader.header();
        let mut writer = TraceWriter::new(Vec::new(), &header, true).map_err(write_error)?;
        for event in reader {
            let event = event.map_err(|error| CliError::invalid(&path, error))?;
            let mut hidden = event.clone();
            masker.hide_in(&mut hidden);
            has_changed |= hidden != event;
            writer.event(&hidden).map_err(write_error)?;
        }
        if has_changed {
            replace(&path, TRACE_FILE, writer.finish().map_err(write_error)?)?;
        }
        Ok(has_changed)
    }

    fn replace(&self, name: &str, content: String) -> Result<(), CliError> {
        replace(&self.folder.join(name), FILE_OF_RUN, content)
    }
}
