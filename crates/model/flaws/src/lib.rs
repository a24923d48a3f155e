//! Historical bugs that a run can switch on. All are off by default, and each changes one decision in a broker or client.

#[macro_use]
mod declare;
pub mod activemq;
pub mod kafka;
pub mod rabbitmq;

use thiserror::Error;

/// A flaw's entry in the catalogue.
#[derive(Debug)]
pub struct FlawInfo {
    /// The number in the catalogue, from 1. Closely related flaws share a number, and invented ones have 0.
    pub number: u32,
    /// The name in `cluster.flaws`.
    pub name: &'static str,
    /// The KIP, issue or report that documents the bug.
    pub reference: &'static str,
    /// A one-line description of the faulty behaviour.
    pub meaning: &'static str,
    /// The oracles that should detect the flaw, by number or slug.
    pub caught_by: &'static str,
    /// Whether a scenario can switch the flaw on.
    pub implemented: bool,
}

/// The names of the flaws of any broker whose switch this thread has read.
pub fn consulted() -> Vec<&'static str> {
    kafka::consulted().chain(rabbitmq::consulted()).chain(activemq::consulted()).collect()
}

/// A name that belongs to no implemented flaw.
#[derive(Clone, PartialEq, Eq, Debug, Error)]
#[error("there is no flaw `{0}`")]
pub struct UnknownFlaw(pub String);
