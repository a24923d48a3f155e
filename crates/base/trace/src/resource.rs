//! The finite resources of a machine, and a measurement of one.

use serde::{Deserialize, Serialize};

use crate::Name;

/// A finite resource of a machine.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Resource {
    /// The bytes that the network card sends in a second.
    NetworkOut,
    /// The bytes that the network card receives in a second.
    NetworkIn,
    /// The bytes of all files.
    DiskSpace,
    /// The bytes that the disk transfers in a second.
    DiskBandwidth,
}

/// The use of a resource during the last second, or for disk space at its end. All amounts are in bytes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Usage {
    /// The resource.
    pub resource: Resource,
    /// The amount in use.
    pub used: u64,
    /// The amount that the machine has.
    pub capacity: u64,
    /// The node, service or files that use the most, with their amount.
    pub largest_user: Option<(Name, u64)>,
}

impl Usage {
    /// A resource counts as exhausted from this percentage on. A disk refuses a write before its last byte is used.
    const EXHAUSTED_PERCENT: u64 = 95;

    /// A measurement without a known user.
    pub fn new(resource: Resource, used: u64, capacity: u64) -> Usage {
        Usage { resource, used, capacity, largest_user: None }
    }

    /// The share in use, rounded to the nearest percent.
    pub fn percent(&self) -> u64 {
        let capacity = u128::from(self.capacity.max(1));
        ((u128::from(self.used) * 100 + capacity / 2) / capacity) as u64
    }

    /// Whether next to nothing is left.
    pub fn is_exhausted(&self) -> bool {
        self.percent() >= Usage::EXHAUSTED_PERCENT
    }
}
