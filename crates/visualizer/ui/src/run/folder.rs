//! Chooses the folders of the runs that the app starts, apart from those that the user makes with `odradek run`.

use std::fs;
use std::path::{Path, PathBuf};

use super::Job;
use super::catalogue::short_name;

/// The output directory of `odradek run`.
pub(crate) const RUNS_DIR: &str = "runs";

/// `runs/` of the current folder, or a folder in the user's cache if that one cannot be written.
pub(crate) fn writable_runs_dir() -> PathBuf {
    let local = Path::new(RUNS_DIR);
    match cache_dir().filter(|_| !is_writable(local)) {
        Some(cache) => cache.join("odradek").join(RUNS_DIR),
        None => local.to_owned(),
    }
}

/// Creates the folder if it is missing, and tries to write into it. Permission bits do not reveal a read-only mount.
fn is_writable(folder: &Path) -> bool {
    let probe = folder.join(format!(".probe-{}", std::process::id()));
    fs::create_dir_all(&probe).and_then(|()| fs::remove_dir(&probe)).is_ok()
}

fn cache_dir() -> Option<PathBuf> {
    let variable = |name| std::env::var_os(name).map(PathBuf::from).filter(|path| path.is_absolute());
    let below_home = if cfg!(target_os = "macos") { "Library/Caches" } else { ".cache" };
    variable("XDG_CACHE_HOME").or(variable("LOCALAPPDATA")).or_else(|| Some(variable("HOME")?.join(below_home)))
}

/// The first unused folder for a fork: `ROOT/SCENARIO/fork-N/SEED`.
pub(super) fn free_fork_folder(root: &Path, scenario: &Path, seed: &Path) -> PathBuf {
    let mut folders = (1..).map(|n| root.join(scenario).join(format!("fork-{n}")));
    folders.find(|folder| !folder.exists()).unwrap_or_default().join(seed)
}

/// Whether a trace is in the folder of a fork.
pub(crate) fn is_of_fork(trace: &Path) -> bool {
    let folder = trace.ancestors().nth(2).and_then(|folder| folder.file_name()?.to_str());
    folder.is_some_and(|name| name.starts_with("fork-"))
}

impl Job {
    /// Makes a run, sweep or fork write below `root`, and returns its folder. Other jobs stay as they are.
    pub(crate) fn write_below(&mut self, root: impl FnOnce() -> PathBuf) -> Option<PathBuf> {
        let folder = match (&self.wish, &self.out) {
            (Some(options), _) => {
                // No scenario has `@` in its name, so `odradek run` never writes here by default.
                let is_separator = |c: char| !c.is_alphanumeric() && !"-_".contains(c);
                let name = short_name(options.scenario.trim()).replace(is_separator, "-");
                let scenario = root().join(format!("{}@app", name.trim_start_matches('-')));
                let last = if self.sweep.is_some() { "sweep" } else { options.seeds.trim() };
                scenario.join(options.variant.trim().replace(is_separator, "-")).join(last)
            }
            (None, Some(fork)) => {
                let below = fork.strip_prefix(RUNS_DIR).ok()?;
                let folder = free_fork_folder(&root(), below.iter().next()?.as_ref(), below.file_name()?.as_ref());
                self.out = Some(folder.clone());
                folder
            }
            (None, None) => return None,
        };
        let without_out = self.arguments.iter().position(|argument| argument == "--out");
        self.arguments.truncate(without_out.unwrap_or(self.arguments.len()));
        self.arguments.extend(["--out".to_owned(), folder.display().to_string()]);
        Some(folder)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::RunOptions;

    #[test]
    fn a_run_of_the_app_does_not_replace_one_of_the_command_line() {
        let folder = |scenario: &str, variant: &str, seeds: &str| {
            let (scenario, variant, seeds) = (scenario.into(), variant.into(), seeds.into());
            let mut job = RunOptions { scenario, variant, seeds, ..RunOptions::default() }.job().unwrap();
            let folder = job.write_below(|| "cache".into()).unwrap();
            assert!(job.arguments.ends_with(&["--out".to_owned(), folder.display().to_string()]));
            folder
        };
        assert_eq!(folder("mail", "", "1"), Path::new("cache/mail@app/1"));
        assert_eq!(folder("scenarios/rabbitmq/mail.toml", "a", "7"), Path::new("cache/rabbitmq-mail@app/a/7"));
        assert_eq!(folder("../own.toml", "", "0..5"), Path::new("cache/own@app/sweep"));
    }

    #[test]
    fn a_folder_below_a_file_is_not_writable() {
        assert!(!is_writable(&Path::new(env!("CARGO_MANIFEST_DIR")).join("Cargo.toml/runs")));
    }
}
