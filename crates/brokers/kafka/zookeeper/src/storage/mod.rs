//! Stores a member's state on disk: log segments (`log.ZXID`, with the entries after that zxid), one snapshot
//! (`snapshot.ZXID`), and the accepted and current epochs.

mod record;

use std::collections::VecDeque;
use std::io;

use bytes::Bytes;
use host::{Disk, File, Open, StateIndex, StoreState};

use crate::tree::Tree;
use crate::types::Zxid;
use crate::zab::{Entry, History, PersistentState};

struct Segment {
    /// All entries of the segment have a greater zxid.
    after: Zxid,
    path: String,
    file: File,
}

/// A member's data directory.
pub(crate) struct Storage {
    disk: Disk,
    directory: String,
    segments: Vec<Segment>,
    /// For each entry: its zxid, its segment's `after`, and the file position where its record ends.
    record_ends: VecDeque<(Zxid, Zxid, u64)>,
    snapshot: Zxid,
    last: Zxid,
    /// Segments with bytes that no [`FsyncJob`] covers yet.
    dirty_segments: Vec<(Zxid, File)>,
    directory_dirty: bool,
    generation: u64,
    /// The earlier values of `last`.
    states: Option<host::History>,
}

/// The files to fsync so that all entries up to `last` are durable.
pub(crate) struct FsyncJob {
    disk: Disk,
    directory: Option<String>,
    files: Vec<(Zxid, File)>,
    /// The last entry that this job covers.
    pub(crate) last: Zxid,
    /// [`Storage::generation`] when the job was created.
    pub(crate) generation: u64,
    /// The state of the log that ends at `last`.
    state: Option<StateIndex>,
}

impl FsyncJob {
    /// Extends this job to cover `newer` as well.
    pub(crate) fn merge(&mut self, newer: FsyncJob) {
        self.directory = self.directory.take().or(newer.directory);
        (self.last, self.generation, self.state) = (newer.last, newer.generation, newer.state);
        for (after, file) in newer.files {
            if self.files.iter().all(|(known, _)| *known != after) {
                self.files.push((after, file));
            }
        }
    }

    /// Fsyncs the files, then the directory if needed.
    pub(crate) async fn run(&self) -> io::Result<()> {
        for (_, file) in &self.files {
            file.sync().await?;
        }
        if let Some(directory) = &self.directory {
            self.disk.sync_dir(directory).await?;
        }
        Ok(())
    }
}

impl Storage {
    /// Recovers the newest valid snapshot, the log after it up to the first invalid record, and the epochs. All of them
    /// are durable when this returns.
    pub(crate) async fn open(disk: Disk, directory: &str) -> io::Result<(Storage, PersistentState, Tree)> {
        disk.create_dir_all(directory)?;
        let names: Vec<String> = disk.list(directory)?.into_iter().map(|entry| entry.name).collect();
        let tree = newest_snapshot(&disk, directory, &names)?;
        let snapshot = tree.last_zxid();
        let mut storage = Storage {
            states: disk.history(directory),
            disk,
            directory: directory.to_owned(),
            segments: Vec::new(),
            record_ends: VecDeque::new(),
            snapshot,
            last: snapshot,
            dirty_segments: Vec::new(),
            directory_dirty: true,
            generation: 0,
        };
        let entries = storage.recover_segments(&names)?;
        if let Some(states) = &storage.states {
            states.check_recovery(StoreState::of(storage.last.0));
        }
        if storage.segments.is_empty() {
            storage.add_segment(snapshot)?;
        }
        storage.flush().await?;
        storage.disk.sync_dir(directory.rsplit_once('/').map_or("", |(parent, _)| parent)).await?;
        let persisted = PersistentState {
            accepted_epoch: storage.read_epoch("acceptedEpoch")?,
            current_epoch: storage.read_epoch("currentEpoch")?,
            history: History::new(snapshot, entries),
        };
        Ok((storage, persisted, tree))
    }

    fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.directory)
    }

    fn recover_segments(&mut self, names: &[String]) -> io::Result<Vec<Entry>> {
        let mut entries: Vec<Entry> = Vec::new();
        let mut torn = false;
        for after in file_zxids(names, "log.") {
            let path = self.path(&segment_name(after));
            // A gap before this segment means that the tail of the previous one was lost entirely.
            torn |= after > self.last;
            if torn {
                self.disk.delete(&path)?;
                continue;
            }
            let file = self.disk.open(&path, Open::Existing)?;
            let decoded = record::decode(file.read_at(0, file.len() as usize)?);
            let mut end = 0;
            for (entry, record_end) in decoded {
                if entry.zxid > self.snapshot {
                    if entry.zxid <= self.last {
                        break;
                    }
                    self.last = entry.zxid;
                    self.record_ends.push_back((entry.zxid, after, record_end));
                    entries.push(entry);
                }
                end = record_end;
            }
            if end < file.len() {
                torn = true;
                file.set_len(end)?;
            }
            self.segments.push(Segment { after, path, file });
        }
        Ok(entries)
    }

    fn read_epoch(&self, name: &str) -> io::Result<u32> {
        let path = self.path(name);
        if !self.disk.exists(&path) {
            return Ok(0);
        }
        let text = String::from_utf8_lossy(&self.disk.read(&path)?).into_owned();
        text.trim().parse().map_err(|_| io::Error::new(io::ErrorKind::InvalidData, format!("{path}: no epoch: {text}")))
    }

    /// Makes the accepted epoch durable.
    pub(crate) async fn accept_epoch(&self, epoch: u32) -> io::Result<()> {
        self.disk.write_atomically(&self.path("acceptedEpoch"), epoch.to_string().as_bytes()).await
    }

    /// Makes the current epoch durable.
    pub(crate) async fn enter_epoch(&self, epoch: u32) -> io::Result<()> {
        self.disk.write_atomically(&self.path("currentEpoch"), epoch.to_string().as_bytes()).await
    }

    fn add_segment(&mut self, after: Zxid) -> io::Result<()> {
        let path = self.path(&segment_name(after));
        let file = self.disk.open(&path, Open::Create)?;
        // A crash may have left an unused file with this name.
        file.set_len(0)?;
        self.directory_dirty = true;
        self.dirty_segments.push((after, file.clone()));
        self.segments.push(Segment { after, path, file });
        Ok(())
    }

    /// Appends an entry to the page cache. Running the job from [`Storage::take_fsync_job`] makes it durable.
    pub(crate) fn append(&mut self, entry: &Entry) -> io::Result<()> {
        assert!(entry.zxid > self.last, "{} logged after {}", entry.zxid, self.last);
        let segment = self.segments.last().expect("there is always a segment");
        let record = record::encode(entry);
        self.record_state(entry.zxid);
        let start = segment.file.append(&record)?;
        self.record_ends.push_back((entry.zxid, segment.after, start + record.len() as u64));
        self.last = entry.zxid;
        if self.dirty_segments.is_empty() {
            self.dirty_segments.push((segment.after, segment.file.clone()));
        }
        Ok(())
    }

    /// Returns a job that makes all appends so far durable, or `None` if there are no new ones.
    pub(crate) fn take_fsync_job(&mut self) -> Option<FsyncJob> {
        if self.dirty_segments.is_empty() {
            return None;
        }
        let directory = std::mem::take(&mut self.directory_dirty).then(|| self.directory.clone());
        let files = std::mem::take(&mut self.dirty_segments);
        let state = self.states.as_ref().map(host::History::latest);
        Some(FsyncJob {
            disk: self.disk.clone(),
            directory,
            files,
            last: self.last,
            generation: self.generation,
            state,
        })
    }

    /// Notes that a job of the current generation has ended.
    pub(crate) fn on_synced(&self, job: &FsyncJob) {
        if let (Some(states), Some(state)) = (&self.states, job.state) {
            states.mark_durable(state);
        }
    }

    /// Records that the log is about to end at `last`.
    fn record_state(&self, last: Zxid) {
        if let Some(states) = &self.states {
            states.record(StoreState::of(last.0));
        }
    }

    /// Incremented whenever the log is truncated or replaced. An fsync from an older generation does not cover the new
    /// entries.
    pub(crate) fn generation(&self) -> u64 {
        self.generation
    }

    /// The zxid of the last entry.
    pub(crate) fn last(&self) -> Zxid {
        self.last
    }

    /// Fsyncs all segments now, including those that an unfinished [`FsyncJob`] covers.
    pub(crate) async fn flush(&mut self) -> io::Result<()> {
        self.dirty_segments.clear();
        self.directory_dirty = false;
        for segment in &self.segments {
            segment.file.sync().await?;
        }
        self.disk.sync_dir(&self.directory).await?;
        if let Some(states) = &self.states {
            states.mark_durable(states.latest());
        }
        Ok(())
    }

    /// Durably removes the entries after `zxid`.
    pub(crate) async fn truncate(&mut self, zxid: Zxid) -> io::Result<()> {
        assert!(zxid >= self.snapshot, "a snapshot holds only what is committed");
        self.generation += 1;
        while self.record_ends.back().is_some_and(|(last, ..)| *last > zxid) {
            self.record_ends.pop_back();
        }
        self.last = self.record_ends.back().map_or(self.snapshot, |(last, ..)| *last);
        if let Some(states) = &self.states {
            states.check_truncation(StoreState::of(self.last.0));
        }
        // Delete the newest segments first, so that a crash cannot leave a gap in the log.
        while self.segments.len() > 1 && self.segments.last().is_some_and(|segment| segment.after > zxid) {
            let segment = self.segments.pop().expect("checked");
            self.disk.delete(&segment.path)?;
            self.disk.sync_dir(&self.directory).await?;
        }
        let segment = self.segments.last().expect("there is always a segment");
        let end = match self.record_ends.back().filter(|(_, after, _)| *after == segment.after) {
            Some((_, _, end)) => *end,
            None => {
                // Entries that the snapshot covers are not in `record_ends`, so scan the segment.
                let decoded = record::decode(segment.file.read_at(0, segment.file.len() as usize)?);
                decoded.iter().rev().find(|(entry, _)| entry.zxid <= self.last).map_or(0, |(_, end)| *end)
            }
        };
        segment.file.set_len(end)?;
        if self.disk.checks_rules() {
            let kept = record::decode(segment.file.read_at(0, end as usize)?);
            if kept
                .last()
                .is_some_and(|(entry, record_end)| (entry.zxid.max(self.snapshot), *record_end) != (self.last, end))
            {
                self.disk.report_wrong_index(format!(
                    "truncates {} at byte {end}, where {} does not end",
                    segment.path, self.last
                ));
            }
        }
        self.flush().await
    }

    /// Durably replaces the log and the snapshot with the leader's snapshot at `zxid`.
    pub(crate) async fn install(&mut self, zxid: Zxid, state: &[u8]) -> io::Result<()> {
        // Only a lagging follower gets a snapshot, so the old log precedes it. After a crash in between, recovery finds
        // the new state.
        assert!(self.last < zxid, "a snapshot to {zxid} would replace a log to {}", self.last);
        self.generation += 1;
        self.record_state(zxid);
        self.disk.write_atomically(&self.path(&snapshot_name(zxid)), &with_checksum(state)).await?;
        self.disk.expect_durable(&self.path(&snapshot_name(zxid)), "deletes its log");
        for segment in std::mem::take(&mut self.segments) {
            self.disk.delete(&segment.path)?;
        }
        self.record_ends.clear();
        self.last = zxid;
        self.on_snapshot_written(zxid)?;
        self.add_segment(zxid)?;
        self.flush().await
    }

    /// Rolls the log to a new segment, and returns the path and content of a snapshot for the caller to write
    /// atomically.
    pub(crate) fn begin_snapshot(&mut self, tree: &Tree) -> io::Result<(String, Vec<u8>)> {
        if self.segments.last().is_some_and(|segment| segment.after < self.last) {
            self.add_segment(self.last)?;
        }
        Ok((self.path(&snapshot_name(tree.last_zxid())), with_checksum(&tree.encode())))
    }

    /// Deletes the older snapshots and the segments that the durable snapshot at `zxid` covers.
    pub(crate) fn on_snapshot_written(&mut self, zxid: Zxid) -> io::Result<()> {
        let names: Vec<String> = self.disk.list(&self.directory)?.into_iter().map(|entry| entry.name).collect();
        self.snapshot = self.snapshot.max(zxid);
        self.disk.expect_durable(&self.path(&snapshot_name(self.snapshot)), "deletes older snapshots and logs");
        for older in file_zxids(&names, "snapshot.").into_iter().filter(|older| *older < self.snapshot) {
            self.disk.delete(&self.path(&snapshot_name(older)))?;
        }
        while self.segments.len() > 1 && self.segments[1].after <= self.snapshot {
            let segment = self.segments.remove(0);
            self.disk.delete(&segment.path)?;
            self.record_ends.retain(|(_, after, _)| *after != segment.after);
        }
        while self.record_ends.front().is_some_and(|(first, ..)| *first <= self.snapshot) {
            self.record_ends.pop_front();
        }
        self.directory_dirty = true;
        Ok(())
    }
}

fn segment_name(after: Zxid) -> String {
    format!("log.{:016x}", after.0)
}

fn snapshot_name(zxid: Zxid) -> String {
    format!("snapshot.{:016x}", zxid.0)
}

/// The zxids of the files with this prefix, ascending.
fn file_zxids(names: &[String], prefix: &str) -> Vec<Zxid> {
    let number = |name: &String| u64::from_str_radix(name.strip_prefix(prefix)?, 16).ok().map(Zxid);
    let mut zxids: Vec<Zxid> = names.iter().filter_map(number).collect();
    sorted::sort(&mut zxids);
    zxids
}

fn newest_snapshot(disk: &Disk, directory: &str, names: &[String]) -> io::Result<Tree> {
    for zxid in file_zxids(names, "snapshot.").into_iter().rev() {
        let bytes = Bytes::from(disk.read(&format!("{directory}/{}", snapshot_name(zxid)))?);
        let tree = verify_checksum(bytes).and_then(|state| Tree::decode(state).ok());
        if let Some(tree) = tree.filter(|tree| tree.last_zxid() == zxid) {
            return Ok(tree);
        }
    }
    Ok(Tree::default())
}

fn with_checksum(state: &[u8]) -> Vec<u8> {
    let mut bytes = crc32c::crc32c(state).to_be_bytes().to_vec();
    bytes.extend_from_slice(state);
    bytes
}

fn verify_checksum(bytes: Bytes) -> Option<Bytes> {
    let crc = u32::from_be_bytes(*bytes.first_chunk()?);
    let state = bytes.slice(4..);
    (crc32c::crc32c(&state) == crc).then_some(state)
}
