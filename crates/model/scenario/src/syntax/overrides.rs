//! Applies overrides to a document by path: `--set topic.orders.partitions=6`, `[control] set` and variants.

use std::collections::BTreeMap;

use plan::Problem;
use plan::diagnostic::unknown;

use super::document::{Entry, Item, Node};
use super::span::Span;

/// The arrays of tables in the grammar. The next segment of a path names an element.
const ARRAY_TABLES: &[&str] = &[
    "topic",
    "queue",
    "exchange",
    "binding",
    "policy",
    "producer",
    "consumer",
    "processor",
    "service",
    "group",
    "stub",
    "user",
    "secret",
    "caller",
    "server",
    "fault",
    "note",
    "variant",
    "reseed",
];

/// The mutually exclusive keys of `[cluster]` for the metadata nodes.
pub(crate) const METADATA_NODE_KEYS: [&str; 2] = ["zookeepers", "controllers"];

/// The maximum number of segments in a path, which bounds the recursion.
const MAX_DEPTH: usize = 32;

/// Sets `path` to `item`. Missing tables are created, so that the reader reports unknown keys later. A path that ends with `+` adds
/// to a list.
pub(crate) fn apply(root: &mut Item, path: &str, item: Item) -> Result<(), Problem> {
    if let Some(list) = path.strip_suffix('+').filter(|list| !list.ends_with('+')) {
        let joined = join_lists(root, list, item)?;
        return apply(root, list, joined);
    }
    if path.split('.').any(str::is_empty) || path.split('.').count() > MAX_DEPTH {
        return Err(Problem::with_help(
            format!("invalid path `{path}`"),
            "write PATH=VALUE, such as topic.orders.partitions=6",
        ));
    }
    // Check only the first segment: later ones may be part of a setting's name, such as offsets.topic.num.partitions.
    if let Some((first, _)) = path.split_once('.')
        && ARRAY_TABLES.contains(&first)
        && root.get(first).is_none()
    {
        return Err(Problem::new(format!("the scenario has no [[{first}]]")));
    }
    descend(root, "", path, item)
}

/// The list at `path`, followed by the elements of `added`. A text that both have is listed once.
fn join_lists(root: &Item, path: &str, added: Item) -> Result<Item, Problem> {
    let current = find_value(root.entries().unwrap_or_default(), path).map(|item| &item.node);
    let (mut joined, new) = match (current, added.node) {
        (None, Node::Array(new)) if !ARRAY_TABLES.iter().any(|it| path.starts_with(&format!("{it}."))) => {
            (Vec::new(), new)
        }
        (Some(Node::Array(current)), Node::Array(new)) => (current.clone(), new),
        _ => {
            let help = r#"write a list on both sides, and outside of [[tables]], as in expect.allow+=["redelivery"]"#;
            return Err(Problem::with_help(format!("cannot add this value to `{path}`"), help));
        }
    };
    for element in new {
        if element.text().is_none() || joined.iter().all(|known| known.text() != element.text()) {
            joined.push(element);
        }
    }
    Ok(Item { span: added.span, node: Node::Array(joined) })
}

/// Whether the document has a value at `path`. Either key for the metadata nodes stands for both.
pub(crate) fn is_given(item: &Item, path: &str) -> bool {
    match &item.node {
        _ if path.is_empty() => true,
        Node::Table(entries) if METADATA_NODE_KEYS.contains(&path) => {
            entries.iter().any(|entry| METADATA_NODE_KEYS.contains(&entry.key.as_str()))
        }
        Node::Table(entries) => entries.iter().any(|entry| match path.strip_prefix(&entry.key) {
            Some("") => true,
            rest => rest.and_then(|rest| rest.strip_prefix('.')).is_some_and(|rest| is_given(&entry.item, rest)),
        }),
        Node::Array(items) => find_element(items, "", path).is_ok_and(|(index, rest)| is_given(&items[index], rest)),
        _ => true,
    }
}

fn descend(parent: &mut Item, name: &str, path: &str, item: Item) -> Result<(), Problem> {
    match &mut parent.node {
        Node::Table(entries) => set_in_table(entries, path, item),
        Node::Array(items) => {
            let (index, rest) = find_element(items, name, path)?;
            match rest {
                "" => {
                    items[index] = item;
                    Ok(())
                }
                rest => descend(&mut items[index], "", rest, item),
            }
        }
        _ => Err(Problem::new(format!("`{name}` is not a table, so it has no `{path}`"))),
    }
}

fn set_in_table(entries: &mut Vec<Entry>, path: &str, item: Item) -> Result<(), Problem> {
    // A quoted key can contain dots ("min.insync.replicas"), so the longest matching key wins.
    let is_path_prefix = |key: &str| path == key || path.strip_prefix(key).is_some_and(|rest| rest.starts_with('.'));
    let key = entries.iter().map(|entry| entry.key.clone()).filter(|key| is_path_prefix(key)).max_by_key(String::len);
    let key = key.unwrap_or_else(|| path.split('.').next().expect("a path has a first part").to_string());
    let rest = path[key.len()..].trim_start_matches('.');
    let span = item.span;
    if !entries.iter().any(|entry| entry.key == key) {
        let empty = Item { span, node: Node::Table(Vec::new()) };
        entries.push(Entry { key: key.clone(), span, item: empty });
    }
    // A cluster has one kind of metadata nodes, so setting one key removes the other.
    if let Some(index) = METADATA_NODE_KEYS.iter().position(|key_name| *key_name == key) {
        entries.retain(|entry| entry.key != METADATA_NODE_KEYS[1 - index]);
    }
    let entry = entries.iter_mut().find(|entry| entry.key == key).expect("the entry was inserted above");
    if !rest.is_empty() {
        return descend(&mut entry.item, &key, rest, item);
    }
    // The key takes the span of a flag too, so that an error about an unknown key cites the flag.
    *entry = Entry { key, span: if span.source == 0 { entry.span } else { span }, item };
    Ok(())
}

/// Finds the array element that a path names by name, id or index. Returns its index and the rest of the path.
fn find_element<'p>(items: &[Item], array: &str, path: &'p str) -> Result<(usize, &'p str), Problem> {
    let names = names(items);
    let is_path_prefix = |name: &str| path == name || path.strip_prefix(name).is_some_and(|rest| rest.starts_with('.'));
    let found = (0..items.len()).filter(|&index| is_path_prefix(&names[index])).max_by_key(|&index| names[index].len());
    match found {
        Some(index) => Ok((index, path[names[index].len()..].trim_start_matches('.'))),
        None => {
            let first = path.split('.').next().expect("a path has a first part");
            let problem = unknown(array, first, names.iter().map(String::as_str));
            let Some(name) = names.first().filter(|_| first.contains('*')) else { return Err(problem) };
            let example = format!("{array}.{name}{}", &path[first.len()..]);
            let help = format!("a path has no wildcards: write one for each {array}, such as `{example}`");
            Err(Problem { help: Some(help), ..problem })
        }
    }
}

/// The name of each array element: `name`, `id`, a fault's default id, or else its index.
pub(crate) fn names(items: &[Item]) -> Vec<String> {
    let ids = default_ids(items);
    let explicit_name = |item: &Item| {
        let value_of = |key: &str| match item.get(key).map(|item| &item.node) {
            Some(Node::Text(text)) => Some(text.clone()),
            Some(Node::Integer(number)) => Some(number.to_string()),
            _ => None,
        };
        value_of("name").or_else(|| value_of("id"))
    };
    items
        .iter()
        .zip(ids)
        .enumerate()
        .map(|(index, (item, id))| explicit_name(item).or(id).unwrap_or(index.to_string()))
        .collect()
}

/// The default id of each fault: `KIND-N`, where N counts the faults of that kind from 1.
pub(crate) fn default_ids(items: &[Item]) -> Vec<Option<String>> {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    let mut default_id = |item| {
        let kind = Item::get(item, "kind").and_then(Item::text)?;
        let count = counts.entry(kind).or_default();
        *count += 1;
        Some(format!("{kind}-{count}"))
    };
    items.iter().map(&mut default_id).collect()
}

/// The first value that [`flatten`] would list under this dotted path.
pub(crate) fn find_value<'a>(entries: &'a [Entry], path: &str) -> Option<&'a Item> {
    entries.iter().find_map(|entry| {
        let rest = path.strip_prefix(entry.key.as_str())?;
        match &entry.item.node {
            Node::Table(inner) if !inner.is_empty() => find_value(inner, rest.strip_prefix('.')?),
            _ if rest.is_empty() => Some(&entry.item),
            _ => None,
        }
    })
}

/// Flattens nested tables into dotted paths and values.
pub(crate) fn flatten(entries: &[Entry]) -> Vec<(String, Span, &Item)> {
    let mut flat = Vec::new();
    for entry in entries {
        match &entry.item.node {
            Node::Table(inner) if !inner.is_empty() => {
                for (name, span, item) in flatten(inner) {
                    flat.push(([&entry.key, ".", &name].concat(), entry.span.to(span), item));
                }
            }
            _ => flat.push((entry.key.clone(), entry.span, &entry.item)),
        }
    }
    flat
}
