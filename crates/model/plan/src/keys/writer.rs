//! Writes tables and keys as TOML.

use indexmap::IndexMap;

use super::{AnyKey, Custom, Grammar, Section, Table, ToToml, TypedKey};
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
        self.fields_except(section, &[]);
    }

    /// Like [`Writer::fields`], but leaves these keys to a later call.
    pub(crate) fn fields_except<S: Section>(&mut self, section: &S, later: &[&dyn AnyKey]) {
        for field in S::FIELD_KEYS {
            let key = field.declaration;
            let is_later = later.iter().any(|other| other.declaration().is(key));
            if self.table.declares(key) && !is_later && !self.done.contains(&key.name) {
                self.entry(key.name, (field.to_toml)(section));
            }
        }
    }

    /// Writes a list of tables whose keys all have fields.
    pub(crate) fn tables<'a, S: Section>(&mut self, path: &str, sections: impl IntoIterator<Item = &'a S>) {
        for section in sections {
            self.header(path);
            self.fields(section);
        }
    }

    /// Writes the fields of these keys, in this order.
    pub(crate) fn keys<S: Section>(&mut self, section: &S, keys: &[&dyn AnyKey]) {
        for key in keys {
            let field = S::FIELD_KEYS.iter().find(|field| field.declaration.is(key.declaration()));
            let field = field.expect("the key has a field in this struct");
            self.entry(field.declaration.name, (field.to_toml)(section));
        }
    }

    /// Writes a key that has no constant, such as the parameter of a fault.
    pub(crate) fn entry(&mut self, name: &'static str, toml: Option<String>) {
        self.done.push(name);
        if let Some(toml) = toml {
            self.lines.push(format!("{name} = {toml}"));
        }
    }

    pub(crate) fn finish_inline(self) -> String {
        inline_table(&self.lines)
    }

    pub(crate) fn finish(self) -> String {
        self.lines.join("\n") + "\n"
    }
}
