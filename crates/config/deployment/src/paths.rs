//! Simplifies paths without looking at the file system.

use std::path::{Component, Path, PathBuf};

/// A path without its `.` components.
pub(crate) fn normalized(path: &Path) -> PathBuf {
    path.components().filter(|component| *component != Component::CurDir).collect()
}

/// Joins two paths, and resolves `.` and `..` as compose does: without following links.
pub(crate) fn join(folder: &Path, relative: impl AsRef<Path>) -> PathBuf {
    let mut path = PathBuf::new();
    for component in folder.join(relative).components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if path.file_name().is_some() => _ = path.pop(),
            _ => path.push(component),
        }
    }
    path
}
