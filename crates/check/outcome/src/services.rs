//! The counts of records for each service.

use serde::{Deserialize, Serialize};

/// One service's use of one topic.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ServiceRow {
    /// The service. Services that share a consumer group or a queue share a row; without a group each instance has its own.
    pub service: String,
    /// The topic or queue, or the service that is called directly.
    pub topic: String,
    /// The counts of a producer or of a consumer.
    pub activity: Activity,
    /// Records that were stored (producer) or processed (consumer) more than once.
    pub duplicates: u64,
    /// The longest time from sending a record to its acknowledgement (producer) or the start of its processing (consumer), in nanoseconds.
    pub longest_wait_ns: u64,
}

/// The counts of records that depend on a service's role.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Activity {
    /// The service writes to the topic.
    Produces {
        /// Acknowledged records.
        acked: u64,
        /// Records that failed or have an unknown outcome.
        failed: u64,
        /// Acknowledged and lost.
        lost: u64,
    },
    /// The service reads the topic.
    Consumes {
        /// Acknowledged, and processed at least once.
        processed: u64,
        /// Acknowledged, and never processed.
        missed: u64,
    },
    /// A program writes to the topic. Records that never left its client library are unknown.
    ProgramProduces {
        /// Acknowledged records.
        acked: u64,
        /// Records that were sent, and never acknowledged.
        failed: u64,
        /// Acknowledged and lost.
        lost: u64,
    },
    /// A program reads the topic. Its processing is unknown.
    ProgramConsumes {
        /// The acknowledged records that it has fetched and committed, or the messages that it has acknowledged.
        committed: u64,
    },
}

impl Activity {
    /// Whether the service is a program, for which [`ServiceRow::duplicates`] and [`ServiceRow::longest_wait_ns`] are unknown.
    pub fn is_program(self) -> bool {
        matches!(self, Activity::ProgramProduces { .. } | Activity::ProgramConsumes { .. })
    }
}
