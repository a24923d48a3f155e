//! Gives the working directory and its parents paths that are the same in every checkout of a project.

use std::path::{Path, PathBuf};

use serde::Serialize;

use super::redirection::Redirection;
use super::{Overlay, rebase};
use crate::{NESTED_WORKING_DIRECTORY, WORKING_DIRECTORY};

#[derive(Serialize)]
pub struct Aliases {
    /// The path that `getcwd` returns for the working directory.
    pub shown_dir: &'static str,
    /// Each name that leads to another folder, as a canonical path, with that folder.
    targets: Vec<(PathBuf, PathBuf)>,
    pub(super) redirection: Option<Redirection>,
}

impl Aliases {
    pub fn new(dir: &Path) -> Aliases {
        Aliases {
            shown_dir: WORKING_DIRECTORY,
            targets: vec![(WORKING_DIRECTORY.into(), dir.to_owned())],
            redirection: None,
        }
    }

    /// The folder to which a path leads if its last name is an alias.
    pub fn target(&self, path: &Path) -> Option<&PathBuf> {
        self.targets.iter().find(|(alias, _)| alias.as_os_str() == path.as_os_str()).map(|(_, target)| target)
    }

    /// Replaces an alias of the working directory at the start of a path by `dir`.
    pub fn in_dir(&self, path: &Path, dir: &Path) -> Option<PathBuf> {
        rebase(path, WORKING_DIRECTORY, dir).or_else(|| rebase(path, self.shown_dir, dir))
    }
}

/// Whether a path starts with the alias of one of the working directory's parents.
pub fn starts_at_parent(path: &Path) -> bool {
    path.iter().take(2).eq(Path::new(NESTED_WORKING_DIRECTORY).iter().take(2))
}

impl Overlay {
    /// Shows the working directory as [`NESTED_WORKING_DIRECTORY`], so that a program can compute the paths of the
    /// folders beside it. [`WORKING_DIRECTORY`] still leads to it.
    pub fn show_parents(&self) {
        if self.tree().aliases.shown_dir == NESTED_WORKING_DIRECTORY {
            return;
        }
        let tree = &mut *self.current_tree();
        let names: Vec<_> = Path::new(NESTED_WORKING_DIRECTORY).iter().skip(1).collect();
        let mut parent = Path::new("/");
        for (name, distance) in names.iter().zip((0..names.len()).rev()) {
            let target = tree.dir.ancestors().nth(distance).unwrap_or(Path::new("/"));
            tree.aliases.targets.push((parent.join(name), target.to_owned()));
            parent = target;
        }
        tree.aliases.shown_dir = NESTED_WORKING_DIRECTORY;
    }
}
