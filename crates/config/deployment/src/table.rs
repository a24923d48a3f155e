//! Writes the tables of a scenario, and keeps the origin of each value.

use std::fmt::Display;

use plan::write::{key, string_array, text};

use crate::{Location, Message, Origin, Settings, Sourced};

/// The column at which the comment of a line begins.
const COMMENT_COLUMN: usize = 36;
/// A map whose inline form is longer gets a line for each entry.
const MAX_INLINE_LENGTH: usize = 100;

/// A cluster as the tables of a scenario.
#[derive(Debug, Default)]
pub(crate) struct Tables {
    /// `[cluster]`, with the tables of single nodes.
    pub nodes: Vec<Table>,
    /// The topics or queues, with their routes and policies.
    pub destinations: Vec<Table>,
    /// The applications; see [`scenario::ImportedDeployment::lines`].
    pub clients: Vec<Table>,
    /// See [`scenario::ImportedDeployment::assumed`].
    pub assumed: Vec<String>,
    /// The lines that the tables leave out.
    pub warnings: Vec<Message>,
}

impl Tables {
    /// Lists a phrase as assumed, unless a line or a default gives its value.
    pub fn note(&mut self, origin: &Origin, phrase: impl Into<String>) {
        if origin.is_assumed() {
            self.assume(phrase);
        }
    }

    pub fn assume(&mut self, phrase: impl Into<String>) {
        let phrase = phrase.into();
        if !self.assumed.contains(&phrase) {
            self.assumed.push(phrase);
        }
    }
}

/// A table of a scenario, whose values are aligned.
#[derive(Debug)]
pub(crate) struct Table {
    header: String,
    comment: String,
    origin: Option<Origin>,
    /// See [`Table::destination`].
    destination: Option<String>,
    entries: Vec<Entry>,
}

#[derive(Debug)]
struct Entry {
    /// A key that begins with `#` is a comment.
    key: String,
    value: Value,
    location: Option<Location>,
}

#[derive(Debug)]
enum Value {
    Toml(String),
    Map(Vec<MapEntry>),
}

/// A name and a value, both as TOML.
#[derive(Debug)]
struct MapEntry {
    name: String,
    value: String,
    origin: Option<Origin>,
}

impl Table {
    /// `comment` may be empty.
    pub fn new(header: &str, comment: &str) -> Table {
        Table {
            header: header.into(),
            comment: comment.replace(char::is_control, " "),
            origin: None,
            destination: None,
            entries: Vec::new(),
        }
    }

    /// A table for a part of a deployment. Its values have the same line, unless they have their own.
    pub fn of(header: &str, origin: &Origin) -> Table {
        Table { origin: Some(origin.clone()), ..Table::new(header, "") }
    }

    /// The table of a topic or a queue, which `kind` names.
    pub fn of_destination(kind: &str, name: &str, origin: &Origin) -> Table {
        Table { destination: Some(name.to_owned()), ..Table::of(&format!("[[{kind}]]"), origin) }.text("name", name)
    }

    fn with(mut self, key: &str, value: Value, location: Option<&Location>) -> Table {
        self.entries.push(Entry { key: key.to_owned(), value, location: location.cloned() });
        self
    }

    pub fn value(self, key: &str, value: impl Display) -> Table {
        self.with(key, Value::Toml(value.to_string()), None)
    }

    /// Adds a value that follows from `source`, at the line where that is changed.
    pub fn sourced<T>(self, key: &str, value: impl Display, source: &Sourced<T>) -> Table {
        let site = source.site.as_ref().map(|site| &site.location);
        self.with(key, Value::Toml(value.to_string()), source.origin.location().or(site))
    }

    pub fn text(self, key: &str, value: &str) -> Table {
        self.value(key, text(value))
    }

    pub fn optional(self, key: &str, value: Option<impl Display>) -> Table {
        value.into_iter().fold(self, |table, value| table.value(key, value))
    }

    /// Adds a list of texts, unless it is empty.
    pub fn list(self, key: &str, values: &[String]) -> Table {
        self.optional(key, (!values.is_empty()).then(|| string_array(values)))
    }

    /// Adds a table whose keys and values are TOML.
    pub fn map(self, key: &str, entries: &[(String, String)]) -> Table {
        let entry =
            |(name, value): &(String, String)| MapEntry { name: name.clone(), value: value.clone(), origin: None };
        self.with(key, Value::Map(entries.iter().map(entry).collect()), None)
    }

    /// Adds a table of settings, whose values are TOML.
    pub fn settings(self, key: &str, settings: Settings) -> Table {
        let names = Vec::from_iter(settings.entries.keys().cloned());
        let entries = settings.entries.into_iter().map(|(name, Sourced { value, origin, .. })| {
            // `partitioner` cannot be a value, and also the table of `partitioner.ignore.keys`.
            let continues_another = name.match_indices('.').any(|(end, _)| names.iter().any(|it| *it == name[..end]));
            let is_dotted = !continues_another && name.split('.').all(|part| plan::write::key(part) == part);
            MapEntry { name: if is_dotted { name } else { text(&name) }, value, origin: Some(origin) }
        });
        self.with(key, Value::Map(entries.collect()), settings.site.as_ref().map(|site| &site.location))
    }

    /// Whether the table describes nodes, and no destination or client.
    pub fn is_of_nodes(&self) -> bool {
        ["[cluster]", "[[cluster.broker]]", "[network]"].contains(&self.header.as_str())
    }

    /// The name of the table, if it declares a topic or a queue.
    pub fn destination(&self) -> Option<&str> {
        self.destination.as_deref()
    }

    /// The table without its assumed settings. `None` for an assumed topic or queue.
    pub fn without_assumed(mut self) -> Option<Table> {
        let is_assumed = |origin: &Option<Origin>| origin.as_ref().is_some_and(Origin::is_assumed);
        for entry in &mut self.entries {
            if let Value::Map(entries) = &mut entry.value {
                entries.retain(|entry| !is_assumed(&entry.origin));
            }
        }
        if self.destination.is_some() && is_assumed(&self.origin) { None } else { Some(self) }
    }

    /// The text, after an empty line. A map is on one line if it is short.
    pub fn render(&self) -> String {
        let mut pairs: Vec<(String, String)> = Vec::new();
        for Entry { key, value, .. } in &self.entries {
            match value {
                Value::Toml(value) => pairs.push((key.clone(), value.clone())),
                Value::Map(entries) if entries.is_empty() => {}
                Value::Map(entries) => {
                    let parts = Vec::from_iter(entries.iter().map(|it| format!("{} = {}", it.name, it.value)));
                    let line = plan::write::inline_table(&parts);
                    if line.len() <= MAX_INLINE_LENGTH {
                        pairs.push((key.clone(), line));
                    } else {
                        pairs.extend(entries.iter().map(|it| (format!("{key}.{}", it.name), it.value.clone())));
                    }
                }
            }
        }
        let is_aligned = |key: &&String| !key.contains(['.', '#']);
        let width = pairs.iter().map(|(key, _)| key).filter(is_aligned).map(String::len).max().unwrap_or(0);
        let lines: String = pairs.iter().map(|(key, value)| format!("{key:width$} = {value}\n")).collect();
        let Table { header, comment, .. } = self;
        if comment.is_empty() {
            format!("\n{header}\n{lines}")
        } else {
            format!("\n{header:0$} # {comment}\n{lines}", COMMENT_COLUMN - 1)
        }
    }

    /// The text with one value on each line, and the line of the files that gives it.
    pub fn lines(&self) -> Vec<(String, Option<Location>)> {
        let own = self.origin.as_ref().and_then(Origin::location);
        let mut lines = vec![(self.header.clone(), own.cloned())];
        let mut maps = Vec::new();
        for entry in &self.entries {
            let location = entry.location.as_ref().or(own);
            match &entry.value {
                Value::Toml(value) => lines.push((format!("{} = {value}", entry.key), location.cloned())),
                Value::Map(entries) if entries.is_empty() && entry.location.is_none() => {}
                Value::Map(entries) => {
                    maps.push((format!("[{}.{}]", self.header.trim_matches(['[', ']']), entry.key), location.cloned()));
                    for MapEntry { name, value, origin } in entries {
                        // A dotted name is one key, so that the scenario's own value replaces it in any spelling.
                        let name = if name.starts_with(['"', '\'']) { name.clone() } else { key(name) };
                        let location = origin.as_ref().and_then(Origin::location).or(location);
                        maps.push((format!("{name} = {value}"), location.cloned()));
                    }
                }
            }
        }
        lines.extend(maps);
        lines
    }
}
