//! Makes an unpacked image the originals of an overlay. Canonical paths are then those of the container, and all are private.

use std::collections::BTreeMap;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use serde::Serialize;
use siphasher::sip::SipHasher13;

use super::isolation::refuse;
use super::power::SHARED_MEMORY;
use super::tree::{Kind, Tree, modified_ns};
use super::{LastLink, Overlay, rebase};
use crate::linux::disk::Number;
use crate::{AttributeTable, Attributes, WORKING_DIRECTORY};

/// The entries of `/dev`.
pub const DEVICES: [&str; 13] =
    ["fd", "full", "null", "ptmx", "pts", "random", "shm", "stderr", "stdin", "stdout", "tty", "urandom", "zero"];
/// The lowest inode number of an original. Those of copies are far below it, and all fit into a double.
const FIRST_ORIGINAL_NUMBER: Number = 1 << 52;

#[derive(Serialize)]
pub struct Container {
    /// The real path of the image's files.
    pub(super) root: PathBuf,
    #[serde(skip)]
    attributes: Arc<AttributeTable>,
    /// The host's files and folders that hide those of the image, by canonical path.
    binds: BTreeMap<PathBuf, Bind>,
    /// The canonical paths that keep their changes when the container is replaced.
    pub(super) volumes: Vec<PathBuf>,
    /// The folders that are created if the image lacks them.
    folders: Vec<PathBuf>,
}

#[derive(Serialize)]
struct Bind {
    source: PathBuf,
    owner: [u32; 2],
}

/// The parts of an original's status that must not depend on the place or the user of its unpacking.
pub struct OriginalStatus {
    pub attributes: Attributes,
    pub number: Number,
    /// The time of modification, in nanoseconds.
    pub time: i64,
}

/// The inode number of the original that a new container has at this path.
pub(super) fn original_number(path: &Path) -> Number {
    FIRST_ORIGINAL_NUMBER + SipHasher13::new().hash(path.as_os_str().as_encoded_bytes()) % FIRST_ORIGINAL_NUMBER
}

impl Container {
    /// The host's path that is bound to a canonical one.
    pub(super) fn source_of(&self, path: &Path) -> Option<&PathBuf> {
        self.binds.get(path).map(|bind| &bind.source)
    }

    /// The canonical paths in a folder to which a host's path is bound, each with that path.
    pub(super) fn binds_in<'a>(&'a self, folder: &'a Path) -> impl Iterator<Item = (&'a PathBuf, &'a PathBuf)> {
        self.binds
            .iter()
            .filter(move |(path, _)| path.parent() == Some(folder))
            .map(|(path, bind)| (path, &bind.source))
    }

    /// The canonical path of an original unless one of its parents has been renamed, and its bind if it has one.
    fn locate(&self, real: &Path) -> Option<(PathBuf, Option<&Bind>)> {
        rebase(real, &self.root, "/").map(|path| (path, None)).or_else(|| {
            let binds = self.binds.iter().filter(|(_, bind)| real.starts_with(&bind.source));
            let (target, bind) = binds.max_by_key(|(_, bind)| bind.source.as_os_str().len())?;
            Some((rebase(real, &bind.source, target)?, Some(bind)))
        })
    }

    pub(super) fn first_path(&self, real: &Path) -> Option<PathBuf> {
        self.locate(real).map(|(path, _)| path)
    }

    /// `None` unless the real path is one of the image or of a bind.
    pub fn original(&self, real: &Path, status: &Metadata) -> Option<OriginalStatus> {
        let (path, bind) = self.locate(real)?;
        let attributes = match bind {
            // The umask of a checkout must not change a run.
            Some(bind) => Attributes::new(status.mode() & 0o755, bind.owner),
            None => {
                self.attributes.get(&*path.to_string_lossy()).copied().unwrap_or(Attributes::usual(status.file_type()))
            }
        };
        let number = original_number(&path);
        Some(OriginalStatus { attributes, number, time: if status.is_file() { modified_ns(status) } else { 0 } })
    }
}

impl Overlay {
    /// Creates the files of a container, for [`Program::start_in_container`](crate::Program::start_in_container). `root` has the
    /// unpacked image, all of whose files the real user can read and execute. [`WORKING_DIRECTORY`] is an empty folder for the
    /// caller's own files. `storage` and `is_left_out` are as for [`Overlay::new`], and the latter applies only to bound folders.
    ///
    /// # Errors
    /// If `root` does not exist, or `storage` cannot be created.
    pub fn of_container(
        root: &Path,
        attributes: Arc<AttributeTable>,
        storage: &Path,
        is_left_out: impl Fn(&Path, bool) -> bool + 'static,
    ) -> io::Result<Overlay> {
        fs::create_dir(storage)?;
        let (root, own) = (root.canonicalize()?, PathBuf::from(WORKING_DIRECTORY));
        let image = root.clone();
        let is_left_out = move |path: &Path, is_folder| !path.starts_with(&image) && is_left_out(path, is_folder);
        let mut tree = Tree::new(own.clone(), Some(storage.canonicalize()?), Box::new(is_left_out));
        tree.roots.push("/".into());
        tree.accesses.ignored = Some(root.clone());
        let (binds, volumes, folders) = (BTreeMap::new(), vec![own.clone()], vec![own]);
        tree.container = Some(Container { root, attributes, binds, volumes, folders });
        tree.forget_changes().map(|()| Overlay::of_tree(tree))
    }

    /// Creates a folder of a container with its parents, unless it exists. Returns its path without links.
    ///
    /// # Errors
    /// If the path is in `/dev`, `/proc` or `/sys`.
    pub fn add_folder(&self, path: &Path) -> io::Result<PathBuf> {
        let mut tree = self.current_tree();
        tree.create_folders(path).inspect(|path| tree.container_mut().folders.push(path.clone()))
    }

    /// Makes a folder of a container a volume, which begins with the image's files and outlives [`Overlay::replace_container`].
    ///
    /// # Errors
    /// As [`Overlay::add_folder`].
    pub fn add_container_volume(&self, target: &Path) -> io::Result<()> {
        let existing = self.current_tree().follow(target).ok().filter(|entry| entry.kind == Kind::File);
        let path = existing.map_or_else(|| self.add_folder(target), |entry| Ok(entry.path))?;
        self.tree().container_mut().volumes.push(path);
        Ok(())
    }

    /// Shows a host's file or folder in a container, with this owner. The container changes only copies, which outlive
    /// [`Overlay::replace_container`]. A bind must be added before any folder, volume or bind inside it.
    ///
    /// # Errors
    /// If `source` is neither a file nor a folder, or `target` cannot be created.
    pub fn bind(&self, source: &Path, target: &Path, owner: [u32; 2]) -> io::Result<()> {
        let source = source.canonicalize()?;
        if !source.is_file() && !source.is_dir() || super::is_virtual(&source) || source.parent().is_none() {
            return refuse("its source is the root folder, a socket, a device or a file of the kernel");
        }
        self.add_folder(target.parent().unwrap_or(target))?;
        let mut tree = self.current_tree();
        let entry = tree.follow(target)?;
        if !tree.is_private(&entry.path) || tree.is_fixed(&entry.path) {
            return refuse("it would hide a volume or a folder of the system");
        }
        if entry.kind == Kind::Directory {
            tree.hide(&entry.path)?;
            tree.take_mirrors(&entry.path);
        }
        tree.container_mut().volumes.push(entry.path.clone());
        tree.container_mut().binds.insert(entry.path, Bind { source, owner });
        Ok(())
    }

    /// Prepares another start of a container, which gets an empty `/dev/shm`. No program may run.
    ///
    /// # Errors
    /// If the storage folder cannot be changed.
    pub fn restart_container(&self) -> io::Result<()> {
        self.current_tree().empty_shared_memory()
    }

    /// Discards a container's changes outside its volumes and binds. No program may run.
    ///
    /// # Errors
    /// If the storage folder cannot be changed.
    pub fn replace_container(&self) -> io::Result<()> {
        let mut tree = self.current_tree();
        // A power loss could not undo a change to a file that is gone.
        tree.disk.commit();
        tree.discard_outside_volumes(Path::new("/"))?;
        tree.create_container_folders()
    }
}

impl Tree {
    fn container_mut(&mut self) -> &mut Container {
        self.container.as_mut().expect("the overlay is that of a container")
    }

    /// Resolves an absolute path with all its links.
    pub fn follow(&mut self, path: &Path) -> io::Result<super::Entry> {
        self.resolve(Default::default(), Path::new("/"), path, LastLink::Follow)
    }

    /// Creates the folders that a new container has besides those of its image.
    pub(super) fn create_container_folders(&mut self) -> io::Result<()> {
        let Some(folders) = self.container.as_ref().map(|it| it.folders.clone()) else { return Ok(()) };
        let shared_memory = self.stored(Path::new(SHARED_MEMORY));
        fs::create_dir_all(&shared_memory)?;
        self.disk.set_attributes(&shared_memory.metadata()?, Attributes::new(0o1777, [0; 2]));
        folders.iter().try_for_each(|folder| self.create_folders(folder).map(drop))
    }

    fn discard_outside_volumes(&mut self, folder: &Path) -> io::Result<()> {
        self.mirrors.get_mut(folder).into_iter().for_each(|mirror| mirror.removed.clear());
        for path in self.stored_entries(folder)? {
            match self.container_mut().volumes.iter().filter(|volume| volume.starts_with(&path)).min() {
                Some(volume) if *volume == path => {}
                Some(_) => self.discard_outside_volumes(&path)?,
                None => self.hide(&path).map(|()| drop(self.take_mirrors(&path)))?,
            }
        }
        Ok(())
    }
}
