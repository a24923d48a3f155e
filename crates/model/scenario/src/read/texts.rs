//! Reads and checks tables of texts that keep the order of the file, such as `env`.

use indexmap::IndexMap;
use plan::Problem;
use plan::keys::Limit;
use plan::write::text;

use super::reader::Reader;
use crate::syntax::document::{Entry, Item, Node, to_toml};
use crate::table::Table;
use crate::table::key::KeyName;
use crate::table::report::Report;
use crate::table::values::{Read, Spanned};

/// An invalid entry keeps its name, so that its users get no errors.
impl Read for IndexMap<String, String> {
    const EXPECTED: &'static str = "a table of texts";
    fn read(item: &Item, report: &mut Report) -> Option<Self> {
        Self::read_within(item, "this", Limit::None, report)
    }

    fn read_within(item: &Item, key: &str, _: Limit, report: &mut Report) -> Option<Self> {
        let Some(entries) = item.entries() else {
            let message = format!("`{key}` must be a table, not {}", item.type_name());
            report.error(item.span, Problem::with_help(message, format!("write {key} = {{ NAME = \"...\" }}")));
            return None;
        };
        let read = |Entry { key: name, item, .. }: &Entry| {
            let value = quoted_text(item, &format!("`{name}` in `{key}`"));
            (name.clone(), report.check(item.span, value).unwrap_or_default())
        };
        Some(entries.iter().map(read).collect())
    }
}

/// The value of a string. For a number or a boolean, the problem's help shows it in quotes.
pub(super) fn quoted_text(value: &Item, label: &str) -> Result<String, Problem> {
    let message = format!("{label} must be a text, not {}", value.type_name());
    match &value.node {
        Node::Text(text) => Ok(text.clone()),
        Node::Table(_) => Err(Problem::with_help(message, "put a name with dots in quotes, as in \"a.b\" = \"c\"")),
        Node::Array(_) | Node::Datetime => Err(Problem::with_help(message, "write one text in quotes")),
        _ => Err(Problem::with_help(message, format!("write {}", text(&to_toml(value))))),
    }
}

/// The name and the value of each entry under `key` that is a text.
pub(super) fn entries<'d>(table: &mut Table<'d>, key: impl KeyName) -> Vec<(&'d str, Spanned<&'d str>)> {
    let entries = table.entry(key).and_then(|entry| entry.item.entries()).unwrap_or_default();
    let text =
        |Entry { key, item, .. }: &'d Entry| Some((key.as_str(), Spanned { value: item.text()?, span: item.span }));
    entries.iter().filter_map(text).collect()
}

/// Checks the name and the value of each entry under `key`.
pub(super) fn check(
    reader: &mut Reader,
    table: &mut Table<'_>,
    key: impl KeyName,
    check_entry: fn(&str, &str) -> Result<(), Problem>,
) {
    for (name, Spanned { value, span }) in entries(table, key) {
        reader.report.check(span, check_entry(name, value));
    }
}
