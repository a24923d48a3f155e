//! Writes a run directory. The files of an earlier run are replaced or removed; all other files stay.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use plan::Plan;
use results::VerdictFile;
use tempfile::TempDir;

use super::{
    DIGEST, EarlierRun, FILES, HTML_PREFIX, Location, OUTPUT, PLAN, REDACTED, REDACTED_PREFIX, REPORT, TRACE, VERDICT,
    verdict_file,
};
use crate::error::CliError;
use crate::files::input::{self, TEXT_LIMIT};
use crate::files::lines::end_line;
use crate::files::output::{self, TEMP_PREFIX};
use crate::secrets::stored_plan;
use crate::{Report, programs};

/// Files that only some runs have, with the text that they begin with. They would describe the wrong run.
const DERIVED: [(&str, &str); 4] = [
    (REPORT, HTML_PREFIX),
    (REDACTED, REDACTED_PREFIX),
    ("likelihood.json", "{\"type\":\"likelihood\""),
    (OUTPUT, programs::output::HEADER),
];

/// The files of a run in a temporary folder, which is removed unless the draft is committed.
pub struct Draft {
    directory: PathBuf,
    temporary: TempDir,
    /// The directory's plan is an input of this command and describes the new run, so it stays as it is.
    keeps_plan: bool,
}

impl Draft {
    /// Begins to write a run into `directory`, which must be new, empty or a run directory, and none of whose run files is an input.
    pub fn begin(directory: &Path) -> Result<Draft, CliError> {
        Draft::new(directory, false)
    }

    /// Like [`Draft::begin`], but allows the directory's own plan as an input if it equals `plan`.
    pub fn for_plan(directory: &Path, plan: &str) -> Result<Draft, CliError> {
        Draft::new(directory, input::same_as(&directory.join(PLAN)).is_some() && holds_plan(directory, plan))
    }

    fn new(directory: &Path, keeps_plan: bool) -> Result<Draft, CliError> {
        if !is_replaceable(directory) {
            return Err(CliError::input(format!(
                "error: {} exists and is not a run directory, so it is not replaced; choose another --out",
                directory.display()
            )));
        }
        replaced_files(keeps_plan).try_for_each(|name| output::refuse_input(&directory.join(name)))?;
        // A rename works only within one file system, and an existing directory may be a mount point or a link.
        let parent = if directory.exists() { directory } else { output::folder_of(directory) };
        let temporary = output::create_folder(parent)
            .and_then(|()| tempfile::Builder::new().prefix(TEMP_PREFIX).tempdir_in(parent));
        let temporary = temporary.map_err(|error| CliError::file(directory, "create the folder", &error))?;
        Ok(Draft { directory: directory.to_owned(), temporary, keeps_plan })
    }

    /// Returns the path to which the worker writes the trace.
    pub fn trace(&self) -> PathBuf {
        self.temporary.path().join(TRACE)
    }

    /// Writes one of the run's files.
    fn write(&self, name: &str, content: &str) -> Result<(), CliError> {
        assert!(FILES.contains(&name) || name == OUTPUT, "{name} is not a file of a run");
        let written = fs::write(self.temporary.path().join(name), content);
        written.map_err(|error| CliError::file(&self.directory.join(name), "write", &error))
    }

    /// Writes all files of a run but its trace, and commits them. Returns the content of `verdict.json`.
    pub fn save(self, plan: &Plan, report: &Report, location: &Location) -> Result<String, CliError> {
        let source = Some(location.source());
        match &report.programs {
            Some(programs) => {
                // This plan has the hashes of the programs' files.
                self.write(PLAN, &stored_plan(&scenario::parse_plan(PLAN, &programs.plan)?, source))?;
                self.write(OUTPUT, &programs.output)?;
            }
            None => self.write(PLAN, &stored_plan(plan, source))?,
        }
        if report.error.is_none() {
            self.write(DIGEST, &report.outcome.digest().render(false))?;
        }
        let verdict = location.verdict(report)?;
        self.write(VERDICT, &verdict)?;
        self.commit().map(|()| verdict)
    }

    /// Like [`Draft::save`], for a run in this process, whose directory belongs to no scenario.
    pub fn save_outcome(self, plan: &Plan, outcome: &sim::Outcome) -> Result<(), CliError> {
        self.write(PLAN, &stored_plan(plan, None))?;
        self.write(DIGEST, &plan.masker().hide(outcome.digest().render(false)))?;
        self.write(VERDICT, &super::record_line(&outcome.record, None, &[])?)?;
        self.commit()
    }

    /// Moves the files into the run directory.
    fn commit(self) -> Result<(), CliError> {
        self.move_files().map_err(|error| CliError::file(&self.directory, "write", &error))
    }

    fn move_files(&self) -> io::Result<()> {
        fs::create_dir_all(&self.directory)?;
        // Two commands that finish at once must not mix their files. Lock errors are ignored: some network file systems
        // cannot lock a directory.
        let lock = File::open(&self.directory)?;
        let _ = lock.lock();
        for (name, beginning) in DERIVED {
            let path = self.directory.join(name);
            if input::begins_with(&path, beginning) {
                fs::remove_file(path)?;
            }
        }
        let (new, path) = (self.temporary.path().join(OUTPUT), self.directory.join(OUTPUT));
        match (new.exists(), path.exists()) {
            (true, false) => fs::rename(new, path)?,
            (true, true) => crate::progress::print_warning(&format!(
                "{} is not a run's file, so the output is not written",
                path.display()
            )),
            (false, _) => {}
        }
        for name in replaced_files(self.keeps_plan) {
            let (new, path) = (self.temporary.path().join(name), self.directory.join(name));
            if new.exists() {
                fs::rename(new, path)?;
            } else if path.exists() {
                fs::remove_file(path)?;
            }
        }
        Ok(())
    }
}

fn replaced_files(keeps_plan: bool) -> impl Iterator<Item = &'static str> {
    FILES.into_iter().filter(move |name| !(keeps_plan && *name == PLAN))
}

/// Replaces the verdict of a stored run, whose explanation further runs have completed. Returns the file's content.
/// Another command may have replaced the run meanwhile, and its verdict then stays.
pub fn store_explanation(directory: &Path, report: &Report) -> Result<String, CliError> {
    let (record, path) = (&report.outcome.record, directory.join(VERDICT));
    let stored = input::peek(&path, TEXT_LIMIT).and_then(|bytes| VerdictFile::from_json(&bytes).ok());
    let Some(stored) = stored.filter(|stored| stored.record.fingerprint == record.fingerprint) else {
        return end_line(
            VerdictFile { explanation: report.explanation.clone(), ..verdict_file(record, None, &[]) }.to_json(),
        );
    };
    let VerdictFile { record: stored, warnings, measures, waits, commit, source, directory: moved, .. } = stored;
    let record = &stored.with_causes_of(record);
    let explanation = report.explanation.clone();
    let text = end_line(
        VerdictFile { record, warnings, explanation, measures, waits, commit, source, directory: moved }.to_json(),
    )?;
    let replace = || {
        let temporary = tempfile::Builder::new().prefix(TEMP_PREFIX).tempdir_in(directory)?;
        fs::write(temporary.path().join(VERDICT), &text)?;
        fs::rename(temporary.path().join(VERDICT), &path)
    };
    replace().map_err(|error| CliError::file(&path, "write", &error))?;
    Ok(text)
}

/// Whether `directory` is new, empty or a run directory. A `plan.toml` alone proves nothing: a user may have written it.
pub(super) fn is_replaceable(directory: &Path) -> bool {
    let is_temporary = |entry: io::Result<fs::DirEntry>| {
        entry.is_ok_and(|entry| entry.file_name().to_string_lossy().starts_with(TEMP_PREFIX))
    };
    !directory.exists()
        || EarlierRun::read(directory).is_some()
        || fs::read_dir(directory).is_ok_and(|mut entries| entries.all(is_temporary))
}

/// Whether the directory's plan means the same as `plan`, however it is formatted and whatever hashes and secrets it has.
pub(super) fn holds_plan(directory: &Path, plan: &str) -> bool {
    let text = input::peek(&directory.join(PLAN), TEXT_LIMIT).and_then(|bytes| encoding::decode(&bytes).ok());
    let normalize = |text: &str| {
        let mut plan = scenario::parse_plan(PLAN, &plan::secrets::without_references(text)).ok()?;
        plan.all_programs_mut().for_each(plan::Program::clear_version);
        Some(plan.document().anonymous())
    };
    text.is_some_and(|text| text == plan || normalize(&text).is_some_and(|stored| Some(stored) == normalize(plan)))
}
