//! Provides hash maps for the hot path, with the same iteration order in every run.

use std::fmt;
use std::hash::{BuildHasher, BuildHasherDefault, Hash, Hasher};
use std::sync::atomic::{AtomicU16, Ordering};

use indexmap::IndexMap;

/// A fast, seedless hasher for keys that carry a good hash already (names) or are small integers.
#[derive(Clone, Copy, Debug, Default)]
pub struct MixHasher(u64);

impl Hasher for MixHasher {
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

/// An insertion-ordered map that uses [`MixHasher`]. Iteration order is the same in every run.
pub type Table<K, V> = IndexMap<K, V, BuildHasherDefault<MixHasher>>;

/// Caches the indexes of keys in a [`Table`] that is searched for every record. Checking a hint costs a third of a
/// lookup.
pub struct Hints([AtomicU16; 256]);

impl Default for Hints {
    fn default() -> Hints {
        Hints([const { AtomicU16::new(0) }; 256])
    }
}

/// Hints never affect results, so a clone starts empty.
impl Clone for Hints {
    fn clone(&self) -> Hints {
        Hints::default()
    }
}

impl fmt::Debug for Hints {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Hints")
    }
}

impl Hints {
    /// Like [`IndexMap::get_index_of`], but tries the cached index first.
    #[inline(always)]
    pub fn find<K: Hash + Eq, V>(&self, table: &Table<K, V>, key: &K) -> Option<usize> {
        let hint = &self.0[(table.hasher().hash_one(key) >> 56) as usize];
        let index = usize::from(hint.load(Ordering::Relaxed));
        if table.get_index(index).is_some_and(|(known, _)| known == key) {
            return Some(index);
        }
        look_up(table, key, hint)
    }

    /// Returns the value for `key`. If it is missing, inserts the default in sorted position.
    #[inline(always)]
    pub(crate) fn slot<'a, K: Hash + Ord, V: Default>(&self, map: &'a mut Table<K, V>, key: K) -> &'a mut V {
        let index = self.find(map, &key).unwrap_or_else(|| map.insert_sorted(key, V::default()).0);
        &mut map[index]
    }
}

#[inline(never)]
fn look_up<K: Hash + Eq, V>(table: &Table<K, V>, key: &K, hint: &AtomicU16) -> Option<usize> {
    table.get_index_of(key).inspect(|index| hint.store(*index as u16, Ordering::Relaxed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slot_keeps_keys_sorted_for_any_insertion_order() {
        let (mut map, hints) = (Table::default(), Hints::default());
        for key in [3, 1, 2, 1] {
            *hints.slot(&mut map, key) += key;
        }
        assert_eq!(map.into_iter().collect::<Vec<_>>(), [(1, 2), (2, 2), (3, 3)]);
    }

    #[test]
    fn stale_or_colliding_hints_give_the_same_result_as_a_lookup() {
        let (mut map, hints): (Table<u32, ()>, _) = ((0..70_000).map(|key| (key, ())).collect(), Hints::default());
        for round in 0..4 {
            for key in (0..71_000).step_by(7).flat_map(|key| [key, key]) {
                assert_eq!(hints.find(&map, &key), map.get_index_of(&key));
            }
            map.shift_remove(&(7 * round));
        }
    }
}
