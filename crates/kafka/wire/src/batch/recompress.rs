//! The records of a batch in another compression: what a producer does before it sends, and a leader whose topic wants one of its own.

use bytes::Bytes;

use super::header::{HEADER_LENGTH, LOG_OVERHEAD, store_crc, whole};
use super::{BatchError, BatchHeader, Compression};

/// The batch that `batch` begins with, compressed in this way. One without records stays as it is.
///
/// # Errors
/// If it is no whole batch, or cannot be inflated.
pub fn recompressed(batch: &Bytes, compression: Compression) -> Result<Bytes, BatchError> {
    let mut header = BatchHeader::parse(batch)?;
    let length = whole(&header, batch)?.len();
    let before = header.compression()?;
    if before == compression || header.record_count == 0 {
        return Ok(batch.slice(..length));
    }
    let records = compression.deflate(&before.inflate(batch.slice(HEADER_LENGTH..length))?);
    header.attributes = header.attributes & !Compression::ATTRIBUTES | compression as i16;
    header.batch_length =
        i32::try_from(HEADER_LENGTH - LOG_OVERHEAD + records.len()).map_err(|_| BatchError::Length(i32::MAX))?;
    let mut bytes = Vec::with_capacity(HEADER_LENGTH + records.len());
    bytes.extend_from_slice(&header.to_bytes());
    bytes.extend(records);
    store_crc(&mut bytes);
    Ok(bytes.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{BatchBuilder, records, verify_crc};

    const ALL: [Compression; 5] =
        [Compression::None, Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd];

    #[test]
    fn a_batch_keeps_its_records_and_header_in_every_compression() {
        let mut builder = BatchBuilder::default();
        builder.producer(7, 2, 40).transactional();
        for n in 0..100 {
            builder.append(n, Some(&[n as u8]), Some(&[0; 200]), &[("h", None)]);
        }
        let plain = builder.build(5, 3);
        let mut batch = plain.clone();
        for compression in ALL.into_iter().chain(ALL) {
            batch = recompressed(&batch, compression).expect("sound");
            let header = verify_crc(&batch).expect("its own CRC");
            assert_eq!((header.compression(), header.total_length()), (Ok(compression), batch.len()));
            assert_eq!(records(&batch), records(&plain));
            assert_eq!((header.last_offset(), header.last_sequence(), header.producer_epoch), (104, 139, 2));
            assert_eq!(batch.len() < 3_000, compression != Compression::None, "{compression:?}: {} bytes", batch.len());
        }
        assert_eq!(recompressed(&batch, Compression::None), Ok(plain), "there and back");
    }
}
