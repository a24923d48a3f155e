//! Reads the keys that are declared with a field.

use plan::keys::{AnyKey, Limit, ReadBy, ReadsKey, TypedKey};

use super::reader::Reader;
use crate::syntax::document::Item;
use crate::table::Table;
use crate::table::values::{Read, one_of};

/// A type that the field of a key can have. It is each [`Read`], and each type whose syntax needs the rest of the table or
/// of the scenario.
pub(crate) trait ReadKey: Sized + Clone + 'static {
    /// Describes the value, for the error about a missing key.
    const EXPECTED: &'static str = "a text";

    /// Converts `item`, the value of `key` in `table`, or reports an error and returns `None`.
    fn read_key(reader: &mut Reader, table: &mut Table<'_>, key: &TypedKey<Self>, item: &Item) -> Option<Self>;
}

impl<T: Read + Clone + 'static> ReadKey for T {
    const EXPECTED: &'static str = <T as Read>::EXPECTED;

    fn read_key(reader: &mut Reader, _: &mut Table<'_>, key: &TypedKey<T>, item: &Item) -> Option<T> {
        T::read_within(item, key.name(), key.declaration.limit, &mut reader.report)
    }
}

/// Fills the fields of a struct from one table.
pub(crate) struct Fields<'a, 'd> {
    reader: &'a mut Reader,
    table: &'a mut Table<'d>,
    /// The keys to read; `None` for those that the grammar has in this table.
    only: Option<&'static [&'static dyn AnyKey]>,
}

impl Reader {
    /// Sets those fields of a struct that are keys of this table, unless they are [taken](Table::take). For a missing or
    /// invalid key, the field gets the key's default, or else stays as it is.
    pub(crate) fn fields<'a, 'd>(&'a mut self, table: &'a mut Table<'d>, section: &mut impl ReadBy<Fields<'a, 'd>>) {
        section.read_by(&mut Fields { reader: self, table, only: None });
    }

    /// A struct with the fields that [`Reader::fields`] reads. All others are blank.
    pub(crate) fn section<'a, 'd, S: ReadBy<Fields<'a, 'd>>>(&'a mut self, table: &'a mut Table<'d>) -> S {
        let mut section = S::blank();
        self.fields(table, &mut section);
        section
    }

    /// Like [`Reader::section`], for a table that has only these keys of the struct.
    pub(crate) fn section_with<'a, 'd, S: ReadBy<Fields<'a, 'd>>>(
        &'a mut self,
        table: &'a mut Table<'d>,
        keys: &'static [&'static dyn AnyKey],
    ) -> S {
        let mut section = S::blank();
        section.read_by(&mut Fields { reader: self, table, only: Some(keys) });
        section
    }
}

impl<T: ReadKey> ReadsKey<T> for Fields<'_, '_> {
    fn read_key(&mut self, key: &TypedKey<T>, field: &mut T) {
        let declaration = &key.declaration;
        let is_in_table = match self.only {
            Some(keys) => keys.iter().any(|other| other.declaration().is(declaration)),
            None => self.table.declared(self.reader.report.system).is_some_and(|table| table.declares(declaration)),
        };
        if !is_in_table || self.table.is_taken(key) {
            return;
        }
        if declaration.is_required {
            self.table.require(key.name(), T::EXPECTED, &mut self.reader.report);
        }
        if let Some(value) = self.table.take(key).and_then(|item| self.value(key, item)) {
            self.table.set_given(key);
            *field = value;
        } else if let Some(default) = key.declared_default() {
            *field = default;
        }
    }
}

impl Fields<'_, '_> {
    fn value<T: ReadKey>(&mut self, key: &TypedKey<T>, item: &Item) -> Option<T> {
        if key.declaration.limit == Limit::Words {
            let words: Vec<(&str, &T)> = key.words.iter().map(|(word, value)| (*word, value)).collect();
            return one_of(item, &format!("value for `{key}`"), &words, &mut self.reader.report).cloned();
        }
        match key.words.iter().find(|(word, _)| item.text() == Some(word)) {
            Some((_, value)) => Some(value.clone()),
            None => T::read_key(self.reader, self.table, key, item),
        }
    }
}
