//! The interface between the tables of results and the way in which a broker's records are consumed.

use outcome::{FateRecord, RunRecord};
use plan::System;

use super::{Cell, Row};
use crate::system::QueueFlag;

/// Counts and names the work of consumers: groups that each read a whole topic, or the consumers that share a queue.
pub trait Readers: Sync {
    /// The name under which the causes of these fates are listed.
    fn subject(&self, fates: &FateRecord) -> String;

    /// Whether these fates count towards [`Row::unprocessed`].
    fn must_process(&self, record: &RunRecord, fates: &FateRecord) -> bool;

    /// The number of records that were processed more than once.
    fn reprocessed(&self, record: &RunRecord) -> u64;

    /// The duplicates that the tables show.
    fn duplicates<'a>(&self, row: &'a Row) -> &'a Cell;

    /// Whether the runs of the row show these duplicates.
    fn knows_duplicates(&self, row: &Row) -> bool;

    /// The header of the column of these duplicates.
    fn duplicates_header(&self) -> &'static str;

    /// Renders the destinations of each variant's records for a single seed, if the broker chooses among several.
    fn routing_table(&self, _records: &[&RunRecord]) -> Option<String> {
        None
    }
}

/// The readers of a kind of broker.
pub fn readers(system: System) -> &'static dyn Readers {
    QueueFlag::of(Some(system)).choose::<&dyn Readers>(&super::queue::QueueConsumers, &super::kafka::Groups)
}
