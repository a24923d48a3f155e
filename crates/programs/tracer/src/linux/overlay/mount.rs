//! Shows a folder of another machine's overlay in the working directory.

use std::io;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

use super::{Overlay, rebase};
use crate::{FileServer, NESTED_WORKING_DIRECTORY, WORKING_DIRECTORY};

#[derive(Clone)]
pub struct Mount {
    /// The canonical path of the folder, on both machines.
    folder: PathBuf,
    pub server: Rc<dyn FileServer>,
    /// The server's overlay. During a call on the folder, it has changed places with the program's.
    pub other: Overlay,
    /// Whether the overlays have changed places.
    pub is_entered: bool,
    /// The descriptor through which the program has taken the lock.
    pub locked: Option<i32>,
}

impl Overlay {
    /// Lets the programs that start from now on use the folder `name` of `exported` in place of their own, like a hard
    /// mount of NFS. Its files, device and power losses are those of `exported`. This replaces an earlier mount.
    ///
    /// # Errors
    /// If `name` is not a single name, the working directories differ, an overlay has a cache, or the folder cannot be created.
    pub fn mount(&self, name: &str, exported: &Overlay, server: Rc<dyn FileServer>) -> io::Result<()> {
        let folder = exported.tree().in_working_directory(name)?;
        if Rc::ptr_eq(&self.tree, &exported.tree) || folder.parent() != Some(&self.tree().dir) {
            let message = "a mount needs two overlays of one working directory";
            return Err(io::Error::new(io::ErrorKind::InvalidInput, message));
        }
        if self.player.is_some() || exported.player.is_some() {
            return Err(io::Error::new(io::ErrorKind::InvalidInput, "an overlay with a cache cannot have a mount"));
        }
        std::fs::create_dir_all(exported.working_directory()?.join(name))?;
        self.tree().mount = Some(Mount { folder, server, other: exported.clone(), is_entered: false, locked: None });
        Ok(())
    }
}

impl Mount {
    /// Whether an absolute path leads into the folder, without following links.
    pub fn contains(&self, path: &Path) -> bool {
        let mut normal = PathBuf::new();
        for component in path.components() {
            match component {
                Component::ParentDir => _ = normal.pop(),
                other => normal.push(other),
            }
        }
        let dir = self.folder.parent().expect("the folder is in the working directory");
        let in_dir = [WORKING_DIRECTORY, NESTED_WORKING_DIRECTORY].iter().find_map(|it| rebase(&normal, it, dir));
        in_dir.unwrap_or(normal).starts_with(&self.folder)
    }
}
