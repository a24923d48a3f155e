//! Decides whether a canonical path names an original, a copy or nothing.
//!
//! A private folder gets an empty *mirror* in the storage folder when a path first leads through it. So a folder keeps
//! its inode, the kernel can rename it, and a descriptor of it never leads to an original.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::fs::{self, FileType, Metadata};
use std::io;
use std::os::unix::fs::{DirEntryExt, MetadataExt};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::accesses::Accesses;
use super::aliases::Aliases;
use super::container::{Container, DEVICES, original_number};
use super::copy::{Content, copy, preserving_parent};
use super::isolation::Volume;
use super::{Mount, errno, rebase};
use crate::Access;
use crate::linux::clock::SECOND;
use crate::linux::disk::Disk;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Kind {
    Missing,
    Directory,
    Link,
    File,
}

impl Kind {
    pub(super) fn of(file_type: FileType) -> Kind {
        match (file_type.is_dir(), file_type.is_symlink()) {
            (true, _) => Kind::Directory,
            (_, true) => Kind::Link,
            _ => Kind::File,
        }
    }
}

/// The result of looking up a path.
pub struct Entry {
    /// The canonical path.
    pub path: PathBuf,
    pub real: PathBuf,
    pub kind: Kind,
    /// Whether `real` is an original in a private folder, which no call may change.
    pub is_original: bool,
}

/// An entry in the listing of a folder.
#[derive(Serialize, Deserialize)]
pub struct Listed {
    pub name: OsString,
    pub kind: Kind,
    pub inode: u64,
    /// Whether the entry is a named pipe, a socket or a device.
    pub is_special: bool,
}

/// A folder in the storage folder that also shows the entries of an original.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Mirror {
    original: PathBuf,
    /// The original's entries that have been removed or renamed.
    pub(super) removed: BTreeSet<OsString>,
}

type Filter = Box<dyn Fn(&Path, bool) -> bool>;

pub struct Tree {
    /// The canonical path of the working directory.
    pub dir: PathBuf,
    /// The folder that has each copy at its canonical path. Without one, no folder is private.
    pub(super) storage: Option<PathBuf>,
    is_left_out: Filter,
    /// `None` if the originals are the host's files.
    pub container: Option<Container>,
    pub aliases: Aliases,
    pub accesses: Accesses,
    /// The private folders: `/`, and those that stay private inside a shared one.
    pub roots: Vec<PathBuf>,
    /// The folders in which programs change the host's files.
    pub(super) shared: Vec<PathBuf>,
    pub(super) volumes: Vec<Volume>,
    /// The mirrors by canonical path, including those of the folders above the roots.
    pub(super) mirrors: BTreeMap<PathBuf, Mirror>,
    /// The original folders whose entries are not listed.
    pub(super) unlisted: Vec<PathBuf>,
    /// The originals whose content has been copied.
    pub copied: Vec<PathBuf>,
    /// A cache of the canonical paths that are folders.
    pub(super) directories: BTreeSet<OsString>,
    /// The model of the file system that holds the copies.
    pub disk: Disk,
    /// The imported images, each with its canonical path.
    pub(super) images: Vec<(PathBuf, PathBuf)>,
    /// The file of an image from which each file was copied, by its real inode number.
    pub(super) imported: BTreeMap<u64, PathBuf>,
    /// The number of files that have been moved or linked out of the programs' sight.
    pub(super) hidden_files: u64,
    /// The folder of another machine that the next program gets.
    pub mount: Option<Mount>,
    /// The first state that a program has left in the kernel, and that no checkpoint can have.
    pub unsaved: Option<String>,
    /// The latest path outside the private folders that a program has changed.
    pub changed_outside: Option<PathBuf>,
}

/// Whether the path names a device, the kernel's state or a file of `memfd_create`, which cannot be copied.
pub fn is_virtual(path: &Path) -> bool {
    ["/proc", "/sys", "/dev"].iter().any(|folder| is_below(path, folder.as_ref())) && !path.starts_with("/dev/shm")
        || path.as_os_str().as_encoded_bytes().starts_with(b"/memfd:")
}

/// [`Path::starts_with`] for canonical paths, without parsing them. Each name of each path takes several such tests.
pub(super) fn is_below(path: &Path, folder: &Path) -> bool {
    let folder = folder.as_os_str().as_encoded_bytes();
    let rest = path.as_os_str().as_encoded_bytes().strip_prefix(folder);
    rest.is_some_and(|rest| folder == b"/" || matches!(rest, [] | [b'/', ..]))
}

/// A file's real time of modification, in nanoseconds.
pub(super) fn modified_ns(status: &Metadata) -> i64 {
    status.mtime().saturating_mul(SECOND).saturating_add(status.mtime_nsec())
}

fn is_special(file_type: FileType) -> bool {
    !file_type.is_file() && !file_type.is_dir() && !file_type.is_symlink()
}

impl Tree {
    pub(super) fn new(dir: PathBuf, storage: Option<PathBuf>, is_left_out: Filter) -> Tree {
        let (roots, unlisted, copied, directories, disk, images, hidden_files, mount) = Default::default();
        let mirrors = BTreeMap::from([("/".into(), Mirror { original: "/".into(), ..Mirror::default() })]);
        Tree {
            aliases: Aliases::new(&dir),
            accesses: Accesses::default(),
            container: None,
            shared: Vec::new(),
            volumes: Vec::new(),
            dir,
            storage,
            is_left_out,
            roots,
            mirrors,
            unlisted,
            copied,
            directories,
            disk,
            images,
            hidden_files,
            mount,
            imported: BTreeMap::new(),
            unsaved: None,
            changed_outside: None,
        }
    }

    pub fn on_program_started(&mut self) {
        self.disk.on_program_started();
        // The program's accesses must not depend on those of earlier ones.
        self.directories.clear();
    }

    /// The innermost root or shared folder decides, and the latter if they are the same.
    pub fn is_private(&self, path: &Path) -> bool {
        let innermost = |folders: &[PathBuf]| {
            folders.iter().filter(|folder| is_below(path, folder)).map(|folder| folder.as_os_str().len()).max()
        };
        innermost(&self.roots) > innermost(&self.shared) && !is_virtual(path)
    }

    /// Whether a folder is or holds the working directory, a root, a volume or a shared folder, which stay as mount points do.
    pub fn is_fixed(&self, path: &Path) -> bool {
        let outermost = self.roots.iter().filter(|root| root.parent().is_none_or(|parent| !self.is_private(parent)));
        let volumes = self.container.iter().flat_map(|container| &container.volumes);
        outermost.chain(&self.shared).chain(volumes).chain([&self.dir]).any(|root| root.starts_with(path))
    }

    pub(super) fn keep_private(&mut self, folder: &Path) -> io::Result<()> {
        let Ok(root) = folder.canonicalize() else { return Ok(()) };
        if !root.is_dir() || is_virtual(&root) || self.roots.contains(&root) {
            return Ok(());
        }
        self.mirror_parents(&root)?;
        self.roots.push(root);
        self.directories.clear();
        Ok(())
    }

    pub(super) fn mirror_parents(&mut self, root: &Path) -> io::Result<()> {
        let parents: Vec<&Path> = root.ancestors().skip(1).filter(|it| !self.mirrors.contains_key(*it)).collect();
        parents.into_iter().rev().try_for_each(|parent| self.add_mirror(parent, parent.to_owned()))
    }

    /// Shows the originals again, after the storage folder has been emptied.
    pub(super) fn forget_changes(&mut self) -> io::Result<()> {
        let original = self.container.as_ref().map_or("/".into(), |container| container.root.clone());
        self.mirrors = BTreeMap::from([("/".into(), Mirror { original, ..Mirror::default() })]);
        self.directories.clear();
        self.create_container_folders()?;
        let folders = [self.roots.clone(), self.shared.clone()].concat();
        folders.iter().try_for_each(|folder| self.mirror_parents(folder))?;
        self.volumes.clone().iter().try_for_each(|volume| self.create_volume(volume))
    }

    fn add_mirror(&mut self, path: &Path, original: PathBuf) -> io::Result<()> {
        copy(&original, &self.stored(path), Content::Empty)?;
        if self.container.is_some() {
            self.number_copy(&original, &self.stored(path))?;
        }
        self.mirrors.insert(path.to_owned(), Mirror { original, ..Mirror::default() });
        Ok(())
    }

    /// Adds a new copy to the disk's model, with the time and the attributes of its original.
    fn number_copy(&mut self, original: &Path, stored: &Path) -> io::Result<()> {
        let (status, copy) = (original.symlink_metadata()?, stored.symlink_metadata()?);
        let in_container = self.container.as_ref().and_then(|container| container.original(original, &status));
        self.disk.add(&copy, in_container.as_ref().map_or(modified_ns(&status), |it| it.time));
        in_container.map_or(Ok(()), |it| self.adopt(stored, &copy, it.attributes))
    }

    /// Whether a real path is in the storage folder.
    pub fn is_stored(&self, real: &Path) -> bool {
        self.storage.as_ref().is_some_and(|storage| is_below(real, storage))
    }

    pub(super) fn stored(&self, path: &Path) -> PathBuf {
        let storage = self.storage.as_ref().expect("a private folder has a storage folder");
        rebase(path, "/", storage).expect("a canonical path is absolute")
    }

    /// Fails unless the real disk has room for this many more bytes.
    pub fn check_real_space(&self, bytes: u64) -> io::Result<()> {
        self.storage.as_ref().map_or(Ok(()), |storage| super::space::check(storage, bytes))
    }

    /// The canonical path for one in the storage folder.
    pub fn strip_storage(&self, real: &Path) -> Option<PathBuf> {
        rebase(real, self.storage.as_ref()?, "/")
    }

    /// The canonical path for a real one, which the kernel reports for an open file.
    pub fn canonical(&self, real: &Path) -> PathBuf {
        if let Some(path) = self.strip_storage(real) {
            return path;
        }
        let first = self.container.as_ref().and_then(|it| it.first_path(real)).unwrap_or_else(|| real.to_owned());
        let in_renamed_folder = || {
            let parent = real.parent().filter(|_| self.is_private(real))?;
            let candidates = self.mirrors.get_key_value(first.parent()?).into_iter().chain(&self.mirrors);
            let mut mirrors = candidates.filter(|(_, mirror)| mirror.original == parent);
            rebase(real, parent, mirrors.next()?.0)
        };
        let is_bound = self.container.as_ref().is_some_and(|container| container.source_of(&first).is_some());
        if is_bound { first } else { in_renamed_folder().unwrap_or(first) }
    }

    /// The shown path for a real one.
    pub fn shown(&self, real: &Path) -> PathBuf {
        self.with_alias(self.canonical(real))
    }

    /// The shown path for a canonical one.
    pub fn with_alias(&self, path: PathBuf) -> PathBuf {
        self.aliases.shown(&path).unwrap_or(path)
    }

    /// Looks up a canonical path whose parent has been looked up.
    pub(super) fn look_up(&mut self, path: PathBuf) -> io::Result<Entry> {
        let is_device = self.container.is_some() && path.parent().is_some_and(|parent| parent.as_os_str() == "/dev");
        if is_device && !DEVICES.iter().any(|name| path.ends_with(name)) {
            return errno(libc::ENOENT);
        }
        let is_private = self.is_private(&path);
        let real = if is_private { self.stored(&path) } else { path.clone() };
        let kind = match fs::symlink_metadata(&real) {
            Ok(metadata) => Kind::of(metadata.file_type()),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Kind::Missing,
            Err(error) => return Err(error),
        };
        if !is_private {
            self.accesses.add(&path, Access::Status);
        }
        let entry = Entry { path, real, kind, is_original: false };
        let original = (is_private && kind == Kind::Missing).then(|| self.original(&entry.path)).flatten();
        let Some((original, kind)) = original else { return Ok(entry) };
        if kind == Kind::Directory {
            return self.add_mirror(&entry.path, original).map(|()| Entry { kind, ..entry });
        }
        Ok(Entry { real: original, kind, is_original: true, ..entry })
    }

    /// The original that a path names unless it has a copy.
    fn original(&mut self, path: &Path) -> Option<(PathBuf, Kind)> {
        if let Some(source) = self.container.as_ref().and_then(|container| container.source_of(path)) {
            self.accesses.add(source, Access::Status);
            return Some((source.clone(), Kind::of(source.metadata().ok()?.file_type())));
        }
        let (mirror, name) = (self.mirrors.get(path.parent()?)?, path.file_name()?);
        let original = mirror.original.join(name);
        self.accesses.add(&original, Access::Status);
        let file_type = fs::symlink_metadata(&original).ok()?.file_type();
        self.is_visible(mirror, name, file_type).then(|| (original, Kind::of(file_type)))
    }

    /// Pipes, sockets and devices are not visible, because they lead out of the simulation.
    fn is_visible(&self, mirror: &Mirror, name: &OsStr, file_type: FileType) -> bool {
        !is_special(file_type)
            && !mirror.removed.contains(name)
            && !(self.is_left_out)(&mirror.original.join(name), file_type.is_dir())
    }

    /// Lists a private folder by name, because the order of a file system can differ between runs.
    pub fn list(&mut self, folder: &Entry) -> io::Result<Vec<Listed>> {
        // The real path, the type and the real inode number of each entry.
        let mut entries = BTreeMap::new();
        if let Some(mirror) = self.mirrors.get(&folder.path).filter(|it| !self.unlisted.contains(&it.original)) {
            self.accesses.add(&mirror.original, Access::Listing);
            for entry in fs::read_dir(&mirror.original).into_iter().flatten() {
                let entry = entry?;
                if self.is_visible(mirror, &entry.file_name(), entry.file_type()?) {
                    entries.insert(entry.file_name(), (entry.path(), entry.file_type()?, entry.ino()));
                }
            }
        }
        for (path, source) in self.container.iter().flat_map(|container| container.binds_in(&folder.path)) {
            entries.insert(
                path.file_name().unwrap_or_default().into(),
                (source.clone(), source.metadata()?.file_type(), 0),
            );
        }
        for entry in fs::read_dir(&folder.real)? {
            let entry = entry?;
            entries.insert(entry.file_name(), (entry.path(), entry.file_type()?, entry.ino()));
        }
        let describe = |(name, (real, file_type, inode)): (OsString, (PathBuf, FileType, u64))| {
            let number = match self.is_stored(&real) {
                true => real.symlink_metadata().ok().map(|status| self.disk.number(&status)),
                false => self.container.as_ref().and_then(|it| it.first_path(&real)).map(|path| original_number(&path)),
            };
            Listed {
                name,
                kind: Kind::of(file_type),
                inode: number.unwrap_or(inode),
                is_special: is_special(file_type),
            }
        };
        Ok(entries.into_iter().map(describe).collect())
    }

    /// Makes the entry of an original name a copy, and returns the original's path.
    pub fn copy(&mut self, entry: &mut Entry, content: Content) -> io::Result<PathBuf> {
        let stored = self.stored(&entry.path);
        copy(&entry.real, &stored, content)?;
        self.number_copy(&entry.real, &stored)?;
        if content == Content::Original {
            self.on_read(entry);
            self.copied.push(entry.real.clone());
        }
        entry.is_original = false;
        Ok(std::mem::replace(&mut entry.real, stored))
    }

    /// Removes the copy of a file or link, so that its original is visible again.
    pub fn discard(&mut self, copy: &Path) -> io::Result<()> {
        let number = self.disk.number(&copy.symlink_metadata()?);
        self.disk.inode(number).is_removed = true;
        preserving_parent(copy, || fs::remove_file(copy))
    }

    /// Records that the kernel has removed an entry, so that its original does not appear in its place.
    pub fn on_removed(&mut self, path: &Path) {
        self.take_mirrors(path);
        if self.is_private(path)
            && self.original(path).is_some()
            && let Some(mirror) = path.parent().and_then(|parent| self.mirrors.get_mut(parent))
        {
            mirror.removed.extend(path.file_name().map(OsStr::to_owned));
        }
    }

    /// Records that the kernel has renamed an entry, or exchanged two.
    pub fn on_renamed(&mut self, from: &Path, to: &Path, is_exchange: bool) {
        let (moved, replaced) = (self.take_mirrors(from), self.take_mirrors(to));
        self.on_removed(from);
        self.mirrors.extend(moved.into_iter().filter_map(|(path, it)| Some((rebase(&path, from, to)?, it))));
        if is_exchange {
            self.mirrors.extend(replaced.into_iter().filter_map(|(path, it)| Some((rebase(&path, to, from)?, it))));
        }
    }

    /// Forgets the folders at and below a path, and returns their mirrors.
    pub(super) fn take_mirrors(&mut self, path: &Path) -> Vec<(PathBuf, Mirror)> {
        if self.directories.contains(path.as_os_str()) {
            self.directories.clear();
        }
        let keys = self.mirrors.range(path.to_owned()..).map(|(key, _)| key);
        let keys: Vec<PathBuf> = keys.take_while(|key| key.starts_with(path)).cloned().collect();
        keys.iter().filter_map(|key| self.mirrors.remove_entry(key)).collect()
    }
}
