//! Stores one partition's log on disk, in Kafka's format.
//!
//! [`Log`] is a list of segments of raw record batches. Its logic is in plain structs that need no disk: [`EpochCache`]
//! (the start offset of each leader epoch), [`ProducerStates`] (deduplication), [`OffsetIndex`] and [`TimeIndex`]. The
//! segment files are authoritative: opening a log rebuilds everything else from the batch headers.

mod append;
mod batch;
mod batch_reader;
pub mod checkpoint;
mod clean;
mod cleaner;
mod config;
mod delete_records;
mod deleted_files;
mod epochs;
mod error;
mod flush;
mod history;
mod index;
mod log;
mod log_start;
mod producers;
mod read;
mod recovery;
pub mod scan;
mod segment;
mod snapshot;
mod time_index;
mod transactions;
mod truncate;

pub use append::AppendOutcome;
pub use batch::AppendedBatch;
pub use clean::{CleanError, CleanedSegment, CleanerStats, CleaningJob};
pub use cleaner::{CleanableRange, OffsetMap};
pub use config::{LogConfig, LogFlaws, TimestampType};
pub use epochs::{EpochCache, EpochEnd, EpochStart};
pub use error::{AppendError, Discontinuity, LogError, ProducerError, ReadError};
pub use flush::{Flush, FlushResult};
pub use index::OffsetIndex;
pub use log::Log;
pub use producers::{ProducerState, ProducerStates, REMEMBERED_BATCHES, SequenceCheck, SequencedBatch};
pub use read::ReadBatches;
pub use recovery::{Recovery, Truncation};
pub use time_index::TimeIndex;
pub use transactions::EndedTransaction;
