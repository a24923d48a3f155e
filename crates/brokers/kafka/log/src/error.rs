//! Defines the log's errors and maps them to Kafka's error codes.

use std::io;

use thiserror::Error;
use wire::batch::BatchError;
use wire::kafka::ErrorCode;

/// A batch's offset or leader epoch does not continue the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum Discontinuity {
    /// The batch starts below the log end offset, or ends 2^31 or more offsets beyond it.
    #[error("unexpected base offset {found}, the log end offset is {expected}")]
    Offset {
        /// The log end offset.
        expected: i64,
        /// The batch's base offset.
        found: i64,
    },
    /// The batch's leader epoch is lower than the previous batch's.
    #[error("leader epoch {found} is below the latest epoch {latest}")]
    Epoch {
        /// The epoch of the last batch.
        latest: i32,
        /// The batch's epoch.
        found: i32,
    },
}

/// A batch failed the sequence or epoch checks for idempotent producers (KIP-98).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Error)]
pub enum ProducerError {
    /// The batch neither continues the producer's sequence nor repeats one of its last five batches.
    #[error("out of order sequence number {found} from producer {producer_id}, the last was {last}")]
    OutOfOrderSequence {
        /// Id of the producer that sent the batch.
        producer_id: i64,
        /// The producer's last sequence number in this epoch, or -1.
        last: i32,
        /// The batch's first sequence number.
        found: i32,
    },
    /// The batch has a fenced producer epoch.
    #[error("invalid epoch {found} from producer {producer_id}, the current epoch is {current}")]
    InvalidProducerEpoch {
        /// Id of the fenced producer.
        producer_id: i64,
        /// The producer's current epoch.
        current: i16,
        /// The batch's epoch.
        found: i16,
    },
    /// The marker is from a transaction coordinator that has been replaced.
    #[error("coordinator epoch {found} is fenced for producer {producer_id}, the current epoch is {current}")]
    CoordinatorFenced {
        /// Id of the transaction's producer.
        producer_id: i64,
        /// The epoch of the coordinator that wrote the last marker.
        current: i32,
        /// The coordinator epoch in the rejected marker.
        found: i32,
    },
}

/// A failed append. Nothing was written, except that after [`AppendError::Io`] the file's content is unknown.
#[derive(Debug, Error)]
pub enum AppendError {
    /// The batch is truncated, malformed or has a wrong CRC.
    #[error("corrupt batch: {0}")]
    Corrupt(#[from] BatchError),
    /// The batch is inconsistent or violates the protocol.
    #[error("invalid batch: {0}")]
    Invalid(&'static str),
    /// The batch exceeds `max.message.bytes`.
    #[error("batch too large: {size} bytes, max.message.bytes is {maximum}")]
    TooLarge {
        /// The batch's size in bytes.
        size: u64,
        /// The value of `max.message.bytes`.
        maximum: u32,
    },
    /// The batch exceeds `segment.bytes`.
    #[error("batch too large: {size} bytes, segment.bytes is {maximum}")]
    TooLargeForSegment {
        /// The batch's size in bytes.
        size: u64,
        /// The value of `segment.bytes`.
        maximum: u32,
    },
    /// The producer's sequence or epoch is wrong.
    #[error(transparent)]
    Producer(#[from] ProducerError),
    /// The batch does not continue the log.
    #[error(transparent)]
    Discontinuity(#[from] Discontinuity),
    /// An earlier write failed, so the content on disk is unknown (KAFKA-10778).
    #[error("the log is offline after a failed write")]
    Offline,
    /// The disk failed.
    #[error("append failed: {0}")]
    Io(#[from] io::Error),
}

impl AppendError {
    /// The error code for a Produce response.
    pub const fn code(&self) -> ErrorCode {
        match self {
            AppendError::Corrupt(BatchError::Magic(_)) => ErrorCode::UnsupportedForMessageFormat,
            AppendError::Corrupt(_) => ErrorCode::CorruptMessage,
            AppendError::Invalid(_) => ErrorCode::InvalidRecord,
            AppendError::TooLarge { .. } => ErrorCode::MessageTooLarge,
            AppendError::TooLargeForSegment { .. } => ErrorCode::RecordListTooLarge,
            AppendError::Producer(ProducerError::OutOfOrderSequence { .. }) => ErrorCode::OutOfOrderSequenceNumber,
            AppendError::Producer(ProducerError::InvalidProducerEpoch { .. }) => ErrorCode::InvalidProducerEpoch,
            AppendError::Producer(ProducerError::CoordinatorFenced { .. }) => ErrorCode::TransactionCoordinatorFenced,
            AppendError::Discontinuity(_) => ErrorCode::UnknownServerError,
            AppendError::Offline | AppendError::Io(_) => ErrorCode::KafkaStorageError,
        }
    }
}

impl From<LogError> for AppendError {
    fn from(error: LogError) -> AppendError {
        match error {
            LogError::Io { error, .. } => AppendError::Io(error),
            LogError::Offline => AppendError::Offline,
        }
    }
}

/// A failed read.
#[derive(Debug, Error)]
pub enum ReadError {
    /// The offset is below the log start or above the log end.
    #[error("offset {offset} is out of range {start}..={end}")]
    OutOfRange {
        /// The requested offset.
        offset: i64,
        /// Log start offset.
        start: i64,
        /// Log end offset.
        end: i64,
    },
    /// A segment is corrupt.
    #[error("corrupt segment {file} at byte {position}: {error}")]
    Corrupt {
        /// The segment file.
        file: String,
        /// Byte position in the file.
        position: u64,
        /// The kind of corruption.
        error: BatchError,
    },
    /// The disk failed.
    #[error("read failed: {0}")]
    Io(#[from] io::Error),
}

impl ReadError {
    /// The error code for a Fetch or ListOffsets response.
    pub const fn code(&self) -> ErrorCode {
        match self {
            ReadError::OutOfRange { .. } => ErrorCode::OffsetOutOfRange,
            ReadError::Corrupt { .. } => ErrorCode::CorruptMessage,
            ReadError::Io(_) => ErrorCode::KafkaStorageError,
        }
    }
}

/// A storage failure that takes the log offline.
#[derive(Debug, Error)]
pub enum LogError {
    /// The disk failed. The log accepts no more writes.
    #[error("{path}: {error}")]
    Io {
        /// The file or directory.
        path: String,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// An earlier write failed.
    #[error("the log is offline after a failed write")]
    Offline,
}

impl LogError {
    /// Returns a `map_err` closure that adds `path` to an I/O error.
    pub(crate) fn at(path: &str) -> impl FnOnce(io::Error) -> LogError + use<'_> {
        move |error| LogError::Io { path: path.to_owned(), error }
    }
}
