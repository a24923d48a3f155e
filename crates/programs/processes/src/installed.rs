//! Decides which of the paths that programs have used outside their project are a part of the program.

// Programs use real files, outside the simulation.
#![allow(clippy::disallowed_methods)]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use tracer::Access;

/// The paths of runtimes and libraries that the programs of a run have used.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct InstalledPaths {
    used: BTreeSet<(PathBuf, Access)>,
    /// The paths that programs have created, changed or removed.
    changed: BTreeSet<PathBuf>,
}

impl InstalledPaths {
    /// Notes that a program has read, listed or looked up a canonical path.
    pub fn add(&mut self, path: PathBuf, access: Access) {
        self.used.insert((path, access));
    }

    /// Notes that a program has changed a canonical path.
    pub fn add_change(&mut self, path: &Path) {
        self.changed.insert(path.to_owned());
    }

    /// The paths whose change would change the program, each with whether it was listed.
    ///
    /// A folder into which a program writes holds its output, such as logs, and changes whenever the user runs that program. So only the files
    /// that were read count there, and the names that were looked for in vain.
    pub fn of_program(&self) -> impl Iterator<Item = (&Path, bool)> {
        let outputs: BTreeSet<&Path> = self.changed.iter().filter_map(|path| path.parent()).collect();
        let counts = move |(path, access): &&(PathBuf, Access)| match access {
            Access::Content => true,
            _ if self.changed.contains(path) => false,
            Access::Listing => !outputs.contains(path.as_path()),
            _ => {
                let is_among_outputs = path.parent().is_some_and(|parent| outputs.contains(parent));
                !is_among_outputs || !path.symlink_metadata().is_ok_and(|status| status.is_file())
            }
        };
        self.used.iter().filter(counts).map(|(path, access)| (path.as_path(), *access == Access::Listing))
    }
}
