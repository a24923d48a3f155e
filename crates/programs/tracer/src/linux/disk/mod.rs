//! Models the file system that holds an overlay's copies as ext4 with its default options.
//!
//! The kernel performs every call on the real files. The model keeps the attributes that would differ between runs, and
//! the information that a power loss needs to undo changes that are not durable. Two kinds of change are undone:
//!
//! - Data is durable after a sync, or when its file has been dirty for 30 s (`vm.dirty_expire_centisecs`). With
//!   `auto_da_alloc`, it is also durable once its file replaces another by a rename, or is closed after a truncation to 0.
//! - Creations, renames and removals are durable when the journal commits: after 5 s (`commit`), and at any sync or
//!   writeback. A commit is legal at any time, so a change that the model cannot undo causes one.
//!
//! The sources are Documentation/admin-guide/ext4.rst and sysctl/vm.rst of Linux.

mod dirty;
mod journal;
mod saved;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Metadata;
use std::io;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::rc::Rc;

use serde::{Deserialize, Serialize};

pub use self::dirty::{Dirty, Rollback};
pub use self::journal::{Change, Journal, Retained};
pub use self::saved::SavedDisk;
use super::clock::SECOND;
use super::layout::PAGE_SIZE;
use crate::{Attributes, Device};

/// The time after which a dirty file is written back.
const DIRTY_EXPIRE_NS: i64 = 30 * SECOND;
/// The time that a sync takes unless the caller has set a device.
const DEFAULT_SYNC_NS: u64 = 500_000;
/// The lowest simulated inode number. ext4 reserves those below.
const FIRST_NUMBER: Number = 11;

/// A simulated inode number. Numbers are not reused.
pub type Number = u64;

/// A file's times on the wall clock, in nanoseconds.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Times {
    pub accessed: i64,
    pub modified: i64,
    pub changed: i64,
    pub created: i64,
}

impl Times {
    pub fn all(time: i64) -> Times {
        Times { accessed: time, modified: time, changed: time, created: time }
    }
}

/// The strongest shared mapping that a file has had since the last power loss.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Mapping {
    None,
    /// `mprotect` can still make the mapping writable.
    Readable,
    /// The tracer cannot see writes to memory, so all data of the file counts as durable.
    Writable,
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Inode {
    #[serde(skip)]
    real_number: u64,
    pub times: Times,
    /// `None` outside a container.
    attributes: Option<Attributes>,
    pub mapping: Mapping,
    /// The hard links that the journal holds, which programs do not see.
    pub retained_links: u64,
    /// Whether the file has no name, so that the kernel may reuse its real number.
    pub is_removed: bool,
    /// Whether the file was truncated to 0 and has not been closed since.
    is_rewritten: bool,
    /// The pages that the latest write beyond the end has skipped, and that no write has reached since. KahaDB
    /// preallocates its journal in this way. Other holes count as allocated.
    hole: Range<u64>,
}

struct HealthyDevice;

impl Device for HealthyDevice {
    fn sync_time(&self, _: u64) -> u64 {
        DEFAULT_SYNC_NS
    }

    fn is_stalled(&self) -> bool {
        false
    }

    fn is_full(&self) -> bool {
        false
    }

    fn has_failed(&self) -> bool {
        false
    }
}

pub struct Disk {
    pub device: Rc<dyn Device>,
    pub journal: Journal,
    /// The simulated numbers by real number. Its order differs between runs.
    numbers: BTreeMap<u64, Number>,
    inodes: Vec<Inode>,
    dirty: BTreeMap<Number, Dirty>,
    /// The real numbers of the files and folders whose content has changed since the set was last taken.
    pub modified: BTreeSet<u64>,
    /// No file is due for writeback before this monotonic time.
    next_writeback: i64,
    /// The monotonic time and the wall time of the latest call.
    now: i64,
    wall_time: i64,
    /// The wall time at which a program first used the disk. The files of an image have this time.
    first_use: Option<i64>,
}

impl Default for Disk {
    fn default() -> Disk {
        let (journal, numbers, inodes, dirty, modified) = Default::default();
        let device = Rc::new(HealthyDevice);
        Disk {
            device,
            journal,
            numbers,
            inodes,
            dirty,
            modified,
            next_writeback: 0,
            now: 0,
            wall_time: 0,
            first_use: None,
        }
    }
}

impl Disk {
    /// Sets the time of the following changes, after the background work that was due until then.
    pub fn set_time(&mut self, now: i64, wall_time: i64) {
        self.first_use.get_or_insert(wall_time);
        self.wall_time = wall_time;
        self.advance(now);
    }

    /// Performs the writebacks and commits that are due at a monotonic time.
    pub fn advance(&mut self, now: i64) {
        self.now = self.now.max(now);
        let (now, files) = (self.now, self.dirty.len());
        if now >= self.next_writeback {
            self.dirty.retain(|_, dirty| now < dirty.since + DIRTY_EXPIRE_NS);
            self.next_writeback = self.dirty.values().map(|dirty| dirty.since).min().unwrap_or(now) + DIRTY_EXPIRE_NS;
        }
        if self.dirty.len() < files || self.journal.is_due(now) {
            self.commit();
        }
    }

    pub fn wall_time(&self) -> i64 {
        self.wall_time
    }

    /// The number of a file in the storage folder. A file that no program has created gets one at its first use.
    pub fn number(&mut self, file: &Metadata) -> Number {
        match self.assigned_number(file) {
            Some(number) => number,
            // A mirror's original changes with entries that programs do not see.
            _ if file.is_dir() => self.add(file, 0),
            _ => self.add(file, self.first_use.unwrap_or(0)),
        }
    }

    /// The number of a file, if it has one.
    pub fn known_number(&self, file: &Metadata) -> Option<Number> {
        self.numbers.get(&file.ino()).copied()
    }

    /// The number of a file that has a name, unless a removed file had its real number.
    pub fn linked_number(&self, file: &Metadata) -> Option<Number> {
        self.known_number(file).filter(|number| !self.inodes[(number - FIRST_NUMBER) as usize].is_removed)
    }

    /// Numbers a new file, which has this wall time.
    pub fn add(&mut self, file: &Metadata, time: i64) -> Number {
        let number = FIRST_NUMBER + self.inodes.len() as u64;
        let (times, is_removed) = (Times::all(time), file.nlink() == 0);
        self.inodes.push(Inode {
            real_number: file.ino(),
            times,
            attributes: None,
            mapping: Mapping::None,
            retained_links: 0,
            is_removed,
            is_rewritten: false,
            hole: 0..0,
        });
        self.numbers.insert(file.ino(), number);
        number
    }

    pub fn inode(&mut self, number: Number) -> &mut Inode {
        &mut self.inodes[(number - FIRST_NUMBER) as usize]
    }

    pub fn attributes(&self, file: &Metadata) -> Option<Attributes> {
        self.inodes[(self.assigned_number(file)? - FIRST_NUMBER) as usize].attributes
    }

    pub fn set_attributes(&mut self, file: &Metadata, attributes: Attributes) {
        let number = self.number(file);
        self.inode(number).attributes = Some(attributes);
    }

    pub fn mapping(&self, number: Number) -> Mapping {
        self.inodes[(number - FIRST_NUMBER) as usize].mapping
    }

    pub fn on_modified(&mut self, number: Number) {
        let time = self.wall_time;
        let times = &mut self.inode(number).times;
        (times.modified, times.changed) = (time, time);
        let real_number = self.inode(number).real_number;
        self.modified.insert(real_number);
    }

    /// Records that a file has gained or lost a name, which sets only its `ctime`.
    pub fn on_status_changed(&mut self, number: Number) {
        self.inode(number).times.changed = self.wall_time;
    }

    /// Whether a write within a file needs space.
    pub fn writes_to_hole(&mut self, number: Number, range: Range<u64>) -> bool {
        let hole = &self.inode(number).hole;
        range.start.max(hole.start) < range.end.min(hole.end)
    }

    /// Prepares for a write to the file at `path`, which has `length` bytes.
    pub fn before_write(&mut self, number: Number, path: &Path, length: u64, range: Range<u64>) -> io::Result<()> {
        self.on_modified(number);
        let skipped = length.next_multiple_of(PAGE_SIZE)..range.start - range.start % PAGE_SIZE;
        if !skipped.is_empty() {
            self.inode(number).hole = skipped;
        } else if self.writes_to_hole(number, range.clone()) {
            self.inode(number).hole.start = range.end.next_multiple_of(PAGE_SIZE);
        }
        if self.inode(number).mapping == Mapping::Writable {
            return Ok(());
        }
        let dirty = self.dirty.entry(number).or_insert_with(|| Dirty::new(self.now, length));
        dirty.journal_position = self.journal.position();
        match dirty.before_write(path, range) {
            // The program has made the file unreadable, so its old data cannot be saved.
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => self.sync(number),
            result => result?,
        }
        Ok(())
    }

    /// Records a truncation or an allocation, which is not undone.
    pub fn on_resized(&mut self, number: Number, length: u64) {
        self.on_modified(number);
        self.inode(number).is_rewritten |= length == 0;
        self.inode(number).hole = 0..0;
        if let Some(dirty) = self.dirty.get_mut(&number) {
            dirty.resize(length);
        }
        self.commit();
    }

    pub fn on_closed(&mut self, number: Number) {
        if self.dirty.contains_key(&number) && std::mem::take(&mut self.inode(number).is_rewritten) {
            self.sync(number);
        }
    }

    /// Records that a killed program's descriptors are closed. Mappings stay, because another program may still run.
    pub fn on_program_started(&mut self) {
        self.dirty.keys().copied().collect::<Vec<_>>().into_iter().for_each(|number| self.on_closed(number));
    }

    pub fn on_mapped(&mut self, number: Number, mapping: Mapping) {
        let inode = self.inode(number);
        inode.mapping = inode.mapping.max(mapping);
        if mapping == Mapping::Writable {
            self.write_back(number);
        }
    }

    /// The bytes that a sync of one file, or of all, has to write.
    pub fn dirty_bytes(&self, number: Option<Number>) -> u64 {
        match number {
            Some(number) => self.dirty.get(&number).map_or(0, Dirty::bytes),
            None => self.dirty.values().map(Dirty::bytes).sum(),
        }
    }

    /// Makes a file's data durable, without a commit.
    pub fn write_back(&mut self, number: Number) {
        self.dirty.remove(&number);
    }

    pub fn sync(&mut self, number: Number) {
        self.write_back(number);
        self.commit();
    }

    pub fn sync_range(&mut self, number: Number, range: Range<u64>) {
        if let Some(dirty) = self.dirty.get_mut(&number) {
            dirty.write_back(range);
        }
        self.commit();
    }

    pub fn sync_mapped(&mut self) {
        self.dirty.retain(|number, _| self.inodes[(number - FIRST_NUMBER) as usize].mapping == Mapping::None);
        self.commit();
    }

    pub fn sync_all(&mut self) {
        self.dirty.clear();
        self.commit();
    }

    /// Adds a change to the journal's running transaction.
    pub fn log(&mut self, change: Change) {
        self.journal.push(change, self.now);
    }

    pub fn commit(&mut self) {
        self.journal.take().into_iter().filter_map(Change::into_retained).for_each(|file| self.release(file));
    }

    /// Removes a link that the journal no longer needs.
    pub fn release(&mut self, file: Retained) {
        // A link that stays is still counted, and is removed with the storage folder.
        if std::fs::remove_file(&file.link).is_ok() {
            self.inode(file.number).retained_links -= 1;
        }
    }

    /// Empties the page cache, for a power loss.
    pub fn take_dirty(&mut self) -> BTreeMap<Number, Dirty> {
        self.inodes.iter_mut().for_each(|inode| (inode.mapping, inode.is_rewritten) = (Mapping::None, false));
        std::mem::take(&mut self.dirty)
    }
}
