//! Changes a batch's compression. Producers do this before sending, and leaders if the topic sets `compression.type`.

use bytes::Bytes;

use super::header::{HEADER_LENGTH, LOG_OVERHEAD, batch_bytes, store_crc};
use super::{BatchError, BatchHeader, Compression};

/// Re-encodes the first batch in `batch` with `compression`. An empty batch is returned unchanged.
///
/// # Errors
/// If the batch is incomplete or cannot be decompressed.
pub fn recompressed(batch: &Bytes, compression: Compression) -> Result<Bytes, BatchError> {
    let mut header = BatchHeader::parse(batch)?;
    let length = batch_bytes(&header, batch)?.len();
    let old_compression = header.compression()?;
    if old_compression == compression || header.record_count == 0 {
        return Ok(batch.slice(..length));
    }
    let records = compression.compress(&old_compression.decompress(batch.slice(HEADER_LENGTH..length))?);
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
            batch = recompressed(&batch, compression).expect("a valid batch");
            let header = verify_crc(&batch).expect("a valid CRC");
            assert_eq!((header.compression(), header.total_length()), (Ok(compression), batch.len()));
            assert_eq!(records(&batch), records(&plain));
            assert_eq!((header.last_offset(), header.last_sequence(), header.producer_epoch), (104, 139, 2));
            assert_eq!(batch.len() < 3_000, compression != Compression::None, "{compression:?}: {} bytes", batch.len());
        }
        assert_eq!(recompressed(&batch, Compression::None), Ok(plain), "a round trip restores the original bytes");
    }
}
