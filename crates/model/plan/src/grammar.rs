//! Describes a table of a scenario and its keys. The lists are the reader's, in crate `scenario`.

use crate::System;
use crate::link::reader;

/// A table of a scenario.
#[derive(Debug)]
pub struct TableForm {
    /// The path: `cluster`, or `cluster.broker` for a nested table. Empty for the top level.
    pub name: &'static str,
    /// The header as written in TOML, such as `[[topic]]`.
    pub header: &'static str,
    /// The description in `odradek explain`.
    pub meaning: &'static str,
}

/// A key of a table.
#[derive(Debug)]
pub struct Key {
    /// The table's path.
    pub table: &'static str,
    /// The key as written in TOML.
    pub name: &'static str,
    /// The description in `odradek explain`, with the default.
    pub meaning: &'static str,
    /// A valid value, as TOML.
    pub example: &'static str,
}

impl System {
    /// The tables of a scenario of this system.
    #[inline]
    pub fn tables(self) -> impl Iterator<Item = &'static TableForm> {
        reader().tables(self).into_iter()
    }

    /// The keys of all tables of a scenario of this system.
    #[inline]
    pub fn keys(self) -> impl Iterator<Item = &'static Key> {
        reader().keys(self).into_iter()
    }

    /// The keys of one table, by its path.
    #[inline]
    pub fn keys_of(self, table: &str) -> impl Iterator<Item = &'static Key> {
        self.keys().filter(move |key| key.table == table)
    }

    /// Whether a scenario of this system has the table with this path.
    #[doc(hidden)]
    #[inline]
    pub fn has_table(self, path: &str) -> bool {
        self.tables().any(|table| table.name == path)
    }
}
