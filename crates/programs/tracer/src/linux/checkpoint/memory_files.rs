//! Saves the memory that has no name in any folder: files of `memfd_create`, anonymous shared mappings, and removed files that
//! are mapped. Python's `multiprocessing` keeps its semaphores and its shared values in the latter.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;

use rustix::fs::{MemfdFlags, SealFlags, fcntl_get_seals, memfd_create};
use serde::{Deserialize, Serialize};

use super::pages::{PageWriter, Pages};
use super::refuse;

/// The name under which anonymous shared memory is restored.
const ANONYMOUS: &str = "odradek-shared";

#[derive(Serialize, Deserialize)]
struct MemoryFile {
    name: String,
    length: u64,
    parts: Vec<Pages>,
    /// The offsets that the parts cover.
    saved: Vec<Range<u64>>,
}

/// The files by their inode numbers.
#[derive(Default, Serialize, Deserialize)]
pub struct MemoryFiles(BTreeMap<u64, MemoryFile>);

/// The name of a file of `memfd_create`, from the path that the kernel shows.
pub fn memfd_name(path: &str) -> Option<&str> {
    path.strip_prefix("/memfd:")?.strip_suffix(" (deleted)")
}

/// Whether the kernel shows this path for anonymous shared memory.
pub fn is_anonymous(path: &str) -> bool {
    path == "/dev/zero (deleted)" || path.starts_with("[anon_shmem:") || memfd_name(path) == Some(ANONYMOUS)
}

impl MemoryFiles {
    /// Saves a whole file unless it has been saved, and returns its inode number.
    pub fn add_file(&mut self, name: &str, file: &File, writer: &mut PageWriter<'_>) -> io::Result<u64> {
        let status = file.metadata()?;
        if fcntl_get_seals(file).is_ok_and(|seals| seals != SealFlags::SEAL) {
            return refuse("a file in memory that allows seals");
        }
        if let Entry::Vacant(entry) = self.0.entry(status.ino()) {
            let (parts, saved) = (vec![writer.add_file(file)?], vec![Range { start: 0, end: u64::MAX }]);
            entry.insert(MemoryFile { name: name.into(), length: status.len(), parts, saved });
        }
        Ok(status.ino())
    }

    /// Whether these offsets of a file have been saved.
    pub fn has(&self, inode: u64, offsets: &Range<u64>) -> bool {
        let contains = |saved: &Range<u64>| saved.start <= offsets.start && offsets.end <= saved.end;
        self.0.get(&inode).is_some_and(|file| file.saved.iter().any(contains))
    }

    /// Adds a part of anonymous shared memory.
    pub fn add_part(&mut self, inode: u64, offsets: Range<u64>, pages: Pages) {
        let new = || MemoryFile { name: ANONYMOUS.into(), length: 0, parts: Vec::new(), saved: Vec::new() };
        let file = self.0.entry(inode).or_insert_with(new);
        file.length = file.length.max(offsets.end);
        file.saved.push(offsets);
        file.parts.push(pages);
    }

    /// Creates the files, and returns them by their former inode numbers.
    pub fn restore(&self, checkpoint: &File) -> io::Result<BTreeMap<u64, File>> {
        let restore = |(inode, saved): (&u64, &MemoryFile)| {
            let file = File::from(memfd_create(&saved.name, MemfdFlags::CLOEXEC)?);
            file.set_len(saved.length)?;
            saved.parts.iter().try_for_each(|pages| pages.restore(checkpoint, &file))?;
            Ok((*inode, file))
        };
        self.0.iter().map(restore).collect()
    }
}
