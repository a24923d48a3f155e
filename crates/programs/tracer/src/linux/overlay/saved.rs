//! Saves the copies of an overlay with the disk's model, and restores them in another storage folder.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File, Metadata, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};

use rustix::fs::{CWD, FileType, Mode, mknodat};
use serde::{Deserialize, Serialize};

use super::image::{IMPORT_TIME, import_file};
use super::tree::{Mirror, Tree};
use crate::linux::checkpoint::pages::{PageWriter, Pages};
use crate::linux::checkpoint::{encode, refuse};
use crate::linux::disk::{Mapping, Number, SavedDisk};

/// The permissions of a file's owner.
const OWNER: u32 = 0o700;

/// A real path that is valid with any storage folder.
#[derive(PartialEq, Serialize, Deserialize)]
pub enum Location {
    Host(OsString),
    /// The canonical path of a copy.
    Stored(OsString),
}

#[derive(Serialize, Deserialize)]
enum Content {
    Folder,
    Link(OsString),
    /// The length and the pages of a file.
    File(u64, Pages),
    /// A named pipe or a socket, with its whole mode.
    Special(u32),
    /// A further name of the file at this path.
    SameAs(OsString),
    /// An unchanged copy of this file of an image.
    Imported(OsString),
}

#[derive(Serialize, Deserialize)]
struct SavedEntry {
    content: Content,
    mode: u32,
    owner: (u32, u32),
    number: Option<Number>,
}

/// The state of a [`Tree`] that programs change.
#[derive(Serialize, Deserialize)]
pub struct SavedTree {
    /// By the path in the storage folder. A folder precedes its entries.
    entries: BTreeMap<OsString, SavedEntry>,
    disk: SavedDisk,
    mirrors: BTreeMap<PathBuf, Mirror>,
    copied: Vec<PathBuf>,
    hidden_files: u64,
}

/// Visits the entries below a folder in the order of their names, and enters the folders for which `visit` returns true.
fn walk(folder: &Path, visit: &mut dyn FnMut(&Path, &Metadata) -> io::Result<bool>) -> io::Result<()> {
    let mut entries = fs::read_dir(folder)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_cached_key(fs::DirEntry::file_name);
    for entry in entries {
        let (path, status) = (entry.path(), entry.metadata()?);
        if visit(&path, &status)? && status.is_dir() {
            walk(&path, visit)?;
        }
    }
    Ok(())
}

/// A path in the storage folder, without that folder and its slash.
fn name_in(storage: &Path, real: &Path) -> OsString {
    std::os::unix::ffi::OsStringExt::from_vec(
        real.as_os_str().as_encoded_bytes()[storage.as_os_str().len() + 1..].into(),
    )
}

impl Tree {
    /// Describes a real path that the kernel has reported.
    pub fn locate(&self, real: &Path) -> io::Result<Location> {
        if real.as_os_str().as_encoded_bytes().ends_with(b" (deleted)") || real.symlink_metadata().is_err() {
            return refuse("a removed file that is still in use");
        }
        Ok(self.strip_storage(real).map_or_else(|| Location::Host(real.into()), |path| Location::Stored(path.into())))
    }

    /// Finds another name of a copy whose name `removed` is gone, as `sem_open` leaves one. Refuses a file outside the storage folder.
    pub fn locate_by_inode(&self, removed: &Path, inode: u64) -> io::Result<Option<Location>> {
        let Some(storage) = self.storage.as_ref().filter(|it| removed.starts_with(it)) else {
            return refuse("a shared mapping of a removed file");
        };
        let mut found = None;
        walk(storage, &mut |real, status| {
            found = found.take().or((status.is_file() && status.ino() == inode).then(|| real.to_owned()));
            Ok(found.is_none())
        })?;
        found.map(|real| self.locate(&real)).transpose()
    }

    /// Whether a program has mapped this copy into its memory.
    pub fn is_mapped(&self, status: &Metadata) -> bool {
        self.disk.assigned_number(status).is_some_and(|it| self.disk.mapping(it) != Mapping::None)
    }

    pub fn real_path(&self, location: &Location) -> PathBuf {
        match location {
            Location::Host(path) => path.into(),
            Location::Stored(path) => self.stored(path.as_ref()),
        }
    }

    /// The file of an image of which this is a copy, unless a program may have changed it.
    fn imported_from(&self, status: &Metadata) -> Option<&PathBuf> {
        // Not every file system sets the time of a file that is written through a mapping.
        let is_unchanged = |_: &_| status.modified().is_ok_and(|time| time == *IMPORT_TIME) && !self.is_mapped(status);
        self.imported.get(&status.ino()).filter(is_unchanged)
    }

    /// Saves the tree. Returns `None` if it has no private folders.
    pub fn save(&self, writer: &mut PageWriter<'_>) -> io::Result<Option<SavedTree>> {
        self.save_up_to(writer, u64::MAX)
    }

    /// Writes all that a program which starts now can notice of the tree, besides the originals. Refuses files of more than
    /// `max_bytes` together.
    pub fn write_identity(&self, output: &mut dyn Write, max_bytes: u64) -> io::Result<()> {
        if let Some(state) = &self.unsaved {
            return refuse(state);
        }
        let mut saved = self.save_up_to(&mut PageWriter::new(output), max_bytes)?;
        saved.iter_mut().for_each(|saved| saved.disk.times = Default::default());
        let Tree { dir, aliases, roots, shared, volumes, unlisted, images, container, .. } = self;
        output.write_all(&encode(&(saved, dir, aliases, roots, shared, volumes, unlisted, images, container))?)
    }

    fn save_up_to(&self, writer: &mut PageWriter<'_>, max_bytes: u64) -> io::Result<Option<SavedTree>> {
        let Some(storage) = &self.storage else { return Ok(None) };
        let (mut entries, mut first_names, mut bytes) = (BTreeMap::new(), BTreeMap::new(), 0);
        walk(storage, &mut |real, status| {
            let name = name_in(storage, real);
            let content = if status.is_dir() {
                Content::Folder
            } else if let Some(first) = first_names.get(&status.ino()).cloned() {
                Content::SameAs(first)
            } else if status.is_symlink() {
                Content::Link(fs::read_link(real)?.into())
            } else if !status.is_file() {
                Content::Special(status.mode())
            } else if let Some(source) = self.imported_from(status) {
                Content::Imported(source.into())
            } else {
                bytes += status.len();
                if bytes > max_bytes {
                    return refuse("large files");
                }
                Content::File(status.len(), writer.add_file(&File::open(real)?)?)
            };
            if status.nlink() > 1 && !status.is_dir() {
                first_names.entry(status.ino()).or_insert_with(|| name.clone());
            }
            let (owner, number) = ((status.uid(), status.gid()), self.disk.assigned_number(status));
            entries.insert(name, SavedEntry { content, mode: status.mode() & 0o7777, owner, number });
            Ok(true)
        })?;
        let (mirrors, copied) = (self.mirrors.clone(), self.copied.clone());
        Ok(Some(SavedTree { entries, disk: self.disk.save(storage), mirrors, copied, hidden_files: self.hidden_files }))
    }

    /// Replaces the copies. Their owner may use them all, so that a program's descriptors can be opened again. Returns the modes
    /// that the caller must set after that.
    pub fn restore(&mut self, saved: SavedTree, checkpoint: &File) -> io::Result<Vec<(PathBuf, Permissions)>> {
        let SavedTree { entries, disk, mirrors, copied, hidden_files } = saved;
        let storage = self.storage.clone().ok_or_else(|| io::Error::other("the overlay has no private folders"))?;
        let mut kept = self.remove_others(&storage, &entries)?;
        let (mut numbers, mut modes) = (BTreeMap::new(), Vec::new());
        for (name, SavedEntry { content, mode, owner, number }) in &entries {
            let real = storage.join(name);
            let status = match kept.remove(name) {
                Some(status) => status,
                None if matches!(content, Content::SameAs(_)) => continue,
                None => self.create(&real, content, checkpoint).and_then(|()| real.symlink_metadata())?,
            };
            numbers.extend(number.map(|number| (status.ino(), number)));
            if (status.uid(), status.gid()) != *owner {
                lchown(&real, Some(owner.0), Some(owner.1))?;
            }
            let usable = mode | if status.is_dir() { OWNER } else { 0o600 };
            if !status.is_symlink() && status.mode() & 0o7777 != usable {
                fs::set_permissions(&real, Permissions::from_mode(usable))?;
            }
            modes.extend((usable != *mode).then(|| (real, Permissions::from_mode(*mode))));
        }
        for (name, entry) in &entries {
            if let Content::SameAs(first) = &entry.content {
                fs::hard_link(storage.join(first), storage.join(name))?;
            }
        }
        self.disk.restore(disk, &storage, numbers);
        (self.mirrors, self.copied, self.hidden_files) = (mirrors, copied, hidden_files);
        self.directories.clear();
        // A folder comes after its entries, since its mode may lock them.
        Ok(modes.into_iter().rev().collect())
    }

    /// Removes all but the folders and the imported files that `entries` have too. Returns the status of those.
    fn remove_others(
        &self,
        storage: &Path,
        entries: &BTreeMap<OsString, SavedEntry>,
    ) -> io::Result<BTreeMap<OsString, Metadata>> {
        let (mut kept, mut folders) = (BTreeMap::new(), Vec::new());
        walk(storage, &mut |real, status| {
            let name = name_in(storage, real);
            if status.is_dir() && status.mode() & OWNER != OWNER {
                fs::set_permissions(real, Permissions::from_mode(status.mode() | OWNER))?;
            }
            match entries.get(&name).map(|entry| &entry.content) {
                Some(Content::Folder) if status.is_dir() => _ = kept.insert(name, real.metadata()?),
                Some(Content::Imported(source)) if self.imported_from(status).is_some_and(|it| it == source) => {
                    kept.insert(name, status.clone());
                }
                _ if status.is_dir() => folders.push(real.to_owned()),
                _ => fs::remove_file(real)?,
            }
            Ok(true)
        })?;
        folders.iter().rev().try_for_each(fs::remove_dir).map(|()| kept)
    }

    fn create(&mut self, real: &Path, content: &Content, checkpoint: &File) -> io::Result<()> {
        match content {
            Content::Folder => fs::create_dir(real),
            Content::Link(target) => symlink(target, real),
            Content::Special(mode) => Ok(mknodat(CWD, real, FileType::from_raw_mode(*mode), Mode::RWXU, 0)?),
            Content::File(length, pages) => {
                let file = File::create_new(real)?;
                file.set_len(*length).and_then(|()| pages.restore(checkpoint, &file))
            }
            Content::Imported(source) => import_file(source.as_ref(), real, &mut self.imported),
            Content::SameAs(_) => unreachable!("further names are linked last"),
        }
    }
}
