//! Bounds the metadata log: snapshots replace its prefix, and a replica that lags too far installs the leader's
//! snapshot.

use std::cell::{Cell, RefCell};

use bytes::Bytes;
use host::{StoreState, Time};
use log::{Log, LogError};
use quorum::OffsetAndEpoch;
use trace::{EventId, EventKind};
use wire::metadata::MetadataRecord;

use super::{DIRECTORY, MetadataLog};
use crate::config::milliseconds;
use crate::metadata::quorum::image::MetadataImage;
use crate::metadata::quorum::records;
use crate::metadata::quorum::snapshot::{self, Snapshot};

/// The name of the metadata's [`host::History`], which has the image of each snapshot.
const IMAGE_HISTORY: &str = "the cluster's metadata";

fn image_state(end: OffsetAndEpoch, hash: u64) -> StoreState {
    StoreState::at((end.offset, end.epoch), hash)
}

/// The latest snapshot, and the counters that trigger the next one.
pub(super) struct SnapshotState {
    pub snapshot: RefCell<Option<Snapshot>>,
    /// Bytes appended since the snapshot.
    pub bytes_since: Cell<u64>,
    pub taken_at: Cell<Time>,
    /// The end offset of the snapshot whose write began last.
    pub last_begun: Cell<Option<i64>>,
}

/// Empties the log and starts it at the end of a snapshot.
pub(super) fn reset_to_snapshot(log: &mut Log, end: OffsetAndEpoch) -> Result<(), LogError> {
    log.truncate_fully_and_start_at(end.offset)?;
    // Keeps the snapshot's epoch, because a follower may need the end offset of earlier epochs.
    log.start_epoch(end.epoch)
}

impl MetadataLog {
    /// The latest snapshot, if any.
    pub fn snapshot(&self) -> Option<Snapshot> {
        self.snapshots.snapshot.borrow().clone()
    }

    /// The id of the snapshot that a follower must fetch, if its log ends before the records that this log still has.
    pub fn snapshot_for(&self, follower: OffsetAndEpoch) -> Option<OffsetAndEpoch> {
        let start = self.start_offset();
        let snapshot = self.snapshots.snapshot.borrow().as_ref().map(|snapshot| snapshot.end).filter(|_| start > 0)?;
        let first = self.log.borrow().epochs().epoch_of(start).filter(|_| snapshot.offset > start);
        let first_epoch = first.unwrap_or(snapshot.epoch);
        let is_before = follower.offset < start || follower.epoch < first_epoch;
        (is_before || (follower.offset == start && follower.epoch != first_epoch)).then_some(snapshot)
    }

    /// The log start offset.
    pub fn start_offset(&self) -> i64 {
        self.log.borrow().start_offset()
    }

    /// Returns the committed records from offset `from` on, and the next offset. If `from` is before the log start,
    /// returns the records that turn `image` into the snapshot's image.
    /// `None` if the disk fails.
    pub fn read_committed(&self, image: &MetadataImage, from: i64) -> Option<(Vec<(i64, MetadataRecord)>, i64)> {
        if from >= self.start_offset() {
            return Some(records::read(self.read(from, self.high_watermark())?, from));
        }
        let snapshot = self.snapshot().expect("a snapshot covers the records before the log start");
        let now = snapshot.image().expect("the snapshot was validated when it was written or read");
        let records = image.records_to_reach(&now);
        if let Some(history) = self.host.disk().shared_history(IMAGE_HISTORY) {
            let mut reached = image.clone();
            records.iter().for_each(|record| _ = reached.apply(record));
            history.check_recovery(image_state(snapshot.end, snapshot::hash_image(&snapshot::normalize(reached))));
        }
        let records = records.into_iter().map(|record| (snapshot.end.offset - 1, record));
        Some((records.collect(), snapshot.end.offset))
    }

    /// Writes a snapshot of the cluster as of offset `applied`, if the log has grown enough since the last one.
    pub async fn maybe_snapshot(&self, image: &MetadataImage, applied: i64) {
        let (settings, now) = (&self.settings, self.host.now());
        let interval = milliseconds(settings.metadata_log_max_snapshot_interval_ms);
        let bytes_since = self.snapshots.bytes_since.get();
        let max_bytes = u64::try_from(settings.metadata_log_max_record_bytes_between_snapshots).unwrap_or(u64::MAX);
        let is_old = !interval.is_zero() && bytes_since > 0 && now >= self.snapshots.taken_at.get() + interval;
        let is_due = bytes_since >= max_bytes || is_old;
        if !is_due || self.snapshots.snapshot.borrow().as_ref().is_some_and(|last| last.end.offset >= applied) {
            return;
        }
        // The broker and the controller of a combined node share this log, and must not write one file at the same time.
        if self.snapshots.last_begun.replace(Some(applied)) == Some(applied) {
            return;
        }
        let epoch = self.epoch_of(applied - 1);
        let snapshot = Snapshot::from_image(image, OffsetAndEpoch { epoch, offset: applied }, self.host.wall());
        let taken = snapshot.taken_event(image);
        if let EventKind::MetadataSnapshotTaken { applied: hash, .. } = taken
            && let Some(history) = self.host.disk().shared_history(IMAGE_HISTORY)
        {
            history.record(image_state(snapshot.end, hash));
        }
        self.host.emit(self.cause(), taken);
        self.store_snapshot(snapshot).await;
        let retention = u64::try_from(settings.metadata_max_retention_bytes).unwrap_or(u64::MAX);
        if self.log.borrow().size() > retention {
            self.delete_before(applied).await;
        }
    }

    /// Writes a snapshot and makes it the latest, unless a later one was installed meanwhile.
    async fn store_snapshot(&self, snapshot: Snapshot) {
        self.snapshots.bytes_since.set(0);
        self.snapshots.taken_at.set(self.host.now());
        if snapshot::write(&self.host.disk(), DIRECTORY, &snapshot).await.is_err() {
            return self.halt().await;
        }
        let mut known = self.snapshots.snapshot.borrow_mut();
        if known.as_ref().is_none_or(|known| known.end.offset < snapshot.end.offset) {
            *known = Some(snapshot);
        }
    }

    /// Deletes the segments before `offset`.
    async fn delete_before(&self, offset: i64) {
        let _one_at_a_time = self.append_lock.lock().await;
        if self.log.borrow_mut().seal().is_err() {
            return self.halt().await;
        }
        self.flush().await;
        if self.log.borrow_mut().delete_segments_before(offset).is_err() {
            self.halt().await;
        }
    }

    /// Replaces the log with the snapshot of the leader of `epoch`. Returns false if the snapshot is corrupt or not ahead
    /// of the high watermark, or that epoch has ended.
    pub async fn install_snapshot(&self, end: OffsetAndEpoch, bytes: Bytes, epoch: i32, cause: EventId) -> bool {
        self.exit_if_committed(end.offset, cause).await;
        let snapshot = Snapshot { end, bytes };
        if snapshot.image().is_none() || end.offset <= self.high_watermark() {
            return false;
        }
        let _one_at_a_time = self.append_lock.lock().await;
        if !self.is_follower_in(epoch) {
            return false;
        }
        // The epoch may end during the write. The snapshot has only committed records, so it is valid in any later one.
        self.store_snapshot(snapshot).await;
        if reset_to_snapshot(&mut self.log.borrow_mut(), end).is_err() {
            self.halt().await;
        }
        self.host.emit(cause, EventKind::MetadataSnapshotLoaded { to: end.offset });
        self.flush().await;
        self.advance_high_watermark(end.offset, cause);
        true
    }
}
