//! A map that keeps the order of insertion.

use std::collections::BTreeMap;

/// Values by key, in the order in which the keys were first inserted.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) struct Keyed<V> {
    indices: BTreeMap<String, usize>,
    entries: Vec<(String, V)>,
}

impl<V> Keyed<V> {
    pub fn new() -> Keyed<V> {
        Keyed { indices: BTreeMap::new(), entries: Vec::new() }
    }

    pub fn entries(&self) -> &[(String, V)] {
        &self.entries
    }

    pub fn contains(&self, key: &str) -> bool {
        self.indices.contains_key(key)
    }

    pub fn get_or_insert(&mut self, key: &str, value: V) -> &mut V {
        if !self.contains(key) {
            self.indices.insert(key.to_owned(), self.entries.len());
            self.entries.push((key.to_owned(), value));
        }
        &mut self.entries[self.indices[key]].1
    }

    /// Replaces the value of an existing key in its position.
    pub fn insert(&mut self, key: &str, value: V) {
        match self.indices.get(key) {
            Some(index) => self.entries[*index].1 = value,
            None => _ = self.get_or_insert(key, value),
        }
    }

    pub fn remove(&mut self, key: &str) {
        if self.contains(key) {
            *self = std::mem::take(&mut self.entries).into_iter().filter(|(other, _)| other != key).collect();
        }
    }
}

impl<V> FromIterator<(String, V)> for Keyed<V> {
    fn from_iter<I: IntoIterator<Item = (String, V)>>(entries: I) -> Keyed<V> {
        let mut keyed = Keyed::new();
        entries.into_iter().for_each(|(key, value)| keyed.insert(&key, value));
        keyed
    }
}
