//! Stores the records of all groups of a node in one file, with one fsync for each batch.

mod format;
mod size;

use std::cell::RefCell;
use std::io;

use host::{Disk, File, History, Notify, Open, StoreState};

pub use self::format::{FORMAT_VERSION, FormatError, Groups};
pub use self::size::WalLimits;
use self::size::WalSize;
use crate::codec::Writer;
use crate::{DurableState, Entry, GroupId, Record};

/// A failure of the write-ahead log. The node must stop, as RabbitMQ does.
#[derive(Debug, thiserror::Error)]
pub enum WalError {
    /// The disk failed or is full.
    #[error("cannot read or write the Raft log {path}: {source}")]
    Io {
        /// The file's location.
        path: String,
        /// The disk's error.
        source: io::Error,
    },
    /// The file is damaged or has another format.
    #[error("cannot recover the Raft log {path}: {source}; restore the file, or delete the node's data to start empty")]
    Format {
        /// The file's location.
        path: String,
        /// The defect.
        source: FormatError,
    },
}

/// The latest fsynced write of a group, for [`Member::on_written`](crate::Member::on_written).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Written {
    /// The group, which may have been deleted since.
    pub group: GroupId,
    /// The write's sequence number.
    pub sequence: u64,
}

/// The records that wait for the next fsync.
#[derive(Default)]
struct Batch {
    records: Writer,
    sequences: sorted::Map<GroupId, u64>,
}

/// The open file.
struct OpenFile {
    file: File,
    /// The bytes that the groups needed when the file was last rewritten, or found not to be worth it.
    initial_length: u64,
    /// The memory of the last batch. Reusing it keeps large entries within the CPU's cache.
    buffer: Vec<u8>,
}

/// A node's write-ahead log. Any task may append, and one task calls [`Wal::flush`] in a loop.
///
/// When the file is twice as long as necessary, it is replaced with the snapshots and the entries that the groups still need. The space
/// of the other entries stays reserved until the log rolls over, so the disk fills as Ra's does, and a run's memory does not.
pub struct Wal {
    disk: Disk,
    path: String,
    size: RefCell<WalSize>,
    /// Includes `batch`. Commands and snapshots share their buffers with the members.
    groups: RefCell<Groups>,
    batch: RefCell<Batch>,
    appended: Notify,
    /// `None` during a write and after a failed one.
    output: RefCell<Option<OpenFile>>,
    history: Option<History>,
}

/// The term and the vote of each group, the bounds of its log, and the sizes of its snapshot and its last entry.
fn state_of(groups: &Groups) -> StoreState {
    StoreState::of(StoreState::hash_all(groups.iter().map(|(group, DurableState { term, voted_for, log })| {
        let (base, last) = (log.base(), log.last());
        let sizes = (log.snapshot().map(|snapshot| snapshot.data.len()), log.entry(last.index).map(Entry::size));
        (group, term, voted_for, [base.term, base.index, last.term, last.index], sizes)
    })))
}

impl Wal {
    /// Opens or creates the file `name` in the root of the disk, and cuts off a torn batch.
    pub async fn open(disk: Disk, name: &str, limits: WalLimits) -> Result<Wal, WalError> {
        assert!(!name.contains('/'), "the log is in the root directory, which needs no fsync of a parent");
        let io_error = |source| WalError::Io { path: disk.location(name), source };
        if !disk.exists(name) {
            disk.write_atomically(name, &format::encode_file(&Groups::new())).await.map_err(io_error)?;
        }
        let recovered = format::recover(&disk.read(name).map_err(io_error)?.into())
            .map_err(|source| WalError::Format { path: disk.location(name), source })?;
        let file = disk.open(name, Open::Existing).map_err(io_error)?;
        file.set_len(recovered.length).map_err(io_error)?;
        // After a kill, the last batch or the last rename may exist only in the page cache.
        file.sync().await.map_err(io_error)?;
        disk.sync_dir("").await.map_err(io_error)?;
        // Ra's recovery deletes the log.
        disk.reserve(name, 0);
        let size = WalSize::new(limits, recovered.initial_length, recovered.length - recovered.initial_length);
        let history = disk.history(name);
        if let Some(history) = &history {
            history.check_recovery(state_of(&recovered.groups));
            history.mark_durable(history.latest());
        }
        Ok(Wal {
            history,
            disk,
            path: name.to_owned(),
            size: RefCell::new(size),
            groups: RefCell::new(recovered.groups),
            batch: RefCell::default(),
            appended: Notify::new(),
            output: RefCell::new(Some(OpenFile { file, initial_length: recovered.initial_length, buffer: Vec::new() })),
        })
    }

    /// Frees the space of the entries that no group needs: at once if it is reserved, or else with a later write.
    pub fn roll_over(&self) {
        self.size.borrow_mut().roll_over();
        self.disk.reserve(&self.path, 0);
    }

    /// The groups that have records, in order.
    pub fn groups(&self) -> Vec<GroupId> {
        self.groups.borrow().keys().copied().collect()
    }

    /// Returns a group's state for [`Member::new`](crate::Member::new); for an unknown group, that of a new member.
    ///
    /// The state includes queued records, so a group gets at most one member after each [`Wal::open`].
    pub fn state(&self, group: GroupId) -> DurableState {
        self.groups.borrow().get(&group).cloned().unwrap_or_default()
    }

    /// Queues the record of an [`Output::Write`](crate::Output::Write).
    ///
    /// # Panics
    /// If the record does not continue the group's earlier records.
    pub fn append(&self, group: GroupId, sequence: u64, record: Record) {
        let mut batch = self.batch.borrow_mut();
        let start = batch.records.as_slice().len();
        format::encode_record(&mut batch.records, group, &record);
        let bytes = (batch.records.as_slice().len() - start) as u64;
        if matches!(record, Record::Entry { .. }) && self.size.borrow_mut().add_entry(bytes) {
            self.roll_over();
        }
        batch.sequences.insert(group, sequence);
        self.groups.borrow_mut().entry(group).or_default().apply(record).expect("a record continues its group's log");
        self.appended.notify_one();
    }

    /// Queues the deletion of all records of a group.
    pub fn delete_group(&self, group: GroupId) {
        if self.groups.borrow_mut().remove(&group).is_some() {
            format::encode_deletion(&mut self.batch.borrow_mut().records, group);
            self.appended.notify_one();
        }
    }

    /// Waits for queued records, writes and fsyncs all of them, and returns the groups that made progress.
    ///
    /// # Errors
    /// The disk failed. Every later call fails too, as it does after a call that was dropped during its write.
    pub async fn flush(&self) -> Result<Vec<Written>, WalError> {
        while self.batch.borrow().records.as_slice().is_empty() {
            self.appended.notified().await;
        }
        let batch = self.batch.take();
        if let Some(history) = &self.history {
            history.record(state_of(&self.groups.borrow()));
        }
        let result = self.write(batch.records.as_slice()).await;
        result.map_err(|source| WalError::Io { path: self.disk.location(&self.path), source })?;
        if let Some(history) = &self.history {
            history.mark_durable(history.latest());
        }
        Ok(batch.sequences.into_iter().map(|(group, sequence)| Written { group, sequence }).collect())
    }

    /// The content that replaces the file, if that is due.
    fn compacted_content(&self, output: &mut OpenFile) -> Option<Vec<u8>> {
        let length = output.file.len();
        if !self.size.borrow().needs_rewrite(length) || length < 2 * output.initial_length {
            return None;
        }
        let needed: u64 = self.groups.borrow().values().map(DurableState::payload_bytes).sum();
        if length < 2 * needed {
            output.initial_length = needed;
            return None;
        }
        let content = format::encode_file(&self.groups.borrow());
        // RabbitMQ never copies a backlog, so a copy that does not fit must not stop the node before its disk alarm does.
        if content.len() as u64 > self.disk.free_space() {
            output.initial_length = length;
            return None;
        }
        Some(content)
    }

    async fn write(&self, records: &[u8]) -> io::Result<()> {
        let mut output = self.output.take().ok_or_else(|| io::Error::other("an earlier write did not complete"))?;
        let length = output.file.len();
        if let Some(content) = self.compacted_content(&mut output) {
            self.disk.admit(content.len()).await;
            self.disk.write_atomically(&self.path, &content).await?;
            self.disk.reserve(&self.path, self.size.borrow_mut().on_rewritten(content.len() as u64));
            (output.file, output.initial_length) = (self.disk.open(&self.path, Open::Existing)?, content.len() as u64);
        } else {
            format::encode_batch(&mut output.buffer, length, records);
            self.disk.admit(output.buffer.len()).await;
            output.file.append(&output.buffer)?;
            output.file.sync().await?;
        }
        self.disk.expect_durable(&self.path, "reports its Raft entries as written");
        self.output.replace(Some(output));
        Ok(())
    }
}
