//! Small containers of the hot path.

use std::collections::BTreeMap;
use std::hash::Hash;
use std::ops::{Deref, DerefMut};

use state::Hints;
pub(crate) use state::Table;

/// A [`Table`] that every record or batch is looked up in, with its [`Hints`].
pub(crate) struct Busy<K, V> {
    table: Table<K, V>,
    hints: Hints,
}

impl<K, V> Default for Busy<K, V> {
    fn default() -> Busy<K, V> {
        Busy { table: Table::default(), hints: Hints::default() }
    }
}

impl<K, V> Deref for Busy<K, V> {
    type Target = Table<K, V>;

    fn deref(&self) -> &Table<K, V> {
        &self.table
    }
}

impl<K, V> DerefMut for Busy<K, V> {
    fn deref_mut(&mut self) -> &mut Table<K, V> {
        &mut self.table
    }
}

impl<K: Hash + Eq, V> Busy<K, V> {
    #[inline(always)]
    pub fn get_index_of(&self, key: &K) -> Option<usize> {
        self.hints.find(&self.table, key)
    }

    #[inline(always)]
    pub fn get(&self, key: &K) -> Option<&V> {
        Some(&self.table[self.get_index_of(key)?])
    }

    #[inline(always)]
    pub fn get_mut(&mut self, key: &K) -> Option<&mut V> {
        self.get_index_of(key).map(|place| &mut self.table[place])
    }

    /// The value at `key`, made on first use.
    #[inline(always)]
    pub fn slot(&mut self, key: K, make: impl FnOnce() -> V) -> &mut V {
        let place = self.get_index_of(&key).unwrap_or_else(|| self.table.insert_full(key, make()).0);
        &mut self.table[place]
    }
}

/// The value at `key`, made on first use, for a loop whose key seldom changes. `recent` keeps the place of the last one.
#[inline]
pub(crate) fn recent_entry<'a, K: Hash + Eq, V>(
    table: &'a mut Table<K, V>,
    recent: &mut usize,
    key: K,
    make: impl FnOnce() -> V,
) -> &'a mut V {
    if table.get_index(*recent).is_none_or(|(known, _)| *known != key) {
        let entry = table.entry(key);
        *recent = entry.index();
        entry.or_insert_with(make);
    }
    &mut table[*recent]
}

/// Slots per page.
const PAGE: u64 = 256;
/// Pages that are found by their number alone: 16 million slots.
const NEAR: u64 = 1 << 16;

/// A vector over the whole `u64` range that only allocates the pages in use: offsets and sequences are dense, but a trace file
/// may claim any.
#[derive(Default)]
pub(crate) struct Sparse<T> {
    /// The first pages; one that is not in use is empty.
    near: Vec<Vec<T>>,
    far: BTreeMap<u64, Vec<T>>,
}

impl<T: Clone + Default> Sparse<T> {
    /// What is at `place`, unless its page ends before; empty slots hold the default.
    #[inline]
    pub fn get(&self, place: u64) -> Option<&T> {
        let page = place / PAGE;
        let slots = if page < NEAR { self.near.get(page as usize) } else { self.far.get(&page) };
        slots?.get((place % PAGE) as usize)
    }

    /// As [`Sparse::get`], to change it.
    #[inline]
    pub fn get_mut(&mut self, place: u64) -> Option<&mut T> {
        let page = place / PAGE;
        let slots = if page < NEAR { self.near.get_mut(page as usize) } else { self.far.get_mut(&page) };
        slots?.get_mut((place % PAGE) as usize)
    }

    /// The slot at `place`.
    #[inline]
    pub fn slot(&mut self, place: u64) -> &mut T {
        let slot = (place % PAGE) as usize;
        &mut self.page(place / PAGE, slot + 1)[slot]
    }

    /// Passes `count` slots from `first` on to `visit`. It takes one lookup per page.
    #[inline]
    pub fn visit(&mut self, mut first: u64, mut count: u64, mut visit: impl FnMut(&mut T)) {
        while count > 0 {
            let (start, end) = (first % PAGE, PAGE.min(first % PAGE + count));
            self.page(first / PAGE, end as usize)[start as usize..end as usize].iter_mut().for_each(&mut visit);
            (first, count) = (first.wrapping_add(end - start), count - (end - start));
        }
    }

    /// A page, with at least `length` slots.
    #[inline(always)]
    fn page(&mut self, page: u64, length: usize) -> &mut [T] {
        let is_there = page < NEAR && self.near.get(page as usize).is_some_and(|slots| !slots.is_empty());
        let slots = if is_there { &mut self.near[page as usize] } else { self.make(page) };
        // A page grows as it is used: filled at once, it would have left the processor's cache by then.
        while slots.len() < length {
            slots.push(T::default());
        }
        slots
    }

    /// The page, new if need be.
    #[cold]
    fn make(&mut self, page: u64) -> &mut Vec<T> {
        let slots = if page >= NEAR {
            self.far.entry(page).or_default()
        } else {
            if self.near.len() <= page as usize {
                self.near.resize_with(page as usize + 1, Vec::new);
            }
            &mut self.near[page as usize]
        };
        slots.reserve_exact(PAGE as usize - slots.len());
        slots
    }

    /// All pages in order, each with the place of its first slot.
    pub fn pages(&self) -> impl Iterator<Item = (u64, &[T])> {
        let near = self.near.iter().enumerate().map(|(page, slots)| (page as u64, slots));
        near.chain(self.far.iter().map(|(page, slots)| (*page, slots))).map(|(page, slots)| (page * PAGE, &slots[..]))
    }

    /// All slots of all pages in order.
    pub fn iter(&self) -> impl Iterator<Item = (u64, &T)> {
        self.pages().flat_map(|(first, slots)| (0..PAGE).map(move |place| first + place).zip(slots))
    }
}

/// Values by a small index, made on first use.
#[derive(Default)]
pub(crate) struct Slots<T>(Vec<T>);

impl<T: Default> Slots<T> {
    /// The value at `index`.
    pub fn at(&mut self, index: usize) -> &mut T {
        if self.0.len() <= index {
            self.0.resize_with(index + 1, T::default);
        }
        &mut self.0[index]
    }

    /// The value at `index`, if it was ever used.
    pub fn get(&self, index: usize) -> Option<&T> {
        self.0.get(index)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_visit_goes_on_in_the_next_page() {
        let (mut sparse, mut numbers) = (Sparse::<u64>::default(), 1..);
        sparse.visit(PAGE - 2, PAGE + 4, |slot| *slot = numbers.next().unwrap());
        let filled = sparse.iter().filter(|(_, value)| **value > 0).map(|(place, value)| (place, *value));
        assert!(filled.eq((PAGE - 2..).zip(1..=PAGE + 4)));
    }

    #[test]
    fn a_sparse_vector_holds_far_places_and_iterates_in_order() {
        let mut sparse = Sparse::<u32>::default();
        *sparse.slot(1 << 60) = 2;
        *sparse.slot(3) = 1;
        assert_eq!(sparse.get(3), Some(&1));
        assert_eq!((sparse.get(2), sparse.get(4)), (Some(&0), None));
        assert_eq!(sparse.get(1 << 20), None);
        let filled: Vec<_> = sparse.iter().filter(|(_, value)| **value > 0).collect();
        assert_eq!(filled, [(3, &1), (1 << 60, &2)]);
    }
}
