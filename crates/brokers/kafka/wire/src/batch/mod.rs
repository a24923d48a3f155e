//! Builds, parses and patches record batches (magic 2), which Produce, the log and Fetch all pass around as raw bytes.
//!
//! To move a batch, parse the 61-byte [`BatchHeader`] and patch the base offset and leader epoch in place; the CRC does
//! not cover them. Use [`records()`] to decode the records, and [`BatchBuilder`] to write a new batch.

mod builder;
mod compact;
mod compression;
mod header;
mod marker;
mod patch;
mod recompress;
mod records;
mod split;

pub use builder::BatchBuilder;
pub use compact::compacted;
pub use compression::{Compression, MAXIMUM_INFLATED};
pub use header::{BatchHeader, HEADER_LENGTH, LOG_OVERHEAD, NO_SEQUENCE, increment_sequence, verify_crc};
pub use marker::{EndTransactionMarker, MarkerKind};
pub use patch::{relocated, set_append_time, set_base_offset, set_leader_epoch};
pub use recompress::recompressed;
pub use records::{Header, Record, RecordView, Records, record_iterator, records};
pub use split::{Batch, Batches, batches};

use thiserror::Error;

/// A malformed or unsupported record batch.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum BatchError {
    /// The input is shorter than a header, or than the header's declared length.
    #[error("truncated batch: {available} of {needed} bytes")]
    Truncated {
        /// Bytes needed.
        needed: usize,
        /// Bytes available.
        available: usize,
    },
    /// The declared length is too small for a header.
    #[error("invalid batch length {0}")]
    Length(i32),
    /// The magic byte is not 2: an older or unknown message format.
    #[error("unsupported magic {0}, expected 2")]
    Magic(i8),
    /// The CRC does not match the content.
    #[error("CRC mismatch: stored {stored:#010x}, computed {computed:#010x}")]
    Crc {
        /// CRC-32C in the header.
        stored: u32,
        /// CRC-32C of the bytes.
        computed: u32,
    },
    /// The attributes contain an unknown compression type.
    #[error("unknown compression type {0}")]
    CompressionType(u8),
    /// The compressed records are corrupt, or decompress to more than [`MAXIMUM_INFLATED`] bytes.
    #[error("cannot decompress records: {0}")]
    Compression(&'static str),
    /// The records do not match the header, or their own lengths.
    #[error("invalid records: {0}")]
    Records(&'static str),
}

impl From<crate::codec::Malformed> for BatchError {
    fn from(error: crate::codec::Malformed) -> Self {
        Self::Records(error.0)
    }
}
