//! Chooses the directory of a run, so that two scenarios of one name do not replace each other's runs.

use std::path::{Path, PathBuf};

use scenario::Continuation;
use strings::fnv;

use super::draft::{holds_plan, is_replaceable};
use super::{EarlierRun, PLAN, VerdictFile, verdict_file};
use crate::Report;
use crate::error::CliError;
use crate::files::input;
use crate::files::lines::end_line;

/// The source of every scenario that comes from standard input or a pipe.
const STREAM: &str = "-";

/// Identifies the scenario that a command-line argument names. The result is its file's canonical path, relative to the
/// current folder if it is below it; the name of a built-in scenario; or `-` for a stream.
pub fn source_of(argument: &Path) -> String {
    if input::is_standard_input(argument) {
        return STREAM.into();
    }
    let Some(file) = input::on_disk(argument) else { return argument.display().to_string() };
    let Some(file) = file.canonicalize().ok().filter(|file| file.is_file()) else { return STREAM.into() };
    let current = std::env::current_dir().unwrap_or_default();
    file.strip_prefix(current).unwrap_or(&file).display().to_string()
}

/// Returns a space and the option of `run` that applies these continuations, or nothing if there are none.
pub fn continue_option(continuations: &[Continuation]) -> String {
    let texts: Vec<String> = continuations.iter().map(Continuation::to_string).collect();
    if texts.is_empty() { String::new() } else { format!(" --continue {}", texts.join(",")) }
}

/// The directory of a run, and the scenario that it belongs to.
pub struct Location {
    /// The run directory.
    pub directory: PathBuf,
    /// The default directory, if the run cannot be written there.
    default_directory: Option<PathBuf>,
    source: String,
}

impl Location {
    /// Uses the directory that `--out` names.
    pub fn given(directory: PathBuf, source: String) -> Location {
        Location { directory, default_directory: None, source }
    }

    /// Uses `ROOT/SCENARIO/SEED` or `ROOT/SCENARIO/VARIANT/SEED`. A variant's name cannot look like a seed.
    pub fn below(root: &Path, scenario: &str, variant: Option<&str>, seed: u64, source: String) -> Location {
        let mut directory = root.join(scenario);
        directory.extend(variant);
        directory.push(seed.to_string());
        Location::given(directory, source)
    }

    /// The file of the scenario, if it has one; see [`source_of`].
    pub(super) fn source(&self) -> &Path {
        Path::new(&self.source)
    }

    /// Appends a hash of the continuations to the seed, if there are any.
    pub fn continued(mut self, continuations: &[Continuation]) -> Location {
        if !continuations.is_empty() {
            let hash = fnv::hash64(continue_option(continuations).bytes());
            self.directory.as_mut_os_string().push(format!("-{:08x}", hash as u32));
        }
        self
    }

    /// Appends a label to the seed, for one of several runs with that seed.
    pub fn labelled(mut self, label: &str) -> Location {
        self.directory.as_mut_os_string().push(format!("-{label}"));
        self
    }

    /// Moves the location below `ROOT/SCENARIO@HASH`, with a hash of the source. No scenario has `@` in its name.
    fn with_suffix(self, root: &Path) -> Location {
        let mut parts = self.directory.strip_prefix(root).expect("the location is below its root").iter();
        let mut name = parts.next().expect("the location names a scenario").to_owned();
        name.push(format!("@{:08x}", fnv::hash64(self.source.bytes()) as u32));
        let directory = root.join(name).join(parts.as_path());
        Location { directory, default_directory: Some(self.directory), source: self.source }
    }

    /// Keeps this location if a run of `plan` may replace its content, and otherwise moves it below `ROOT/SCENARIO@HASH`.
    pub fn or_with_suffix(self, root: &Path, plan: &str) -> Location {
        let owner = owner(&self.directory);
        if !is_replaceable(&self.directory) {
            self.with_suffix(root)
        } else if holds_plan(&self.directory, plan) {
            // A copy of the plan gives the same run, so the directory keeps its owner. Running the directory's own plan
            // changes the owner, because the user may have edited it.
            let is_own_plan = self.source == source_of(&self.directory.join(PLAN));
            let owner = owner.filter(|_| !is_own_plan);
            Location { source: owner.unwrap_or(self.source), ..self }
        } else if input::same_as(&self.directory.join(PLAN)).is_some()
            || owner.is_some_and(|owner| owner != self.source)
        {
            self.with_suffix(root)
        } else {
            self
        }
    }

    /// Like [`Location::or_with_suffix`]. With `name_is_taken`, another scenario of this command has the same name, and may not
    /// have written its directory yet.
    pub fn among_others(self, root: &Path, plan: &str, name_is_taken: bool) -> Location {
        if name_is_taken { self.with_suffix(root) } else { self.or_with_suffix(root, plan) }
    }

    /// Prints where the run goes if that is not the default directory.
    pub fn note_if_moved(&self) {
        if let Some(default) = &self.default_directory {
            let (default, directory) = (default.display(), self.directory.display());
            errln!("note: {default} belongs to another scenario or plan, so this run is written to {directory}");
        }
    }

    /// Returns the content of `verdict.json` for a run in this location.
    pub(super) fn verdict(&self, report: &Report) -> Result<String, CliError> {
        let directory = self.default_directory.is_some().then(|| self.directory.clone());
        let file = verdict_file(&report.outcome.record, report.outcome.measures, &report.outcome.warnings);
        let explanation = report.explanation.clone();
        let waits = report.outcome.story.waits.clone();
        end_line(VerdictFile { explanation, waits, source: Some(self.source.clone()), directory, ..file }.to_json())
    }
}

/// Returns the source of the run in `directory`, if that scenario still exists. So a renamed file keeps its
/// directories.
fn owner(directory: &Path) -> Option<String> {
    let run = EarlierRun::read(directory)?;
    // A verdict without `source` names the file in its command.
    let source = run.source.or_else(|| {
        let argument = run.again.strip_prefix("odradek run ")?.split(" --seed ").next()?;
        let argument = Path::new(argument.trim_matches('\''));
        Some(if argument.starts_with(directory) { STREAM.into() } else { source_of(argument) })
    })?;
    // A stream and a built-in scenario have no file, and no extension.
    (Path::new(&source).extension().is_none() || Path::new(&source).is_file()).then_some(source)
}
