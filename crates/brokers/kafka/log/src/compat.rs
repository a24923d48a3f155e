//! Deprecated names of renamed items, kept so that existing programs compile.

use bytes::Bytes;
use wire::batch::BatchError;

use crate::{
    AppendOutcome, CleanableRange, CleanedSegment, CleanerStats, CleaningJob, FlushResult, Log, OffsetIndex, OffsetMap,
    SequenceCheck, TimeIndex, Truncation,
};

/// Deprecated name of [`AppendOutcome`].
#[deprecated(since = "0.3.0", note = "renamed to `AppendOutcome`")]
pub type Appended = AppendOutcome;

/// Deprecated name of [`CleaningJob`].
#[deprecated(since = "0.3.0", note = "renamed to `CleaningJob`")]
pub type Clean = CleaningJob;

/// Deprecated name of [`CleanableRange`].
#[deprecated(since = "0.3.0", note = "renamed to `CleanableRange`")]
pub type Cleanable = CleanableRange;

/// Deprecated name of [`CleanerStats`].
#[deprecated(since = "0.3.0", note = "renamed to `CleanerStats`")]
pub type Cleaned = CleanerStats;

/// Deprecated name of [`Truncation`].
#[deprecated(since = "0.3.0", note = "renamed to `Truncation`")]
pub type Cut = Truncation;

/// Deprecated name of [`FlushResult`].
#[deprecated(since = "0.3.0", note = "renamed to `FlushResult`")]
pub type Flushed = FlushResult;

/// Deprecated name of [`CleanedSegment`].
#[deprecated(since = "0.3.0", note = "renamed to `CleanedSegment`")]
pub type Rewritten = CleanedSegment;

/// Deprecated name of [`SequenceCheck`].
#[deprecated(since = "0.3.0", note = "renamed to `SequenceCheck`")]
pub type Verdict = SequenceCheck;

impl Log {
    /// Deprecated name of [`Log::finish_flush`].
    #[deprecated(since = "0.3.0", note = "renamed to `finish_flush`")]
    pub fn flushed(&mut self, flushed: FlushResult, now_ms: i64) -> Option<i64> {
        self.finish_flush(flushed, now_ms)
    }

    /// Deprecated name of [`Log::flush_interval_reached`].
    #[deprecated(since = "0.3.0", note = "renamed to `flush_interval_reached`")]
    pub fn interval_is_over(&self, now_ms: i64) -> bool {
        self.flush_interval_reached(now_ms)
    }

    /// Deprecated name of [`Log::ms_since_last_flush`].
    #[deprecated(since = "0.3.0", note = "renamed to `ms_since_last_flush`")]
    pub fn unflushed_for(&self, now_ms: i64) -> Option<i64> {
        self.ms_since_last_flush(now_ms)
    }
}

impl OffsetIndex {
    /// Deprecated name of [`OffsetIndex::on_append`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_append`")]
    pub fn note(&mut self, last_offset: i64, position: u32, bytes: u32) -> bool {
        self.on_append(last_offset, position, bytes)
    }
}

impl OffsetMap {
    /// Deprecated name of [`OffsetMap::add_batch`].
    #[deprecated(since = "0.3.0", note = "renamed to `add_batch`")]
    pub fn note(&mut self, batch: &Bytes) -> Result<(), BatchError> {
        self.add_batch(batch)
    }
}

impl TimeIndex {
    /// Deprecated name of [`TimeIndex::on_append`].
    #[deprecated(since = "0.3.0", note = "renamed to `on_append`")]
    pub fn note(&mut self, timestamp: i64, offset: u32, indexed: bool) {
        self.on_append(timestamp, offset, indexed);
    }
}
