//! Judges runs: invariants of the cluster, anomalies of the clients' histories, and a tally of what became of every record.
//!
//! Oracles read events only and never change behaviour, so one [`Judge`] works online, on a stored trace, and on real sockets.

mod context;
mod faults;
mod finding;
mod judge;
mod kafka;
mod latency;
mod readers;
mod registry;
mod sparse;
mod traffic;

pub use context::{Bounds, ClientFacts, ClientKind, Commits, Context, TopicFacts};
pub use finding::{EndOfRun, Excuse, Finding, FreshRead, OracleReport, ScannedBatch, ScannedReplica};
pub use judge::Judge;
pub use kafka::accounting::AbortReason;
pub use kafka::fates::{Fate, FateCause, FateRow};
pub use kafka::group_tally::GroupRow;
pub use kafka::tally::{ClientRow, PartitionRow, ReaderRow, RecordCounts, Summary, Tally, TopicRow};
pub use latency::Latency;
pub use registry::{SLUGS, UnknownOracle, describe, select};
