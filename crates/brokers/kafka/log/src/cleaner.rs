//! Decides when a log is due for compaction and which records are retained (KIP-58, KIP-534). Does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use wire::batch::{self, BatchError, BatchHeader, Record};

use crate::transactions::AbortedTransactions;
use crate::{AppendedBatch, LogConfig};

/// The dirty range of a log and its size, like Kafka's `LogToClean`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CleanableRange {
    /// The first dirty offset.
    pub from: i64,
    /// The first uncleanable offset. The segments below it are sealed, committed and old enough.
    pub to: i64,
    /// Bytes below `from`.
    pub clean_bytes: u64,
    /// Bytes from `from` to `to`.
    pub dirty_bytes: u64,
    /// Whether a dirty record is older than `max.compaction.lag.ms`.
    pub overdue: bool,
}

impl CleanableRange {
    /// The dirty ratio, in thousandths.
    pub fn dirty_permille(&self) -> u64 {
        (self.dirty_bytes * 1000).checked_div(self.clean_bytes + self.dirty_bytes).unwrap_or(0)
    }

    /// Whether the range has reached `min.cleanable.dirty.ratio` or is overdue.
    pub fn is_due(&self, config: &LogConfig) -> bool {
        self.dirty_bytes > 0 && (self.overdue || self.dirty_permille() >= config.min_cleanable_dirty_permille)
    }
}

/// The latest offset of each key in the dirty range.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OffsetMap {
    latest: BTreeMap<Bytes, i64>,
}

impl OffsetMap {
    /// Adds the keys of a batch. Control batches are skipped.
    ///
    /// # Errors
    /// If the batch's records are malformed.
    pub fn add_batch(&mut self, batch: &Bytes) -> Result<(), BatchError> {
        if BatchHeader::parse(batch)?.is_control() {
            return Ok(());
        }
        for record in batch::record_iterator(batch)? {
            let record = record?;
            if let Some(key) = record.key {
                self.latest.insert(key, record.offset);
            }
        }
        Ok(())
    }

    /// Whether the dirty range has no later record with the same key. False for a record without a key.
    pub fn is_latest(&self, record: &Record) -> bool {
        record.key.as_ref().is_some_and(|key| self.latest.get(key).is_none_or(|latest| record.offset >= *latest))
    }
}

/// The inputs that decide which records and batches are retained.
#[derive(Clone, Debug)]
pub(crate) struct CleaningRules {
    pub latest: OffsetMap,
    /// The records of these transactions are removed.
    pub aborted: AbortedTransactions,
    /// The last offset of each producer's last batch. These batches are retained to preserve the sequence numbers.
    pub producer_last_offsets: BTreeSet<i64>,
    /// The first offset of each leader epoch. These batches are retained because recovery rebuilds the epoch cache from
    /// the log: if an epoch's start moved up, a follower would mistake its divergent tail for replicated data.
    pub epoch_start_offsets: BTreeSet<i64>,
    pub now_ms: i64,
    pub delete_retention_ms: i64,
}

/// The result of cleaning one batch.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct CleanedBatch {
    /// The bytes to write, or `None` if the batch is dropped.
    pub batch: Option<Bytes>,
    pub kept: u32,
    pub removed: u32,
}

impl CleaningRules {
    /// Adds a batch's keys to the offset map, unless the batch was aborted.
    pub fn add_batch(&mut self, batch: &Bytes) -> Result<(), BatchError> {
        if self.aborted.contains(&BatchHeader::parse(batch)?) { Ok(()) } else { self.latest.add_batch(batch) }
    }

    /// Cleans one batch. The `last` batch of a cleaned segment is retained even if empty, so that segments stay
    /// contiguous and recovery can distinguish a lost segment from a cleaned one.
    pub fn clean(&self, bytes: &Bytes, last: bool) -> Result<CleanedBatch, BatchError> {
        let header = BatchHeader::parse(bytes)?;
        let records = u32::try_from(header.record_count).map_err(|_| BatchError::Records("negative record count"))?;
        if header.is_control() {
            return Ok(CleanedBatch { batch: Some(bytes.clone()), kept: records, removed: 0 });
        }
        // A tombstone survives its first cleaning, so that consumers have time to read it.
        let tombstones_expired = header.has_delete_horizon() && self.now_ms >= header.base_timestamp;
        let not_aborted = !self.aborted.contains(&header);
        let is_retained = |record: &Record| {
            not_aborted && self.latest.is_latest(record) && (record.value.is_some() || !tombstones_expired)
        };
        let (mut kept, mut has_tombstones) = (0, false);
        for record in batch::record_iterator(bytes)? {
            let record = record?;
            if is_retained(&record) {
                kept += 1;
                has_tombstones |= record.value.is_none();
            }
        }
        let horizon = self.now_ms.saturating_add(self.delete_retention_ms);
        let horizon = (has_tombstones && !header.has_delete_horizon()).then_some(horizon);
        let preserves_state = self.producer_last_offsets.contains(&header.last_offset())
            || self.epoch_start_offsets.contains(&header.base_offset);
        let needed = kept > 0 || last || preserves_state;
        let batch = match (kept == records && horizon.is_none(), needed) {
            (_, false) => None,
            (true, true) => Some(bytes.clone()),
            (false, true) => Some(batch::compacted(bytes, horizon, is_retained)?),
        };
        Ok(CleanedBatch { batch, kept, removed: records - kept })
    }
}

/// Groups adjacent segments (base offset, end offset, bytes) up to `segment.bytes`. Returns the number of segments in
/// each group.
pub(crate) fn group_segments(segments: &[(i64, i64, u64)], segment_bytes: u32) -> Vec<usize> {
    let mut counts = Vec::new();
    let (mut count, mut base, mut bytes) = (0, 0, 0);
    for (segment_base, end, size) in segments {
        let fits = bytes + size <= u64::from(segment_bytes) && end - base <= i64::from(i32::MAX);
        if count > 0 && !fits {
            counts.push(count);
            count = 0;
        }
        if count == 0 {
            (base, bytes) = (*segment_base, 0);
        }
        (count, bytes) = (count + 1, bytes + size);
    }
    counts.extend((count > 0).then_some(count));
    counts
}

/// Checks a batch's CRC and offsets before the cleaner reads or copies it.
pub(crate) fn validate_batch(bytes: &Bytes) -> Result<AppendedBatch, BatchError> {
    AppendedBatch::from_header(&batch::verify_crc(bytes)?).map_err(BatchError::Records)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use wire::batch::{BatchBuilder, records};

    use super::*;

    /// Builds consecutive batches from (key, value or tombstone) pairs. Every second batch belongs to producer 7.
    fn log_of(batches: &[Vec<(u8, Option<u8>)>]) -> Vec<Bytes> {
        let mut offset = 0;
        let build = |(number, content): (usize, &Vec<(u8, Option<u8>)>)| {
            let mut builder = BatchBuilder::default();
            if number % 2 == 1 {
                builder.producer(7, 0, offset as i32);
            }
            for (key, value) in content {
                builder.append(5, Some(&[*key]), value.as_ref().map(std::slice::from_ref), &[]);
            }
            let base = offset;
            offset += content.len() as i64;
            builder.build(base, 3)
        };
        batches.iter().enumerate().map(build).collect()
    }

    fn clean(log: &[Bytes], now_ms: i64, delete_retention_ms: i64) -> Vec<Bytes> {
        let mut latest = OffsetMap::default();
        log.iter().for_each(|batch| latest.add_batch(batch).expect("a valid batch"));
        let is_from_producer_7 = |batch: &&Bytes| BatchHeader::parse(batch).expect("a valid batch").producer_id == 7;
        let last_offset_of_producer_7 = log
            .iter()
            .rfind(is_from_producer_7)
            .map(|batch| BatchHeader::parse(batch).expect("a valid batch").last_offset());
        let epoch_start_offsets = [0].into();
        let producer_last_offsets = last_offset_of_producer_7.into_iter().collect();
        let rules = CleaningRules {
            latest,
            aborted: AbortedTransactions::default(),
            producer_last_offsets,
            epoch_start_offsets,
            now_ms,
            delete_retention_ms,
        };
        let last = log.len().saturating_sub(1);
        let cleaned = |(index, batch): (usize, &Bytes)| rules.clean(batch, index == last).expect("a valid batch").batch;
        log.iter().enumerate().filter_map(cleaned).collect()
    }

    fn all_records(log: &[Bytes]) -> Vec<Record> {
        log.iter().flat_map(|batch| records(batch).expect("a valid batch")).collect()
    }

    fn batches() -> impl Strategy<Value = Vec<Vec<(u8, Option<u8>)>>> {
        prop::collection::vec(prop::collection::vec((0u8..5, any::<Option<u8>>()), 1..5), 1..12)
    }

    proptest! {
        #[test]
        fn cleaning_retains_only_the_latest_record_of_each_key_at_its_offset(content in batches()) {
            let log = log_of(&content);
            let mut latest = BTreeMap::new();
            for record in all_records(&log) {
                latest.insert(record.key.clone(), record);
            }
            let mut expected: Vec<Record> = latest.into_values().collect();
            expected.sort_by_key(|record| record.offset);
            prop_assert_eq!(all_records(&clean(&log, 100, 50)), expected);
        }

        #[test]
        fn cleaning_is_idempotent(content in batches()) {
            let once = clean(&log_of(&content), 100, 50);
            prop_assert_eq!(clean(&once, 120, 50), once);
        }

        #[test]
        fn tombstones_are_removed_at_their_delete_horizon_and_not_before(content in batches()) {
            let once = clean(&log_of(&content), 100, 50);
            prop_assert_eq!(&clean(&once, 149, 50), &once);
            let values: Vec<Record> = all_records(&once).into_iter().filter(|record| record.value.is_some()).collect();
            prop_assert_eq!(all_records(&clean(&once, 150, 50)), values);
        }

        #[test]
        fn cleaning_preserves_the_end_offset_and_the_last_sequence_number(content in batches()) {
            let log = log_of(&content);
            let cleaned = clean(&clean(&log, 100, 0), 100, 0);
            let summary = |log: &[Bytes]| {
                let headers: Vec<_> = log.iter().map(|batch| validate_batch(batch).expect("a valid batch")).collect();
                let last_of_producer_7 = headers.iter().rfind(|batch| batch.producer_id == 7);
                (headers.last().map(|batch| batch.last_offset), last_of_producer_7.map(|batch| batch.last_sequence()))
            };
            prop_assert_eq!(summary(&cleaned), summary(&log));
        }
    }

    #[test]
    fn cleaning_removes_a_record_without_a_key() {
        let mut builder = BatchBuilder::default();
        builder.append(5, None, Some(b"1"), &[]);
        assert_eq!(all_records(&clean(&[builder.build(0, 0)], 100, 0)), []);
    }

    #[test]
    fn adjacent_segments_are_grouped_up_to_the_segment_size() {
        let segments = [(0, 10, 40), (10, 20, 60), (20, 30, 1), (30, 40, 200), (40, 50, 10)];
        assert_eq!(group_segments(&segments, 100), [2, 1, 1, 1]);
        assert_eq!(group_segments(&segments, 1000), [5]);
        let far = [(0, 10, 1), (10, i64::from(i32::MAX) + 2, 1)];
        assert_eq!(group_segments(&far, 1000), [1, 1]);
        assert_eq!(group_segments(&[], 100), Vec::<usize>::new());
    }

    #[test]
    fn cleaning_is_due_when_half_the_log_is_dirty_or_a_record_is_overdue() {
        let due = |clean_bytes, dirty_bytes, overdue| {
            CleanableRange { from: 0, to: 1, clean_bytes, dirty_bytes, overdue }.is_due(&LogConfig::default())
        };
        assert_eq!((due(50, 49, false), due(50, 50, false), due(50, 1, true)), (false, true, true));
        assert_eq!((due(0, 0, false), due(50, 0, true)), (false, false));
    }
}
