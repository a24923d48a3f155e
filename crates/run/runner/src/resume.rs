//! Decides whether a stored result may stand for a run: its plan, the executable and the files of its programs must be the same.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use plan::Plan;
use results::Key;
use serde::{Deserialize, Serialize};

use crate::build;
use crate::error::CliError;
use crate::files::lines::JsonLines;
use crate::programs::files::{self, CurrentHashes, Hashes};

/// The key of a plan's run.
pub fn key_of_plan(plan: Plan, variant: Option<&str>) -> Key {
    key_of(&relocatable_toml(plan), variant)
}

/// Hashes a plan's TOML, the variant's name and the executable.
pub fn key_of(plan: &str, variant: Option<&str>) -> Key {
    Key::hash([plan, build::executable_hash(), variant.unwrap_or_default()])
}

/// Identifies a scenario among the shards of a sweep, and never a result. Each shard may have built the commit itself, and builds are not
/// reproducible, so the executable is left out.
pub fn key_of_scenario(first_plan: Plan, variant: Option<&str>) -> Key {
    Key::hash([&relocatable_toml(first_plan), build::commit(), variant.unwrap_or_default()])
}

/// The plan with its programs' folders relative to the current one, so that checkouts in different places agree.
fn relocatable_toml(mut plan: Plan) -> String {
    plan.all_programs_mut().for_each(|program| program.dir = files::shorten(Path::new(&program.dir)));
    scenario::original_paths(&mut plan).for_each(|path| *path = files::shorten(Path::new(path)));
    plan.secrets.iter_mut().for_each(|secret| secret.file = None);
    plan.to_toml()
}

/// The installed files of some runs. Most runs of a sweep read the same, so each list is stored once.
#[derive(Serialize, Deserialize)]
struct InstalledFiles {
    key: Key,
    /// The size and the time of each, by its path. One below the current folder is relative, so that another checkout finds it.
    files: Hashes,
    /// The content of each, which decides if the time differs, as on another machine.
    #[serde(default)]
    contents: Hashes,
}

results::impl_json!(InstalledFiles);

impl InstalledFiles {
    fn new(key: Key, files: Hashes) -> InstalledFiles {
        // A file that has changed since the run gets no content, and so counts as changed.
        let unchanged = files.iter().filter(|(path, stamp)| files::stamp(path, SystemTime::now()) == **stamp);
        let contents = unchanged.map(|(path, stamp)| (path.clone(), files::content(path, stamp))).collect();
        InstalledFiles { key, files, contents }
    }

    fn changed(self) -> impl Iterator<Item = String> {
        let variables = (self.key != installed_key(&self.files)).then(|| "a variable such as PATH".to_owned());
        let has_changed = move |(path, stored): &(String, String)| {
            let stamp = files::stamp(path, SystemTime::now());
            stamp != *stored && self.contents.get(path) != Some(&files::content(path, &stamp))
        };
        self.files.into_iter().filter(has_changed).map(|(path, _)| path).chain(variables)
    }
}

/// Begins a path with `./` if it is below the current folder.
fn relocatable(path: &str) -> String {
    let current = format!("{}/", std::env::current_dir().unwrap_or_default().display());
    path.strip_prefix(&current)
        .filter(|_| current.len() > 1)
        .map_or_else(|| path.to_owned(), |rest| format!("./{rest}"))
}

/// Identifies installed files together with the variables that have led to them, since another `PATH` leads to others.
fn installed_key(files: &Hashes) -> Key {
    let variables = program_harness::inherited_variables()
        .map(|(name, value)| (name, Vec::from_iter(value.to_string_lossy().split(':').map(relocatable))));
    key_of(&format!("{files:?} {:?}", Vec::from_iter(variables)), None)
}

/// Compares the files of the results in a sweep's folder with the current ones.
pub struct Freshness {
    current: CurrentHashes,
    /// The file of [`InstalledFiles`], which only a sweep with programs has.
    path: PathBuf,
    file: Option<JsonLines<InstalledFiles>>,
    /// The changed files of each stored list.
    installed: BTreeMap<Key, Vec<String>>,
}

impl Freshness {
    /// Reads the lists of installed files in a sweep's folder.
    pub fn open(folder: &Path) -> Result<Freshness, CliError> {
        let (path, mut installed) = (folder.join("installed.jsonl"), BTreeMap::new());
        let compare = |files: InstalledFiles| drop(installed.insert(files.key, files.changed().collect()));
        let file = path.exists().then(|| JsonLines::open(&path, compare)).transpose()?;
        Ok(Freshness { current: CurrentHashes::default(), path, file, installed })
    }

    /// Stores the installed files of a result, and returns the key under which [`Freshness::check`] finds them.
    pub fn add(&mut self, files: Hashes) -> Result<Key, CliError> {
        let files: Hashes = files.into_iter().map(|(path, stamp)| (relocatable(&path), stamp)).collect();
        let key = installed_key(&files);
        if let Entry::Vacant(entry) = self.installed.entry(key) {
            let file = self.file.take().map_or_else(|| JsonLines::open(&self.path, drop), Ok)?;
            self.file.insert(file).append(&InstalledFiles::new(key, files))?;
            entry.insert(Vec::new());
        }
        Ok(key)
    }

    /// Checks a result whose programs have read these files. One whose files are unknown is never reused.
    ///
    /// # Errors
    /// The files that have changed.
    pub fn check(&mut self, own: &Hashes, installed: Option<Key>) -> Result<(), Vec<String>> {
        let of_installed = installed.and_then(|key| self.installed.get(&key));
        let mut changed = self.current.changed(own);
        changed.extend(of_installed.into_iter().flatten().cloned());
        if changed.is_empty() && !own.is_empty() && of_installed.is_some() { Ok(()) } else { Err(changed) }
    }
}

/// Says which changes keep stored results from being reused.
pub fn note_changes(changed: impl IntoIterator<Item = String>) {
    let changed = Vec::from_iter(BTreeSet::from_iter(changed));
    if !changed.is_empty() {
        let list = files::list(&changed);
        errln!("note: the program has changed, so its earlier results are not used: {}", state::one_line(&list));
    }
}

/// Says that results were reused, as in `3 cells`.
pub fn describe_reuse(results: &str) -> String {
    format!("reused: {results} of an earlier sweep with the same plan, build and files")
}
