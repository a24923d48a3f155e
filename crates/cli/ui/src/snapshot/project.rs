//! Maps scenario files to the names of their tests and to their snapshots, and back.
//!
//! | scenario | snapshot |
//! |---|---|
//! | `P/scenarios/a/b.toml` | `P/snapshots/a/b.snap` |
//! | its variant `v` | `P/snapshots/a/b@v.snap` |
//! | `P/b.toml`, below no folder `scenarios` | `P/snapshots/b.toml.snap` |

use std::path::{Path, PathBuf};

use runner::error::CliError;
use runner::programs::files::shorten;

use crate::{input, output};

const SCENARIOS: &str = "scenarios";
const SNAPSHOTS: &str = "snapshots";
/// The file in a folder of snapshots that lists the tests without one.
const VERDICT_ONLY: &str = "verdict-only.txt";

/// Lists a folder and those above it, up to the root of its git repository.
fn ancestors_in_repository(folder: &Path) -> impl Iterator<Item = &Path> {
    let root = folder.ancestors().position(|folder| folder.join(".git").exists());
    folder.ancestors().take(root.map_or(usize::MAX, |index| index + 1))
}

/// Returns the nearest folder `scenarios` in or above the current one.
pub fn default_folder() -> Option<PathBuf> {
    let current = std::env::current_dir().ok()?;
    let levels = ancestors_in_repository(&current).position(|folder| folder.join(SCENARIOS).is_dir())?;
    Some(std::iter::repeat_n("..", levels).chain([SCENARIOS]).collect())
}

/// Makes a path absolute. Links at or below a folder `scenarios` stay, so that a linked scenario belongs to the project
/// that links it.
pub fn absolute(path: &Path) -> Result<PathBuf, CliError> {
    let is_plain = |rest: &Path| rest.iter().all(|part| part != "..");
    let scenarios = path.ancestors().find(|it| it.ends_with(SCENARIOS) && path.strip_prefix(it).is_ok_and(is_plain));
    let resolved = match scenarios.or((!path.is_dir()).then_some(path)).and_then(Path::parent) {
        Some(parent) => parent,
        None => path,
    };
    let rest = path.strip_prefix(resolved).expect("an ancestor is a prefix");
    let canonical = Path::new(".").join(resolved).canonicalize();
    Ok(canonical.map_err(|error| CliError::file(path, "read", &error))?.join(rest).components().collect())
}

/// A folder with scenarios and their snapshots.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Project(PathBuf);

impl Project {
    /// Returns the folder of snapshots: `given`, or the project's own.
    pub fn snapshots(&self, given: Option<&Path>) -> PathBuf {
        given.map_or_else(|| self.0.join(SNAPSHOTS), Path::to_owned)
    }

    /// Lists the files that are named like a snapshot, each with the scenario that it would belong to.
    pub fn stored(&self, given: Option<&Path>) -> Vec<(PathBuf, PathBuf)> {
        let root = self.snapshots(given);
        let mut stored = Vec::new();
        for file in walkdir::WalkDir::new(&root).into_iter().flatten().filter(|entry| !entry.file_type().is_dir()) {
            if let Some(scenario) = file.path().strip_prefix(&root).ok().and_then(|path| self.scenario_of(path)) {
                stored.push((file.into_path(), scenario));
            }
        }
        stored
    }

    fn scenario_of(&self, snapshot: &Path) -> Option<PathBuf> {
        let stem = snapshot.to_str()?.strip_suffix(".snap")?.split('@').next()?;
        let stem = stem.replace("%40", "@").replace("%25", "%");
        Some(match stem.to_ascii_lowercase().ends_with(".toml") {
            true => self.0.join(stem),
            false => self.0.join(SCENARIOS).join(stem + ".toml"),
        })
    }
}

/// A scenario file and its project.
pub struct Subject {
    pub project: Project,
    /// The result of [`absolute`].
    pub file: PathBuf,
    /// The path below `scenarios/` without `.toml`, or else the file's name.
    stem: String,
    is_below_scenarios: bool,
}

impl Subject {
    pub fn of(path: &Path) -> Result<Subject, CliError> {
        let file = absolute(path)?;
        let folder = output::folder_of(&file);
        // The root of a repository may itself be named `scenarios`, and snapshots must stay inside it.
        let scenarios = ancestors_in_repository(folder).find(|it| it.ends_with(SCENARIOS) && !it.join(".git").exists());
        let relative = file.strip_prefix(scenarios.unwrap_or(folder)).expect("an ancestor is a prefix");
        let Some(relative) = relative.to_str() else {
            return Err(CliError::input(format!("error: the name of {} is not UTF-8; rename it", path.display())));
        };
        let stem = relative.strip_suffix(".toml").filter(|_| scenarios.is_some()).unwrap_or(relative).to_owned();
        let project = Project(scenarios.map_or(folder, output::folder_of).to_owned());
        Ok(Subject { project, stem, is_below_scenarios: scenarios.is_some(), file: file.clone() })
    }

    /// Returns the name of a test, such as `hazards/slow-poll` or `checkout/written`.
    pub fn name(&self, variant: Option<&str>) -> String {
        let scenario = if self.is_below_scenarios { self.stem.clone() } else { shorten(&self.file) };
        variant.map_or_else(|| scenario.clone(), |variant| format!("{scenario}/{variant}"))
    }

    /// Returns the path of a test's snapshot, below `folder` if one is given.
    pub fn snapshot(&self, folder: Option<&Path>, variant: Option<&str>) -> PathBuf {
        let stem = self.stem.replace('%', "%25").replace('@', "%40");
        let variant = variant.map(|variant| format!("@{variant}")).unwrap_or_default();
        self.project.snapshots(folder).join(format!("{stem}{variant}.snap"))
    }
}

/// The tests, scenarios and folders of a project that have no snapshot.
pub struct VerdictOnly(Vec<String>);

impl VerdictOnly {
    /// Reads the list in a folder of snapshots: a name on each line, and comments after `#`.
    pub fn read(snapshots: &Path) -> Result<VerdictOnly, CliError> {
        let path = snapshots.join(VERDICT_ONLY);
        let text = if path.exists() { input::text(&path)? } else { String::new() };
        let names = text.lines().filter_map(|line| line.split('#').next()).map(|it| it.trim().trim_end_matches('/'));
        Ok(VerdictOnly(names.filter(|name| !name.is_empty()).map(str::to_owned).collect()))
    }

    /// Whether the list names this test. A file outside `scenarios/` is named without its folder.
    pub fn contains(&self, subject: &Subject, variant: Option<&str>) -> bool {
        let test = Path::new(&subject.stem).join(variant.unwrap_or_default());
        self.0.iter().any(|name| test.starts_with(name))
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn similar_names_get_different_snapshots_that_lead_back_to_their_scenarios() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap();
        fs::create_dir_all(root.join("scenarios/a")).unwrap();
        for (file, variant, expected) in [
            ("scenarios/a.toml", None, "a.snap"),
            ("scenarios/a.toml", Some("b"), "a@b.snap"),
            ("scenarios/a/b.toml", None, "a/b.snap"),
            ("scenarios/a/../a@b.toml", None, "a%40b.snap"),
            ("scenarios/a%40b.toml", None, "a%2540b.snap"),
            ("scenarios/../a.toml", Some("b"), "a.toml@b.snap"),
        ] {
            let subject = Subject::of(&root.join(file)).unwrap();
            assert_eq!(subject.snapshot(None, variant), root.join(SNAPSHOTS).join(expected));
            assert_eq!(subject.project.scenario_of(Path::new(expected)), Some(subject.file));
        }
    }
}
