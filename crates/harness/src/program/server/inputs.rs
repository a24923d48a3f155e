//! Records the state of the files that the creation of an image has read, so that a change to one is noticed.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};

use crate::program::folder::{SHARED_TEMPORARY, has_dependencies, is_volatile};

/// The folders whose content the tracer simulates.
const SIMULATED: [&str; 3] = ["/proc", "/sys", "/dev"];
/// The size up to which a file of the user's is compared by its content, in bytes. Any other is compared by its time.
const MAX_HASHED_BYTES: u64 = 16 << 20;
/// The state of a file that changed while it may have been read. No later state equals it.
const CHANGED: &str = "changed";

/// The state of each file or folder, by its path: relative to the server's `dir` if it is below it.
#[derive(Default, Serialize, Deserialize)]
pub struct Inputs(BTreeMap<PathBuf, String>);

impl Inputs {
    /// Records the paths that have been opened since `started`.
    pub fn record(dir: &Path, opened: &BTreeSet<PathBuf>, started: SystemTime) -> Inputs {
        let is_real = |path: &&PathBuf| {
            let is_simulated = SIMULATED.iter().any(|it| path.starts_with(it)) && !path.starts_with(dir);
            // A name that is not UTF-8 cannot be stored, and its folder's listing covers it.
            !is_simulated && !SHARED_TEMPORARY.iter().any(|it| *path == Path::new(it)) && path.to_str().is_some()
        };
        let entry = |path: &PathBuf| {
            let modified = path.metadata().ok().filter(|it| it.is_file()).and_then(|it| it.modified().ok());
            let has_changed = modified.is_some_and(|time| (started..=SystemTime::now()).contains(&time));
            let state = if has_changed { CHANGED.to_owned() } else { state(dir, path) };
            (path.strip_prefix(dir).unwrap_or(path).to_owned(), state)
        };
        Inputs(opened.iter().filter(is_real).map(entry).collect())
    }

    /// Whether each file still has its recorded state.
    pub fn are_current(&self, dir: &Path) -> bool {
        self.0.iter().all(|(path, recorded)| state(dir, &dir.join(path)) == *recorded)
    }

    /// The user's own files, relative to `dir`.
    pub fn own_files<'a>(&'a self, dir: &'a Path) -> impl Iterator<Item = String> {
        let is_own = |path: &&PathBuf| path.is_relative() && is_own(dir, &dir.join(path)) && dir.join(path).is_file();
        self.0.keys().filter(is_own).map(|path| path.display().to_string())
    }
}

pub fn hash(bytes: &[u8]) -> String {
    sha1_smol::Sha1::from(bytes).digest().to_string()
}

fn is_own(dir: &Path, path: &Path) -> bool {
    path.starts_with(dir) && !path.ancestors().take_while(|it| *it != dir).any(has_dependencies)
}

/// A text that changes with the content of a file, or with the names in a folder.
pub fn state(dir: &Path, path: &Path) -> String {
    let Ok(metadata) = path.metadata() else { return "missing".into() };
    if metadata.is_dir() {
        let entries = path.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
        let names: BTreeSet<PathBuf> = entries.filter(|entry| !is_volatile(entry, entry.is_dir())).collect();
        return hash(format!("{:?}", names.iter().map(|it| it.file_name()).collect::<Vec<_>>()).as_bytes());
    }
    if metadata.is_file() && metadata.len() <= MAX_HASHED_BYTES && is_own(dir, path) {
        return fs::read(path).map_or_else(|error| error.to_string(), |content| hash(&content));
    }
    format!("{} bytes, {:?}", metadata.len(), metadata.modified().ok())
}
