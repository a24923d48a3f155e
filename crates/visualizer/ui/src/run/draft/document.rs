//! Edits the TOML of a scenario, and keeps the comments and the layout of all that it does not change.

use toml_edit::{ArrayOfTables, DocumentMut, InlineTable, Item, Table, Value};

/// The key of the table that has a component's settings. Its dotted keys are names, and no tables.
pub(crate) const CONFIG: &str = "config";

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Part {
    Key(String),
    Index(usize),
}

/// The place of a value, a table or an element of a list.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct KeyPath(pub Vec<Part>);

impl KeyPath {
    pub fn key(&self, key: &str) -> KeyPath {
        KeyPath([&self.0[..], &[Part::Key(key.to_owned())]].concat())
    }

    /// The path of a name such as `config.min.insync.replicas` below this one.
    pub fn dotted(&self, name: &str) -> KeyPath {
        name.split('.').fold(self.clone(), |path, key| path.key(key))
    }

    pub fn index(&self, index: usize) -> KeyPath {
        KeyPath([&self.0[..], &[Part::Index(index)]].concat())
    }

    /// The keys, joined with dots. All elements of a list have the same.
    pub fn keys(&self) -> String {
        let keys = self.0.iter().filter_map(|part| if let Part::Key(key) = part { Some(key.as_str()) } else { None });
        Vec::from_iter(keys).join(".")
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Edit {
    Set(KeyPath, Value),
    Remove(KeyPath),
    /// Adds an element to the list of tables with this name.
    Append(String, InlineTable),
}

/// A table at the top of a scenario, or an element of a list of tables.
pub(crate) struct Section<'a> {
    /// For example `topic`.
    pub name: &'a str,
    pub path: KeyPath,
    pub item: &'a Item,
}

impl Section<'_> {
    pub fn text(&self, key: &str) -> Option<&str> {
        self.item.get(key)?.as_str()
    }

    /// The section's values with their paths, and each of its settings.
    pub fn values(&self) -> Vec<(KeyPath, &Value)> {
        let mut values = Vec::new();
        for (key, item) in self.item.as_table_like().into_iter().flat_map(|table| table.iter()) {
            match item.as_value() {
                _ if key == CONFIG => flatten(self.path.key(key), item, &mut values),
                // The top level has its tables as sections.
                Some(_) if self.path.0.is_empty() && has_sections(item) => {}
                value => values.extend(value.map(|value| (self.path.key(key), value))),
            }
        }
        values
    }
}

fn flatten<'a>(path: KeyPath, item: &'a Item, values: &mut Vec<(KeyPath, &'a Value)>) {
    match item.as_table_like() {
        Some(table) => table.iter().for_each(|(key, item)| flatten(path.key(key), item, values)),
        None => values.extend(item.as_value().map(|value| (path, value))),
    }
}

fn has_sections(item: &Item) -> bool {
    item.is_table_like() || item.get(0).is_some_and(Item::is_table_like)
}

/// The top level, and then the tables in the order of the text.
pub(crate) fn sections(document: &DocumentMut) -> Vec<Section<'_>> {
    let mut sections = vec![Section { name: "", path: KeyPath::default(), item: document.as_item() }];
    for (name, item) in document.iter().filter(|(_, item)| has_sections(item)) {
        let path = KeyPath::default().key(name);
        if item.is_table_like() {
            sections.push(Section { name, path, item });
        } else {
            let elements =
                (0..).map_while(|index| Some(Section { name, path: path.index(index), item: item.get(index)? }));
            sections.extend(elements);
        }
    }
    sections
}

/// The place of the fault with this id. Without the key `id`, the second crash is `crash-2`.
pub(crate) fn path_of_fault(document: &DocumentMut, id: &str) -> Option<KeyPath> {
    let faults = Vec::from_iter(sections(document).into_iter().filter(|section| section.name == "fault"));
    if let Some(named) = faults.iter().find(|fault| fault.text("id") == Some(id)) {
        return Some(named.path.clone());
    }
    let (kind, number) = id.rsplit_once('-')?;
    let index = number.parse::<usize>().ok()?.checked_sub(1)?;
    let fault = faults.iter().filter(|fault| fault.text("kind") == Some(kind)).nth(index)?;
    if fault.text("id").is_some() { None } else { Some(fault.path.clone()) }
}

fn item_at<'a>(document: &'a mut DocumentMut, parts: &[Part]) -> Option<&'a mut Item> {
    parts.iter().try_fold(document.as_item_mut(), |item, part| match part {
        Part::Key(key) => item.as_table_like_mut()?.get_mut(key),
        Part::Index(index) => item.get_mut(*index),
    })
}

/// Returns `None` if the document lacks the place of the edit.
pub(crate) fn apply(document: &mut DocumentMut, edit: Edit) -> Option<()> {
    match edit {
        Edit::Set(path, value) => set(document, &path.0, value),
        Edit::Remove(path) => remove(document, &path.0),
        Edit::Append(name, table) => append(document, &name, table),
    }
}

fn set(document: &mut DocumentMut, parts: &[Part], mut value: Value) -> Option<()> {
    value.decor_mut().clear();
    if let Some(old) = item_at(document, parts).and_then(Item::as_value_mut) {
        *value.decor_mut() = old.decor().clone();
        *old = value;
        return Some(());
    }
    for (depth, part) in parts.iter().enumerate() {
        let Part::Key(key) = part else { continue };
        let parent = item_at(document, &parts[..depth])?.as_table_like_mut()?;
        if depth + 1 == parts.len() {
            parent.insert(key, Item::Value(value.clone()));
        } else if !parent.contains_key(key) {
            let mut inline = InlineTable::new();
            inline.set_dotted(key != CONFIG);
            parent.insert(key, if depth == 0 { Item::Table(Table::new()) } else { Item::Value(inline.into()) });
        }
    }
    respace(document, parts);
    Some(())
}

fn remove(document: &mut DocumentMut, parts: &[Part]) -> Option<()> {
    let (last, parents) = parts.split_last()?;
    let is_empty = match (item_at(document, parents)?, last) {
        (Item::ArrayOfTables(tables), Part::Index(index)) if *index < tables.len() => {
            tables.remove(*index);
            tables.is_empty()
        }
        (Item::Value(Value::Array(values)), Part::Index(index)) if *index < values.len() => {
            values.remove(*index);
            values.is_empty()
        }
        (parent, Part::Key(key)) => {
            let table = parent.as_table_like_mut()?;
            table.remove(key)?;
            table.is_empty() && matches!(parents.last(), Some(Part::Key(_)))
        }
        _ => return None,
    };
    respace(document, parents);
    if is_empty { remove(document, parents) } else { Some(()) }
}

fn append(document: &mut DocumentMut, name: &str, mut table: InlineTable) -> Option<()> {
    table.fmt();
    match document.entry(name).or_insert(Item::ArrayOfTables(ArrayOfTables::new())) {
        Item::ArrayOfTables(tables) => tables.push(table.into_table()),
        Item::Value(Value::Array(values)) => {
            // The new element gets a line of its own if the last one has one.
            let prefix = values.iter().last().and_then(|last| last.decor().prefix()?.as_str()).unwrap_or_default();
            let prefix = prefix.rfind('\n').map_or(" ", |start| &prefix[start..]).to_owned();
            values.push_formatted(Value::from(table).decorated(prefix, ""));
        }
        _ => return None,
    }
    Some(())
}

/// Resets the spaces in the one-line tables along a path. The last value of such a table holds the space before its brace.
fn respace(document: &mut DocumentMut, parts: &[Part]) {
    fn clear(table: &mut InlineTable) {
        for (_, value) in table.iter_mut() {
            match value.as_inline_table_mut() {
                Some(inner) if inner.is_dotted() => clear(inner),
                _ => value.decor_mut().clear(),
            }
        }
    }
    for depth in 1..=parts.len() {
        let Some(table) = item_at(document, &parts[..depth]).and_then(Item::as_inline_table_mut) else { continue };
        if !table.is_dotted() && !Value::from(table.clone()).decorated("", "").to_string().contains('\n') {
            clear(table);
        }
    }
}

/// The edit that `--set PATH=VALUE` stands for. `None` if the path names an element that the document lacks.
pub(crate) fn edit_of_flag(document: &DocumentMut, flag: &str) -> Option<Edit> {
    let (name, text) = flag.split_once('=')?;
    let value = text.trim().parse().unwrap_or_else(|_| Value::from(text.trim()));
    let sections = sections(document);
    let below = |section: &Section| -> Option<&str> {
        let rest = name.trim().strip_prefix(section.name)?.strip_prefix('.')?;
        match section.path.0.last()? {
            Part::Key(_) => Some(rest),
            Part::Index(_) => rest.strip_prefix(section.text("name").or(section.text("id"))?)?.strip_prefix('.'),
        }
    };
    // The name of an element may have dots, so the longest match is meant.
    let found =
        sections.iter().filter_map(|section| Some((section, below(section)?))).min_by_key(|(_, rest)| rest.len());
    let Some((section, rest)) = found else {
        let is_list =
            document.get(name.split('.').next()?).is_some_and(|item| !item.is_table_like() && has_sections(item));
        return (!is_list).then(|| Edit::Set(KeyPath::default().dotted(name.trim()), value));
    };
    let path = section.path.dotted(rest);
    // The file may have the name as one quoted key.
    let written = section.values().into_iter().find(|(known, _)| known.keys() == path.keys());
    Some(Edit::Set(written.map_or(path, |(known, _)| known), value))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = r#"name  = "shop"   # the shop
topic = [
  { name = "a.b", config = { "min.insync.replicas" = 1 } },   # first
  { name = "a" },
]

# Crashes.
[[fault]]
at   = "2s"   # early
kind = "crash"
"#;

    fn edited(edit: impl FnOnce(&DocumentMut) -> Edit) -> String {
        let mut document: DocumentMut = TEXT.parse().unwrap();
        let edit = edit(&document);
        apply(&mut document, edit).unwrap();
        document.to_string()
    }

    #[test]
    fn an_edit_changes_only_its_own_text() {
        let fault = KeyPath::default().key("fault").index(0);
        assert_eq!(edited(|_| Edit::Set(fault.key("at"), "3s".into())), TEXT.replace("2s", "3s"));
        assert_eq!(edited(|_| Edit::Remove(fault.key("kind"))), TEXT.replace("kind = \"crash\"\n", ""));
        let added = || InlineTable::from_iter([("name", "c")]);
        assert_eq!(
            edited(|_| Edit::Append("topic".into(), added())),
            TEXT.replace("},\n]", "},\n  { name = \"c\" },\n]")
        );
        assert_eq!(edited(|_| Edit::Append("fault".into(), added())), format!("{TEXT}\n[[fault]]\nname = \"c\"\n"));
    }

    #[test]
    fn a_flag_sets_the_key_as_the_file_spells_it_or_adds_it() {
        let flag = |flag: &str| edited(|document| edit_of_flag(document, flag).unwrap());
        assert_eq!(flag("topic.a.b.config.min.insync.replicas=2"), TEXT.replace("= 1", "= 2"));
        assert_eq!(
            flag("topic.a.config.flush.ms=5s"),
            TEXT.replace(r#""a" }"#, r#""a", config = { flush.ms = "5s" } }"#)
        );
        assert_eq!(flag("topic.a.b.config.flush.ms=1"), TEXT.replace("= 1 }", "= 1, flush.ms = 1 }"));
        assert_eq!(flag("phases.chaos=9s"), format!("{TEXT}\n[phases]\nchaos = \"9s\"\n"));
        assert!(edit_of_flag(&TEXT.parse().unwrap(), "topic.gone.partitions=2").is_none());
    }
}
