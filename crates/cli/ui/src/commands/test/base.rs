//! Provides the version of the project that `--against` names.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use runner::error::CliError;
use runner::programs::files::hash;
use runner::programs::{BaseCheckout, has_dependencies};
use tempfile::TempDir;

use super::git::{self, Checkout};
use super::sources::{Role, role_of};

/// Another version of the project.
pub struct Base {
    /// The argument, with the commit that it stands for.
    pub label: String,
    /// The working tree's root, and the base's.
    pub own_root: PathBuf,
    pub root: PathBuf,
    /// Empty if the base is a folder of the user's.
    pub checkout: Checkout,
    /// The files that are new, changed or gone in the working tree, by their absolute paths.
    pub changes: Vec<(PathBuf, Role)>,
    _temporary: Option<TempDir>,
}

impl Base {
    /// Opens the commit at which the current branch has left the one that is named, or else a folder.
    pub fn open(argument: &str) -> Result<Base, CliError> {
        let own_root = canonical(&git::root().unwrap_or_else(|| ".".into()))?;
        let named = match git::find_commit(&own_root, argument) {
            Ok(commit) => commit,
            Err(_) if Path::new(argument).is_dir() => return Base::of_folder(argument, own_root),
            Err(reason) => {
                return Err(CliError::input(format!(
                    "error: --against {argument} is no commit of this repository, and no folder: {reason}\n\
                     help: name a branch or a commit, and fetch it first if the clone is shallow"
                )));
            }
        };
        let commit = match git::merge_base(&own_root, &named) {
            Some(commit) => commit,
            None if argument.starts_with(&named) => named.clone(),
            // The later changes of the branch would count as undone, and so as better or worse.
            None => {
                return Err(CliError::input(format!(
                    "error: this clone has no common ancestor of {argument} and HEAD\n\
                     help: if the clone is shallow, run `git fetch --unshallow`; to compare with that very commit, write --against {named}"
                )));
            }
        };
        let label = if argument.starts_with(&commit) {
            commit.clone()
        } else if commit == named {
            format!("{argument} ({commit})")
        } else {
            format!("{argument} (merge base {commit})")
        };

        let temporary = tempfile::tempdir().map_err(|error| CliError::file(&std::env::temp_dir(), "write", &error))?;
        let folder = canonical(temporary.path())?;
        let root = folder.join(own_root.file_name().unwrap_or(OsStr::new("base")));
        let mut checkout = Checkout::default();
        checkout
            .add(&own_root, &commit, &root, &root.with_added_extension("index"))
            .map_err(|reason| CliError::broken(format!("error: cannot check out {argument}: {reason}")))?;
        let base =
            BaseCheckout { root: root.clone(), working_tree: own_root.clone(), shared: checkout.ignored.clone() };
        runner::worker::announce_base(&base, &root.with_added_extension("paths"))?;
        let changes = with_roles(std::mem::take(&mut checkout.changed), &own_root, &root);
        Ok(Base { label, own_root, root, checkout, changes, _temporary: Some(temporary) })
    }

    fn of_folder(argument: &str, own_root: PathBuf) -> Result<Base, CliError> {
        let root = canonical(Path::new(argument))?;
        // A shallow clone lacks the branch, and may have a folder of its name.
        if root == own_root || root.starts_with(&own_root) && git::tracks(&own_root, &root) {
            return Err(CliError::input(format!(
                "error: --against {argument} is no commit of this repository, and the folder is a part of this checkout\n\
                 help: name a branch or a commit, and fetch it first if the clone is shallow; or name another checkout"
            )));
        }
        let names: BTreeSet<PathBuf> = [&own_root, &root].into_iter().flat_map(|it| project_files(it)).collect();
        let differs = |name: &&PathBuf| hash(&own_root.join(name)) != hash(&root.join(name));
        // Either checkout may be inside the other.
        let is_outside_other = |name: &&PathBuf| {
            let nested = root.strip_prefix(&own_root).or(own_root.strip_prefix(&root));
            !nested.is_ok_and(|folder| name.starts_with(folder))
        };
        let changed = names.iter().filter(is_outside_other).filter(differs).map(|name| own_root.join(name));
        let changes = with_roles(changed.collect(), &own_root, &root);
        Ok(Base {
            label: argument.to_owned(),
            own_root,
            root,
            checkout: Checkout::default(),
            changes,
            _temporary: None,
        })
    }

    /// The base's counterpart of an absolute path. `None` outside the working tree.
    pub fn counterpart(&self, path: &Path) -> Option<PathBuf> {
        Some(self.root.join(path.strip_prefix(&self.own_root).ok()?))
    }

    /// A path of the working tree as its user knows it.
    pub fn name_of(&self, path: &Path) -> String {
        path.strip_prefix(&self.own_root).unwrap_or(path).display().to_string()
    }
}

fn with_roles(changed: Vec<PathBuf>, own_root: &Path, root: &Path) -> Vec<(PathBuf, Role)> {
    let role = |file: &Path| role_of(file.strip_prefix(own_root).unwrap_or(file), [root, own_root]);
    changed.into_iter().map(|file| (file.clone(), role(&file))).collect()
}

/// The relative paths of the files below a folder, without installed packages, hidden folders, and those that git ignores.
fn project_files(folder: &Path) -> Vec<PathBuf> {
    let entries = || folder.read_dir().into_iter().flatten().flatten().map(|entry| entry.file_name().into()).collect();
    let of_git = if folder.join(".git").exists() { git::files(folder) } else { None };
    let mut files = Vec::new();
    for name in of_git.unwrap_or_else(entries) {
        let path = folder.join(&name);
        if !path.symlink_metadata().is_ok_and(|it| it.is_dir()) {
            files.push(name);
        } else if !has_dependencies(&path) && !name.as_os_str().as_encoded_bytes().starts_with(b".") {
            files.extend(project_files(&path).into_iter().map(|inner| name.join(inner)));
        }
    }
    files
}

fn canonical(path: &Path) -> Result<PathBuf, CliError> {
    path.canonicalize().map_err(|error| CliError::file(path, "read", &error))
}
