//! Values in the order of their deadlines. Cancelling a late one takes constant time: most timers are timeouts that never fire.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// Deadlines within this time are few and are kept sorted, ns. In the heap they would pass every timeout on their way to the top.
const SOON: u64 = 20_000_000;
/// Cancelled keys that may stay in the heap, beyond two per slot.
const SLACK: usize = 64;

/// A timer's place: its deadline, then the order of insertion.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Key(u128);

/// The lowest bits of a key name its slot. As one number, keys are compared without a branch.
const SLOT_BITS: u32 = 24;

impl Key {
    /// After all keys.
    const NONE: Key = Key(u128::MAX);

    fn deadline(self) -> u64 {
        (self.0 >> 64) as u64
    }

    /// What no other timer has: its sequence and its slot.
    fn ticket(self) -> u64 {
        self.0 as u64
    }

    fn slot(self) -> usize {
        self.0 as usize % (1 << SLOT_BITS)
    }
}

/// A timer's value, with the ticket of its key.
type Slot<T> = Option<(u64, T)>;

/// See the module.
pub(super) struct Timers<T> {
    /// What is due soon, latest first.
    soon: Vec<Key>,
    /// The rest. Its top is never cancelled.
    later: BinaryHeap<Reverse<Key>>,
    slots: Vec<Slot<T>>,
    free: Vec<usize>,
    sequence: u64,
}

impl<T> Default for Timers<T> {
    fn default() -> Timers<T> {
        Timers { soon: Vec::new(), later: BinaryHeap::new(), slots: Vec::new(), free: Vec::new(), sequence: 0 }
    }
}

impl<T> Timers<T> {
    /// The value is written where the caller makes it: a copy would wait for the stores of its fields.
    #[inline(always)]
    pub fn insert(&mut self, now: u64, deadline: u64, value: T) -> Key {
        let key = self.schedule(now, deadline);
        // The slot is free, so there is nothing to drop.
        std::mem::forget(self.slots[key.slot()].replace((key.ticket(), value)));
        key
    }

    #[inline(never)]
    fn schedule(&mut self, now: u64, deadline: u64) -> Key {
        let slot = self.free.pop().unwrap_or_else(|| {
            assert!(self.slots.len() < 1 << SLOT_BITS, "over 16 million timers at once");
            self.slots.push(None);
            self.slots.len() - 1
        });
        self.sequence += 1 << SLOT_BITS;
        let key = Key(u128::from(deadline) << 64 | u128::from(self.sequence | slot as u64));
        if deadline.saturating_sub(now) > SOON {
            self.later.push(Reverse(key));
        } else {
            self.soon.insert(self.soon.partition_point(|other| *other > key), key);
        }
        key
    }

    /// The value of a timer that has neither fired nor been removed.
    pub fn get(&self, key: Key) -> Option<&T> {
        value(&self.slots, key)
    }

    /// Takes a timer out, unless it is gone.
    #[inline]
    pub fn remove(&mut self, key: Key) -> Option<T> {
        let removed = self.release(key)?;
        if self.later.peek() == Some(&Reverse(key)) {
            self.pop_later();
        } else if self.soon.first().is_some_and(|latest| key <= *latest)
            && let Ok(place) = self.soon.binary_search_by(|other| key.cmp(other))
        {
            self.soon.remove(place);
        } else if self.later.len() > 2 * self.slots.len() + SLACK {
            self.later.retain(|key| value(&self.slots, key.0).is_some());
        }
        Some(removed)
    }

    /// The earliest deadline.
    pub fn next_deadline(&self) -> Option<u64> {
        self.first().map(|key| key.deadline())
    }

    /// Takes out the first timer, if it is due.
    #[inline]
    pub fn pop_due(&mut self, now: u64) -> Option<T> {
        let key = self.first().filter(|key| key.deadline() <= now)?;
        if self.soon.pop_if(|first| *first == key).is_none() {
            self.pop_later();
        }
        self.release(key)
    }

    /// Frees the slot of a timer that is still there.
    #[inline]
    fn release(&mut self, key: Key) -> Option<T> {
        let (_, value) = self.slots.get_mut(key.slot())?.take_if(|(ticket, _)| *ticket == key.ticket())?;
        self.free.push(key.slot());
        Some(value)
    }

    /// Takes the top off the heap, and the cancelled keys below it.
    #[inline(never)]
    fn pop_later(&mut self) {
        self.later.pop();
        while self.later.peek().is_some_and(|key| value(&self.slots, key.0).is_none()) {
            self.later.pop();
        }
    }

    #[inline]
    fn first(&self) -> Option<Key> {
        let later = self.later.peek().map_or(Key::NONE, |key| key.0);
        Some(self.soon.last().map_or(later, |soon| later.min(*soon))).filter(|key| *key != Key::NONE)
    }
}

fn value<T>(slots: &[Slot<T>], key: Key) -> Option<&T> {
    let (ticket, value) = slots.get(key.slot())?.as_ref()?;
    (*ticket == key.ticket()).then_some(value)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::Entropy;

    #[test]
    fn timers_fire_in_the_order_of_a_sorted_map_whatever_is_cancelled() {
        let mut entropy = Entropy::new(1, &["timers"]);
        let (mut timers, mut model) = (Timers::default(), BTreeMap::new());
        let (mut keys, mut now) = (Vec::new(), 0);
        for number in 0..20_000_usize {
            let key = timers.insert(now, now + entropy.below(40) * SOON / 8, number);
            model.insert(key, number);
            keys.push(key);
            let recent = keys[number.saturating_sub(entropy.below(100) as usize)];
            assert_eq!(timers.remove(recent), model.remove(&recent));
            now += entropy.below(2) * SOON / 8;
            while let Some(due) = model.first_entry().filter(|first| first.key().deadline() <= now) {
                assert_eq!(timers.pop_due(now), Some(due.remove()));
            }
            assert_eq!(timers.pop_due(now), None);
            assert_eq!(timers.next_deadline(), model.keys().next().map(|key| key.deadline()));
        }
    }

    #[test]
    fn cancelled_timeouts_do_not_pile_up() {
        let mut timers = Timers::default();
        timers.insert(0, 2 * SOON, "stays");
        for _ in 0..10_000 {
            let key = timers.insert(0, 3 * SOON, "is cancelled");
            timers.remove(key);
        }
        assert!(timers.later.len() <= 2 * timers.slots.len() + SLACK && timers.slots.len() == 2);
        assert_eq!(timers.pop_due(u64::MAX), Some("stays"));
    }
}
