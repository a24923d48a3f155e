//! Rewrites a batch with a subset of its records, for log compaction.

use bytes::Bytes;

use super::header::{HEADER_LENGTH, flag, store_crc};
use super::{BatchBuilder, BatchError, BatchHeader, Record, recompressed, records};

/// Rewrites the first batch in `batch` with only the records for which `keep` is true. Preserves record offsets, the
/// batch's offset range, its sequence numbers and its compression, so the result may have gaps or be empty.
/// `delete_horizon` is the wall-clock time (ms) from which its tombstones may be removed (KIP-534).
///
/// # Errors
/// If the batch is incomplete or its records are malformed.
pub fn compacted(
    batch: &Bytes,
    delete_horizon: Option<i64>,
    keep: impl Fn(&Record) -> bool,
) -> Result<Bytes, BatchError> {
    let header = BatchHeader::parse(batch)?;
    let mut builder = BatchBuilder::with_capacity(header.total_length());
    builder.producer(header.producer_id, header.producer_epoch, header.base_sequence);
    let horizon = delete_horizon.or(header.has_delete_horizon().then_some(header.base_timestamp));
    if let Some(horizon) = horizon {
        builder.delete_horizon(horizon);
    }
    let mut last = -1;
    for record in records(batch)?.iter().filter(|record| keep(record)) {
        let delta = i32::try_from(record.offset - header.base_offset).unwrap_or(-1);
        if delta <= last || delta > header.last_offset_delta {
            return Err(BatchError::Records("record offsets are not increasing or exceed the batch"));
        }
        last = delta;
        let headers: Vec<(&str, Option<&[u8]>)> =
            record.headers.iter().map(|(key, value)| (key.as_str(), value.as_deref())).collect();
        builder.append_at(delta, record.timestamp, record.key.as_deref(), record.value.as_deref(), &headers);
    }
    let empty = builder.is_empty();
    builder.end_at(header.last_offset_delta);
    let mut bytes = builder.build(header.base_offset, header.partition_leader_epoch).to_vec();
    let mut rewritten = BatchHeader::parse(&bytes)?;
    rewritten.attributes |= header.attributes & (flag::LOG_APPEND_TIME | flag::TRANSACTIONAL | flag::CONTROL);
    // A log append time applies to the whole batch, and an empty batch keeps its original timestamps.
    if empty || header.is_log_append_time() {
        rewritten.max_timestamp = header.max_timestamp;
    }
    if empty && horizon.is_none() {
        rewritten.base_timestamp = header.base_timestamp;
    }
    bytes[..HEADER_LENGTH].copy_from_slice(&rewritten.to_bytes());
    store_crc(&mut bytes);
    // The cleaner groups segments by size, and uncompressed batches could exceed the group's limit.
    recompressed(&bytes.into(), header.compression()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{Compression, verify_crc};

    fn three_records() -> Bytes {
        let mut builder = BatchBuilder::default();
        builder.producer(7, 2, 40);
        builder.append(100, Some(b"a"), Some(b"1"), &[("h", Some(b"x"))]);
        builder.append(130, Some(b"b"), None, &[]);
        builder.append(120, Some(b"c"), Some(b"3"), &[]);
        builder.build(50, 4)
    }

    fn compact_keeping(delete_horizon: Option<i64>, offsets: &[i64]) -> Bytes {
        compacted(&three_records(), delete_horizon, |record| offsets.contains(&record.offset)).expect("a valid batch")
    }

    #[test]
    fn retained_records_and_the_offset_range_are_unchanged() {
        for horizon in [None, Some(9_000)] {
            let before = records(&three_records()).expect("a valid batch");
            let bytes = compact_keeping(horizon, &[50, 51]);
            assert_eq!(records(&bytes).expect("a valid batch"), before[..2]);
            let header = verify_crc(&bytes).expect("a valid CRC");
            assert_eq!((header.base_offset, header.last_offset(), header.partition_leader_epoch), (50, 52, 4));
            assert_eq!((header.producer_id, header.producer_epoch, header.base_sequence), (7, 2, 40));
            assert_eq!((header.last_sequence(), header.max_timestamp), (42, 130));
            assert_eq!(header.has_delete_horizon(), horizon.is_some());
        }
    }

    #[test]
    fn an_emptied_batch_keeps_its_last_offset_and_sequence() {
        let bytes = compact_keeping(None, &[]);
        let header = verify_crc(&bytes).expect("a valid CRC");
        assert_eq!((header.record_count, header.last_offset(), header.last_sequence()), (0, 52, 42));
        assert_eq!((header.max_timestamp, bytes.len()), (130, HEADER_LENGTH));
        assert_eq!(records(&bytes), Ok(Vec::new()));
    }

    #[test]
    fn compaction_preserves_the_compression() {
        for compression in [Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd] {
            let mut builder = BatchBuilder::default();
            for n in 0..100 {
                builder.append(n, Some(&[n as u8]), Some(&[0; 200]), &[]);
            }
            let plain = builder.build(0, 0);
            let compressed = recompressed(&plain, compression).expect("a valid batch");
            let bytes = compacted(&compressed, None, |record| record.offset != 7).expect("a valid batch");
            let header = verify_crc(&bytes).expect("a valid CRC");
            assert_eq!((header.compression(), header.total_length()), (Ok(compression), bytes.len()));
            assert!(bytes.len() < 3000, "{compression:?}: {} bytes of 20,000", bytes.len());
            let expected: Vec<Record> =
                records(&plain).expect("a valid batch").into_iter().filter(|record| record.offset != 7).collect();
            assert_eq!(records(&bytes), Ok(expected), "{compression:?}");
        }
    }

    #[test]
    fn non_increasing_offsets_are_rejected() {
        let mut builder = BatchBuilder::default();
        builder.append(0, Some(b"k"), None, &[]);
        let mut bytes = builder.build(0, 0).to_vec();
        // The record's length, attributes and timestamp take one byte each. Set the offset delta after them to -1.
        bytes[HEADER_LENGTH + 3] = 1;
        store_crc(&mut bytes);
        let rejected = compacted(&bytes.into(), Some(9), |_| true);
        assert_eq!(rejected, Err(BatchError::Records("record offsets are not increasing or exceed the batch")));
    }

    #[test]
    fn a_delete_horizon_survives_the_next_compaction() {
        let first = compact_keeping(Some(9_000), &[50, 51]);
        let second = compacted(&first, None, |record| record.offset == 51).expect("a valid batch");
        let header = verify_crc(&second).expect("a valid CRC");
        assert!(header.has_delete_horizon());
        assert_eq!(header.base_timestamp, 9_000);
        assert_eq!(records(&second).expect("a valid batch")[0].timestamp, 130);
    }
}
