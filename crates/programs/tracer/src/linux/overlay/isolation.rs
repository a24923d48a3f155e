//! Shares folders with the host, protects the files that cannot be copied, and covers the host's files with volumes.

use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use serde::Serialize;

use super::Overlay;
use super::tree::{Kind, Tree, is_virtual};
use crate::linux::machine::DESCRIPTOR_FOLDERS;

/// The devices that store nothing.
const STATELESS: [&str; 7] =
    ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/ptmx", "/dev/pts"];

#[derive(Clone, Serialize)]
pub(super) struct Volume {
    target: PathBuf,
    /// The canonical path to which the target leads. Without one, the target is a folder that begins empty.
    source: Option<PathBuf>,
}

impl Overlay {
    /// Lets programs change the host's files in the folders with these canonical paths. The working directory and the folders of
    /// [`Overlay::keep_private`] stay private inside them.
    ///
    /// # Errors
    /// If the storage folder cannot be written.
    pub fn share(&self, shared: &[PathBuf]) -> io::Result<()> {
        let mut tree = self.current_tree();
        tree.shared = shared.to_vec();
        tree.directories.clear();
        shared.iter().try_for_each(|folder| tree.mirror_parents(folder))
    }

    /// Hides the host's files at `target`, which becomes a link to `source` or an empty folder. Relative paths start at
    /// the working directory. A volume inside another must be added after it.
    ///
    /// # Errors
    /// If `source` does not exist, or `target` is not private or would hide the working directory.
    pub fn add_volume(&self, target: &Path, source: Option<&Path>) -> io::Result<()> {
        let mut tree = self.current_tree();
        let source = source.map(|source| tree.dir.join(source).canonicalize()).transpose()?;
        let volume = Volume { target: tree.dir.join(target), source };
        tree.create_volume(&volume).map(|()| tree.volumes.push(volume))
    }
}

pub(super) fn refuse<T>(reason: &str) -> io::Result<T> {
    Err(io::Error::new(io::ErrorKind::InvalidInput, reason))
}

/// Whether a change to this canonical path would reach a device or the kernel's state.
fn changes_machine(path: &Path, is_open: bool) -> bool {
    // A resolved path ends among the descriptors only for a pipe or a file without a name.
    let is_harmless = DESCRIPTOR_FOLDERS.iter().any(|it| path.starts_with(it))
        || is_open && STATELESS.iter().any(|it| path.starts_with(it));
    is_virtual(path) && !is_harmless
}

impl Tree {
    /// Whether programs must not change this canonical path, or with `is_open` open it for writing.
    pub fn is_protected(&self, path: &Path, is_open: bool) -> bool {
        self.storage.is_some() && changes_machine(path, is_open)
    }

    pub(super) fn create_volume(&mut self, Volume { target, source }: &Volume) -> io::Result<()> {
        // The mirrors that lead to the working directory stay visible in an empty volume above it.
        self.find(&self.dir.clone())?;
        let path = match (source, target.parent().zip(target.file_name())) {
            (None, _) => self.create_folders(target)?,
            (Some(_), Some((parent, name))) => self.create_folders(parent)?.join(name),
            (Some(_), None) => return refuse("it has no name"),
        };
        let holds = |other: &PathBuf| other.starts_with(&path);
        match source {
            Some(source) if *source == path => {}
            _ if !self.is_private(&path) => return refuse("it is not in a private folder"),
            None if path == self.dir => return refuse("it is the working folder"),
            None => _ = self.mirrors.remove(&path),
            Some(source) if self.shared.iter().chain([&self.dir, source]).any(holds) => {
                return refuse("it would hide its source, the working folder or a shared folder");
            }
            Some(source) => {
                let stored = self.stored(&path);
                if stored.symlink_metadata().is_ok() {
                    fs::remove_dir_all(&stored)?;
                }
                self.take_mirrors(&path);
                symlink(self.shown(source), stored)?;
            }
        }
        Ok(())
    }

    /// Creates a folder with its missing parents in the storage folder, and returns its canonical path.
    pub(super) fn create_folders(&mut self, path: &Path) -> io::Result<PathBuf> {
        path.iter().skip(1).try_fold(PathBuf::from("/"), |parent, name| {
            let entry = self.follow(&parent.join(name))?;
            match entry.kind {
                Kind::Directory => {}
                _ if self.is_private(&entry.path) => fs::create_dir(self.stored(&entry.path))?,
                _ => return refuse("it is not in a private folder"),
            }
            Ok(entry.path)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_stateless_devices_can_be_opened_for_writing_and_none_can_be_changed() {
        let results = |path: &str| [true, false].map(|is_open| changes_machine(Path::new(path), is_open));
        assert_eq!(["/dev/sda", "/dev/new", "/proc/sys/vm/swappiness", "/sys/a"].map(results), [[true; 2]; 4]);
        assert_eq!(["/dev/shm/a", "/proc/self/fd/1", "/devices"].map(results), [[false; 2]; 3]);
        assert_eq!(results("/dev/null"), [false, true]);
    }
}
