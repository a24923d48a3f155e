//! Writes the files of a container as another unpacked image, as `docker commit` does.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::time::{Duration, SystemTime};

use super::tree::{Kind, Tree, is_virtual, modified_ns};
use super::{Overlay, REAL_MODE};
use crate::{AttributeTable, Attributes};

impl Overlay {
    /// Writes a container's files, with its volumes and binds, to the new folder `root`, for [`Overlay::of_container`]. Unchanged files
    /// of the image become hard links where that is possible. Sockets and pipes are left out.
    ///
    /// # Errors
    /// If `root` exists, or a file cannot be copied.
    pub fn commit(&self, root: &Path) -> io::Result<AttributeTable> {
        let mut table = AttributeTable::new();
        self.current_tree().commit(Path::new("/"), root, &mut table).map(|()| table)
    }
}

impl Tree {
    fn commit(&mut self, path: &Path, to: &Path, table: &mut AttributeTable) -> io::Result<()> {
        if is_virtual(path) || path == self.dir {
            return fs::create_dir(to);
        }
        let entry = self.find(path)?;
        let status = entry.real.symlink_metadata()?;
        let unusual = self.attributes(&entry.real, &status).filter(|it| *it != Attributes::usual(status.file_type()));
        table.extend(unusual.map(|attributes| (path.to_string_lossy().into_owned(), attributes)));
        let is_of_image = self.container.as_ref().is_some_and(|it| entry.real.starts_with(&it.root));
        match entry.kind {
            Kind::Directory => {
                fs::create_dir(to)?;
                self.list(&entry)?
                    .iter()
                    .try_for_each(|it| self.commit(&path.join(&it.name), &to.join(&it.name), table))
            }
            Kind::Link => symlink(fs::read_link(&entry.real)?, to),
            _ if !status.is_file() || is_of_image && fs::hard_link(&entry.real, to).is_ok() => Ok(()),
            _ => {
                self.on_read(&entry);
                let number = (!entry.is_original).then(|| self.disk.number(&status));
                let time = number.map_or(modified_ns(&status), |number| self.disk.inode(number).times.modified);
                let mut copy = File::create_new(to)?;
                io::copy(&mut File::open(&entry.real)?, &mut copy)?;
                copy.set_permissions(Permissions::from_mode(REAL_MODE))?;
                copy.set_modified(SystemTime::UNIX_EPOCH + Duration::from_nanos(time.max(0) as u64))
            }
        }
    }
}
