//! A producer's `bursts`: records that it sends at once, in addition to its rate.

use crate::write::{Writer, quoted};
use crate::{Duration, Plan};

/// Records that each node of a producer sends as fast as its client takes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Burst {
    /// The time from the start of chaos, as for a fault.
    pub at: Duration,
    /// The number of records; at least 1.
    pub count: u32,
}

impl Burst {
    #[doc(hidden)]
    pub fn new(at: Duration, count: u32) -> Burst {
        Burst { at, count }
    }
}

impl Plan {
    /// The bursts of a producer, in time order.
    pub fn bursts_of(&self, producer: &str) -> &[Burst] {
        self.bursts.get(producer).map_or(&[], Vec::as_slice)
    }

    /// The number of records in all bursts of one node of a producer.
    pub fn burst_records(&self, producer: &str) -> u64 {
        self.bursts_of(producer).iter().map(|burst| u64::from(burst.count)).sum()
    }
}

pub(crate) fn write(out: &mut Writer, bursts: &[Burst]) {
    let tables: Vec<_> =
        bursts.iter().map(|it| format!("{{ at = {}, count = {} }}", quoted(it.at), it.count)).collect();
    out.optional("bursts", (!tables.is_empty()).then(|| format!("[{}]", tables.join(", "))));
}
