//! Gives a program private versions of folders, which are copied on first change.
//!
//! A file has up to three paths. The *canonical* path has no links, and is the one that the file has without an
//! overlay. The *real* path is passed to the kernel: the original's, or one in the storage folder. The *shown* path is
//! the canonical one with a fixed alias in place of the working directory.

mod accesses;
mod aliases;
mod copy;
mod image;
mod isolation;
mod mount;
mod power;
mod resolve;
mod tree;

use std::cell::{RefCell, RefMut};
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

pub use self::aliases::starts_at_parent;
pub use self::copy::Content;
pub use self::mount::Mount;
pub use self::resolve::{LastLink, reversed_names};
pub use self::tree::{Entry, Kind, Listed, Tree};

/// The files of one machine. In its private folders, programs read the originals and change only copies. Clones share
/// their state, so that the changes outlive a program.
#[derive(Clone)]
pub struct Overlay(Rc<RefCell<Tree>>);

impl Overlay {
    /// Creates an overlay in which the working directory `dir` is private. The copies are kept in the new folder
    /// `storage`, which the caller removes. An original does not exist for programs if `is_left_out` returns true for
    /// its path and for whether it is a folder.
    ///
    /// # Errors
    /// If `dir` is not a folder, or `storage` cannot be created.
    pub fn new(dir: &Path, storage: &Path, is_left_out: impl Fn(&Path, bool) -> bool + 'static) -> io::Result<Overlay> {
        std::fs::read_dir(dir)?;
        std::fs::create_dir(storage)?;
        let mut tree = Tree::new(dir.canonicalize()?, Some(storage.canonicalize()?), Box::new(is_left_out));
        tree.make_private(dir)?;
        Ok(Overlay(Rc::new(RefCell::new(tree))))
    }

    /// Creates an overlay without private folders.
    pub(super) fn transparent(dir: &Path) -> io::Result<Overlay> {
        Ok(Overlay(Rc::new(RefCell::new(Tree::new(dir.canonicalize()?, None, Box::new(|_, _| false))))))
    }

    /// Makes a folder private, which need not exist.
    ///
    /// # Errors
    /// If the storage folder cannot be written.
    pub fn make_private(&self, folder: &Path) -> io::Result<()> {
        self.tree().make_private(folder)
    }

    /// Omits the originals from listings of a private folder, which other processes change at any time. Programs still
    /// find them by name.
    pub fn omit_from_listings(&self, folder: &Path) {
        self.tree().unlisted.extend(folder.canonicalize());
    }

    /// Whether a change to this canonical path reaches only a copy.
    pub fn is_private(&self, path: &Path) -> bool {
        self.tree().is_private(path)
    }

    /// Whether the content of this original file has been copied.
    pub fn has_copied(&self, original: &Path) -> bool {
        self.tree().copied.contains(original)
    }

    /// Returns the real path of the private working directory.
    ///
    /// # Errors
    /// If the storage folder cannot be written.
    pub fn working_directory(&self) -> io::Result<PathBuf> {
        let mut tree = self.tree();
        let dir = tree.dir.clone();
        tree.find(&dir).map(|entry| entry.real)
    }

    /// Returns the real inode numbers of the files and folders whose content programs have changed since the last call.
    /// Writes to mapped memory are not included.
    pub fn take_modified(&self) -> Vec<u64> {
        std::mem::take(&mut self.tree().disk.modified).into_iter().collect()
    }

    pub(super) fn tree(&self) -> RefMut<'_, Tree> {
        self.0.borrow_mut()
    }
}

/// An error that a program's call returns.
pub fn errno<T>(number: i32) -> io::Result<T> {
    Err(io::Error::from_raw_os_error(number))
}

/// Replaces the folder `from` at the start of `path` by `to`. Returns `None` if the path is elsewhere.
fn rebase(path: &Path, from: impl AsRef<Path>, to: impl AsRef<Path>) -> Option<PathBuf> {
    let rest = path.strip_prefix(from).ok()?;
    // Joining an empty path would append a slash.
    Some(if rest == "" { to.as_ref().to_owned() } else { to.as_ref().join(rest) })
}
