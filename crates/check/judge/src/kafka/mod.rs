//! The parts of the shared context and summary that only Kafka fills.

mod recovery;

use std::fmt;

use serde::{Deserialize, Serialize};
use trace::Name;

pub use self::recovery::RecoverySpec;

/// The settings and members of a share group that oracles depend on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShareGroupSpec {
    /// The nodes of the group's consumers. Their [`ClientSpec`](crate::ClientSpec) has neither a group nor topics.
    pub members: Vec<Name>,
    /// The topics that the members subscribe to.
    pub topics: Vec<Name>,
    /// `share.delivery.count.limit`.
    pub delivery_limit: u16,
    /// `share.partition.max.record.locks`.
    pub max_record_locks: i64,
    /// `share.auto.offset.reset`.
    pub offset_reset: Name,
}

/// The records of one producer's node that have a null value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Tombstones {
    /// The seed of the choice, which differs between nodes.
    pub seed: u64,
    /// The share of the records, in parts per million.
    pub ppm: u32,
}

impl Tombstones {
    /// The tombstones of this node in a run with this seed.
    pub fn new(seed: u64, node: Name, ppm: u32) -> Tombstones {
        Tombstones { seed: trace::message_id(format!("{seed}:{node}").as_bytes()), ppm }
    }

    /// Whether the record with this number is a tombstone.
    #[inline]
    pub fn includes(self, number: u64) -> bool {
        // SplitMix64.
        let mut bits = self.seed.wrapping_add(number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (bits ^ (bits >> 31)) % 1_000_000 < u64::from(self.ppm)
    }
}

/// The statistics of one consumer group.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct GroupRow {
    /// The `group.id`.
    pub group: Name,
    /// The number of generations or group epochs that had members.
    pub generations: u64,
    /// The number of rebalances that began.
    pub rebalances: u64,
    /// The largest number of members at one time.
    pub members: u32,
    /// The number of accepted commits; each partition in a commit counts as one.
    pub commits: u64,
    /// The number of times that a record was processed again within the group.
    pub reprocessed: u64,
    /// The longest time that a partition had no owner after its first assignment, in nanoseconds.
    pub unowned_longest_ns: u64,
    /// The total of these times over all partitions, in nanoseconds.
    pub unowned_total_ns: u64,
}

/// Why a transaction was aborted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub enum AbortReason {
    /// The coordinator aborted the transaction after this `transaction.timeout.ms`.
    TimedOut(i32),
    /// One of the transaction's records, or its producer, failed with this error.
    Error(Name),
    /// The producer called `abortTransaction` although no record had failed.
    Requested,
    /// The producer never ended the transaction, and a newer producer with the same `transactional.id` aborted it.
    Abandoned,
}

impl fmt::Display for AbortReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            AbortReason::TimedOut(timeout) => write!(f, "open for longer than transaction.timeout.ms={timeout}"),
            AbortReason::Error(error) => write!(f, "after {error}"),
            AbortReason::Requested => f.write_str("the service aborted the transaction"),
            AbortReason::Abandoned => {
                f.write_str("left open, and aborted by the next producer with that transactional.id")
            }
        }
    }
}
