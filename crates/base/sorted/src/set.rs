use std::borrow::Borrow;
use std::fmt::{Debug, Formatter};
use std::{slice, vec};

use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// An ordered set stored in one sorted vector. Inserting or removing an item moves all later items.
#[derive(Clone, Eq, Hash, Ord, PartialEq, PartialOrd)]
pub struct Set<T> {
    items: Vec<T>,
}

impl<T> Set<T> {
    /// Creates an empty set without allocating.
    pub const fn new() -> Set<T> {
        Set { items: Vec::new() }
    }

    /// Returns the number of items.
    pub const fn len(&self) -> usize {
        self.items.len()
    }

    /// Returns whether the set has no items.
    pub const fn is_empty(&self) -> bool {
        self.items.is_empty()
    }

    /// Removes all items.
    pub fn clear(&mut self) {
        self.items.clear();
    }

    /// Iterates over the items in ascending order.
    pub fn iter(&self) -> slice::Iter<'_, T> {
        self.items.iter()
    }

    /// Returns the smallest item.
    pub fn first(&self) -> Option<&T> {
        self.items.first()
    }

    /// Returns the largest item.
    pub fn last(&self) -> Option<&T> {
        self.items.last()
    }

    /// Keeps only the items for which `keep` returns true.
    pub fn retain(&mut self, keep: impl FnMut(&T) -> bool) {
        self.items.retain(keep);
    }
}

impl<T: Ord> Set<T> {
    /// Returns whether the set contains `item`.
    pub fn contains<Q: Ord + ?Sized>(&self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        self.search(item).is_ok()
    }

    fn search<Q: Ord + ?Sized>(&self, item: &Q) -> Result<usize, usize>
    where
        T: Borrow<Q>,
    {
        self.items.binary_search_by(|other| other.borrow().cmp(item))
    }

    /// Adds `item`, and returns whether it is new.
    pub fn insert(&mut self, item: T) -> bool {
        let position = if self.last().is_none_or(|last| *last < item) { Err(self.len()) } else { self.search(&item) };
        if let Err(index) = position {
            self.items.insert(index, item);
        }
        position.is_err()
    }

    /// Removes `item`, and returns whether it was present.
    pub fn remove<Q: Ord + ?Sized>(&mut self, item: &Q) -> bool
    where
        T: Borrow<Q>,
    {
        let position = self.search(item);
        if let Ok(index) = position {
            self.items.remove(index);
        }
        position.is_ok()
    }

    /// Returns whether `other` contains every item of this set.
    pub fn is_subset(&self, other: &Set<T>) -> bool {
        self.iter().all(|item| other.contains(item))
    }

    /// Iterates over the items that are also in `other`, in ascending order.
    pub fn intersection(&self, other: &Set<T>) -> impl Iterator<Item = &T> {
        self.iter().filter(|item| other.contains(*item))
    }

    /// Iterates over the items that are not in `other`, in ascending order.
    pub fn difference(&self, other: &Set<T>) -> impl Iterator<Item = &T> {
        self.iter().filter(|item| !other.contains(*item))
    }
}

impl<T> Default for Set<T> {
    fn default() -> Set<T> {
        Set::new()
    }
}

impl<T: Debug> Debug for Set<T> {
    fn fmt(&self, f: &mut Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self).finish()
    }
}

impl<T: Ord> Extend<T> for Set<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, new: I) {
        for item in new {
            self.insert(item);
        }
    }
}

impl<'a, T: Copy + Ord> Extend<&'a T> for Set<T> {
    fn extend<I: IntoIterator<Item = &'a T>>(&mut self, new: I) {
        self.extend(new.into_iter().copied());
    }
}

impl<T: Ord> FromIterator<T> for Set<T> {
    /// Sorts once instead of inserting one by one.
    fn from_iter<I: IntoIterator<Item = T>>(iter: I) -> Set<T> {
        let mut items: Vec<T> = iter.into_iter().collect();
        if !items.is_sorted_by(|a, b| a < b) {
            crate::sort::sort_by(&mut items, T::cmp);
            items.dedup();
        }
        Set { items }
    }
}

impl<T: Ord, const N: usize> From<[T; N]> for Set<T> {
    fn from(array: [T; N]) -> Set<T> {
        array.into_iter().collect()
    }
}

impl<T> IntoIterator for Set<T> {
    type Item = T;
    type IntoIter = vec::IntoIter<T>;

    fn into_iter(self) -> Self::IntoIter {
        self.items.into_iter()
    }
}

impl<'a, T> IntoIterator for &'a Set<T> {
    type Item = &'a T;
    type IntoIter = slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

impl<T: Serialize> Serialize for Set<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self)
    }
}

impl<'de, T: Deserialize<'de> + Ord> Deserialize<'de> for Set<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Set<T>, D::Error> {
        Ok(Vec::deserialize(deserializer)?.into_iter().collect())
    }
}
