//! Implements the disk with real files under a node's data directory.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;

use super::Process;
use crate::{Entry, Open};

#[derive(Clone)]
pub(crate) struct Disk(Rc<Process>);

#[derive(Clone)]
pub(crate) struct File {
    process: Rc<Process>,
    file: Arc<fs::File>,
}

fn dead_process_error() -> io::Error {
    io::Error::other("this process has died")
}

/// Runs a blocking call on another thread, so that an fsync does not stall the node's other tasks.
async fn run_blocking(work: impl FnOnce() -> io::Result<()> + Send + 'static) -> io::Result<()> {
    tokio::task::spawn_blocking(work).await.map_err(io::Error::other)?
}

/// Lists the entries of a directory, sorted by name.
pub(super) fn entries(path: &Path) -> io::Result<Vec<Entry>> {
    let mut entries = Vec::new();
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        entries.push(Entry { name, directory: entry.file_type()?.is_dir() });
    }
    sorted::sort(&mut entries);
    Ok(entries)
}

impl Disk {
    pub fn new(process: Rc<Process>) -> Disk {
        Disk(process)
    }

    /// Resolves `path` under the data directory, and rejects paths that could escape it.
    fn resolve(&self, path: &str) -> io::Result<PathBuf> {
        if self.0.is_dead() {
            return Err(dead_process_error());
        }
        let path = Path::new(path.trim_matches('/'));
        if !path.components().all(|part| matches!(part, Component::Normal(_))) {
            return Err(io::Error::new(ErrorKind::InvalidInput, path.display().to_string()));
        }
        Ok(self.0.options.data.join(path))
    }

    pub fn create_dir_all(&self, path: &str) -> io::Result<()> {
        fs::create_dir_all(self.resolve(path)?)
    }

    pub fn open(&self, path: &str, open: Open) -> io::Result<File> {
        let path = self.resolve(path)?;
        let mut options = fs::OpenOptions::new();
        options.read(true).write(true).create(open == Open::Create).create_new(open == Open::New);
        let file = Arc::new(options.open(path)?);
        Ok(File { process: self.0.clone(), file })
    }

    pub fn list(&self, dir: &str) -> io::Result<Vec<Entry>> {
        entries(&self.resolve(dir)?)
    }

    pub fn exists(&self, path: &str) -> bool {
        self.resolve(path).is_ok_and(|path| path.exists())
    }

    pub fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        let (from, to) = (self.resolve(from)?, self.resolve(to)?);
        if from != to && to.is_dir() {
            return Err(io::Error::new(ErrorKind::AlreadyExists, to.display().to_string()));
        }
        fs::rename(from, to)
    }

    pub fn delete(&self, path: &str) -> io::Result<()> {
        fs::remove_file(self.resolve(path)?)
    }

    pub fn delete_dir_all(&self, path: &str) -> io::Result<()> {
        fs::remove_dir_all(self.resolve(path)?)
    }

    pub fn location(&self, path: &str) -> String {
        let path = self.0.options.data.join(path);
        std::path::absolute(&path).unwrap_or(path).display().to_string()
    }

    /// Returns `u64::MAX` if `statvfs` fails. A write that does not fit then fails by itself.
    pub fn free_space(&self) -> u64 {
        let stats = rustix::fs::statvfs(&self.0.options.data);
        stats.map_or(u64::MAX, |stats| stats.f_bavail.saturating_mul(stats.f_frsize))
    }

    pub async fn sync_dir(&self, dir: &str) -> io::Result<()> {
        let path = self.resolve(dir)?;
        run_blocking(move || fs::File::open(path)?.sync_all()).await
    }

    pub async fn admit(&self, _: usize) {}
}

impl File {
    fn check_alive(&self) -> io::Result<()> {
        if self.process.is_dead() { Err(dead_process_error()) } else { Ok(()) }
    }

    pub fn append(&self, bytes: &[u8]) -> io::Result<u64> {
        self.check_alive()?;
        // Read the length from the file, because other handles may have appended to it.
        let position = self.file.metadata()?.len();
        self.file.write_all_at(bytes, position)?;
        Ok(position)
    }

    pub fn write_at(&self, position: u64, bytes: &[u8]) -> io::Result<()> {
        self.check_alive()?;
        self.file.write_all_at(bytes, position)
    }

    pub fn read_at(&self, position: u64, length: usize) -> io::Result<Bytes> {
        self.check_alive()?;
        let available = self.file.metadata()?.len().saturating_sub(position);
        let mut bytes = vec![0; length.min(usize::try_from(available).unwrap_or(usize::MAX))];
        let mut read = 0;
        while read < bytes.len() {
            match self.file.read_at(&mut bytes[read..], position + read as u64) {
                Ok(0) => break,
                Ok(count) => read += count,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        bytes.truncate(read);
        Ok(bytes.into())
    }

    pub fn len(&self) -> u64 {
        self.file.metadata().map_or(0, |metadata| metadata.len())
    }

    pub fn set_len(&self, length: u64) -> io::Result<()> {
        self.check_alive()?;
        self.file.set_len(length)
    }

    pub async fn sync(&self) -> io::Result<()> {
        self.check_alive()?;
        let file = self.file.clone();
        run_blocking(move || file.sync_all()).await
    }
}
