//! Reads the keys of one TOML table, and tracks the requested ones to report those that are unknown.

mod fields;
pub(crate) mod files;
pub(crate) mod imported;
pub(crate) mod key;
pub(crate) mod report;
mod unknown;
pub(crate) mod values;

use plan::keys::{Choice, Declaration, TypedKey};
use plan::{Problem, System};

use self::key::{KeyName, KeyOf};
use self::report::Report;
use self::values::{Read, Spanned, one_of, report_wrong_type};
use crate::help::foreign::child_path;
use crate::syntax::document::{Entry, Item, Node};
use crate::syntax::programs::START_KEYS;
use crate::syntax::span::Span;

/// A table being read.
pub(crate) struct Table<'d> {
    entries: &'d [Entry],
    pub(crate) span: Span,
    /// The table's name in error messages, such as `[cluster]`.
    label: String,
    /// The path in [`plan::TABLES`], such as `cluster.broker`; `None` for a table that is a value.
    path: Option<String>,
    known: Vec<&'static str>,
    /// See [`Table::take`].
    taken: Vec<&'static str>,
    /// See [`Table::gives`].
    given: Vec<&'static str>,
}

impl<'d> Table<'d> {
    /// Starts reading a table. Reports an error and returns `None` if the item is not a table.
    pub(crate) fn open(item: &'d Item, label: impl Into<String>, report: &mut Report) -> Option<Self> {
        let label = label.into();
        match item.entries() {
            Some(entries) => {
                let span = if item.span.end > item.span.start {
                    item.span
                } else {
                    Span { end: item.span.start, ..item.span }
                };
                Some(Table {
                    entries,
                    span,
                    label,
                    path: None,
                    known: Vec::new(),
                    taken: Vec::new(),
                    given: Vec::new(),
                })
            }
            None => {
                report_wrong_type(item, &format!("{label} must be a table"), report);
                None
            }
        }
    }

    /// Opens the top-level table.
    pub(crate) fn root(document: &'d Item, report: &mut Report) -> Option<Self> {
        Table::open(document, "the scenario", report).map(|table| Table { path: Some(String::new()), ..table })
    }

    /// Opens a nested table.
    fn open_nested(&self, key: &str, item: &'d Item, label: String, report: &mut Report) -> Option<Table<'d>> {
        let path = self.path.as_deref().map(|path| child_path(path, key));
        Table::open(item, label, report).map(|table| Table { path, ..table })
    }

    /// Returns the entry under `key`, and marks the key as known.
    pub(crate) fn entry(&mut self, key: impl KeyName) -> Option<&'d Entry> {
        let name = key.name();
        if !self.known.contains(&name) {
            self.known.push(name);
        }
        self.find(name)
    }

    /// Marks keys as known. The help for an unknown key lists keys in the order in which they became known.
    pub(crate) fn list_first(&mut self, names: &[&'static str]) {
        for name in names {
            self.entry(*name);
        }
    }

    fn find(&self, name: &str) -> Option<&'d Entry> {
        self.entries.iter().find(|entry| entry.key == name)
    }

    /// Whether the table has `key`. Does not mark the key as known.
    pub(crate) fn has(&self, key: impl KeyName) -> bool {
        self.find(key.name()).is_some()
    }

    /// Whether the table describes a program.
    pub(crate) fn is_program(&self) -> bool {
        START_KEYS.into_iter().any(|key| self.has(key))
    }

    /// The span of the value of `key`, or of the table if the key is missing.
    pub(crate) fn value_span(&self, key: impl KeyName) -> Span {
        self.find(key.name()).map_or(self.span, |entry| entry.item.span)
    }

    /// The span of `key` itself, or of the table if the key is missing.
    pub(crate) fn key_span(&self, key: impl KeyName) -> Span {
        self.find(key.name()).map_or(self.span, |entry| entry.span)
    }

    /// The value of a key that may be left out. Reports an error and returns `None` if the value is invalid.
    pub(crate) fn optional<T: Read>(&mut self, key: impl KeyOf<T>, report: &mut Report) -> Option<T> {
        let entry = self.entry(key)?;
        T::read_within(&entry.item, key.name(), key.limit(), report)
    }

    /// The value of a key, or else its default.
    pub(crate) fn value<T: Read>(&mut self, key: &TypedKey<T>, report: &mut Report) -> T {
        self.optional(key, report).unwrap_or_else(|| key.default_value())
    }

    /// The value of a required key. Reports an error if it is missing.
    pub(crate) fn required<T: Read>(&mut self, key: impl KeyOf<T>, report: &mut Report) -> Option<T> {
        self.require(key.name(), T::EXPECTED, report)?;
        self.optional(key, report)
    }

    /// Returns the entry of a key, or reports that it is missing. `expected` describes its value.
    pub(crate) fn require(&mut self, name: &'static str, expected: &str, report: &mut Report) -> Option<&'d Entry> {
        let entry = self.entry(name);
        if entry.is_none() {
            report.error(self.span, Problem::new(format!("`{name}` is missing in {} ({expected})", self.label)));
        }
        entry
    }

    /// Like [`Table::optional`], with the value's span.
    pub(crate) fn spanned<T: Read>(&mut self, key: impl KeyOf<T>, report: &mut Report) -> Option<Spanned<T>> {
        let value = self.optional(key, report)?;
        Some(Spanned { value, span: self.value_span(key) })
    }

    /// Like [`Table::required`], with the value's span.
    pub(crate) fn required_spanned<T: Read>(&mut self, key: impl KeyOf<T>, report: &mut Report) -> Option<Spanned<T>> {
        let value = self.required(key, report)?;
        Some(Spanned { value, span: self.value_span(key) })
    }

    /// The elements of a list that may be left out, each with its span.
    pub(crate) fn elements<T: Read>(&mut self, key: &TypedKey<Vec<T>>, report: &mut Report) -> Option<Vec<Spanned<T>>> {
        self.optional(key.name(), report)
    }

    /// The value of a key that is one of several words, or else its default.
    pub(crate) fn choice<T: Choice>(&mut self, key: &TypedKey<T>, report: &mut Report) -> T {
        self.one_of(key, &T::choices(), report).unwrap_or_else(|| key.default_value())
    }

    /// The value that the key's word has in `names`.
    pub(crate) fn one_of<T: Copy>(&mut self, key: impl KeyName, names: &[(&str, T)], report: &mut Report) -> Option<T> {
        let entry = self.entry(key)?;
        one_of(&entry.item, &format!("value for `{}`", key.name()), names, report)
    }

    /// The tables of an array of tables.
    pub(crate) fn tables(&mut self, key: impl KeyName, report: &mut Report) -> Vec<Table<'d>> {
        let key = key.name();
        let Some(entry) = self.entry(key) else { return Vec::new() };
        match &entry.item.node {
            Node::Array(items) => {
                items.iter().filter_map(|item| self.open_nested(key, item, format!("[[{key}]]"), report)).collect()
            }
            _ => {
                report_wrong_type(&entry.item, &format!("`{key}` must be a list of tables: [[{key}]]"), report);
                Vec::new()
            }
        }
    }

    /// Like [`Table::tables`]. Reports the first table beyond the limit, and drops the rest. `label` names them in that error.
    pub(crate) fn limited_tables(
        &mut self,
        key: impl KeyName,
        label: &str,
        limit: usize,
        report: &mut Report,
    ) -> Vec<Table<'d>> {
        let mut tables = self.tables(key, report);
        if let Some(first) = tables.get(limit) {
            report.error(
                first.span,
                Problem::new(format!("there are {} {label}, and the limit is {limit}", tables.len())),
            );
        }
        tables.truncate(limit);
        tables
    }

    /// A table that may be left out.
    pub(crate) fn table(&mut self, key: impl KeyName, report: &mut Report) -> Option<Table<'d>> {
        let key = key.name();
        let entry = self.entry(key)?;
        self.open_nested(key, &entry.item, format!("[{key}]"), report)
    }

    /// All entries, for tables whose keys are arbitrary names.
    pub(crate) fn all(&self) -> &'d [Entry] {
        self.entries
    }

    /// The table in the grammar of this system; `None` for a table that is a value.
    pub(crate) fn declared(&self, system: System) -> Option<&'static plan::keys::Table> {
        plan::find_table(system, self.path.as_deref()?)
    }

    /// The declaration of one of the table's own keys, which are not those of a program or a container.
    pub(crate) fn declaration(&self, system: System, name: &str) -> Option<&'static Declaration> {
        self.declared(system)?.own_key(name)
    }
}
