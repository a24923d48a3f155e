//! Maps of the hot path: keys are found by their hash, and come in the same order in every run.

use std::hash::{BuildHasherDefault, Hash, Hasher};

use indexmap::IndexMap;

/// A fast, seedless hasher for keys that carry a good hash already (names) or are small integers.
#[derive(Clone, Copy, Debug, Default)]
pub struct Mix(u64);

impl Hasher for Mix {
    #[inline]
    fn finish(&self) -> u64 {
        self.0 ^ (self.0 >> 29)
    }

    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.write_u64(u64::from(*byte));
        }
    }

    #[inline]
    fn write_u64(&mut self, value: u64) {
        self.0 = (self.0.rotate_left(23) ^ value).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    #[inline]
    fn write_u32(&mut self, value: u32) {
        self.write_u64(u64::from(value));
    }

    #[inline]
    fn write_i32(&mut self, value: i32) {
        self.write_u64(u64::from(value as u32));
    }
}

/// An insertion-ordered map with that hasher: the same iteration order on every run.
pub type Table<K, V> = IndexMap<K, V, BuildHasherDefault<Mix>>;

/// The value at `key` of a map whose keys stay sorted, made on first use.
pub(crate) fn slot<K: Hash + Ord, V: Default>(map: &mut Table<K, V>, key: K) -> &mut V {
    let place = map.get_index_of(&key).unwrap_or_else(|| map.insert_sorted(key, V::default()).0);
    &mut map[place]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_stay_sorted_whenever_they_come() {
        let mut map = Table::default();
        for key in [3, 1, 2, 1] {
            *slot(&mut map, key) += key;
        }
        assert_eq!(map.into_iter().collect::<Vec<_>>(), [(1, 2), (2, 2), (3, 3)]);
    }
}
