//! Reads a server's `queries` and `checks`, and checks the entries of `[expect]` that name them.

use indexmap::IndexMap;
use plan::diagnostic::unknown;
use plan::keys::TypedKey;
use plan::tables::server::keys;
use plan::{Problem, Query, ServerPreset, limits};

use super::{check_database, check_line};
use crate::names::rules::check_name;
use crate::read::fields::ReadKey;
use crate::read::program::{check_text, command};
use crate::read::reader::Reader;
use crate::syntax::document::{Entry, Item, Node};
use crate::table::Table;

/// Also declares the names of the queries as facts or as checks.
impl ReadKey for IndexMap<String, Query> {
    fn read_key(reader: &mut Reader, table: &mut Table<'_>, key: &TypedKey<Self>, item: &Item) -> Option<Self> {
        let has_preset = table.has(keys::PRESET);
        let preset = ServerPreset::ALL.iter().find(|(name, _)| table.text(keys::PRESET) == Some(name));
        let preset = preset.map(|(_, preset)| *preset);
        let Some(entries) = item.entries() else {
            let message = format!("`{key}` must be a table, not {}", item.type_name());
            reader
                .report
                .error(item.span, Problem::with_help(message, format!("write {key} = {{ NAME = \"select ...\" }}")));
            return None;
        };
        if entries.len() > limits::FACTS {
            reader
                .report
                .error(item.span, Problem::new(format!("a server can have at most {} `{key}`", limits::FACTS)));
        }
        let read = |Entry { key: name, span, item }: &Entry| {
            reader.report.check(*span, check_name(name));
            if key.name() == keys::QUERIES.name() {
                reader.names.facts.insert(name.clone());
            } else if !reader.names.checks.insert(name.clone()) {
                reader.report.error(*span, Problem::new(format!("another server has a check `{name}` too")));
            }
            Some((name.clone(), query(reader, item, has_preset, preset)?))
        };
        Some(entries.iter().take(limits::FACTS).filter_map(read).collect())
    }
}

/// With `has_preset` and without `preset`, the server's preset is invalid and has been reported.
fn query(reader: &mut Reader, item: &Item, has_preset: bool, preset: Option<ServerPreset>) -> Option<Query> {
    let result = match &item.node {
        Node::Array(_) => return command(reader, item).map(Query::Command),
        Node::Text(_) | Node::Table(_) if !has_preset => Err(Problem::with_help(
            "a server without a `preset` has no query language",
            "write a command that prints one line for each row, such as [\"python\", \"dump.py\"]",
        )),
        Node::Text(text) => check_statement(text).map(|()| Query::Text(text.clone())),
        Node::Table(_) => return query_in_database(reader, item, preset),
        _ => Err(Problem::with_help(
            format!("a query must be a text, a table or a command, not {}", item.type_name()),
            "write the statement in quotes",
        )),
    };
    reader.report.check(item.span, result)
}

fn query_in_database(reader: &mut Reader, item: &Item, preset: Option<ServerPreset>) -> Option<Query> {
    let mut table = Table::open(item, "the query", &mut reader.report)?;
    let [database, text] = ["database", "query"].map(|key| table.required_spanned::<String>(key, &mut reader.report));
    table.finish(&mut reader.report);
    let (database, text) = (database?, text?);
    let checked = check_line("database", &database.value).and_then(|()| check_database(preset, &database.value));
    reader.report.check(database.span, checked);
    reader.report.check(text.span, check_statement(&text.value));
    Some(Query::InDatabase { database: database.value, text: text.value })
}

fn check_statement(text: &str) -> Result<(), Problem> {
    if text.trim().is_empty() { Err(Problem::new("the query is empty")) } else { check_text(text) }
}

/// Checks an entry of `allow` or `violation` that is `query` or `query/NAME`.
pub(crate) fn check_signature(slug: &str, checks: &[String]) -> Result<(), Problem> {
    match slug.split_once('/') {
        _ if checks.is_empty() => {
            Err(Problem::with_help("no server has `checks`", "add one to a [[server]], or remove this entry"))
        }
        Some((_, name)) if !checks.iter().any(|check| check == name) => {
            Err(unknown("check", name, checks.iter().map(String::as_str)))
        }
        _ => Ok(()),
    }
}

/// Whether an entry of `[expect]` is about the checks of servers.
pub(crate) fn names_checks(slug: &str) -> bool {
    slug.split('/').next() == Some(Query::SLUG)
}
