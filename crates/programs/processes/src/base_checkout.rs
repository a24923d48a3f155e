//! Tells a worker process about the checkout of `odradek test --against`, so that the programs in it read none of the working tree's sources.

// Programs use real files, outside the simulation.
#![allow(clippy::disallowed_methods)]

use std::io;
use std::path::{Path, PathBuf};

/// A checkout of another commit, which shares the working tree's installed packages. All paths are canonical.
pub struct BaseCheckout {
    /// The root of the checkout.
    pub root: PathBuf,
    /// The root of the working tree.
    pub working_tree: PathBuf,
    /// The working tree's files and folders that git ignores.
    pub shared: Vec<PathBuf>,
}

impl BaseCheckout {
    /// The variable of a worker that names the file which [`BaseCheckout::write`] has written. The list may be too long for a variable.
    pub const VARIABLE: &str = "ODRADEK_BASE_CHECKOUT";

    /// Writes the paths, each ended by a null character.
    pub fn write(&self, file: &Path) -> io::Result<()> {
        let paths = [&self.root, &self.working_tree].into_iter().chain(&self.shared);
        std::fs::write(file, String::from_iter(paths.map(|path| format!("{}\0", path.display()))))
    }

    /// The checkout that has a program's folder, if this process was told of one.
    pub(crate) fn of_folder(folder: &Path) -> io::Result<Option<BaseCheckout>> {
        let Some(file) = std::env::var_os(BaseCheckout::VARIABLE) else { return Ok(None) };
        let text = std::fs::read_to_string(file)?;
        let mut paths = text.split_terminator('\0').map(PathBuf::from);
        let (Some(root), Some(working_tree)) = (paths.next(), paths.next()) else {
            return Err(io::Error::other(format!("{} names no description of a checkout", BaseCheckout::VARIABLE)));
        };
        Ok(folder.starts_with(&root).then(|| BaseCheckout { root, working_tree, shared: paths.collect() }))
    }
}
