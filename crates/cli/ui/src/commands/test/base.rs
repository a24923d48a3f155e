//! Provides the version of the project that `--against` names.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use runner::error::CliError;
use runner::programs::BaseCheckout;
use tempfile::TempDir;

use super::git::{self, Checkout};

/// Another version of the project.
pub struct Base {
    /// The argument, with the commit that it stands for.
    pub label: String,
    /// The working tree's root, and the base's.
    pub own_root: PathBuf,
    pub root: PathBuf,
    /// Empty if the base is a folder of the user's.
    pub checkout: Checkout,
    _temporary: Option<TempDir>,
}

impl Base {
    /// Opens the commit at which the current branch has left the one that is named, or else a folder.
    pub fn open(argument: &str) -> Result<Base, CliError> {
        let own_root = canonical(&git::root().unwrap_or_else(|| ".".into()))?;
        let named = match git::find_commit(&own_root, argument) {
            Ok(commit) => commit,
            Err(_) if Path::new(argument).is_dir() => {
                let (label, root) = (argument.to_owned(), canonical(Path::new(argument))?);
                return Ok(Base { label, own_root, root, checkout: Checkout::default(), _temporary: None });
            }
            Err(reason) => {
                return Err(CliError::input(format!(
                    "error: --against {argument} is no commit of this repository, and no folder: {reason}\n\
                     help: name a branch or a commit, and fetch it first if the clone is shallow"
                )));
            }
        };
        let commit = git::merge_base(&own_root, &named).unwrap_or_else(|| {
            errln!(
                "warning: this clone has no common ancestor of {argument} and HEAD, so the later changes of {argument} count as undone\n\
                 help: if the clone is shallow, run `git fetch --unshallow`"
            );
            named.clone()
        });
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
        Ok(Base { label, own_root, root, checkout, _temporary: Some(temporary) })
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

fn canonical(path: &Path) -> Result<PathBuf, CliError> {
    path.canonicalize().map_err(|error| CliError::file(path, "read", &error))
}
