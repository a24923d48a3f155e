//! Records the host's paths on which a run depends, so that the caller can tell when its result is outdated.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use super::Overlay;
use super::tree::{Entry, Kind, Tree, is_below, is_virtual};
use crate::Access;
use crate::linux::machine::LOADER_CACHE;

#[derive(Default)]
pub struct Accesses {
    known: BTreeSet<(OsString, Access)>,
    new: Vec<(PathBuf, Access)>,
    /// The folder of an image, which never changes.
    pub(super) ignored: Option<PathBuf>,
}

impl Accesses {
    pub fn add(&mut self, path: &Path, access: Access) {
        let is_ignored =
            path.as_os_str() == LOADER_CACHE || self.ignored.as_ref().is_some_and(|folder| is_below(path, folder));
        if !is_ignored && self.known.insert((path.into(), access)) && !is_virtual(path) {
            self.new.push((path.to_owned(), access));
        }
    }

    /// Lets the next program report all its paths, so that its tape does not depend on the programs before it.
    pub fn on_program_started(&mut self) {
        self.known.clear();
    }

    /// The accesses that the caller has not taken.
    pub fn untaken(&mut self) -> &mut Vec<(PathBuf, Access)> {
        &mut self.new
    }
}

impl Tree {
    /// Records that a program reads a file, unless that is a copy.
    pub fn on_read(&mut self, entry: &Entry) {
        if entry.kind == Kind::File && (entry.is_original || !self.is_private(&entry.path)) {
            self.accesses.add(&entry.real, Access::Content);
        }
    }
}

impl Overlay {
    /// Returns the canonical paths of the host that programs have used since the last call, in order. Each is returned
    /// once for each kind of access, and again after a program has started.
    pub fn take_accesses(&self) -> Vec<(PathBuf, Access)> {
        std::mem::take(&mut self.tree().accesses.new)
    }
}
