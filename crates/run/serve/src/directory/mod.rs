//! Manages the data directory: a manifest, and a folder for each node, which one process at a time may use.

pub(crate) mod entries;
pub(crate) mod manifest;
mod owner;

use std::fs::{self, File, TryLockError};
use std::io::Write;
use std::path::{Path, PathBuf};

use tempfile::TempDir;

pub(crate) use self::owner::{check_system, system_of_folder};
use crate::{Node, ServeError};

/// The directory that holds the data of all nodes.
#[derive(Debug)]
pub enum DataDirectory {
    /// Removed when dropped.
    Temporary(TempDir),
    /// Given by the user, and kept after the cluster stops.
    Kept(PathBuf),
}

impl DataDirectory {
    /// Opens the directory at `path`, or a temporary one if `path` is `None`.
    ///
    /// # Errors
    /// If the directory cannot be created.
    pub fn open(path: Option<&Path>) -> Result<DataDirectory, ServeError> {
        match path {
            Some(path) => {
                fs::create_dir_all(path).map_err(ServeError::file("create the data directory", path))?;
                let path = path.canonicalize().map_err(ServeError::file("find", path))?;
                Ok(DataDirectory::Kept(path))
            }
            None => {
                let temporary = tempfile::Builder::new().prefix("odradek-serve-").tempdir();
                let temporary =
                    temporary.map_err(ServeError::file("create a temporary directory in", &std::env::temp_dir()))?;
                Ok(DataDirectory::Temporary(temporary))
            }
        }
    }

    /// The path of the directory.
    pub fn path(&self) -> &Path {
        match self {
            DataDirectory::Temporary(temporary) => temporary.path(),
            DataDirectory::Kept(path) => path,
        }
    }

    /// Whether the directory is removed when dropped.
    pub fn is_temporary(&self) -> bool {
        matches!(self, DataDirectory::Temporary(_))
    }
}

/// The number of threads that remove a temporary directory.
const REMOVAL_THREADS: usize = 8;
/// The depth of a partition's folder: `NODE/LOG_DIR/PARTITION`.
const PARTITION_DEPTH: usize = 3;

impl Drop for DataDirectory {
    /// Removing a synced file can wait for the disk, and `__consumer_offsets` alone has hundreds. So several threads
    /// remove the partitions' folders, and [`TempDir`] then removes whatever is left.
    fn drop(&mut self) {
        let DataDirectory::Temporary(temporary) = self else { return };
        let mut folders = vec![temporary.path().to_owned()];
        for _ in 0..PARTITION_DEPTH {
            let entries = folders.iter().flat_map(fs::read_dir).flatten().flatten();
            // `file_type` does not follow links, so no folder outside the directory is listed.
            folders = entries.filter(|it| it.file_type().is_ok_and(|it| it.is_dir())).map(|it| it.path()).collect();
        }
        std::thread::scope(|scope| {
            for share in folders.chunks(folders.len().div_ceil(REMOVAL_THREADS).max(1)) {
                let remove = move || share.iter().try_for_each(fs::remove_dir_all);
                let _ = std::thread::Builder::new().spawn_scoped(scope, remove);
            }
        });
    }
}

pub(crate) const LOCK: &str = ".lock";
pub(crate) const INCARNATION: &str = "incarnation";

/// One node's folder, locked until the value is dropped or the process dies.
pub(crate) struct NodeDirectory {
    path: PathBuf,
    _lock: File,
}

impl NodeDirectory {
    pub(crate) fn open(root: &Path, node: Node) -> Result<NodeDirectory, ServeError> {
        let path = root.join(node.name().as_str());
        fs::create_dir_all(&path).map_err(ServeError::file("create", &path))?;
        let lock = path.join(LOCK);
        let file = File::options().create(true).append(true).open(&lock);
        let file = file.map_err(ServeError::file("open", &lock))?;
        match file.try_lock() {
            Ok(()) => Ok(NodeDirectory { path, _lock: file }),
            Err(TryLockError::WouldBlock) => Err(ServeError::Locked(path)),
            Err(TryLockError::Error(source)) => Err(ServeError::file("lock", &lock)(source)),
        }
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// Counts this start, and returns the number of earlier ones. The count is synced to disk, so that two processes of
    /// a node never share an incarnation.
    pub(crate) fn next_incarnation(&self) -> Result<u32, ServeError> {
        let file = self.path.join(INCARNATION);
        let previous_starts = match fs::read_to_string(&file) {
            Ok(text) => text
                .trim()
                .parse::<u32>()
                .map_err(|error| ServeError::file("read a number from", &file)(std::io::Error::other(error)))?,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => 0,
            Err(error) => return Err(ServeError::file("read", &file)(error)),
        };
        let written = (|| {
            let temporary = self.path.join("incarnation.tmp");
            let mut new = File::create(&temporary)?;
            writeln!(new, "{}", previous_starts.saturating_add(1))?;
            new.sync_all()?;
            fs::rename(&temporary, &file)?;
            File::open(&self.path)?.sync_all()
        })();
        written.map_err(ServeError::file("write", &file))?;
        Ok(previous_starts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_incarnation_count_survives_reopening_the_folder() {
        let root = DataDirectory::open(None).unwrap();
        for previous_starts in 0..3 {
            let directory = NodeDirectory::open(root.path(), Node::Broker(1)).unwrap();
            assert_eq!(directory.next_incarnation().unwrap(), previous_starts);
        }
        fs::write(root.path().join("broker-1").join(INCARNATION), "many").unwrap();
        let directory = NodeDirectory::open(root.path(), Node::Broker(1)).unwrap();
        assert!(directory.next_incarnation().unwrap_err().to_string().contains("incarnation"));
    }

    #[test]
    fn an_open_node_folder_cannot_be_opened_again() {
        let root = DataDirectory::open(None).unwrap();
        let first = NodeDirectory::open(root.path(), Node::Broker(1)).unwrap();
        assert!(matches!(NodeDirectory::open(root.path(), Node::Broker(1)), Err(ServeError::Locked(_))));
        NodeDirectory::open(root.path(), Node::Broker(2)).unwrap();
        drop(first);
        NodeDirectory::open(root.path(), Node::Broker(1)).unwrap();
    }

    #[test]
    fn drop_removes_a_temporary_directory_and_keeps_a_named_one() {
        let temporary = DataDirectory::open(None).unwrap();
        let (path, kept) = (temporary.path().to_owned(), temporary.path().join("kept"));
        drop(DataDirectory::open(Some(&kept)).unwrap());
        assert!(kept.is_dir());
        drop(temporary);
        assert!(!path.exists());
    }
}
