//! Expands the folders among a command's arguments to the scenario files below them.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use runner::directory::VERDICT;
use runner::error::CliError;
use runner::files::input;

use super::{embedded, source};

/// The names of other tools' files, in lower case and without `.toml`.
const TOOL_FILES: [&str; 12] = [
    "book",
    "bunfig",
    "cargo",
    "clippy",
    "deny",
    "libs.versions",
    "poetry",
    "pyproject",
    "ruff",
    "rust-toolchain",
    "rustfmt",
    "uv",
];
/// A file with one of these top-level keys is a scenario, however broken the rest is.
const SCENARIO_KEYS: [&str; 7] = ["schema", "intent", "cluster", "phases", "fault", "chaos", "expect"];
/// A folder with one of these files is generated: a build cache, a virtual environment of Python, or a run directory.
const GENERATED_MARKERS: [&str; 3] = ["CACHEDIR.TAG", "pyvenv.cfg", VERDICT];

/// Replaces each folder in `paths` by the scenario files below it, sorted by path. Files, scenario names and `-` stay
/// as they are, in their order. A folder adds no file that is in the list already.
///
/// # Errors
/// If a folder cannot be listed, or has no scenario.
pub fn scenario_files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, CliError> {
    let identity = |file: &Path| file.canonicalize().unwrap_or_else(|_| file.to_owned());
    let named = paths.iter().filter(|path| !is_folder(path)).filter_map(|path| source::on_disk(path));
    let mut listed: BTreeSet<PathBuf> = named.map(|file| identity(&file)).collect();
    let mut files = Vec::new();
    for path in paths {
        if !is_folder(path) {
            files.push(path.clone());
            continue;
        }
        let found = scenarios_below(path)?;
        if found.is_empty() {
            return Err(CliError::input(format!(
                "error: no scenario found in {}\nhelp: `odradek new NAME` writes scenarios/NAME.toml",
                path.display()
            )));
        }
        files.extend(found.into_iter().filter(|file| listed.insert(identity(file))));
    }
    Ok(files)
}

/// Whether an argument means a folder. A scenario's name wins: `mail` is a scenario, and `mail/` is a folder.
pub fn is_folder(path: &Path) -> bool {
    path.is_dir()
        && !source::is_standard_input(path)
        && source::on_disk(path).is_none()
        && embedded::scenario(&path.to_string_lossy()).is_none()
}

/// Lists the scenario files below a folder, sorted by path. The list may be empty.
pub fn scenarios_below(root: &Path) -> Result<Vec<PathBuf>, CliError> {
    let (mut files, mut visited) = (Vec::new(), BTreeSet::new());
    // Linked folders come last, so that a file is listed under its own path if that is below the root too.
    let (mut folders, mut links) = (vec![root.to_owned()], BTreeSet::new());
    while let Some(folder) = folders.pop().or_else(|| links.pop_first()) {
        let list_error = |error| CliError::file(&folder, "list", &error);
        if !visited.insert(folder.canonicalize().map_err(list_error)?) {
            continue;
        }
        for entry in fs::read_dir(&folder).map_err(list_error)? {
            let path = entry.map_err(list_error)?.path();
            if path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b".")) {
                continue;
            }
            if !path.is_dir() {
                files.extend(path.extension().is_some_and(|it| it.eq_ignore_ascii_case("toml")).then_some(path));
            } else if is_generated(&path) {
                continue;
            } else if !path.is_symlink() {
                folders.push(path);
            } else if !leads_above(&path, root) {
                links.insert(path);
            }
        }
    }
    files.sort();
    files.retain(|file| is_scenario(file));
    Ok(files)
}

fn is_generated(folder: &Path) -> bool {
    folder.ends_with("node_modules") || GENERATED_MARKERS.iter().any(|marker| folder.join(marker).is_file())
}

/// Whether a link leads to a folder that contains `root`.
fn leads_above(link: &Path, root: &Path) -> bool {
    matches!((link.canonicalize(), root.canonicalize()), (Ok(target), Ok(root)) if root.starts_with(&target))
}

/// Whether a TOML file may be a scenario. In doubt it is one, so that loading it reports what is wrong.
fn is_scenario(path: &Path) -> bool {
    let text = input::peek(path, input::TEXT_LIMIT).and_then(|bytes| encoding::decode(&bytes).ok());
    let table = text.and_then(|text| text.parse::<toml::Table>().ok());
    if table.as_ref().is_some_and(|table| SCENARIO_KEYS.iter().any(|key| table.contains_key(*key))) {
        return true;
    }
    let stem = path.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
    if TOOL_FILES.contains(&stem.as_str()) && table.is_some() {
        return false;
    }
    if table.is_none_or(|table| table.is_empty()) {
        return true;
    }
    let path = path.display().to_string();
    errln!("note: {} is skipped: a scenario has the keys `schema` and `intent`", state::one_line(&path));
    false
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    fn folder_with(files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = folder.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        folder
    }

    fn names(root: &Path) -> Vec<String> {
        let files = scenario_files(&[root.to_owned()]).unwrap();
        files.iter().map(|file| file.strip_prefix(root).unwrap().display().to_string()).collect()
    }

    #[test]
    fn a_folder_gives_its_scenarios_and_broken_files_but_no_files_of_other_tools() {
        let scenario = "schema = 1";
        let folder = folder_with(&[
            ("b.TOML", scenario),
            ("a/deep.toml", scenario),
            ("broken.toml", "name = "),
            ("empty.toml", ""),
            ("no-schema.toml", "[cluster]"),
            ("cargo.toml", scenario),
            ("service/Cargo.toml", "[package]"),
            ("service/settings.toml", "port = 1"),
            ("service/target/CACHEDIR.TAG", ""),
            ("service/target/x.toml", scenario),
            (".hidden/x.toml", scenario),
            ("runs/1/verdict.json", ""),
            ("runs/1/plan.toml", scenario),
        ]);
        let expected = ["a/deep.toml", "b.TOML", "broken.toml", "cargo.toml", "empty.toml", "no-schema.toml"];
        assert_eq!(names(folder.path()), expected);
    }

    #[test]
    fn links_are_followed_once_and_a_dangling_one_is_listed() {
        let folder = folder_with(&[("in/z/a.toml", "schema = 1"), ("out/b.toml", "schema = 1"), ("c.toml", "")]);
        let root = folder.path().join("in");
        for (target, link) in [("..", "up"), ("z", "alias"), ("../out", "shared"), ("gone", "d.toml"), (".", "z/loop")]
        {
            symlink(target, root.join(link)).unwrap();
        }
        assert_eq!(names(&root), ["d.toml", "shared/b.toml", "z/a.toml"]);
    }

    #[test]
    fn a_folder_without_a_scenario_is_bad_input() {
        let folder = folder_with(&[("pyproject.toml", "[project]")]);
        let error = scenario_files(&["mail".into(), folder.path().to_owned()]).unwrap_err();
        assert!(error.status() == runner::Status::BadInput && error.to_string().contains("no scenario found"));
    }
}
