//! Where the log starts, in a way that a power loss cannot blur.
//!
//! Without it, a directory whose first segment begins at 31 tells two stories: retention deleted what was before, or the
//! power failed before the directory was synced, and only a later segment's entry made it to the disk. So the log start is
//! the name of an empty file (a name is there or not, but never torn; of several, the highest counts), and what lies below it
//! is deleted only after a flush has made the name durable.

use host::{Disk, Open};

use crate::segment::{self, Segment, path};
use crate::{Log, LogError};

/// What a partition's directory holds.
pub(crate) struct Listing {
    /// Base offsets of the log's segments, rising.
    pub segments: Vec<i64>,
    /// Where the log starts, and what is to be deleted.
    pub start: LogStart,
}

/// The log start, and what lies below it.
pub(crate) struct LogStart {
    /// The log start offset.
    pub offset: i64,
    /// Base offsets of segments whose files are to be deleted.
    pub doomed: Vec<i64>,
    /// The other markers.
    outdated: Vec<i64>,
    /// The directory change that a flush must have made durable before anything is deleted.
    pub change: u64,
}

impl LogStart {
    /// Deletes what lies below the log start.
    pub fn sweep(&mut self, disk: &Disk, directory: &str) -> Result<(), LogError> {
        for base in self.doomed.drain(..) {
            segment::delete_files(disk, directory, base)?;
        }
        for offset in self.outdated.drain(..) {
            delete_marker(disk, directory, offset)?;
        }
        Ok(())
    }

    /// Moves the log start up. The marker of the old one stays until the new one is durable.
    pub fn advance(&mut self, disk: &Disk, directory: &str, offset: i64, change: u64) -> Result<(), LogError> {
        assert!(offset > self.offset, "the log start only rises, but for a log that starts anew");
        if self.offset > 0 {
            self.outdated.push(self.offset);
        }
        self.offset = offset;
        self.change = change;
        let marker = path(directory, offset, "start");
        disk.open(&marker, Open::Create).map_err(LogError::at(&marker)).map(drop)
    }

    /// Sets the log start, up or down, for a log of which nothing is kept.
    pub fn reset(&mut self, disk: &Disk, directory: &str, offset: i64, change: u64) -> Result<(), LogError> {
        self.sweep(disk, directory)?;
        if self.offset > 0 {
            delete_marker(disk, directory, self.offset)?;
        }
        self.offset = 0;
        if offset > 0 { self.advance(disk, directory, offset, change) } else { Ok(()) }
    }
}

fn delete_marker(disk: &Disk, directory: &str, offset: i64) -> Result<(), LogError> {
    let marker = path(directory, offset, "start");
    disk.delete(&marker).map_err(LogError::at(&marker))
}

impl Listing {
    /// Lists the directory.
    pub fn read(disk: &Disk, directory: &str) -> Result<Listing, LogError> {
        let entries = disk.list(directory).map_err(LogError::at(directory))?;
        let numbered = |suffix| {
            let offsets = entries.iter().filter_map(move |entry| segment::base_offset(&entry.name, suffix));
            let mut offsets: Vec<i64> = offsets.collect();
            offsets.sort_unstable();
            offsets
        };
        let mut outdated = numbered("start");
        let offset = outdated.pop().unwrap_or(0);
        let (doomed, segments) = numbered("log").into_iter().partition(|base| *base < offset);
        Ok(Listing { segments, start: LogStart { offset, doomed, outdated, change: 1 } })
    }
}

impl Log {
    /// Where the first segment begins once the oldest are gone, as many as leave at least `bytes` of the log (`retention.bytes`).
    pub fn offset_for_size(&self, bytes: u64) -> i64 {
        let mut surplus = self.size().saturating_sub(bytes);
        let mut offset = self.segments[0].base;
        for segment in self.segments.iter().filter(|segment| segment.size > 0) {
            let Some(left) = surplus.checked_sub(segment.size) else { break };
            (surplus, offset) = (left, segment.end);
        }
        offset
    }

    /// Where the first segment begins once the oldest are gone, as far as all their records are older than `oldest_kept` (`retention.ms`).
    /// What has no timestamp is as old as what follows it.
    pub fn offset_for_age(&self, oldest_kept: i64) -> i64 {
        let old = self.segments.iter().take_while(|segment| segment.max_timestamp < oldest_kept);
        old.filter(|segment| segment.max_timestamp >= 0).last().map_or(self.segments[0].base, |segment| segment.end)
    }

    /// Where the log begins once all segments are gone that hold only offsets below `offset`: a follower's need not end where the leader's do.
    pub fn offset_for_start(&self, offset: i64) -> i64 {
        let gone = self.segments.iter().take_while(|segment| segment.size > 0 && segment.end <= offset);
        gone.last().map_or(self.start_offset(), |segment| segment.end)
    }

    /// Whether the first segment holds only offsets below `offset`, and is not the active one.
    pub fn has_segment_before(&self, offset: i64) -> bool {
        self.segments.len() > 1 && self.segments[0].end <= offset
    }

    /// Begins a new segment if the active one holds records: retention takes whole segments, and never the active one.
    ///
    /// # Errors
    /// Of the disk.
    pub fn seal(&mut self) -> Result<(), LogError> {
        self.check_online()?;
        if self.active().base < self.end_offset() { self.roll() } else { Ok(()) }
    }

    /// Lets retention delete all segments that hold only offsets below `offset`; returns the log start offset, which moves at
    /// once, while the files go with the next flush.
    ///
    /// What is not committed stays (KAFKA-5634), what is not flushed, and the active segment. The segment that the log is to
    /// start with must have been flushed once with its snapshot, which tells of the producers before.
    ///
    /// # Errors
    /// Of the disk.
    pub fn delete_segments_before(&mut self, offset: i64) -> Result<i64, LogError> {
        self.check_online()?;
        let bound = offset.min(self.high_watermark).min(self.recovery_point);
        let may_go = |pair: &&[Segment]| pair[0].end <= bound && pair[1].created <= self.directory_changes_synced;
        let count = self.segments.windows(2).take_while(may_go).count();
        if count > 0 {
            self.start.doomed.extend(self.segments.drain(..count).map(|segment| segment.base));
            self.directory_changes += 1;
            let base = self.segments[0].base;
            let moved = self.start.advance(&self.disk, &self.directory, base, self.directory_changes);
            self.watch(moved)?;
            self.producers.transactions.forget_before(base);
            if self.epochs.truncate_from_start(self.start_offset()) {
                self.write_epochs()?;
            }
        }
        Ok(self.start_offset())
    }
}
