//! Stores a producer's batches that have no outcome yet, oldest first. Every append and every check of a partition
//! looks one up, so lookups take constant time.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Index;

use super::batch::BatchId;

/// The distance between the ids of consecutive batches. The parts of a split batch take the ids in between.
pub(super) const BATCH_ID_STRIDE: BatchId = 1 << 32;

/// A map from [`BatchId`] to batch, ordered by id.
pub(super) struct IncompleteBatches<T> {
    /// Batches by [`number`], starting at `first`. The front is never `None`.
    slots: VecDeque<Option<Box<T>>>,
    first: u64,
    /// The parts of split batches, except the first of each.
    parts: BTreeMap<BatchId, T>,
}

/// How many batches were created before this one; `None` for the later parts of a split batch.
fn number(id: BatchId) -> Option<u64> {
    id.is_multiple_of(BATCH_ID_STRIDE).then_some(id / BATCH_ID_STRIDE)
}

impl<T> IncompleteBatches<T> {
    pub fn new() -> IncompleteBatches<T> {
        IncompleteBatches { slots: VecDeque::new(), first: 0, parts: BTreeMap::new() }
    }

    #[inline]
    pub fn get(&self, id: &BatchId) -> Option<&T> {
        let Some(number) = number(*id) else { return self.parts.get(id) };
        self.slots.get(number.checked_sub(self.first)? as usize)?.as_deref()
    }

    #[inline]
    pub fn get_mut(&mut self, id: &BatchId) -> Option<&mut T> {
        let Some(number) = number(*id) else { return self.parts.get_mut(id) };
        self.slots.get_mut(number.checked_sub(self.first)? as usize)?.as_deref_mut()
    }

    pub fn contains_key(&self, id: &BatchId) -> bool {
        self.get(id).is_some()
    }

    pub fn insert(&mut self, id: BatchId, batch: T) {
        let Some(number) = number(id) else { return drop(self.parts.insert(id, batch)) };
        if self.slots.is_empty() {
            self.first = number;
        }
        while number < self.first {
            self.slots.push_front(None);
            self.first -= 1;
        }
        let index = (number - self.first) as usize;
        while self.slots.len() <= index {
            self.slots.push_back(None);
        }
        self.slots[index] = Some(Box::new(batch));
    }

    pub fn remove(&mut self, id: &BatchId) -> Option<T> {
        let Some(number) = number(*id) else { return self.parts.remove(id) };
        let batch = self.slots.get_mut(number.checked_sub(self.first)? as usize)?.take()?;
        while self.slots.pop_front_if(|front| front.is_none()).is_some() {
            self.first += 1;
        }
        Some(*batch)
    }

    pub fn oldest(&self) -> Option<(BatchId, &T)> {
        let front = self.slots.front().and_then(|batch| Some((self.first * BATCH_ID_STRIDE, batch.as_deref()?)));
        let part = self.parts.first_key_value().map(|(id, part)| (*id, part));
        front.into_iter().chain(part).min_by_key(|(id, _)| *id)
    }

    /// All ids, oldest first.
    pub fn ids(&self) -> Vec<BatchId> {
        let occupied_slots = (self.first..).zip(&self.slots).filter(|(_, batch)| batch.is_some());
        let mut ids: Vec<BatchId> = occupied_slots.map(|(number, _)| number * BATCH_ID_STRIDE).collect();
        ids.extend(self.parts.keys());
        ids.sort_unstable();
        ids
    }
}

impl<T> Index<&BatchId> for IncompleteBatches<T> {
    type Output = T;

    #[inline]
    fn index(&self, id: &BatchId) -> &T {
        self.get(id).expect("the batch has no outcome yet")
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn batches_and_parts_are_kept_as_in_a_sorted_map(steps in prop::collection::vec((any::<bool>(), 0..6u64, 0..2u64), 0..60)) {
            let (mut batches, mut model) = (IncompleteBatches::new(), BTreeMap::new());
            for (step, (is_insert, number, part)) in steps.into_iter().enumerate() {
                let id = number * BATCH_ID_STRIDE + part;
                prop_assert_eq!(batches.get(&id), model.get(&id));
                if is_insert {
                    batches.insert(id, step);
                    model.insert(id, step);
                } else {
                    prop_assert_eq!(batches.remove(&id), model.remove(&id));
                }
                prop_assert_eq!(batches.oldest(), model.first_key_value().map(|(id, step)| (*id, step)));
                prop_assert!(batches.ids().iter().eq(model.keys()));
            }
        }
    }
}
