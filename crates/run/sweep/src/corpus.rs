//! Reads and writes a corpus: a folder with one file for each plan that a guided sweep kept.
//!
//! A file's name is a hash of its scenario's name and its lineage, so corpora merge by copying. A file is replaced only by a
//! newer result of the same plan, and never deleted.

use std::fs;
use std::path::{Path, PathBuf};

use results::Key;
use runner::error::CliError;
use runner::files::input::{TEXT_LIMIT, peek};
use runner::files::lines::json_line;
use runner::files::output;
use search::{Lineage, Observation};
use serde::{Deserialize, Serialize};
use state::one_line;
use strings::fnv;

pub const ENTRY: output::Kind =
    output::Kind("a corpus entry", |file| serde_json::from_str::<Entry>(&output::text_of(file)).is_ok());

/// The folder, below a sweep's output folder, with the entries that this sweep wrote.
pub const CORPUS: &str = "corpus";

/// The content of one file.
#[derive(Clone, Serialize, Deserialize)]
pub struct Entry {
    /// `SCENARIO` or `SCENARIO/VARIANT`, as in the sweep's summary.
    pub scenario: String,
    pub lineage: Lineage,
    /// The plan and the build that gave the observation.
    pub key: Key,
    pub observation: Observation,
}

impl Entry {
    fn file_name(&self) -> String {
        let identity = format!("{} {}", self.scenario, String::from(self.lineage.clone()));
        format!("{:016x}.json", fnv::hash64(identity.bytes()))
    }

    fn read(path: &Path) -> Result<Entry, String> {
        let bytes = peek(path, TEXT_LIMIT).ok_or("not a readable file")?;
        let entry: Entry = serde_json::from_slice(&bytes).map_err(|error| error.to_string())?;
        match entry.file_name() {
            name if path.ends_with(&name) => Ok(entry),
            name => Err(format!("an entry with this content is named {name}")),
        }
    }

    /// Writes the entry into a corpus. Only warns if a file that is no entry has its name.
    pub fn write(&self, folder: &Path) -> Result<(), CliError> {
        let path = folder.join(self.file_name());
        if path.symlink_metadata().is_ok() && Entry::read(&path).is_err() {
            runner::progress::print_warning(&format!(
                "{} is not a corpus entry, so it is not replaced",
                one_line(&path.display().to_string())
            ));
            return Ok(());
        }
        output::write(&path, ENTRY, &json_line(self)?)
    }
}

/// Creates the folder of a corpus, unless it exists.
pub fn create(folder: &Path) -> Result<(), CliError> {
    output::create_folder(folder).map_err(|error| CliError::file(folder, "create the folder", &error))
}

/// Reads the entries in the order of their names. Warns of each `.json` file that is no entry, and ignores other files.
pub fn read(folder: &Path) -> Result<Vec<Entry>, CliError> {
    let paths = fs::read_dir(folder).and_then(|files| files.map(|file| Ok(file?.path())).collect());
    let mut paths: Vec<PathBuf> = paths.map_err(|error| CliError::file(folder, "read", &error))?;
    paths.retain(|path| path.extension().is_some_and(|extension| extension == "json"));
    paths.sort();
    let read = |path: &PathBuf| {
        let warn = |reason: &String| {
            runner::progress::print_warning(&one_line(&format!(
                "{} is skipped: not a corpus entry: {reason}",
                path.display()
            )));
        };
        Entry::read(path).inspect_err(warn).ok()
    };
    Ok(paths.iter().filter_map(read).collect())
}

/// Copies the entries that sweeps wrote beside these result files into the corpus `target`.
pub fn collect(result_files: &[&PathBuf], target: &Path) -> Result<(), CliError> {
    for file in result_files {
        let source = output::folder_of(file).join(CORPUS);
        if source.is_dir() {
            read(&source)?.iter().try_for_each(|entry| entry.write(target))?;
        } else {
            runner::progress::print_warning(&format!(
                "{} does not exist, so that sweep adds nothing to the corpus",
                source.display()
            ));
        }
    }
    Ok(())
}
