//! Reads typed values from a TOML table, and tracks the requested keys to report unknown ones.

use std::collections::BTreeMap;

use crate::diagnostic::{nearest, suggest};
use crate::document::{Entry, Item, Node};
use crate::grammar::{CONTAINER_TABLE, PROGRAM_TABLE, SERVICE_TABLES};
use crate::report::{Report, Span};
use crate::{
    Bandwidth, Condition, Distribution, Duration, FAULTS, Key, Latency, Problem, Range, Rate, Ratio, Selector, Size,
    System, foreign, misplaced,
};

/// A table being read.
pub(crate) struct Table<'d> {
    entries: &'d [Entry],
    pub(crate) span: Span,
    /// The table's name in error messages, such as `[cluster]`.
    label: String,
    /// The path in [`crate::TABLES`], such as `cluster.broker`; `None` for a table that is a value.
    path: Option<String>,
    known: Vec<&'static str>,
}

/// A type that can be read from a TOML value.
pub(crate) trait Read: Sized {
    /// Describes the expected value, for error messages.
    const EXPECTED: &'static str;
    /// Converts the value, or reports an error and returns `None`.
    fn read(item: &Item, report: &mut Report) -> Option<Self>;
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
                Some(Table { entries, span, label, path: None, known: Vec::new() })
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
    pub(crate) fn entry(&mut self, key: &'static str) -> Option<&'d Entry> {
        if !self.known.contains(&key) {
            self.known.push(key);
        }
        self.entries.iter().find(|entry| entry.key == key)
    }

    /// Whether the table has `key`. Does not mark the key as known.
    pub(crate) fn has(&self, key: &str) -> bool {
        self.entries.iter().any(|entry| entry.key == key)
    }

    /// The span of the value of `key`, or of the table if the key is missing.
    pub(crate) fn value_span(&self, key: &str) -> Span {
        self.entries.iter().find(|entry| entry.key == key).map_or(self.span, |entry| entry.item.span)
    }

    /// The span of `key` itself, or of the table if the key is missing.
    pub(crate) fn key_span(&self, key: &str) -> Span {
        self.entries.iter().find(|entry| entry.key == key).map_or(self.span, |entry| entry.span)
    }

    /// The value of a key that may be left out.
    pub(crate) fn optional<T: Read>(&mut self, key: &'static str, report: &mut Report) -> Option<T> {
        let entry = self.entry(key)?;
        T::read(&entry.item, report)
    }

    /// The value of a required key. Reports an error if it is missing.
    pub(crate) fn required<T: Read>(&mut self, key: &'static str, report: &mut Report) -> Option<T> {
        if self.entry(key).is_none() {
            report.error(self.span, Problem::new(format!("`{key}` is missing in {} ({})", self.label, T::EXPECTED)));
            return None;
        }
        self.optional(key, report)
    }

    /// The tables of an array of tables.
    pub(crate) fn tables(&mut self, key: &'static str, report: &mut Report) -> Vec<Table<'d>> {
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

    /// A table that may be left out.
    pub(crate) fn table(&mut self, key: &'static str, report: &mut Report) -> Option<Table<'d>> {
        let entry = self.entry(key)?;
        self.open_nested(key, &entry.item, format!("[{key}]"), report)
    }

    /// All entries, for tables whose keys are arbitrary names.
    pub(crate) fn all(&self) -> &'d [Entry] {
        self.entries
    }

    /// Reports every key that was never requested, or that the grammar does not list.
    pub(crate) fn finish(self, report: &mut Report) {
        for entry in self.entries {
            if !self.known.contains(&entry.key.as_str()) || !self.is_in_grammar(report.system, &entry.key) {
                let help = self.help_for(report.system, entry);
                report.error(
                    entry.span,
                    Problem { message: format!("unknown key `{}` in {}", entry.key, self.label), help },
                );
            }
        }
    }
}

impl Table<'_> {
    /// The keys that the grammar lists for this table.
    pub(crate) fn grammar(&self, system: System) -> impl Iterator<Item = &'static Key> {
        self.path.iter().flat_map(move |path| system.keys_of(path))
    }

    /// Whether the grammar has `key` in this table. A fault also has the parameters of its kind, and a service the keys
    /// of a program.
    fn is_in_grammar(&self, system: System, key: &str) -> bool {
        let has_table = |path: &str| crate::grammar::has_table(system, path);
        let has_key = |path: &str| crate::grammar::has_key(system, path, key);
        let Some(path) = self.path.as_deref().filter(|path| has_table(path)) else { return true };
        let is_parameter = || FAULTS.iter().flat_map(|form| form.parameters).any(|parameter| parameter.name == key);
        has_key(path)
            || has_table(&child_path(path, key))
            || (path == "fault" && is_parameter())
            || (SERVICE_TABLES.contains(&path) && has_key(PROGRAM_TABLE))
            || ((SERVICE_TABLES.contains(&path) || path == "server") && has_key(CONTAINER_TABLE))
    }

    /// Help for an unknown key. In order of preference: the table of a misplaced setting, the equivalent of another
    /// system's key, the nearest unused key, the nearest key, the table that has this key, or a list of the unused keys.
    fn help_for(&self, system: System, entry: &Entry) -> Option<String> {
        let key = entry.key.as_str();
        let of_table =
            |path| misplaced::key_help(system, path, entry).or_else(|| foreign::key_help(system, path, entry));
        let of_program = |path| crate::program::read::help::key_help(path, entry).map(str::to_owned);
        if let Some(help) = self.path.as_deref().and_then(|path| of_program(path).or_else(|| of_table(path))) {
            return Some(help);
        }
        let unused_keys: Vec<&str> =
            self.known.iter().copied().filter(|known| !self.entries.iter().any(|entry| entry.key == *known)).collect();
        match nearest(key, &unused_keys).or_else(|| nearest(key, &self.known)) {
            Some(near) => Some(format!("did you mean `{near}`?")),
            None => misplaced::other_table_help(system, key).or_else(|| suggest(key, &unused_keys)),
        }
    }
}

/// Appends `key` to a table's path.
pub(crate) fn child_path(path: &str, key: &str) -> String {
    if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") }
}

/// Reports that a value has the wrong type.
pub(crate) fn report_wrong_type(item: &Item, expected: &str, report: &mut Report) {
    report.error(item.span, Problem::new(format!("{expected}, not {}", item.type_name())));
}

impl Read for String {
    const EXPECTED: &'static str = "a text";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        if item.text().is_none() {
            report_wrong_type(item, "expected a quoted string", report);
        }
        item.text().map(str::to_string)
    }
}

impl Read for bool {
    const EXPECTED: &'static str = "true or false";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match item.node {
            Node::Boolean(value) => Some(value),
            _ => {
                report_wrong_type(item, "expected true or false", report);
                None
            }
        }
    }
}

impl Read for u64 {
    const EXPECTED: &'static str = "a whole number";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match item.node {
            Node::Integer(value) if value >= 0 => Some(value as u64),
            Node::Integer(_) => {
                report.error(item.span, Problem::new("this number cannot be negative"));
                None
            }
            _ => {
                report_wrong_type(item, "expected a whole number", report);
                None
            }
        }
    }
}

impl Read for u32 {
    const EXPECTED: &'static str = "a whole number";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let value = u64::read(item, report)?;
        report.check(item.span, u32::try_from(value).map_err(|_| Problem::new("this number is too large")))
    }
}

impl<T: Read> Read for Vec<T> {
    const EXPECTED: &'static str = "a list";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let Node::Array(items) = &item.node else {
            report_wrong_type(item, "expected a list in brackets", report);
            return None;
        };
        let values: Vec<Option<T>> = items.iter().map(|item| T::read(item, report)).collect();
        values.into_iter().collect()
    }
}

/// A value with its span.
#[derive(Clone, Debug)]
pub(crate) struct Spanned<T> {
    pub(crate) value: T,
    pub(crate) span: Span,
}

impl<T: Read> Read for Spanned<T> {
    const EXPECTED: &'static str = T::EXPECTED;
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        T::read(item, report).map(|value| Spanned { value, span: item.span })
    }
}

/// Implements [`Read`] for types that are parsed from a string. Each row has the type, its description and an example.
macro_rules! read_text {
    ($($type:ty, $label:literal, $example:literal;)*) => {$(
        impl Read for $type {
            const EXPECTED: &'static str = $label;
            fn read(item: &Item, report: &mut Report) -> Option<Self> {
                let problem = || Problem::with_help(
                    format!("expected {}, not {}", $label, item.type_name()),
                    format!("write for example {}", $example),
                );
                report.check(item.span, item.text().ok_or_else(problem).and_then(<$type>::parse))
            }
        }
    )*};
}

read_text! {
    Duration, "a duration with a unit (ns, us, ms, s, m, h or d)", "\"10s\"";
    Rate, "a rate with a unit (/s, /m or /h)", "\"200/s\"";
    Size, "a size with a unit (B, kB, KiB, MB, MiB, GB or GiB)", "\"100B\"";
    Bandwidth, "a bandwidth with a unit (bit/s, kbit/s, Mbit/s or Gbit/s)", "\"1Mbit/s\"";
    Ratio, "a share with a unit (ppm or %)", "\"200ppm\"";
    Distribution, "a distribution", "\"exp(2s)\"";
}

impl Read for Condition {
    const EXPECTED: &'static str = "a condition";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let (system, example) = (report.system, report.dialect.condition_example(report.system));
        let problem = || {
            let help = format!("write for example \"{example}\"");
            Problem::with_help(format!("expected a condition, not {}", item.type_name()), help)
        };
        report.check(item.span, item.text().ok_or_else(problem).and_then(|text| Condition::parse_for(system, text)))
    }
}

impl Read for Range {
    const EXPECTED: &'static str = "a range such as \"1..4\"";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match &item.node {
            Node::Integer(value) => report.check(item.span, Range::parse(&value.to_string())),
            Node::Text(text) => report.check(item.span, Range::parse(text)),
            _ => {
                report_wrong_type(item, "expected a range such as \"1..4\"", report);
                None
            }
        }
    }
}

impl Read for Selector {
    const EXPECTED: &'static str = "a selector, or a list of them";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        match &item.node {
            Node::Text(text) => report.check(item.span, Selector::parse_for(report.system, text)),
            Node::Array(_) => {
                let parts = Vec::<Selector>::read(item, report)?;
                if parts.is_empty() {
                    report.error(item.span, Problem::new("an empty list selects no node"));
                }
                match parts.iter().any(|part| matches!(part, Selector::List(_))) {
                    true => {
                        report.check(item.span, Err(Problem::new("a list of selectors cannot contain another list")))
                    }
                    false => Some(Selector::List(parts)),
                }
            }
            _ => {
                let example = report.dialect.selector_example();
                report_wrong_type(
                    item,
                    &format!("expected a selector such as \"{example}\", or a list of them"),
                    report,
                );
                None
            }
        }
    }
}

impl Read for Latency {
    const EXPECTED: &'static str = "{ p50 = \"1ms\", p99 = \"10ms\" }";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let mut table = Table::open(item, "a latency", report)?;
        let p50 = table.required::<Duration>("p50", report);
        let p99 = table.required::<Duration>("p99", report);
        let span = table.value_span("p99");
        table.finish(report);
        let latency = Latency { p50: p50?, p99: p99? };
        if latency.p99 < latency.p50 {
            report.error(span, Problem::new(format!("p99 ({}) is below p50 ({})", latency.p99, latency.p50)));
        }
        Some(latency)
    }
}

impl Read for BTreeMap<String, String> {
    const EXPECTED: &'static str = "a table of texts";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        let table = Table::open(item, "this", report)?;
        let texts = table.all().iter().map(|entry| Some((entry.key.clone(), String::read(&entry.item, report)?)));
        let texts: Vec<Option<(String, String)>> = texts.collect();
        texts.into_iter().collect()
    }
}
