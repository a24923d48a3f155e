//! Lists the entries of the file dialog: recent files, runs, and the contents of the typed folder.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::app::{has_results, trace_in};
use crate::model::RunRecord;
use crate::run::RUNS_DIR;

/// The search depth below [`RUNS_DIR`]: scenario, seed, variant, and one spare level.
const MAX_DEPTH: usize = 4;
/// The limit on rows in one list.
const MAX_ROWS: usize = 200;
/// The number of recent files to remember.
const MAX_RECENT: usize = 8;

/// A row of the file dialog.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Entry {
    /// A trace file, a run directory or another folder.
    pub path: PathBuf,
    /// The parts of a run's name, such as `mail`, `seed 1` and `eager`. Empty for anything but a run.
    pub names: Vec<String>,
    /// A run's verdict, or the kind of another entry. Empty for a plain folder.
    pub result: String,
    /// Whether a click opens a trace. Otherwise it lists the folder.
    pub opens: bool,
}

impl Entry {
    /// A summary such as `mail, seed 1, eager: PASS: ...`.
    pub fn detail(&self) -> String {
        if self.names.is_empty() { self.result.clone() } else { format!("{}: {}", self.names.join(", "), self.result) }
    }
}

/// The state of the dialog that opens a trace.
#[derive(Clone, Default, Debug)]
pub struct FileDialog {
    /// The typed path or filter.
    pub text: String,
    /// Whether the trace opens beside the current one.
    pub beside: bool,
    recent: Vec<Entry>,
    runs: Vec<Entry>,
    /// The cached listing of the typed folder, keyed by the typed text.
    folder: (String, Vec<Entry>),
}

impl FileDialog {
    /// Looks for runs below `runs/` of the current folder.
    pub fn new(recent: &[PathBuf], beside: bool) -> FileDialog {
        FileDialog {
            beside,
            recent: recent_entries(recent),
            runs: runs_below(Path::new(RUNS_DIR)),
            ..FileDialog::default()
        }
    }

    /// Returns the three lists with their titles: the typed folder's contents, and the recent files and runs that match
    /// the typed text.
    pub fn lists(&mut self) -> [(&'static str, Vec<Entry>); 3] {
        let typed = self.text.trim().to_owned();
        if self.folder.0 != typed {
            self.folder = (typed.clone(), list_folder(&typed));
        }
        let needle = typed.to_lowercase();
        let matches_filter = |entry: &&Entry| {
            let shown = format!("{} {}", entry.path.display(), entry.detail()).to_lowercase();
            shown.contains(&needle)
        };
        let filter_entries = |all: &[Entry]| all.iter().filter(matches_filter).cloned().collect::<Vec<Entry>>();
        [
            ("Folder", self.folder.1.clone()),
            ("Recent", filter_entries(&self.recent)),
            ("Runs", filter_entries(&self.runs)),
        ]
    }

    /// The path that Enter opens: the typed one if it is a trace or a run, or else the best match in the lists.
    pub(crate) fn best_match(&mut self) -> Option<PathBuf> {
        let typed = self.text.trim().to_owned();
        if trace_in(Path::new(&typed)).is_file() || has_results(Path::new(&typed)) {
            return Some(typed.into());
        }
        let [_, (_, recent), (_, runs)] = self.lists();
        let is_exact = |entry: &Entry| entry.names.contains(&typed);
        recent.into_iter().chain(runs).min_by_key(|entry| !is_exact(entry)).map(|entry| entry.path)
    }
}

/// The entries of the recent files that still exist.
pub(crate) fn recent_entries(recent: &[PathBuf]) -> Vec<Entry> {
    recent.iter().filter(|path| path.exists()).map(|path| entry(path.clone())).collect()
}

/// Moves an opened file to the front of the recent files.
pub fn remember(recent: &mut Vec<PathBuf>, opened: &Path) {
    let path = std::path::absolute(opened).unwrap_or_else(|_| opened.to_owned());
    recent.retain(|other| *other != path);
    recent.insert(0, path);
    recent.truncate(MAX_RECENT);
}

/// Builds the entry for a trace or run directory, with the summary from its `verdict.json` if there is one.
fn entry(path: PathBuf) -> Entry {
    let folder = if path.is_dir() { Some(path.as_path()) } else { path.parent() };
    let Some(record) = folder.and_then(RunRecord::in_folder) else {
        return Entry { path, names: Vec::new(), result: String::new(), opens: true };
    };
    let parent = folder.and_then(Path::parent).and_then(|parent| parent.file_name()?.to_str());
    let fork = parent.filter(|name| name.starts_with("fork-"));
    let mut names = vec![record.scenario, format!("seed {}", record.seed)];
    names.extend(record.variant);
    names.extend(fork.map(str::to_owned));
    let result = if record.reason.is_empty() { record.verdict } else { record.reason };
    Entry { path, names, result, opens: true }
}

/// Finds the runs in and below a folder, newest first.
pub fn runs_below(folder: &Path) -> Vec<Entry> {
    let mut found: Vec<(SystemTime, PathBuf)> = Vec::new();
    let mut pending_folders = vec![(folder.to_owned(), 0)];
    while let Some((folder, depth)) = pending_folders.pop() {
        let trace = trace_in(&folder);
        if trace != folder {
            let modified_at =
                trace.metadata().and_then(|metadata| metadata.modified()).unwrap_or(SystemTime::UNIX_EPOCH);
            found.push((modified_at, folder));
        } else if depth < MAX_DEPTH {
            let inside = std::fs::read_dir(&folder).into_iter().flatten().flatten().map(|inside| inside.path());
            // A run that is still being written is in a hidden folder.
            pending_folders
                .extend(inside.filter(|path| path.is_dir() && !is_hidden(path)).map(|path| (path, depth + 1)));
        }
    }
    found.sort_by(|a, b| b.cmp(a));
    found.truncate(MAX_ROWS);
    found.into_iter().map(|(_, folder)| entry(folder)).collect()
}

/// Lists the traces and folders in `typed`. Empty if that is not a folder.
fn list_folder(typed: &str) -> Vec<Entry> {
    let Ok(inside) = std::fs::read_dir(typed) else { return Vec::new() };
    let mut entries: Vec<Entry> = inside
        .flatten()
        .map(|inside| inside.path())
        .filter(|path| !is_hidden(path))
        .filter_map(|path| match path.is_dir() {
            true if has_results(&path) => {
                Some(Entry { path, names: Vec::new(), result: "the results of a sweep".into(), opens: true })
            }
            true if trace_in(&path) == path => {
                Some(Entry { path, names: Vec::new(), result: String::new(), opens: false })
            }
            true => Some(entry(path)),
            false => is_trace(&path).then(|| entry(path)),
        })
        .collect();
    entries.sort_by(|a, b| (a.opens, &a.path).cmp(&(b.opens, &b.path)));
    entries.truncate(MAX_ROWS);
    entries
}

fn is_hidden(path: &Path) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
}

fn is_trace(path: &Path) -> bool {
    path.to_str().is_some_and(|path| path.ends_with(".jsonl") || path.ends_with(".jsonl.zst"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_are_found_with_their_verdict_seed_and_variant() {
        let root = std::env::temp_dir().join(format!("odradek-runs-{}", std::process::id()));
        let run = root.join("storm").join("7").join("eager");
        std::fs::create_dir_all(&run).unwrap();
        std::fs::create_dir_all(root.join("empty")).unwrap();
        std::fs::write(run.join("trace.jsonl"), "").unwrap();
        let verdict =
            r#"{"scenario":"storm","variant":"eager","seed":7,"verdict":"pass","reason":"PASS: all is well"}"#;
        std::fs::write(run.join("verdict.json"), verdict).unwrap();
        let runs = runs_below(&root);
        let listed = list_folder(root.to_str().unwrap());
        std::fs::remove_dir_all(&root).unwrap();
        assert_eq!(runs.len(), 1);
        assert_eq!(runs[0].detail(), "storm, seed 7, eager: PASS: all is well");
        assert_eq!(listed.iter().map(|entry| entry.opens).collect::<Vec<_>>(), [false, false]);
    }

    #[test]
    fn enter_takes_an_exact_name_before_a_newer_partial_match() {
        let run = |path: &str, names: &[&str]| Entry {
            path: path.into(),
            names: names.iter().map(|name| name.to_string()).collect(),
            result: "PASS".into(),
            opens: true,
        };
        let runs = vec![run("a", &["rabbitmq-mail", "seed 1", "read-uncommitted"]), run("b", &["mail", "seed 1"])];
        let best =
            |text: &str| FileDialog { text: text.into(), runs: runs.clone(), ..FileDialog::default() }.best_match();
        assert_eq!([best("mail"), best("read-unc"), best("nothing")], [Some("b".into()), Some("a".into()), None]);
    }

    #[test]
    fn reopening_a_file_moves_it_to_the_front_of_the_recent_files() {
        let mut recent = Vec::new();
        ["/a", "/b", "/a"].into_iter().for_each(|path| remember(&mut recent, Path::new(path)));
        assert_eq!(recent, [PathBuf::from("/a"), PathBuf::from("/b")]);
    }
}
