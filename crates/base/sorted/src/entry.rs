/// A view into one entry of a [`Map`](crate::Map), which may be vacant or occupied.
#[derive(Debug)]
pub struct Entry<'a, K, V> {
    pub(crate) entries: &'a mut Vec<(K, V)>,
    /// `Ok` with the key's index, or `Err` with the index at which to insert it.
    pub(crate) position: Result<usize, usize>,
    pub(crate) key: K,
}

impl<'a, K, V> Entry<'a, K, V> {
    /// Returns the key's value, after inserting `value` if the entry is vacant.
    pub fn or_insert(self, value: V) -> &'a mut V {
        self.or_insert_with(|| value)
    }

    /// Returns the key's value, after inserting the default if the entry is vacant.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        self.or_insert_with(V::default)
    }

    /// Returns the key's value, after inserting the result of `make` if the entry is vacant.
    pub fn or_insert_with(self, make: impl FnOnce() -> V) -> &'a mut V {
        self.or_insert_with_key(|_| make())
    }

    /// Like [`Entry::or_insert_with`], but passes the key to `make`.
    pub fn or_insert_with_key(self, make: impl FnOnce(&K) -> V) -> &'a mut V {
        let Entry { entries, position, key } = self;
        let index = position.unwrap_or_else(|index| {
            let value = make(&key);
            entries.insert(index, (key, value));
            index
        });
        &mut entries[index].1
    }
}
