//! Maintains an incremental hash of the tree, used to compare members after every transaction.

use std::collections::BTreeMap;

/// The sum of the hashes of all znodes and sessions. Updated on each change, because hashing the whole tree for every
/// transaction would be too slow.
#[derive(Clone, PartialEq, Debug, Default)]
pub(super) struct Digest {
    sum: u64,
    parts: BTreeMap<String, u64>,
}

impl Digest {
    pub(super) fn sum(&self) -> u64 {
        self.sum
    }

    /// Replaces the hash stored under `key`, or removes it for `None`.
    pub(super) fn set(&mut self, key: String, hash: Option<u64>) {
        let before = match hash {
            Some(hash) => self.parts.insert(key, hash),
            None => self.parts.remove(&key),
        };
        self.sum = self.sum.wrapping_sub(before.unwrap_or(0)).wrapping_add(hash.unwrap_or(0));
    }
}
