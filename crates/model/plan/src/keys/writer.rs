//! Writes tables and keys as TOML.

use indexmap::IndexMap;

use super::{Custom, Grammar, Section, Table, ToToml, TypedKey};
use crate::Config;
use crate::values::toml::{self, inline_table};

/// The lines of a plan, or the entries of an inline table. Keys appear in the order of the calls.
pub(crate) struct Writer {
    grammar: &'static Grammar,
    table: &'static Table,
    /// The keys of the current table that have been written, or left out at their default.
    done: Vec<&'static str>,
    lines: Vec<String>,
}

impl Writer {
    /// A writer of the keys of the table with this path. The top level has the empty path.
    pub(crate) fn new(grammar: &'static Grammar, path: &str) -> Writer {
        let table = grammar.table(path).expect("a plan has only the tables of its system");
        Writer { grammar, table, done: Vec::new(), lines: Vec::new() }
    }

    /// Begins the table with this path.
    pub(crate) fn header(&mut self, path: &str) {
        self.table = self.grammar.table(path).expect("a plan has only the tables of its system");
        self.done.clear();
        self.lines.push(format!("\n{}", self.table.header));
    }

    /// Begins an element of a key's list of tables, which has some of the keys of the current table.
    pub(crate) fn nested_header(&mut self, key: &TypedKey<Custom>) {
        self.lines.push(format!("\n[[{}.{key}]]", self.table.path));
    }

    /// Returns the table with this path as an inline table, whose keys `write_keys` writes.
    pub(crate) fn inline(&self, path: &str, write_keys: impl FnOnce(&mut Writer)) -> String {
        let mut inner = Writer::new(self.grammar, path);
        write_keys(&mut inner);
        inline_table(&inner.lines)
    }

    /// Writes a key, unless it is left out at its default.
    pub(crate) fn key<T: ToToml + PartialEq>(&mut self, key: &TypedKey<T>, value: &T) {
        self.entry(key.name(), key.to_toml(value));
    }

    /// Like [`Writer::key`], if there is a value.
    pub(crate) fn optional<T: ToToml + PartialEq>(&mut self, key: &TypedKey<T>, value: Option<&T>) {
        if let Some(value) = value {
            self.key(key, value);
        }
    }

    /// Leaves a key out, whatever its value.
    pub(crate) fn omit<T>(&mut self, key: &TypedKey<T>) {
        self.entry(key.name(), None);
    }

    /// Writes settings, unless there are none.
    pub(crate) fn config(&mut self, key: &TypedKey<Config>, config: &Config) {
        if !config.is_empty() {
            self.key(key, config);
        }
    }

    /// Writes a value that is TOML already, if there is one.
    pub(crate) fn literal<T>(&mut self, key: &TypedKey<T>, toml: impl Into<Option<String>>) {
        self.entry(key.name(), toml.into());
    }

    /// Writes a table of texts with one line for each entry, as dotted keys.
    pub(crate) fn dotted(&mut self, key: &TypedKey<IndexMap<String, String>>, table: &IndexMap<String, String>) {
        for (name, value) in table {
            self.lines.push(format!("{key}.{} = {}", toml::key(name), value.to_toml()));
        }
    }

    /// Writes those fields of a struct that are keys of the current table, and have not been written.
    pub(crate) fn fields<S: Section>(&mut self, section: &S) {
        for field in S::FIELD_KEYS {
            let name = field.declaration.name;
            if self.table.has_key(name) && !self.done.contains(&name) {
                self.entry(name, (field.to_toml)(section));
            }
        }
    }

    /// Writes a key that has no constant, such as the parameter of a fault.
    pub(crate) fn entry(&mut self, name: &'static str, toml: Option<String>) {
        self.done.push(name);
        if let Some(toml) = toml {
            self.lines.push(format!("{name} = {toml}"));
        }
    }

    pub(crate) fn finish(self) -> String {
        self.lines.join("\n") + "\n"
    }
}
