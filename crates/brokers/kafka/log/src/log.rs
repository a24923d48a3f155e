//! Defines [`Log`], the counterpart of Kafka's `UnifiedLog`: its state, its offsets, and segment rolling.

use host::{Disk, History};

use crate::deleted_files::DeletedFiles;
use crate::log_start::LogStart;
use crate::segment::{self, Segment};
use crate::{
    EpochCache, EpochEnd, LogConfig, LogError, ProducerStates, Recovery,
    checkpoint::{self, LEADER_EPOCH_CHECKPOINT},
};

/// One partition's log on disk.
///
/// Every operation works on the page cache and returns immediately; only [`crate::Flush`] waits. After a failed write
/// the log is offline: it can be read, but rejects all further writes (KAFKA-10778).
pub struct Log {
    pub(crate) disk: Disk,
    pub(crate) directory: String,
    pub(crate) config: LogConfig,
    /// Sorted by base offset and contiguous. Never empty; the last one is the active segment.
    pub(crate) segments: Vec<Segment>,
    pub(crate) epochs: EpochCache,
    pub(crate) producers: ProducerStates,
    pub(crate) high_watermark: i64,
    /// All records below this offset are fsynced.
    pub(crate) recovery_point: i64,
    pub(crate) last_flush_ms: i64,
    /// Counts truncations, so that a flush or a cleaning that began before one can be discarded.
    pub(crate) truncations: u64,
    /// The first offset that has not been cleaned.
    pub(crate) first_dirty: i64,
    /// Base offset of the `.swap` file that is waiting to replace its segments.
    pub(crate) pending_swap: Option<i64>,
    /// Counts file creations, renames and deletions. `directory_changes_synced` is the count at the last directory
    /// fsync.
    pub(crate) directory_changes: u64,
    pub(crate) directory_changes_synced: u64,
    /// The log start marker, and the files below it that are not deleted yet.
    pub(crate) start: LogStart,
    pub(crate) deleted_files: DeletedFiles,
    /// The log start offset set by DeleteRecords. May be inside the first segment.
    pub(crate) deleted_before: i64,
    /// Whether the parent directories are fsynced, so that the partition directory survives a power loss.
    pub(crate) ancestors_synced: bool,
    pub(crate) offline: bool,
    /// Reusable buffer in which the leader sets a batch's offset and epoch before the write.
    pub(crate) scratch: Vec<u8>,
    pub(crate) recovery: Recovery,
    pub(crate) history: Option<History>,
}

impl Log {
    /// The partition's directory.
    pub fn directory(&self) -> &str {
        &self.directory
    }

    /// The current settings.
    pub fn config(&self) -> &LogConfig {
        &self.config
    }

    /// Replaces the settings, effective from the next append.
    pub fn set_config(&mut self, config: LogConfig) {
        self.config = config;
    }

    /// The report of the recovery that ran in [`Log::open`].
    pub fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// Log start offset: the lowest offset that can be read.
    #[inline]
    pub fn start_offset(&self) -> i64 {
        self.segments[0].base.max(self.deleted_before)
    }

    /// Log end offset (LEO): the offset of the next record.
    #[inline]
    pub fn end_offset(&self) -> i64 {
        self.active().end
    }

    /// The offset below which this replica knows all records to be committed.
    pub fn high_watermark(&self) -> i64 {
        self.high_watermark
    }

    /// The offset below which all records are fsynced.
    pub fn recovery_point(&self) -> i64 {
        self.recovery_point
    }

    /// Size of all segments, in bytes.
    pub fn size(&self) -> u64 {
        self.segments.iter().map(|segment| segment.size).sum()
    }

    /// Number of segments, including the active one.
    pub fn segment_count(&self) -> usize {
        self.segments.len()
    }

    /// Whether the log rejects writes because an earlier write failed.
    pub fn is_offline(&self) -> bool {
        self.offline
    }

    /// The latest leader epoch, even if it has no records.
    pub fn latest_epoch(&self) -> Option<i32> {
        self.epochs.latest()
    }

    /// The leader epoch cache.
    pub fn epochs(&self) -> &EpochCache {
        &self.epochs
    }

    /// The idempotent producers' state.
    pub fn producers(&self) -> &ProducerStates {
        &self.producers
    }

    /// Looks up the largest epoch not above `epoch` and its end offset, for OffsetForLeaderEpoch (KIP-279).
    pub fn epoch_end(&self, epoch: i32) -> EpochEnd {
        self.epochs.end_of(epoch, self.end_offset())
    }

    /// Records that a new leader's `epoch` starts at the log end, before it has any records (KAFKA-7415).
    ///
    /// # Errors
    /// If the disk fails.
    pub fn start_epoch(&mut self, epoch: i32) -> Result<(), LogError> {
        self.check_online()?;
        if self.epochs.assign(epoch, self.end_offset()) {
            self.write_epochs()?;
        }
        Ok(())
    }

    /// Sets the high watermark, clamped to the log's start and end offsets. Returns whether it changed.
    pub fn set_high_watermark(&mut self, high_watermark: i64) -> bool {
        let before = self.high_watermark;
        self.high_watermark = high_watermark.clamp(self.start_offset(), self.end_offset());
        self.producers.transactions.on_high_watermark(self.high_watermark);
        self.high_watermark != before
    }

    /// Removes producers that have been idle for `producer.id.expiration.ms`.
    pub fn expire_producers(&mut self, now_ms: i64) {
        self.producers.expire(now_ms, self.config.producer_id_expiration_ms);
    }

    /// Writes the active segment's index files. Call it before the final flush of a controlled shutdown.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn close(&mut self) -> Result<(), LogError> {
        self.check_online()?;
        let written = self.write_index();
        self.directory_changes += 1;
        self.offline_on_error(written)
    }

    /// Rewrites the active segment's index files if they are stale, for tools that inspect a running broker's
    /// directory.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn refresh_index(&mut self) -> Result<(), LogError> {
        self.check_online()?;
        if self.active().has_stale_index() { self.write_index() } else { Ok(()) }
    }

    fn write_index(&mut self) -> Result<(), LogError> {
        self.segments.last_mut().expect("a log has an active segment").write_index(&self.disk, &self.directory)
    }

    #[inline]
    pub(crate) fn active(&self) -> &Segment {
        self.segments.last().expect("a log has an active segment")
    }

    pub(crate) fn active_mut(&mut self) -> &mut Segment {
        self.segments.last_mut().expect("a log has an active segment")
    }

    /// The index of the segment that contains `offset`, which must be in the log or at its end.
    pub(crate) fn segment_of(&self, offset: i64) -> usize {
        self.segments.partition_point(|segment| segment.base <= offset).saturating_sub(1)
    }

    pub(crate) fn check_online(&self) -> Result<(), LogError> {
        if self.offline { Err(LogError::Offline) } else { Ok(()) }
    }

    /// Returns a write's result, and takes the log offline if the write failed.
    pub(crate) fn offline_on_error<T, E>(&mut self, written: Result<T, E>) -> Result<T, E> {
        self.offline |= written.is_err();
        written
    }

    /// Seals the active segment and starts a new one.
    pub(crate) fn roll(&mut self) -> Result<(), LogError> {
        let rolled = self.try_roll();
        self.offline_on_error(rolled)
    }

    fn try_roll(&mut self) -> Result<(), LogError> {
        self.write_index()?;
        let Log { disk, directory, config, .. } = &*self;
        let mut next = Segment::create(disk, directory, self.end_offset(), config, self.producers.clone())?;
        next.write_snapshot(disk, directory)?;
        self.directory_changes += 1;
        next.created = self.directory_changes;
        self.segments.push(next);
        Ok(())
    }

    /// Writes the leader epoch checkpoint without an fsync, because recovery rebuilds it from the log.
    pub(crate) fn write_epochs(&mut self) -> Result<(), LogError> {
        let path = format!("{}/{LEADER_EPOCH_CHECKPOINT}", self.directory);
        let temporary = format!("{path}.tmp");
        let bytes = checkpoint::encode_epochs(self.epochs.entries());
        let written = segment::overwrite(&self.disk, &temporary, &bytes)
            .and_then(|_| self.disk.rename_unsynced(&temporary, &path).map_err(LogError::at(&path)));
        self.directory_changes += 1;
        self.offline_on_error(written)
    }
}
