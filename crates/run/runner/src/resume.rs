//! Decides whether a stored result may stand for a run: its plan, the executable and the files of its programs must be the same.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use scenario::Plan;
use serde::{Deserialize, Serialize};
pub use strings::fnv::hash64_from as fnv;

use crate::build;
use crate::error::CliError;
use crate::files::lines::JsonLines;
use crate::programs::files::{self, CurrentHashes, Hashes};

/// Identifies a run by a hash of its plan, its variant and the executable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Key(u128);

impl Key {
    /// The key of a plan's run.
    pub fn of_plan(plan: Plan, variant: Option<&str>) -> Key {
        Key::of(&relocatable_toml(plan), variant)
    }

    /// Hashes a plan's TOML, the variant's name and the executable.
    pub fn of(plan: &str, variant: Option<&str>) -> Key {
        Key::hash([plan, build::executable_hash(), variant.unwrap_or_default()])
    }

    /// Identifies a scenario among the shards of a sweep, and never a result. Each shard may have built the commit itself, and builds are not
    /// reproducible, so the executable is left out.
    pub fn of_scenario(first_plan: Plan, variant: Option<&str>) -> Key {
        Key::hash([&relocatable_toml(first_plan), build::commit(), variant.unwrap_or_default()])
    }

    fn hash(parts: [&str; 3]) -> Key {
        let hash = |start| fnv(start, parts.iter().flat_map(|part| part.bytes()));
        Key(u128::from(hash(strings::fnv::OFFSET_BASIS)) << 64 | u128::from(hash(0x84222325cbf29ce4)))
    }
}

/// The plan with its programs' folders relative to the current one, so that checkouts in different places agree.
fn relocatable_toml(mut plan: Plan) -> String {
    plan.all_programs_mut().for_each(|program| program.dir = files::shorten(Path::new(&program.dir)));
    scenario::original_paths(&mut plan).for_each(|path| *path = files::shorten(Path::new(path)));
    plan.to_toml()
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl TryFrom<String> for Key {
    type Error = std::num::ParseIntError;

    fn try_from(digits: String) -> Result<Key, Self::Error> {
        u128::from_str_radix(&digits, 16).map(Key)
    }
}

impl From<Key> for String {
    fn from(key: Key) -> String {
        key.to_string()
    }
}

/// The installed files of some runs. Most runs of a sweep read the same, so each list is stored once.
#[derive(Serialize, Deserialize)]
struct InstalledFiles {
    key: Key,
    files: Hashes,
}

/// Identifies installed files together with the variables that have led to them, since another `PATH` leads to others.
fn key_of(files: &Hashes) -> Key {
    Key::of(&format!("{files:?} {:?}", Vec::from_iter(sim::inherited_variables())), None)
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
        let compare = |InstalledFiles { key, mut files }| {
            let variables = (key != key_of(&files)).then(|| "a variable such as PATH".to_owned());
            files.retain(|path, stamp| files::stamp(Path::new(path), SystemTime::now()).as_ref() != Some(&*stamp));
            installed.insert(key, files.into_keys().chain(variables).collect());
        };
        let file = path.exists().then(|| JsonLines::open(&path, compare)).transpose()?;
        Ok(Freshness { current: CurrentHashes::default(), path, file, installed })
    }

    /// Stores the installed files of a result, and returns the key under which [`Freshness::check`] finds them.
    pub fn add(&mut self, files: Hashes) -> Result<Key, CliError> {
        let key = key_of(&files);
        if let Entry::Vacant(entry) = self.installed.entry(key) {
            let file = self.file.take().map_or_else(|| JsonLines::open(&self.path, drop), Ok)?;
            self.file.insert(file).append(&InstalledFiles { key, files })?;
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
