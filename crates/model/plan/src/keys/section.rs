//! Connects the keys that have a field with the reader, which is in another crate.

use super::{Declaration, TypedKey};

/// A struct that holds the values of a table's keys.
pub trait Section: Sized + 'static {
    /// The keys that are fields of the struct. A table may have only some of them.
    const FIELD_KEYS: &[FieldKey<Self>];

    /// The value before any key is read. A struct literal ends with `..T::blank()`, so that a new key does not break it.
    fn blank() -> Self;
}

/// A key whose value is a field of an `S`.
pub struct FieldKey<S> {
    /// The name, the limit and the help.
    pub declaration: &'static Declaration,
    /// The field's value as a plan has it; `None` if the plan leaves the key out.
    pub(crate) to_toml: fn(&S) -> Option<String>,
}

/// A reader of the keys whose value is a `T`.
pub trait ReadsKey<T> {
    /// Sets the field of a key.
    fn read_key(&mut self, key: &TypedKey<T>, field: &mut T);
}

/// A [`Section`] whose types an `R` can all read. A key of any other type fails the build of the reader.
pub trait ReadBy<R>: Section {
    /// Passes each of [`Section::FIELD_KEYS`] and its field to the reader.
    fn read_by(&mut self, reader: &mut R);
}

/// An enum whose values are words in a scenario.
pub trait Choice: Copy + PartialEq {
    /// Every value with its word.
    fn choices() -> Vec<(&'static str, Self)>;
}
