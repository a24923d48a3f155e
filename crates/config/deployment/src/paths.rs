//! Simplifies paths without looking at the file system.

use std::path::{Component, Path, PathBuf};

/// A path without its `.` components.
pub(crate) fn normalized(path: &Path) -> PathBuf {
    path.components().filter(|component| *component != Component::CurDir).collect()
}

/// Joins two paths, and resolves `.` and `..` as compose does: without following links.
pub(crate) fn join(folder: &Path, relative: impl AsRef<Path>) -> PathBuf {
    clean(&folder.join(relative))
}

/// Resolves `.` and `..` without following links. The current folder is the empty path, which is the parent of a bare file name.
pub(crate) fn clean(path: &Path) -> PathBuf {
    let path = path_clean::clean(path);
    if path == Path::new(".") { PathBuf::new() } else { path }
}
