//! Writes a table of a scenario.

use std::fmt::Display;

use plan::write::{string_array, text};

/// The column at which the comment of a line begins.
const COMMENT_COLUMN: usize = 36;

/// A table of a scenario, whose values are aligned.
#[derive(Debug)]
pub(crate) struct Table {
    header: String,
    /// Each key with its value as TOML. A key that begins with `#` is a comment.
    entries: Vec<(String, String)>,
}

impl Table {
    /// `comment` may be empty.
    pub fn new(header: &str, comment: &str) -> Table {
        let comment = comment.replace(char::is_control, " ");
        let header = match comment.is_empty() {
            true => header.to_owned(),
            false => format!("{header:0$} # {comment}", COMMENT_COLUMN - 1),
        };
        Table { header, entries: Vec::new() }
    }

    pub fn value(mut self, key: &str, value: impl Display) -> Table {
        self.entries.push((key.to_owned(), value.to_string()));
        self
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

    /// Adds a table whose keys and values are TOML, unless it is empty: on one line if it is short.
    pub fn map(self, key: &str, entries: &[(String, String)]) -> Table {
        let parts: Vec<String> = entries.iter().map(|(name, value)| format!("{name} = {value}")).collect();
        let line = plan::write::inline_table(&parts);
        match line.len() {
            _ if parts.is_empty() => self,
            ..=100 => self.value(key, line),
            _ => entries.iter().fold(self, |table, (name, value)| table.value(&format!("{key}.{name}"), value)),
        }
    }

    /// The text, after an empty line.
    pub fn render(&self) -> String {
        let is_aligned = |key: &&String| !key.contains(['.', '#']);
        let width = self.entries.iter().map(|(key, _)| key).filter(is_aligned).map(String::len).max().unwrap_or(0);
        let lines = self.entries.iter().map(|(key, value)| format!("{key:width$} = {value}\n"));
        format!("\n{}\n{}", self.header, lines.collect::<String>())
    }
}
