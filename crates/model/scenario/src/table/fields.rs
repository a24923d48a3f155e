//! Tracks the keys that have been read into their fields, for the rules that check them.

use plan::Problem;
use plan::keys::TypedKey;

use super::Table;
use super::key::KeyName;
use super::report::Report;
use super::values::{Read, Spanned};
use crate::syntax::document::{Item, Node};

impl<'d> Table<'d> {
    /// Returns the value of a key, which no field gets afterwards.
    pub(crate) fn take(&mut self, key: impl KeyName) -> Option<&'d Item> {
        self.taken.push(key.name());
        Some(&self.entry(key)?.item)
    }

    /// Whether [`Table::take`] has been called for the key.
    pub(crate) fn is_taken(&self, key: impl KeyName) -> bool {
        self.taken.contains(&key.name())
    }

    /// Notes that the key's field has the value from the file.
    pub(crate) fn set_given(&mut self, key: impl KeyName) {
        self.given.push(key.name());
    }

    /// Whether the key's field has the value from the file, which is so unless the key is missing or invalid.
    pub(crate) fn gives(&self, key: impl KeyName) -> bool {
        self.given.contains(&key.name())
    }

    /// The key's field with its span, if the table [gives](Table::gives) it.
    pub(crate) fn given<T: Clone>(&self, key: &TypedKey<T>, field: &T) -> Option<Spanned<T>> {
        self.gives(key).then(|| Spanned { value: field.clone(), span: self.value_span(key) })
    }

    /// Like [`Table::given`], for each element of a list.
    pub(crate) fn given_elements<T: Clone>(&self, key: &TypedKey<Vec<T>>, field: &[T]) -> Vec<Spanned<T>> {
        let Some(Node::Array(items)) = self.find(key.name()).map(|entry| &entry.item.node) else { return Vec::new() };
        if !self.gives(key) {
            return Vec::new();
        }
        field.iter().zip(items).map(|(value, item)| Spanned { value: value.clone(), span: item.span }).collect()
    }

    /// Reports the problem of a key's field at its value, if the table [gives](Table::gives) it.
    pub(crate) fn check(&self, key: impl KeyName, result: Result<(), Problem>, report: &mut Report) {
        if self.gives(key) {
            report.check(self.value_span(key), result);
        }
    }

    /// Reports a key if it is missing. That is for a key that only some tables require.
    pub(crate) fn require_key<T: Read>(&mut self, key: &TypedKey<T>, report: &mut Report) {
        self.require(key.name(), T::EXPECTED, report);
    }

    /// The value of a key if it is a text. Reports nothing.
    pub(crate) fn text(&self, key: impl KeyName) -> Option<&'d str> {
        self.find(key.name())?.item.text()
    }
}
