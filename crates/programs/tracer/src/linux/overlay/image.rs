//! Copies a whole folder into or out of the private working directory. Such an *image* has a server's initial data.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Component, Path, PathBuf};
use std::sync::LazyLock;
use std::time::{Duration, SystemTime};

use super::Overlay;
use super::tree::{Kind, Tree};

/// The real time of modification that marks an imported file as unchanged. Programs see the times of the disk's model instead.
pub(super) static IMPORT_TIME: LazyLock<SystemTime> =
    LazyLock::new(|| SystemTime::UNIX_EPOCH + Duration::from_secs(86_401));

impl Overlay {
    /// Copies the folder `image`, with its modes, to `name` in the working directory, where it hides an original of that
    /// name. The copy is durable, and programs never read or change `image` itself.
    ///
    /// # Errors
    /// If `name` is not a single name or has been used, or the folder cannot be copied.
    pub fn import_image(&self, image: &Path, name: &str) -> io::Result<()> {
        let mut tree = self.current_tree();
        let path = tree.in_working_directory(name)?;
        tree.import(image, &path).map(|()| tree.images.push((image.to_owned(), path)))
    }

    /// Copies the folder `name` of the working directory, as a program sees it, to the new folder `image`. Sockets and
    /// pipes are left out.
    ///
    /// # Errors
    /// If `name` is not a folder, `image` exists, or a file cannot be copied.
    pub fn export_image(&self, name: &str, image: &Path) -> io::Result<()> {
        let mut tree = self.current_tree();
        let path = tree.in_working_directory(name)?;
        match tree.find(&path)?.kind {
            Kind::Directory => tree.export(&path, image),
            _ => Err(io::Error::new(io::ErrorKind::NotFound, format!("the program has no folder `{name}`"))),
        }
    }
}

impl Tree {
    pub(super) fn in_working_directory(&self, name: &str) -> io::Result<PathBuf> {
        match Path::new(name).components().collect::<Vec<_>>()[..] {
            [Component::Normal(name)] => Ok(self.dir.join(name)),
            _ => Err(io::Error::new(io::ErrorKind::InvalidInput, format!("`{name}` is not the name of a folder"))),
        }
    }

    pub(super) fn import(&mut self, image: &Path, path: &Path) -> io::Result<()> {
        let dir = self.dir.clone();
        self.find(&dir)?;
        let stored = self.stored(path);
        copy_all(image, &stored, &mut |from, to| import_file(from, to, &mut self.imported))
    }

    fn export(&mut self, path: &Path, to: &Path) -> io::Result<()> {
        let entry = self.find(path)?;
        if entry.kind != Kind::Directory {
            return copy_all(&entry.real, to, &mut |from, to| fs::copy(from, to).map(drop));
        }
        fs::create_dir(to)?;
        for listed in self.list(&entry)? {
            self.export(&path.join(&listed.name), &to.join(&listed.name))?;
        }
        fs::set_permissions(to, entry.real.metadata()?.permissions())
    }
}

/// Copies a file of an image, and adds the copy to `imported`.
pub(super) fn import_file(from: &Path, to: &Path, imported: &mut BTreeMap<u64, PathBuf>) -> io::Result<()> {
    let (mut source, mut copy) = (File::open(from)?, File::create(to)?);
    io::copy(&mut source, &mut copy)?;
    copy.set_permissions(source.metadata()?.permissions())?;
    copy.set_modified(*IMPORT_TIME)?;
    imported.insert(copy.metadata()?.ino(), from.to_owned());
    Ok(())
}

/// Copies a link, a file by means of `copy_file`, or a folder with its entries.
fn copy_all(from: &Path, to: &Path, copy_file: &mut dyn FnMut(&Path, &Path) -> io::Result<()>) -> io::Result<()> {
    let metadata = from.symlink_metadata()?;
    if metadata.is_dir() {
        fs::create_dir(to)?;
        for entry in fs::read_dir(from)? {
            entry.and_then(|entry| copy_all(&entry.path(), &to.join(entry.file_name()), copy_file))?;
        }
        fs::set_permissions(to, metadata.permissions())
    } else if metadata.is_symlink() {
        symlink(fs::read_link(from)?, to)
    } else if metadata.is_file() {
        copy_file(from, to)
    } else {
        Ok(())
    }
}
