//! Records the files that programs have read, listed or looked for, and finds those that have changed since.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::Hasher;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::SystemTime;

use plan::Plan;
use processes::ProgramLog;
use results::Key;
pub use results::programs::{Hashes, is_listing};
use siphasher::sip::SipHasher13;

use crate::files::input;

/// Stands for the hash of a file that changed during its run, so that it equals no later hash.
const UNKNOWN: &str = "0000000000000000";
/// The number of changed files that a message names.
const MAX_NAMED: usize = 10;

/// Hashes a regular file. `None` if it cannot be read.
pub fn hash(path: &Path) -> Option<String> {
    let mut hasher = SipHasher13::new();
    input::scan(path, &mut |bytes| hasher.write(bytes))?;
    Some(format!("{:016x}", hasher.finish()))
}

/// Like [`hash`], but reads a file only once while it does not change. A jar takes longer to hash than a run with checkpoints.
fn hash_once(path: &Path) -> Option<String> {
    static KNOWN: Mutex<BTreeMap<String, Option<String>>> = Mutex::new(BTreeMap::new());
    let Some(version) = processes::settled_version(&path.metadata().ok()?) else { return hash(path) };
    KNOWN.lock().expect("the lock is not poisoned").entry(version).or_insert_with(|| hash(path)).clone()
}

/// Replaces the plan's hashes by those of the files that its programs have read in the run that began at `started`.
pub fn record(plan: &mut Plan, log: &ProgramLog, started: SystemTime) {
    for program in plan.all_programs_mut() {
        let entry = |name: &String| {
            let path = Path::new(&program.dir).join(name);
            let (hash, modified) = (hash_once(&path), path.metadata().and_then(|it| it.modified()));
            let is_unchanged = modified.is_ok_and(|time| !(started..=SystemTime::now()).contains(&time));
            (name.clone(), hash.filter(|_| is_unchanged).unwrap_or_else(|| UNKNOWN.to_owned()))
        };
        let files = log.files.get(&program.service).into_iter().flatten().map(entry);
        program.hashes = files.chain(log.paths.get(&program.service).cloned().unwrap_or_default()).collect();
    }
}

/// The state of each path of installed software that the run which began at `started` has read or looked up. These files are too
/// many to hash after each run.
pub fn installed(log: &ProgramLog, started: SystemTime) -> Hashes {
    // The run's own temporary folders are gone by now. Any other missing folder was looked up itself.
    let is_temporary = |path: &Path| {
        let is_own = path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"odradek"));
        !path.exists() && (is_own || path.parent().is_none_or(|parent| !parent.exists()))
    };
    let paths = log.installed.of_program().map(|(path, is_listed)| (path, if is_listed { "/" } else { "" }));
    let names = paths.filter(|(path, _)| !is_temporary(path)).map(|(path, end)| format!("{}{end}", path.display()));
    names.map(|name| (name.clone(), stamp(&name, started))).collect()
}

/// The size and the time of a file, or a text that matches neither if it has changed `since`. A folder's entries count only if it was listed.
pub(crate) fn stamp(name: &str, since: SystemTime) -> String {
    let state = match Path::new(name).metadata() {
        Err(_) => "absent".to_owned(),
        Ok(metadata) if metadata.is_dir() => {
            processes::path_state(Path::new(""), name).unwrap_or_else(|| "folder".to_owned())
        }
        Ok(metadata) if metadata.modified().is_ok_and(|time| (since..=SystemTime::now()).contains(&time)) => {
            UNKNOWN.to_owned()
        }
        // Package managers set the time of modification, but cannot set that of the last change.
        Ok(metadata) => format!("{} {}.{}", metadata.len(), metadata.ctime(), metadata.ctime_nsec()),
    };
    if state == UNKNOWN { state } else { state + &describe_link(name) }
}

/// The target of a symbolic link, or nothing for another path. A run records the files behind a link by their own paths, which do not
/// change when the link is moved.
fn describe_link(name: &str) -> String {
    let target = Path::new(name.trim_end_matches('/')).read_link();
    target.map(|target| format!(" -> {}", shorten(&target))).unwrap_or_default()
}

/// The state of an installed path that is the same on another machine. `stamp` is the result of [`stamp`].
pub(crate) fn content(name: &str, stamp: &str) -> String {
    // Python's bytecode has the time of its source, which is among the files too.
    if Path::new(name).components().any(|part| part.as_os_str() == "__pycache__") {
        return String::new();
    }
    hash_once(Path::new(name)).map_or_else(|| stamp.to_owned(), |hash| hash + &describe_link(name))
}

/// Hashes the regular files among these, without those that differ between machines with the same software. Bytecode has the time of its
/// source, and `/etc` has the machine's own settings.
pub fn hash_libraries(paths: impl Iterator<Item = PathBuf>) -> Hashes {
    let paths = paths.filter(|path| !path.starts_with("/etc") && path.extension().is_none_or(|it| it != "pyc"));
    paths.filter_map(|path| Some((shorten(&path), hash_once(&path)?))).collect()
}

/// Identifies installed files by their contents alone, so that two machines can agree.
pub fn key_of_contents(installed: &Hashes) -> Key {
    let hashes: BTreeSet<String> = hash_libraries(installed.keys().map(PathBuf::from)).into_values().collect();
    Key::hash([&hashes.into_iter().collect::<String>(), "", ""])
}

/// Returns the hashes that a plan has recorded.
pub fn recorded(plan: &Plan) -> Hashes {
    plan.all_programs().flat_map(recorded_by).collect()
}

/// Returns the hashes that one program of a plan has recorded.
pub fn recorded_by(program: &plan::Program) -> Hashes {
    let path = |name: &str| match shorten(&Path::new(&program.dir).join(name)) {
        path if path.is_empty() => "./".to_owned(),
        path if is_listing(name) && !is_listing(&path) => path + "/",
        path => path,
    };
    program.hashes.iter().map(|(name, hash)| (path(name), hash.clone())).collect()
}

/// Returns the hashes that a plan has recorded, and the current ones of its original.
pub fn with_original(plan: &Plan) -> Hashes {
    let files = original::location::identifying_files(plan).into_iter();
    files.filter_map(|file| Some((shorten(&file), hash(&file)?))).chain(recorded(plan)).collect()
}

/// Makes a path relative to the current folder if it is below it.
pub fn shorten(path: &Path) -> String {
    let current = std::env::current_dir().unwrap_or_default();
    path.strip_prefix(current).unwrap_or(path).display().to_string()
}

/// The current hashes of files, each of which is read once.
#[derive(Default)]
pub struct CurrentHashes(BTreeMap<String, Option<String>>);

impl CurrentHashes {
    /// Lists the files that no longer have these hashes.
    pub fn changed(&mut self, hashes: &Hashes) -> Vec<String> {
        let change = |(path, recorded): (&String, &String)| {
            let read = || hash(Path::new(path)).or_else(|| processes::path_state(Path::new(""), path));
            match self.0.entry(path.clone()).or_insert_with(read) {
                Some(current) => (current != recorded).then(|| path.trim_end_matches('?').to_owned()),
                None => Some(format!("{path} (missing)")),
            }
        };
        hashes.iter().filter_map(change).collect::<BTreeSet<_>>().into_iter().collect()
    }
}

/// Names the files that have changed since the plan was recorded, if any.
pub fn describe_changes(plan: &Plan) -> Option<String> {
    let changed = CurrentHashes::default().changed(&recorded(plan));
    (!changed.is_empty()).then(|| format!("the program has changed since this run was recorded: {}", list(&changed)))
}

/// Joins the first names, and counts the others.
pub fn list(names: &[String]) -> String {
    let named = names[..names.len().min(MAX_NAMED)].join(", ");
    if names.len() > MAX_NAMED { format!("{named} and {} more", names.len() - MAX_NAMED) } else { named }
}

/// Prints a warning if the files of the plan's programs have changed.
pub fn warn_of_changes(plan: &Plan) {
    if let Some(changes) = describe_changes(plan) {
        crate::progress::print_warning(&state::one_line(&changes));
    }
}
