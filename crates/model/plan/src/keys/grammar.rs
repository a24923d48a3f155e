//! Combines groups of keys into the tables of a scenario, and lists them for `odradek explain` and the manual.

use super::{Declaration, Rewording};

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

/// The declaration of a table.
#[derive(Clone, Copy, Debug)]
pub struct Table {
    /// See [`TableForm::name`].
    pub(crate) path: &'static str,
    pub(crate) header: &'static str,
    pub(crate) meaning: &'static str,
    /// The modules of `tables/` whose keys the table has, in the order of the help.
    pub(crate) groups: &'static [&'static [Declaration]],
    /// The tables whose keys are written in this one, but explained on their own.
    pub(crate) includes: &'static [&'static Table],
    /// The keys whose example or help differs from that of their declaration.
    pub(crate) rewordings: &'static [&'static [Rewording]],
}

impl Table {
    pub(crate) const EMPTY: Table =
        Table { path: "", header: "", meaning: "", groups: &[], includes: &[], rewordings: &[] };

    /// The key with this name, unless it belongs to an included table.
    pub fn own_key(&self, name: &str) -> Option<&'static Declaration> {
        self.groups.iter().copied().flatten().find(|key| key.name == name)
    }

    /// Whether the table, or one that it includes, has this very key.
    pub fn declares(&self, key: &Declaration) -> bool {
        self.own_key(key.name).is_some_and(|own| own.is(key)) || self.includes.iter().any(|table| table.declares(key))
    }

    /// Whether the table, or one that it includes, has a key of this name.
    pub fn has_key(&self, name: &str) -> bool {
        self.own_key(name).is_some() || self.includes.iter().any(|included| included.has_key(name))
    }
}

/// The tables and keys of a scenario for one kind of broker.
#[derive(Debug)]
pub(crate) struct Grammar {
    pub(crate) tables: &'static [Table],
    pub(crate) forms: &'static [TableForm],
    pub(crate) keys: &'static [Key],
}

impl Grammar {
    pub(crate) fn table(&self, path: &str) -> Option<&'static Table> {
        self.tables.iter().find(|table| table.path == path)
    }
}

/// Builds a [`Grammar`] from several lists of tables.
macro_rules! grammar {
    ($lists:expr) => {{
        use $crate::keys::lists::{count_keys, count_tables, forms, keys, tables};

        const TABLES: &[$crate::keys::Table] = &tables::<{ count_tables($lists) }>($lists);
        $crate::keys::Grammar {
            tables: TABLES,
            forms: &forms::<{ TABLES.len() }>(TABLES),
            keys: &keys::<{ count_keys(TABLES) }>(TABLES),
        }
    }};
}

pub(crate) use grammar;
