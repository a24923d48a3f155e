//! Chooses the variant to read, and adds its own tables to those of the file.

use plan::System;

use super::document::{Entry, Item, Node};
use super::overrides::flatten;

/// The properties of a file's variants that are needed before any section is read. The reader reports invalid values.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Layout {
    /// The name and the system of each variant.
    pub(crate) systems: Vec<(String, System)>,
    /// The variant with `default = true`.
    pub(crate) default: Option<String>,
    /// Whether a variant has tables of its own. The file's tables are then only a part of a scenario.
    pub(crate) has_tables: bool,
}

impl Layout {
    pub(crate) fn of(document: &Item) -> Layout {
        let mut layout = Layout::default();
        for variant in document.elements("variant") {
            layout.has_tables |= variant.entries().unwrap_or_default().iter().any(is_scenario_table);
            let Some(name) = name_of(variant) else { continue };
            layout.systems.push((name.to_owned(), system_of(document, variant)));
            if matches!(variant.get("default").map(|it| &it.node), Some(Node::Boolean(true))) {
                layout.default.get_or_insert_with(|| name.to_owned());
            }
        }
        layout
    }

    /// The variant to read. The first one completes a file that cannot be read without a variant.
    pub(crate) fn choose(&self, requested: Option<&str>) -> Option<&str> {
        let mut names = self.systems.iter().map(|(name, _)| name.as_str());
        let first = names.clone().next().filter(|_| self.has_tables);
        names.find(|name| Some(*name) == requested).or(self.default.as_deref()).or(first)
    }
}

/// The `[[variant]]` with this name.
pub(crate) fn find<'d>(document: &'d Item, name: &str) -> Option<&'d Item> {
    document.elements("variant").iter().find(|variant| name_of(variant) == Some(name))
}

/// Removes the tables from all variants, and merges those of `chosen` into the file's.
pub(crate) fn apply_tables(document: &mut Item, chosen: Option<&str>) {
    let Node::Table(root) = &mut document.node else { return };
    let Some(Node::Array(variants)) = root.iter_mut().find(|it| it.key == "variant").map(|it| &mut it.item.node) else {
        return;
    };
    let mut own_tables = None;
    for variant in variants {
        let is_chosen = chosen.is_some() && name_of(variant) == chosen;
        let Node::Table(entries) = &mut variant.node else { continue };
        let tables: Vec<Entry> = entries.extract_if(.., |entry| is_scenario_table(entry)).collect();
        if is_chosen {
            own_tables.get_or_insert(tables);
        }
    }
    for table in own_tables.unwrap_or_default() {
        match (root.iter_mut().find(|it| it.key == table.key).map(|it| &mut it.item.node), &table.item.node) {
            (Some(Node::Array(shared)), Node::Array(own)) => merge_elements(shared, own),
            _ => merge_entry(root, &table),
        }
    }
}

/// Merges each element into the shared one with its `name` or `id`, or else appends it.
fn merge_elements(shared: &mut Vec<Item>, own: &[Item]) {
    // Each shared element is merged once, so that the reader reports a name that the variant repeats.
    let mut unmerged: Vec<usize> = (0..shared.len()).collect();
    for element in own {
        let has_same_name = |index: &usize| name_of(element).is_some() && name_of(&shared[*index]) == name_of(element);
        match unmerged.iter().position(has_same_name) {
            Some(position) => merge(&mut shared[unmerged.remove(position)], element),
            None => shared.push(element.clone()),
        }
    }
}

/// Merges two tables key by key. Any other value replaces the shared one.
fn merge(shared: &mut Item, own: &Item) {
    match (&mut shared.node, &own.node) {
        (Node::Table(entries), Node::Table(own)) => own.iter().for_each(|entry| merge_entry(entries, entry)),
        _ => *shared = own.clone(),
    }
}

fn merge_entry(entries: &mut Vec<Entry>, own: &Entry) {
    match entries.iter_mut().find(|entry| entry.key == own.key) {
        Some(shared) => merge(&mut shared.item, &own.item),
        None => entries.push(own.clone()),
    }
}

fn name_of(element: &Item) -> Option<&str> {
    element.get("name").or_else(|| element.get("id"))?.text()
}

/// Whether the key names a top-level table of any system. The reader refuses those that the variant's system lacks.
fn is_scenario_table(entry: &Entry) -> bool {
    let is_top_level = !entry.key.is_empty() && !entry.key.contains('.');
    is_top_level && entry.key != "variant" && System::ALL.iter().any(|system| system.has_table(&entry.key))
}

/// The system in the variant's `set`, in its `cluster`, or in the file's.
fn system_of(document: &Item, variant: &Item) -> System {
    let set = flatten(variant.get("set").and_then(Item::entries).unwrap_or_default());
    let of_set = set.into_iter().find(|(path, ..)| path == "cluster.system").map(|(.., item)| item);
    let given = of_set.or_else(|| [variant, document].into_iter().find_map(|it| it.get("cluster")?.get("system")));
    given.and_then(Item::text).and_then(System::parse).unwrap_or_default()
}
