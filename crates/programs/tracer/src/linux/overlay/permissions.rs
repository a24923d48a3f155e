//! Keeps the modes and owners of a container's files, and tests them as path_resolution(7) describes.

use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

use super::errno;
use super::tree::{Entry, Tree, is_virtual};
use crate::Attributes;
use crate::linux::credentials::{Capability, Credentials};

/// The real mode of a container's copies.
pub const REAL_MODE: u32 = 0o700;

impl Tree {
    /// The attributes of the file at a real path. `None` unless it is a container's copy or original.
    pub fn attributes(&self, real: &Path, status: &Metadata) -> Option<Attributes> {
        let container = self.container.as_ref()?;
        match self.is_stored(real) {
            true => Some(self.disk.attributes(status).unwrap_or(Attributes::usual(status.file_type()))),
            false => container.original(real, status).map(|original| original.attributes),
        }
    }

    /// Like [`Tree::attributes`], and also returns whether the file is a folder.
    pub fn attributes_at(&self, real: &Path) -> Option<(Attributes, bool)> {
        let status = real.symlink_metadata().ok()?;
        Some((self.attributes(real, &status)?, status.is_dir()))
    }

    /// Gives a new copy its attributes, and lets the real user do anything with it.
    pub(super) fn adopt(&mut self, real: &Path, status: &Metadata, attributes: Attributes) -> io::Result<()> {
        self.disk.set_attributes(status, attributes);
        let is_usable = status.mode() & (0o7000 | REAL_MODE) == REAL_MODE;
        if is_usable { Ok(()) } else { fs::set_permissions(real, Permissions::from_mode(REAL_MODE)) }
    }

    /// Adopts a file that a program has created in the real folder `parent`. The kernel has applied the umask.
    pub fn on_created(&mut self, own: &Credentials, parent: &Path, real: &Path, status: &Metadata) -> io::Result<()> {
        let mut attributes = Attributes::new(status.mode(), own.effective_ids());
        if status.is_dir() {
            attributes.mode &= !libc::S_ISGID;
        }
        if let Some((parent, _)) = self.attributes_at(parent).filter(|(parent, _)| parent.mode & libc::S_ISGID != 0) {
            attributes.owner[1] = parent.owner[1];
            attributes.mode |= if status.is_dir() { libc::S_ISGID } else { 0 };
        }
        self.adopt(real, status, attributes)
    }

    /// Tests a sum of `R_OK`, `W_OK` and `X_OK` on the file at a real path.
    pub fn check_access(&self, own: &Credentials, real: &Path, wanted: i32) -> io::Result<()> {
        let is_granted = wanted == 0
            || own.has(Capability::DacOverride) && wanted & libc::X_OK == 0
            || self.attributes_at(real).is_none_or(|(file, is_folder)| own.may_access(file, is_folder, wanted));
        if is_granted { Ok(()) } else { errno(libc::EACCES) }
    }

    /// Tests the folders that lead from the canonical path `base` to another.
    pub(super) fn check_search(&self, own: &Credentials, base: &Path, path: &Path) -> io::Result<()> {
        if own.has(Capability::DacOverride) || is_virtual(path) {
            return Ok(());
        }
        let mut folders = path.ancestors().skip(1).take_while(|folder| !base.starts_with(folder));
        folders.try_for_each(|folder| self.check_access(own, &self.stored(folder), libc::X_OK))
    }

    /// Tests whether the name of an entry may be created, removed or replaced.
    pub fn check_name_change(&self, own: &Credentials, entry: &Entry) -> io::Result<()> {
        let parent = self.stored(entry.path.parent().unwrap_or(&entry.path));
        self.check_access(own, &parent, libc::W_OK | libc::X_OK)?;
        let is_guarded =
            |(folder, _): &(Attributes, bool)| folder.mode & libc::S_ISVTX != 0 && !own.may_act_as_owner(*folder);
        match self.attributes_at(&parent).filter(is_guarded).and_then(|_| self.attributes_at(&entry.real)) {
            Some((file, _)) if !own.may_act_as_owner(file) => errno(libc::EPERM),
            _ if self.container.as_ref().is_some_and(|it| it.source_of(&entry.path).is_some()) => errno(libc::EBUSY),
            _ => Ok(()),
        }
    }
}
