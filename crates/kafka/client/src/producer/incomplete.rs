//! A producer's batches without an outcome, oldest first. Each record and each look at a partition finds one, so that takes constant time.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Index;

use super::batch::BatchId;

/// Batches are numbered with room between them: where one is split, its parts take its place.
pub(super) const ROOM_FOR_PARTS: BatchId = 1 << 32;

/// See the module.
pub(super) struct Unsettled<T> {
    /// Batches by their number, from `first` on. The front is never empty.
    whole: VecDeque<Option<Box<T>>>,
    first: u64,
    /// The parts of split batches, except the first of each.
    parts: BTreeMap<BatchId, T>,
}

/// How many batches were begun before this one; none for a part.
fn number(id: BatchId) -> Option<u64> {
    id.is_multiple_of(ROOM_FOR_PARTS).then_some(id / ROOM_FOR_PARTS)
}

impl<T> Unsettled<T> {
    pub fn new() -> Unsettled<T> {
        Unsettled { whole: VecDeque::new(), first: 0, parts: BTreeMap::new() }
    }

    #[inline]
    pub fn get(&self, id: &BatchId) -> Option<&T> {
        let Some(number) = number(*id) else { return self.parts.get(id) };
        self.whole.get(number.checked_sub(self.first)? as usize)?.as_deref()
    }

    #[inline]
    pub fn get_mut(&mut self, id: &BatchId) -> Option<&mut T> {
        let Some(number) = number(*id) else { return self.parts.get_mut(id) };
        self.whole.get_mut(number.checked_sub(self.first)? as usize)?.as_deref_mut()
    }

    pub fn contains_key(&self, id: &BatchId) -> bool {
        self.get(id).is_some()
    }

    pub fn insert(&mut self, id: BatchId, batch: T) {
        let Some(number) = number(id) else { return drop(self.parts.insert(id, batch)) };
        if self.whole.is_empty() {
            self.first = number;
        }
        while number < self.first {
            self.whole.push_front(None);
            self.first -= 1;
        }
        let place = (number - self.first) as usize;
        while self.whole.len() <= place {
            self.whole.push_back(None);
        }
        self.whole[place] = Some(Box::new(batch));
    }

    pub fn remove(&mut self, id: &BatchId) -> Option<T> {
        let Some(number) = number(*id) else { return self.parts.remove(id) };
        let batch = self.whole.get_mut(number.checked_sub(self.first)? as usize)?.take()?;
        while self.whole.pop_front_if(|front| front.is_none()).is_some() {
            self.first += 1;
        }
        Some(*batch)
    }

    pub fn oldest(&self) -> Option<(BatchId, &T)> {
        let whole = self.whole.front().and_then(|batch| Some((self.first * ROOM_FOR_PARTS, batch.as_deref()?)));
        let part = self.parts.first_key_value().map(|(id, part)| (*id, part));
        whole.into_iter().chain(part).min_by_key(|(id, _)| *id)
    }

    /// All numbers, oldest first.
    pub fn ids(&self) -> Vec<BatchId> {
        let whole = (self.first..).zip(&self.whole).filter(|(_, batch)| batch.is_some());
        let mut ids: Vec<BatchId> = whole.map(|(number, _)| number * ROOM_FOR_PARTS).collect();
        ids.extend(self.parts.keys());
        ids.sort_unstable();
        ids
    }
}

impl<T> Index<&BatchId> for Unsettled<T> {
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
            let (mut batches, mut model) = (Unsettled::new(), BTreeMap::new());
            for (step, (inserts, number, part)) in steps.into_iter().enumerate() {
                let id = number * ROOM_FOR_PARTS + part;
                prop_assert_eq!(batches.get(&id), model.get(&id));
                if inserts {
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
