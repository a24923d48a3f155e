//! Applies a power loss or the replacement of the disk to the copies.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::rc::Rc;

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::Overlay;
use super::copy::preserving_parent;
use super::tree::Tree;
use crate::linux::clock::UPTIME_NS;
use crate::linux::disk::{Change, Mapping, Number, Retained, Rollback};
use crate::{Device, Keep, Losses};

/// The folder whose files are in memory, and not on the disk.
pub(super) const SHARED_MEMORY: &str = "/dev/shm";
/// The folder for files that programs no longer see. `/proc` is never private, so no path leads to its copy.
const HIDDEN: &str = "/proc";

impl Overlay {
    /// Sets the device that decides the time of syncs and the errors of changes. By default a sync takes 0.5 ms.
    pub fn set_device(&self, device: Rc<dyn Device>) {
        self.tree().disk.device = device;
    }

    /// The canonical paths of the files on the disk that were mapped shared and writable since the last power loss, in
    /// order. Writes to memory are invisible, so [`Overlay::lose_power`] keeps all their data.
    pub fn mapped_files(&self) -> Vec<PathBuf> {
        let (tree, mut paths) = (self.current_tree(), Vec::new());
        let collect = tree.visit_files(&tree.stored(Path::new("/")), &mut |real, number| {
            let path = tree.strip_storage(real).filter(|_| tree.disk.mapping(number) == Mapping::Writable);
            paths.extend(path.filter(|path| !tree.is_in_memory(path)));
            Ok(())
        });
        collect.expect("only the visitor can fail");
        paths.sort();
        paths
    }

    /// Undoes the changes that are not durable at the monotonic time `now_ns`, and empties `/dev/shm`. The program that
    /// made them must not run again.
    ///
    /// # Errors
    /// If the storage folder cannot be changed.
    pub fn lose_power(&self, now_ns: u64, keep: Keep) -> io::Result<Losses> {
        let mut random = ChaCha8Rng::seed_from_u64(if let Keep::Random(seed) = keep { seed } else { 0 });
        let mut survivors = |count: u64| match keep {
            Keep::None => 0,
            Keep::All => count,
            Keep::Random(_) => random.random_range(0..=count),
        };
        let (mut tree, mut losses) = (self.current_tree(), Losses::default());
        tree.disk.advance(now_ns as i64 + UPTIME_NS);
        let dirty = tree.disk.take_dirty().into_iter();
        let rollbacks: BTreeMap<Number, Rollback> =
            dirty.map(|(number, dirty)| (number, dirty.lose_power(&mut survivors, &mut losses))).collect();
        let uncommitted = tree.disk.journal.uncommitted();
        let drawn = tree.disk.journal.position() - uncommitted + survivors(uncommitted);
        let position = rollbacks.values().map(|rollback| rollback.journal_position).fold(drawn, u64::max);
        while let Some(change) = tree.disk.journal.pop_after(position) {
            tree.undo(change)?;
            losses.entries_lost += 1;
        }
        tree.disk.commit();
        tree.visit_files(&tree.stored(Path::new("/")), &mut |real, number| {
            rollbacks.get(&number).map_or(Ok(()), |rollback| rollback.apply(real))
        })?;
        tree.empty_shared_memory().map(|()| losses)
    }

    /// Discards all changes, so that programs see the originals and the imported images again.
    ///
    /// # Errors
    /// If the storage folder cannot be changed, or an image cannot be copied.
    pub fn replace_disk(&self) -> io::Result<()> {
        let mut tree = self.current_tree();
        tree.disk.sync_all();
        tree.stored_entries(Path::new("/"))?.iter().try_for_each(|path| tree.hide(path))?;
        tree.forget_changes()?;
        tree.images.clone().iter().try_for_each(|(image, path)| tree.import(image, path))
    }
}

impl Tree {
    /// Whether a canonical path is in memory, so that syncs and faults of the disk do not concern it.
    pub fn is_in_memory(&self, path: &Path) -> bool {
        path.starts_with(SHARED_MEMORY) && !path.starts_with(&self.dir)
    }

    /// The canonical paths of the copies in a folder, in order.
    pub(super) fn stored_entries(&self, folder: &Path) -> io::Result<BTreeSet<PathBuf>> {
        let paths = fs::read_dir(self.stored(folder))?.map(|entry| Ok(folder.join(entry?.file_name())));
        paths.filter(|path| !matches!(path, Ok(path) if path == HIDDEN)).collect()
    }

    /// Returns an unused real path that programs do not see.
    fn hidden_path(&mut self) -> io::Result<PathBuf> {
        let folder = self.stored(Path::new(HIDDEN));
        if self.hidden_files == 0 {
            fs::create_dir(&folder)?;
        }
        self.hidden_files += 1;
        Ok(folder.join(self.hidden_files.to_string()))
    }

    /// Keeps a file that is about to lose a name. Returns `None` if the file system refuses the link.
    pub fn retain(&mut self, number: Number, real: &Path) -> Option<Retained> {
        let link = self.hidden_path().ok()?;
        fs::hard_link(real, &link).ok()?;
        self.disk.inode(number).retained_links += 1;
        Some(Retained { number, link })
    }

    /// Moves a copy out of sight. Removing it would fail for read-only folders, and would free real inode numbers.
    pub(super) fn hide(&mut self, path: &Path) -> io::Result<()> {
        fs::rename(self.stored(path), self.hidden_path()?)
    }

    fn undo(&mut self, change: Change) -> io::Result<()> {
        match change {
            Change::Created(path) => {
                let real = self.stored(&path);
                let file = real.symlink_metadata()?;
                let is_last_name = self.is_last_name(&file);
                let number = self.disk.number(&file);
                self.disk.inode(number).is_removed = is_last_name;
                // A folder can still hold sockets, whose creation is not in the journal.
                let remove = || if file.is_dir() { fs::remove_dir_all(&real) } else { fs::remove_file(&real) };
                preserving_parent(&real, remove).map(|()| self.on_removed(&path))
            }
            Change::Removed(path, file) => self.relink(&path, file),
            Change::Renamed { from, to, replaced } => {
                let (old, new) = (self.stored(&from), self.stored(&to));
                preserving_parent(&old, || preserving_parent(&new, || fs::rename(&new, &old)))?;
                self.on_renamed(&to, &from, false);
                replaced.map_or(Ok(()), |file| self.relink(&to, file))
            }
        }
    }

    /// Whether a file in the storage folder has one name that programs see.
    pub fn is_last_name(&mut self, file: &fs::Metadata) -> bool {
        let number = self.disk.number(file);
        file.is_dir() || std::os::unix::fs::MetadataExt::nlink(file) <= self.disk.inode(number).retained_links + 1
    }

    fn relink(&mut self, path: &Path, file: Retained) -> io::Result<()> {
        let real = self.stored(path);
        preserving_parent(&real, || fs::rename(&file.link, &real))?;
        let inode = self.disk.inode(file.number);
        (inode.retained_links, inode.is_removed) = (inode.retained_links - 1, false);
        Ok(())
    }

    /// Visits the numbered files below a real folder, except those in a folder that the program has made unreadable.
    fn visit_files(&self, folder: &Path, visit: &mut dyn FnMut(&Path, Number) -> io::Result<()>) -> io::Result<()> {
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let Ok(file) = entry.metadata() else { continue };
            if file.is_dir() && entry.path() != self.stored(Path::new(HIDDEN)) {
                self.visit_files(&entry.path(), visit)?;
            } else if let Some(number) = self.disk.linked_number(&file) {
                visit(&entry.path(), number)?;
            }
        }
        Ok(())
    }

    pub(super) fn empty_shared_memory(&mut self) -> io::Result<()> {
        let paths = self.stored_entries(Path::new(SHARED_MEMORY)).unwrap_or_default().into_iter();
        for path in paths.filter(|path| self.is_in_memory(path) && !self.is_fixed(path)).collect::<Vec<_>>() {
            self.hide(&path)?;
            self.take_mirrors(&path);
        }
        Ok(())
    }
}
