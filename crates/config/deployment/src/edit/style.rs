//! Renders fragments as block YAML, flow YAML or JSON.

use super::fragment::{Fragment, join_lines};

/// The conventions of a document.
#[derive(Clone, Debug)]
pub(super) struct Style {
    pub is_json: bool,
    /// Whether no space follows a colon or a comma.
    pub is_minified: bool,
    /// One level of indentation.
    pub step: String,
    /// Whether a block list has the indentation of its key.
    pub has_flush_lists: bool,
}

impl Style {
    /// The space after a colon or a comma.
    pub fn space(&self) -> &'static str {
        if self.is_minified { "" } else { " " }
    }

    pub fn key(&self, key: &str, is_in_flow: bool) -> String {
        if self.is_json || !is_plain_string(key, is_in_flow) { double_quoted(key) } else { key.into() }
    }

    /// A value with brackets. With the `indentation` of its first line, a collection gets a line for each child.
    pub fn flow(&self, value: &Fragment, is_in_flow: bool, indentation: Option<&str>) -> String {
        let (open, close) = match value {
            Fragment::Alias(alias) => return alias.clone(),
            Fragment::Bare(text) if self.is_json && is_json_literal(text) => return text.clone(),
            Fragment::Bare(text) if !self.is_json && is_plain(text, is_in_flow) => return text.clone(),
            Fragment::Bare(text) | Fragment::Text(text) => return self.key(text, is_in_flow),
            Fragment::Lines(lines) => return double_quoted(&join_lines(lines)),
            Fragment::List(_) => ('[', ']'),
            Fragment::Map(_) => ('{', '}'),
        };
        let inner = indentation.map(|outer| format!("{outer}{}", self.step));
        let children = self.flow_children(value, inner.as_deref());
        match indentation.zip(inner).filter(|_| !children.is_empty()) {
            Some((outer, inner)) => format!("{open}\n{inner}{}\n{outer}{close}", children.join(&format!(",\n{inner}"))),
            None => format!("{open}{}{close}", children.join(&format!(",{}", self.space()))),
        }
    }

    /// Each entry or item of a collection with brackets.
    pub fn flow_children(&self, collection: &Fragment, indentation: Option<&str>) -> Vec<String> {
        let child = |(key, value): &(String, Fragment)| match (collection, self.flow(value, true, indentation)) {
            (Fragment::Map(_), value) => format!("{}:{}{value}", self.key(key, true), self.space()),
            (_, value) => value,
        };
        collection.children().iter().map(child).collect()
    }

    /// The children of a block collection or the lines of a block scalar, each after a line break.
    pub fn block_children(&self, value: &Fragment, column: usize) -> String {
        let start = format!("\n{}", " ".repeat(column));
        if let Fragment::Lines(lines) = value {
            return join_lines(lines)
                .lines()
                .flat_map(|line| [if line.is_empty() { "\n" } else { &start }, line])
                .collect();
        }
        let is_item = matches!(value, Fragment::List(_));
        let child = |(key, child): &(String, Fragment)| match self.block(child, column, is_item) {
            (inline, below) if !is_item => format!("{start}{}:{inline}{below}", self.key(key, false)),
            (inline, below) if inline.is_empty() => format!("{start}- {}", below.trim_start()),
            (inline, below) => format!("{start}-{inline}{below}"),
        };
        value.children().iter().map(child).collect()
    }

    /// The text after the colon or dash of a child that begins in `column`, and the lines below it.
    pub fn block(&self, value: &Fragment, column: usize, is_item: bool) -> (String, String) {
        let step = match value {
            _ if is_item => "- ".len(),
            Fragment::List(_) if self.has_flush_lists => 0,
            _ => self.step.len(),
        };
        match value {
            // The first line decides the indentation of a block scalar, so it must not begin with a space.
            Fragment::Lines(lines) if !join_lines(lines).starts_with(char::is_whitespace) => {
                (" |".into(), self.block_children(value, column + step))
            }
            _ if value.children().is_empty() => (format!(" {}", self.flow(value, false, None)), String::new()),
            _ => (String::new(), self.block_children(value, column + step)),
        }
    }

    /// A scalar in the quotes of the one that it replaces. In JSON, quotes decide the type, and so are not kept.
    pub fn requoted(&self, value: &Fragment, old: &str) -> Option<String> {
        let (Fragment::Bare(text) | Fragment::Text(text)) = value else { return None };
        match old.chars().next().filter(|_| !self.is_json && *value != Fragment::null())? {
            '\'' if !text.contains(char::is_control) => Some(format!("'{}'", text.replace('\'', "''"))),
            '\'' | '"' => Some(double_quoted(text)),
            _ => None,
        }
    }
}

fn double_quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

fn is_json_literal(text: &str) -> bool {
    matches!(text, "true" | "false" | "null") || text.parse::<serde_json::Number>().is_ok()
}

/// Whether YAML reads a text without quotes as one scalar with that text.
fn is_plain(text: &str, is_in_flow: bool) -> bool {
    let start = text.strip_prefix('-').unwrap_or(text);
    start.starts_with(|c: char| !" -?:,[]{}#&*!|>'\"%@`".contains(c))
        && !text.ends_with([' ', ':'])
        && !text.contains(": ")
        && !text.contains(" #")
        && !text.contains(|c: char| c.is_control() || (is_in_flow && ",[]{}?:".contains(c)))
}

/// Whether a text without quotes is also a string, in YAML 1.1 as well as 1.2.
fn is_plain_string(text: &str, is_in_flow: bool) -> bool {
    const WORDS: [&str; 13] = ["true", "false", "yes", "no", "y", "n", "on", "off", "null", "~", ".inf", ".nan", "="];
    let unsigned = text.trim_start_matches(['-', '+']).to_ascii_lowercase();
    let is_numeric = unsigned.trim_start_matches('.').starts_with(|c: char| c.is_ascii_digit())
        && unsigned.chars().all(|c| c.is_ascii_hexdigit() || "xotz_.:+- ".contains(c));
    is_plain(text, is_in_flow) && !is_numeric && !WORDS.contains(&&*unsigned)
}
