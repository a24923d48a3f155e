//! Judges runs: checks the cluster's invariants and the clients' histories, and counts the outcome of every record.
//!
//! Oracles read events only and never change behaviour, so one [`Judge`] works online, on a stored trace, and on real sockets.
//! This crate assembles the judges of the brokers, and is the stable interface of their crates.

mod finding;
mod judge;
mod kafka;
mod no_cluster;
mod queue;
mod tally;

pub use self::finding::Finding;
pub use self::judge::Judge;
pub use self::kafka::{SLUGS, SplitKeys, UnknownOracle, select};
pub use self::queue::{
    EXPIRATION, HistoryStep, MessageFate, MessageHistory, MessageLife, MessageOutcome, MessageStep, NOT_PERSISTENT,
    SELECTOR, StepKind, message_of,
};
pub use self::tally::Tally;
