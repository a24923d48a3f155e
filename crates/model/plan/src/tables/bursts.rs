//! A producer's `bursts`: records that it sends at once, in addition to its rate.

use crate::Duration;

/// Records that each node of a producer sends as fast as its client takes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Burst {
    /// The time from the start of chaos, as for a fault.
    pub at: Duration,
    /// The number of records; at least 1.
    pub count: u32,
}
