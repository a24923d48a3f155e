//! Judges runs: checks the cluster's invariants and the clients' histories, and counts the outcome of every record.
//!
//! Oracles read events only and never change behaviour, so one [`Judge`] works online, on a stored trace, and on real sockets.

mod abandonments;
mod compat;
mod context;
mod faults;
mod finding;
mod judge;
mod kafka;
mod latency;
mod queue;
mod readers;
mod registry;
mod retry_order;
mod sparse;
mod traffic;
mod work;

#[allow(deprecated)]
pub use compat::{ClientFacts, Excuse, TopicFacts};
pub use context::{Bounds, ClientKind, ClientSpec, Commits, Context, TopicSpec, program_nodes};
pub use finding::{EndOfRun, Finding, FreshRead, LivenessExemption, OracleReport, ScannedBatch, ScannedReplica};
pub use judge::Judge;
pub use kafka::accounting::{AbortReason, Tombstones};
pub use kafka::fates::{Fate, FateCause, FateRow};
pub use kafka::group_tally::GroupRow;
pub use kafka::invariant::deadlines::RecoverySpec;
pub use kafka::keys::SplitKeys;
pub use kafka::share::ShareGroupSpec;
pub use kafka::tally::{ClientRow, PartitionRow, ProgramRow, ReaderRow, RecordCounts, Summary, Tally, TopicRow};
pub use latency::Latency;
pub use queue::{
    ActiveMqSettings, HistoryStep, MessageFate, MessageHistory, MessageLife, MessageOutcome, MessageStep,
    NOT_PERSISTENT, ProgramOptions, QueueContext, QueueRow, RecoveryTimeouts, SELECTOR, StepKind, Visibility,
    message_of,
};
pub use registry::{SLUGS, UnknownOracle, describe, select};
