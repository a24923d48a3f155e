//! Follows paths within an unpacked image, and creates its files.

use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};

pub use self::system::{create_private_folders, make_usable, symlink};

/// Linux's limit on the symbolic links in one path.
const MAX_LINKS: usize = 40;

/// Follows the links of a path as if `root` were `/`, and returns a relative path, which need not exist. `None` if the path leads above
/// `root` or into a loop.
pub fn follow(root: &Path, path: &Path) -> Option<PathBuf> {
    let reversed = |path: &Path| Vec::from_iter(path.iter().rev().map(OsString::from));
    let (mut names, mut found, mut links) = (reversed(path), PathBuf::new(), 0..MAX_LINKS);
    while let Some(name) = names.pop() {
        match Path::new(&name).components().next()? {
            Component::CurDir => {}
            Component::ParentDir => found.pop().then_some(())?,
            Component::RootDir | Component::Prefix(_) => found.clear(),
            Component::Normal(name) => match root.join(&found).join(name).read_link() {
                Ok(target) => links.next().map(|_| names.extend(reversed(&target)))?,
                Err(_) => found.push(name),
            },
        }
    }
    Some(found)
}

#[cfg(unix)]
mod system {
    pub use std::os::unix::fs::symlink;
    use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
    use std::path::Path;
    use std::{fs, io};

    /// An image may contain secrets, so only its user can enter the cache.
    pub fn create_private_folders(path: &Path) -> io::Result<()> {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(path)
    }

    pub fn make_usable(file: &fs::File) -> io::Result<()> {
        file.set_permissions(fs::Permissions::from_mode(0o700))
    }
}

/// Other systems run no programs, but compile this module.
#[cfg(not(unix))]
mod system {
    pub use std::fs::create_dir_all as create_private_folders;
    use std::path::Path;
    use std::{fs, io};

    pub fn symlink(_: impl AsRef<Path>, _: impl AsRef<Path>) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    pub fn make_usable(_: &fs::File) -> io::Result<()> {
        Ok(())
    }
}
