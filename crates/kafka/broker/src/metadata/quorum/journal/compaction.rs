//! A replica keeps its log short: a snapshot takes the place of the beginning, and a replica that is far behind copies the leader's.

use std::cell::{Cell, RefCell};

use bytes::Bytes;
use host::Time;
use log::{Log, LogError};
use quorum::OffsetAndEpoch;
use trace::{EventId, EventKind};
use wire::metadata::MetadataRecord;

use super::{DIRECTORY, Journal};
use crate::config::milliseconds;
use crate::metadata::quorum::image::Image;
use crate::metadata::quorum::records;
use crate::metadata::quorum::snapshot::{self, Snapshot};

/// The latest snapshot, and what came after it.
pub(super) struct Kept {
    pub snapshot: RefCell<Option<Snapshot>>,
    /// Bytes that the log got since.
    pub grown: Cell<u64>,
    pub at: Cell<Time>,
}

/// Has a log begin after the end of a snapshot, with nothing in it.
pub(super) fn begin_after(log: &mut Log, end: OffsetAndEpoch) -> Result<(), LogError> {
    log.truncate_fully_and_start_at(end.offset)?;
    // A follower may ask where the epochs before it end.
    log.start_epoch(end.epoch)
}

impl Journal {
    /// What this log begins with, if records before are gone or about to go.
    pub fn snapshot(&self) -> Option<Snapshot> {
        self.kept.snapshot.borrow().clone()
    }

    /// The end of the snapshot that a follower must load, if its log cannot be compared with what is left of this one.
    pub fn snapshot_for(&self, follower: OffsetAndEpoch) -> Option<OffsetAndEpoch> {
        let start = self.start();
        let snapshot = self.kept.snapshot.borrow().as_ref().map(|snapshot| snapshot.end).filter(|_| start > 0)?;
        let first = self.log.borrow().epochs().epoch_of(start).filter(|_| snapshot.offset > start);
        let first_epoch = first.unwrap_or(snapshot.epoch);
        let is_before = follower.offset < start || follower.epoch < first_epoch;
        (is_before || (follower.offset == start && follower.epoch != first_epoch)).then_some(snapshot)
    }

    /// The first offset that the log still has.
    pub fn start(&self) -> i64 {
        self.log.borrow().start_offset()
    }

    /// What is committed from offset `from` on, with the offset after it. A log that begins later gives what makes its snapshot of `image`.
    pub fn news(&self, image: &Image, from: i64) -> (Vec<(i64, MetadataRecord)>, i64) {
        if from >= self.start() {
            return records::read(self.read(from, self.committed()), from);
        }
        let snapshot = self.snapshot().expect("a snapshot stands for what the log lacks");
        let now = snapshot.image().expect("it was whole when it was written or read");
        let records = image.becoming(&now).into_iter().map(|record| (snapshot.end.offset - 1, record));
        (records.collect(), snapshot.end.offset)
    }

    /// Writes a snapshot of the cluster as of offset `applied`, if the log has grown enough since the last one.
    pub async fn compact(&self, image: &Image, applied: i64) {
        let (settings, now) = (&self.settings, self.host.now());
        let interval = milliseconds(settings.metadata_log_max_snapshot_interval_ms);
        let grown = self.kept.grown.get();
        let most = u64::try_from(settings.metadata_log_max_record_bytes_between_snapshots).unwrap_or(u64::MAX);
        let is_old = !interval.is_zero() && grown > 0 && now >= self.kept.at.get() + interval;
        let is_due = grown >= most || is_old;
        if !is_due || self.kept.snapshot.borrow().as_ref().is_some_and(|last| last.end.offset >= applied) {
            return;
        }
        let epoch = self.log.borrow().epochs().epoch_of(applied - 1).unwrap_or(0);
        self.keep(Snapshot::of(image, OffsetAndEpoch { epoch, offset: applied }, self.host.wall())).await;
        let retention = u64::try_from(settings.metadata_max_retention_bytes).unwrap_or(u64::MAX);
        if self.log.borrow().size() > retention {
            self.forget(applied).await;
        }
    }

    /// Writes a snapshot. It stands for the beginning of the log, unless a later one was taken over meanwhile.
    async fn keep(&self, snapshot: Snapshot) {
        self.kept.grown.set(0);
        self.kept.at.set(self.host.now());
        if snapshot::write(&self.host.disk(), DIRECTORY, &snapshot).await.is_err() {
            return self.halt().await;
        }
        let mut known = self.kept.snapshot.borrow_mut();
        if known.as_ref().is_none_or(|known| known.end.offset < snapshot.end.offset) {
            *known = Some(snapshot);
        }
    }

    /// Deletes what is before `offset`.
    async fn forget(&self, offset: i64) {
        let _one_at_a_time = self.appending.lock().await;
        if self.log.borrow_mut().seal().is_err() {
            return self.halt().await;
        }
        self.flush().await;
        if self.log.borrow_mut().delete_segments_before(offset).is_err() {
            self.halt().await;
        }
    }

    /// Takes over a snapshot of the leader, whose log begins behind the end of this one. False if it is damaged, or says nothing new.
    pub async fn install(&self, end: OffsetAndEpoch, bytes: Bytes, cause: EventId) -> bool {
        self.exit_if_committed(end.offset, cause).await;
        let snapshot = Snapshot { end, bytes };
        if snapshot.image().is_none() || end.offset <= self.committed() {
            return false;
        }
        let _one_at_a_time = self.appending.lock().await;
        self.keep(snapshot).await;
        if begin_after(&mut self.log.borrow_mut(), end).is_err() {
            self.halt().await;
        }
        self.host.emit(cause, EventKind::MetadataSnapshotLoaded { to: end.offset });
        self.flush().await;
        self.commit(end.offset, cause);
        true
    }
}
