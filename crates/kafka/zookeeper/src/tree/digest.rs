//! A running hash of the tree, by which members are compared after every transaction.

use std::collections::BTreeMap;

/// The sum of the hashes of all znodes and sessions. It follows each change, since hashing a whole tree for every transaction would take
/// too long.
#[derive(Clone, PartialEq, Debug, Default)]
pub(super) struct Digest {
    sum: u64,
    parts: BTreeMap<String, u64>,
}

impl Digest {
    /// The sum.
    pub(super) fn sum(&self) -> u64 {
        self.sum
    }

    /// What is known under `key` has this hash now; none if it is gone.
    pub(super) fn set(&mut self, key: String, hash: Option<u64>) {
        let before = match hash {
            Some(hash) => self.parts.insert(key, hash),
            None => self.parts.remove(&key),
        };
        self.sum = self.sum.wrapping_sub(before.unwrap_or(0)).wrapping_add(hash.unwrap_or(0));
    }
}
