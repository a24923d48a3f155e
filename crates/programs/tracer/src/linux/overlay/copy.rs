//! Copies one original into the storage folder.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;
use std::time::SystemTime;

/// The permissions of a file's owner.
const OWNER: u32 = 0o700;

/// The content of a file's copy.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Content {
    Original,
    /// The call is about to truncate or remove the file.
    Empty,
}

/// Copies a file, a link, or a folder without its entries.
pub fn copy(original: &Path, to: &Path, content: Content) -> io::Result<()> {
    let result = preserving_parent(to, || create(original, to, content).inspect_err(|_| drop(fs::remove_file(to))));
    // An error without a number ends the run, so that a full disk does not look like a fault of the program.
    result.map_err(|error| match error.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::NotFound => error,
        _ => io::Error::other(format!("cannot copy {} to the temporary folder: {error}", original.display())),
    })
}

/// Runs `change` while the parent of `path` is writable. The parent keeps its mode and its time of modification.
pub fn preserving_parent(path: &Path, change: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    let parent = path.parent().expect("a copy is in the storage folder");
    let before = fs::metadata(parent)?;
    let is_restricted = before.mode() & OWNER != OWNER;
    if is_restricted {
        fs::set_permissions(parent, Permissions::from_mode(OWNER))?;
    }
    let result = change();
    File::open(parent)?.set_modified(before.modified()?)?;
    if is_restricted {
        fs::set_permissions(parent, before.permissions())?;
    }
    result
}

fn create(original: &Path, to: &Path, content: Content) -> io::Result<()> {
    let metadata = fs::symlink_metadata(original)?;
    if metadata.is_symlink() {
        return symlink(fs::read_link(original)?, to);
    }
    let (copy, mode, modified) = if metadata.is_dir() {
        fs::create_dir(to)?;
        // A folder's time changes with entries that programs do not see, such as the results of earlier runs.
        (File::open(to)?, metadata.mode() & 0o1777 | OWNER, SystemTime::UNIX_EPOCH)
    } else {
        let mut copy = File::create_new(to)?;
        if content == Content::Original {
            io::copy(&mut File::open(original)?, &mut copy)?;
        }
        (copy, metadata.mode() & 0o777, metadata.modified()?)
    };
    copy.set_modified(modified)?;
    copy.set_permissions(Permissions::from_mode(mode))
}
