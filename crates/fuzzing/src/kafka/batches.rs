//! Fuzzes the parser of record batches, which reads data from producers and from disk.

use bytes::Bytes;
use wire::batch::{BatchHeader, HEADER_LENGTH, batches, record_iterator, records, verify_crc};

/// Splits the input into batches and reads their records. Runs once on the raw input and once with a corrected CRC,
/// since a fuzzer cannot guess one.
///
/// # Panics
/// If a header changes in a round trip, or the two ways to read records disagree.
pub fn record_batches(input: &[u8]) {
    read(Bytes::copy_from_slice(input));
    read(with_valid_crc(input));
}

/// Copies the input and corrects the CRC of its first batch.
pub(crate) fn with_valid_crc(input: &[u8]) -> Bytes {
    const CRC: std::ops::Range<usize> = 17..21;
    let mut bytes = input.to_vec();
    let length = BatchHeader::parse(input).map_or(input.len(), |header| header.total_length().min(input.len()));
    if length >= HEADER_LENGTH {
        let crc = crc32c::crc32c(&bytes[CRC.end..length]);
        bytes[CRC].copy_from_slice(&crc.to_be_bytes());
    }
    bytes.into()
}

fn read(bytes: Bytes) {
    if let Ok(header) = BatchHeader::parse(&bytes) {
        assert_eq!(header.to_bytes()[..], bytes[..HEADER_LENGTH], "the header changed in a round trip");
    }
    for batch in batches(bytes) {
        let Ok(batch) = batch else { return };
        let _ = verify_crc(&batch.bytes);
        let Ok(iterator) = record_iterator(&batch.bytes) else {
            assert!(records(&batch.bytes).is_err());
            continue;
        };
        let one_by_one: Result<Vec<_>, _> = iterator.collect();
        if let Ok(all) = records(&batch.bytes) {
            assert_eq!(one_by_one, Ok(all));
        }
    }
}
