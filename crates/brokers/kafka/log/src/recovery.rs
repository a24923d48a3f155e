//! Opens a log and recovers it after a crash or a power loss, like Kafka's `LogLoader`.
//!
//! Recovery reads all batch headers to rebuild the indexes, the epoch cache and the producer state. After an unclean
//! shutdown it also checks the CRCs of segments that may be unflushed (the one with the recovery point, all later ones,
//! and always the last), and truncates the log at the first invalid batch. Kafka does not check the other segments, so
//! corruption there stays on disk: reads stop at it, and recovery skips it.

use std::io;

use host::{Disk, Open};

use crate::batch_reader::Replay;
use crate::clean;
use crate::deleted_files::{self, DeletedFiles};
use crate::history::state_at;
use crate::index;
use crate::log_start::Listing;
use crate::segment::{self, Segment};
use crate::{EpochCache, EpochStart, Log, LogConfig, LogError, ProducerStates, checkpoint, snapshot};

/// A report of the checks and repairs that opening a log performed.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Recovery {
    /// The first offset whose CRC was checked. `None` after a clean shutdown.
    pub verified_from: Option<i64>,
    /// The truncation that recovery made, if any.
    pub cut: Option<Truncation>,
    /// Number of segments deleted because they did not continue the log.
    pub deleted_segments: usize,
    /// Number of flushed segments with unreadable batches. These segments are kept.
    pub damaged_segments: usize,
}

/// A truncation made by recovery.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Truncation {
    /// The log end offset after the truncation.
    pub offset: i64,
    /// Number of bytes removed from the last remaining segment.
    pub bytes: u64,
    /// A description of the first invalid batch or missing segment.
    pub reason: String,
}

impl Log {
    /// Loads the partition's directory (`data/email-0`), or creates it.
    ///
    /// `clean` means that a clean-shutdown marker was found (and deleted, KAFKA-10471). `recovery_point` and
    /// `high_watermark` come from their checkpoint files, or are 0 without one.
    ///
    /// # Errors
    /// If the disk fails. Invalid content is not an error but is truncated: see [`Log::recovery`].
    pub fn open(
        disk: &Disk,
        directory: &str,
        config: LogConfig,
        clean: bool,
        recovery_point: i64,
        high_watermark: i64,
        now_ms: i64,
    ) -> Result<Log, LogError> {
        disk.create_dir_all(directory).map_err(LogError::at(directory))?;
        deleted_files::remove_leftovers(disk, directory)?;
        let swapped = clean::recover(disk, directory)?;
        let Listing { segments: bases, start } = Listing::read(disk, directory)?;
        let mut replay = Replay::new(start.offset, read_snapshot(disk, directory, start.offset)?);
        replay.loses_epoch_zero = config.flaws.epoch_zero_lost_in_recovery;
        let mut loader =
            LogLoader { disk, directory, config: &config, segments: Vec::new(), replay, recovery: Recovery::default() };
        for (index, base) in bases.iter().enumerate() {
            let next = bases.get(index + 1).copied();
            let fsynced = next.is_some_and(|next| next <= recovery_point);
            let verify = !clean && !fsynced && !loader.config.flaws.torn_batch_kept;
            loader.load(*base, next, verify, clean || fsynced)?;
            loader.replay.producers.transactions.on_high_watermark(high_watermark);
        }
        let LogLoader { mut segments, replay, recovery, .. } = loader;
        let Replay { mut epochs, mut producers, next_offset: end, .. } = replay;
        if recovery.damaged_segments > 0 {
            // A corrupt header may have added an epoch that never existed, so prefer the checkpoint.
            epochs = read_epochs(disk, directory)?.unwrap_or(epochs);
        }
        let recovery_point = if clean { end } else { recovery_point.clamp(0, end) };
        // The directory and the snapshots are known to be durable only after a clean shutdown.
        let intact = recovery.cut.is_none() && recovery.deleted_segments == 0 && start.obsolete_segments.is_empty();
        let is_durable = clean && !segments.is_empty() && intact && !swapped;
        if segments.is_empty() {
            segments.push(Segment::create(disk, directory, end, &config, producers.clone())?);
        }
        for segment in segments.iter_mut().filter(|segment| segment.base >= recovery_point.max(1)) {
            segment.write_snapshot(disk, directory)?;
        }
        let history = disk.history(directory);
        if let Some(history) = &history {
            history.check_recovery(state_at(end, &epochs, &producers));
        }
        producers.expire(now_ms, config.producer_id_expiration_ms);
        producers.keep_last_batches();
        let mut log = Log {
            disk: disk.clone(),
            directory: directory.to_owned(),
            config,
            segments,
            epochs,
            producers,
            high_watermark: 0,
            recovery_point,
            last_flush_ms: now_ms,
            truncations: 0,
            first_dirty: 0,
            pending_swap: None,
            directory_changes: 1,
            directory_changes_synced: u64::from(is_durable),
            start,
            deleted_files: DeletedFiles::default(),
            deleted_before: 0,
            ancestors_synced: is_durable,
            offline: false,
            scratch: Vec::new(),
            recovery,
            history,
        };
        log.set_high_watermark(high_watermark);
        log.repair_epoch_checkpoint()?;
        Ok(log)
    }

    /// Rewrites the checkpoint if it differs from the epochs rebuilt from the log. As in Kafka, this loses only an
    /// epoch without records.
    fn repair_epoch_checkpoint(&mut self) -> Result<(), LogError> {
        let stored = read_epochs(&self.disk, &self.directory)?;
        if stored.is_some_and(|stored| stored == self.epochs) { Ok(()) } else { self.write_epochs() }
    }
}

/// The state of [`Log::open`] while it loads segments.
struct LogLoader<'a> {
    disk: &'a Disk,
    directory: &'a str,
    config: &'a LogConfig,
    segments: Vec<Segment>,
    replay: Replay,
    recovery: Recovery,
}

impl LogLoader<'_> {
    /// Loads the next segment, or deletes it if it does not continue the log. A `trusted` segment is kept even if it is
    /// corrupt.
    fn load(&mut self, base: i64, next: Option<i64>, verify: bool, trusted: bool) -> Result<(), LogError> {
        let path = segment::path(self.directory, base, "log");
        let file = self.disk.open(&path, Open::Existing).map_err(LogError::at(&path))?;
        let mut segment = Segment::empty(file, base, self.config, self.replay.producers.clone());
        if self.recovery.cut.is_some() || base != self.replay.next_offset {
            // A base offset below the log end means that a power loss restored a file that a truncation had deleted.
            if base > self.replay.next_offset {
                let (offset, reason) = (self.replay.next_offset, format!("the next segment begins at {base}"));
                self.recovery.cut.get_or_insert(Truncation { offset, bytes: 0, reason });
            }
            self.recovery.deleted_segments += 1;
            return segment::delete_files(self.disk, self.directory, base);
        }
        if verify {
            self.recovery.verified_from.get_or_insert(base);
        }
        let size = segment.file.len();
        let mut corruption = segment.load(size, verify, &mut self.replay).map_err(LogError::at(&path))?;
        if corruption.is_some() && trusted && next == Some(segment.end) {
            // The segment has all its records. The trailing bytes are from a truncation that a power loss partly undid.
            segment.file.set_len(segment.size).map_err(LogError::at(&path))?;
            corruption = None;
        }
        if corruption.is_some() && trusted {
            self.recovery.damaged_segments += 1;
            if self.skip_corrupt_batches(&mut segment, size, next)? {
                corruption = None;
            }
        }
        if let Some(reason) = corruption {
            segment.file.set_len(segment.size).map_err(LogError::at(&path))?;
            self.recovery.cut = Some(Truncation { offset: segment.end, bytes: size - segment.size, reason });
        }
        assert_eq!(segment.end, self.replay.next_offset, "the segment and the replay have different end offsets");
        self.segments.push(segment);
        Ok(())
    }

    /// Resumes loading at the next batch listed in the index file. Returns false if that does not reach the end of the
    /// file and there is no next segment to supply the end offset.
    fn skip_corrupt_batches(&mut self, segment: &mut Segment, size: u64, next: Option<i64>) -> Result<bool, LogError> {
        let path = segment::path(self.directory, segment.base, "log");
        let index =
            read_if_exists(self.disk, &segment::path(self.directory, segment.base, "index"))?.unwrap_or_default();
        for position in index::positions(&index).filter(|position| *position < size) {
            if position > segment.size {
                segment.skip_to(position);
                if segment.resume_load(size, &mut self.replay).map_err(LogError::at(&path))?.is_none() {
                    break;
                }
            }
        }
        let Some(next) = next else { return Ok(segment.size == size) };
        segment.skip_to(size);
        segment.end = next;
        self.replay.resume_at(next);
        Ok(true)
    }
}

/// Reads the producer snapshot taken when the segment at `base` was created. A missing or corrupt one is empty.
fn read_snapshot(disk: &Disk, directory: &str, base: i64) -> Result<ProducerStates, LogError> {
    let bytes = read_if_exists(disk, &segment::path(directory, base, "snapshot"))?;
    Ok(bytes.and_then(|bytes| snapshot::decode(&bytes)).unwrap_or_default())
}

/// Reads the leader epoch checkpoint. A missing file gives an empty cache, a corrupt one `None`.
fn read_epochs(disk: &Disk, directory: &str) -> Result<Option<EpochCache>, LogError> {
    let path = format!("{directory}/{}", checkpoint::LEADER_EPOCH_CHECKPOINT);
    let stored = read_if_exists(disk, &path)?.unwrap_or_else(|| checkpoint::encode_epochs(&[]));
    let Ok(entries) = checkpoint::decode_epochs(&stored) else { return Ok(None) };
    let mut epochs = EpochCache::default();
    for EpochStart { epoch, start_offset } in entries {
        epochs.assign(epoch, start_offset);
    }
    Ok(Some(epochs))
}

fn read_if_exists(disk: &Disk, path: &str) -> Result<Option<Vec<u8>>, LogError> {
    match disk.read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(LogError::at(path)(error)),
    }
}
