//! Parses TOML into a tree in which every key and value has a span.

use plan::Problem;
use plan::write::{inline_table, key, text};
use toml::de::{DeInteger, DeTable, DeValue};

use super::span::Span;

/// A TOML value.
#[derive(Clone, Debug)]
pub(crate) enum Node {
    Text(String),
    Integer(i64),
    Decimal(f64),
    Boolean(bool),
    Datetime,
    Array(Vec<Item>),
    Table(Vec<Entry>),
}

/// A TOML value with its span.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    pub(crate) span: Span,
    pub(crate) node: Node,
}

/// A key and its value.
#[derive(Clone, Debug)]
pub(crate) struct Entry {
    pub(crate) key: String,
    pub(crate) span: Span,
    pub(crate) item: Item,
}

impl Item {
    /// The elements of the list under `key`; none if there is no such list.
    pub(crate) fn elements(&self, key: &str) -> &[Item] {
        match self.get(key).map(|item| &item.node) {
            Some(Node::Array(items)) => items,
            _ => &[],
        }
    }

    /// The entries of a table.
    pub(crate) fn entries(&self) -> Option<&[Entry]> {
        match &self.node {
            Node::Table(entries) => Some(entries),
            _ => None,
        }
    }

    /// The value under a table's key.
    pub(crate) fn get(&self, key: &str) -> Option<&Item> {
        self.entries()?.iter().find(|entry| entry.key == key).map(|entry| &entry.item)
    }

    /// As [`Item::get`], for a change.
    pub(crate) fn get_mut(&mut self, key: &str) -> Option<&mut Item> {
        let Node::Table(entries) = &mut self.node else { return None };
        entries.iter_mut().find(|entry| entry.key == key).map(|entry| &mut entry.item)
    }

    /// The list under `key`, if there is one.
    pub(crate) fn list_mut(&mut self, key: &str) -> Option<&mut Vec<Item>> {
        match &mut self.get_mut(key)?.node {
            Node::Array(items) => Some(items),
            _ => None,
        }
    }

    /// Sets a key of a table. A new value has the span of the one that it replaces, or else that of the table.
    pub(crate) fn set(&mut self, key: &str, node: Node) {
        if let Some(item) = self.get_mut(key) {
            item.node = node;
        } else if let Node::Table(entries) = &mut self.node {
            entries.push(Entry { key: key.to_owned(), span: self.span, item: Item { span: self.span, node } });
        }
    }

    /// Removes a key of a table, and returns its value.
    pub(crate) fn remove(&mut self, key: &str) -> Option<Item> {
        let Node::Table(entries) = &mut self.node else { return None };
        let index = entries.iter().position(|entry| entry.key == key)?;
        Some(entries.remove(index).item)
    }

    /// The value of a whole number.
    pub(crate) fn integer(&self) -> Option<i64> {
        match self.node {
            Node::Integer(number) => Some(number),
            _ => None,
        }
    }

    /// The value of a string.
    pub(crate) fn text(&self) -> Option<&str> {
        match &self.node {
            Node::Text(text) => Some(text),
            _ => None,
        }
    }

    /// The type's name in error messages.
    pub(crate) fn type_name(&self) -> &'static str {
        match self.node {
            Node::Text(_) => "a text",
            Node::Integer(_) => "a whole number",
            Node::Decimal(_) => "a number with a fraction",
            Node::Boolean(_) => "true or false",
            Node::Datetime => "a date",
            Node::Array(_) => "a list",
            Node::Table(_) => "a table",
        }
    }
}

/// The receiver of syntax errors.
pub(crate) trait ErrorSink {
    fn error(&mut self, span: Span, problem: Problem);
}

/// Parses a whole document. Reports every syntax error, and returns `None` if there is one.
pub(crate) fn parse(source: usize, text: &str, report: &mut dyn ErrorSink) -> Option<Item> {
    let (table, errors) = DeTable::parse_recoverable(text);
    for error in &errors {
        let range = error.span().unwrap_or(0..0);
        let message = error.message().lines().map(str::trim).filter(|line| !line.is_empty()).collect::<Vec<_>>();
        report.error(Span::new(source, range), Problem::new(message.join(", ")));
    }
    if !errors.is_empty() {
        return None;
    }
    let span = Span::new(source, 0..0);
    Some(Item { span, node: Node::Table(to_entries(source, table.get_ref(), report)) })
}

/// Parses one value, as after `--set PATH=`. Invalid TOML is taken as a string.
pub(crate) fn value(source: usize, text: &str, report: &mut dyn ErrorSink) -> Item {
    let span = Span::new(source, 0..0);
    let as_string = || Item { span, node: Node::Text(text.to_string()) };
    match DeValue::parse(text) {
        Ok(value) => match to_node(source, span, value.get_ref(), report) {
            Node::Datetime => as_string(),
            node => Item { span, node },
        },
        Err(_) => as_string(),
    }
}

/// The table's entries in the order of the file.
fn to_entries(source: usize, table: &DeTable<'_>, report: &mut dyn ErrorSink) -> Vec<Entry> {
    let mut entries: Vec<Entry> = table
        .iter()
        .map(|(key, value)| Entry {
            key: key.get_ref().to_string(),
            span: Span::new(source, key.span()),
            item: to_item(source, value, report),
        })
        .collect();
    entries.sort_by_key(|entry| entry.span.start);
    entries
}

fn to_item(source: usize, value: &toml::Spanned<DeValue<'_>>, report: &mut dyn ErrorSink) -> Item {
    let span = Span::new(source, value.span());
    Item { span, node: to_node(source, span, value.get_ref(), report) }
}

fn to_node(source: usize, span: Span, value: &DeValue<'_>, report: &mut dyn ErrorSink) -> Node {
    match value {
        DeValue::String(text) => Node::Text(text.to_string()),
        DeValue::Integer(integer) => Node::Integer(parse_integer(integer).unwrap_or_else(|| {
            report.error(span, Problem::new("this number does not fit 64 bits"));
            0
        })),
        DeValue::Float(float) => Node::Decimal(float.as_str().parse().unwrap_or(f64::NAN)),
        DeValue::Boolean(value) => Node::Boolean(*value),
        DeValue::Datetime(_) => Node::Datetime,
        DeValue::Array(items) => Node::Array(items.iter().map(|value| to_item(source, value, report)).collect()),
        DeValue::Table(table) => Node::Table(to_entries(source, table, report)),
    }
}

fn parse_integer(integer: &DeInteger<'_>) -> Option<i64> {
    i64::from_str_radix(integer.as_str(), integer.radix()).ok()
}

/// A value as TOML.
pub(crate) fn to_toml(item: &Item) -> String {
    match &item.node {
        Node::Text(value) => text(value),
        Node::Integer(value) => value.to_string(),
        Node::Decimal(value) => toml::Value::Float(*value).to_string(),
        Node::Boolean(value) => value.to_string(),
        Node::Datetime => text("a date"),
        Node::Array(items) => format!("[{}]", items.iter().map(to_toml).collect::<Vec<_>>().join(", ")),
        Node::Table(entries) => {
            let parts: Vec<String> =
                entries.iter().map(|entry| format!("{} = {}", key(&entry.key), to_toml(&entry.item))).collect();
            inline_table(&parts)
        }
    }
}
