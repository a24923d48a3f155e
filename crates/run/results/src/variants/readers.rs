//! The interface between the tables of results and the way in which a broker's records are consumed.

use outcome::{FateRecord, RunRecord};
use plan::System;

use super::{activemq, kafka, rabbitmq};

/// Counts and names the work of consumers: groups that each read a whole topic, or the consumers that share a queue.
/// The module of each broker defines its table.
pub struct Readers {
    pub system: System,
    /// Whether these fates count towards [`Row::unprocessed`](super::Row::unprocessed).
    pub must_process: fn(&RunRecord, &FateRecord) -> bool,
    /// The number of records that were processed more than once.
    pub reprocessed: fn(&RunRecord) -> u64,
    /// Renders the destinations of each variant's records for a single seed, if the broker chooses among several.
    pub routing_table: fn(&[&RunRecord]) -> Option<String>,
}

/// The readers of a kind of broker.
pub fn readers(system: System) -> &'static Readers {
    let tables = [&kafka::READERS, &rabbitmq::READERS, &activemq::READERS];
    tables.into_iter().find(|table| table.system == system).expect("each broker has a table")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_system_has_a_table() {
        assert!(System::ALL.iter().all(|system| readers(*system).system == *system));
    }
}
