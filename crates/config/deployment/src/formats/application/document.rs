//! Parses YAML and properties into documents with flat keys.

use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use std::sync::LazyLock;

use regex_lite::Regex;

use super::Framework;
use crate::syntax::yaml::{self, Node, Value};
use crate::{Input, Location, Message};

/// The maximum total length of the keys of a file, in bytes. Each key repeats those of the maps around it.
const MAX_KEY_BYTES: usize = 10_000_000;
/// Precedes Maven's `@name@` while a file is parsed, because no YAML value may begin with `@`.
const MAVEN_GUARD: &str = "\u{e000}";

/// A key with its value.
#[derive(Clone)]
pub(crate) struct Entry {
    /// The whole key as it is spelled, with dots in place of brackets. An item of a list ends with its index.
    pub key: String,
    /// The key in the form of [`Framework::canonical`].
    pub canonical: String,
    /// The value, with its placeholders.
    pub value: String,
    pub location: Location,
    /// The text of the line before the value, without indentation.
    pub assignment: String,
    pub position: Position,
}

/// The place of an entry in its file.
#[derive(Clone)]
pub(crate) enum Position {
    /// A property, with the bytes of its lines, which a backslash may continue.
    Property { last_line: usize, bytes: Range<usize> },
    /// An entry of a YAML map.
    InMap { map: Node, key: Rc<str> },
    /// An item of a list, or a value that an anchor shares with other keys.
    NotEditable,
}

impl Entry {
    /// The rest of the key after the parts that match `prefix`.
    pub fn key_after(&self, prefix: &str) -> &str {
        self.key.splitn(prefix.split('.').count() + 1, '.').last().unwrap_or_default()
    }
}

/// The entries between two separators.
#[derive(Default)]
pub(crate) struct Document {
    pub entries: Vec<Entry>,
    /// The YAML maps by their canonical keys, each with the line of its key.
    pub maps: BTreeMap<String, (Location, Node)>,
}

/// Spring binds `batch-size`, `batchSize` and `batch_size` alike.
pub(crate) fn relaxed(key: &str) -> String {
    key.to_ascii_lowercase().replace(['-', '_'], "")
}

/// Parses a file, and returns its documents that are not empty.
pub(super) fn parse(input: &Input, framework: Framework) -> Result<Vec<Document>, Message> {
    let is_property = |line: &str| ["spring.", "mp.", "%"].iter().any(|it| line.starts_with(it)) && line.contains('=');
    let mut parser = Parser { framework, documents: Vec::new(), budget: MAX_KEY_BYTES };
    match input.path.extension().and_then(|extension| extension.to_str()) {
        Some("properties") => parser.properties(input)?,
        Some("yml" | "yaml") => parser.yaml(input)?,
        _ if input.text.lines().any(is_property) => parser.properties(input)?,
        _ => parser.yaml(input)?,
    }
    parser.documents.retain(|document| !document.entries.is_empty());
    Ok(parser.documents)
}

struct Parser {
    framework: Framework,
    documents: Vec<Document>,
    /// The rest of [`MAX_KEY_BYTES`].
    budget: usize,
}

impl Parser {
    fn entry(&self, key: &str, value: &str, location: Location, assignment: String, position: Position) -> Entry {
        let key = key.split(['.', '[', ']']).filter(|part| !part.is_empty()).collect::<Vec<_>>().join(".");
        let value = value.replace(MAVEN_GUARD, "").trim().into();
        Entry { canonical: self.framework.canonical(&key), key, value, location, assignment, position }
    }

    fn properties(&mut self, input: &Input) -> Result<(), Message> {
        let invalid = |line| Message::new(input.at(line), "`\\u` must be followed by four hexadecimal digits");
        let lines: Vec<&str> = input.text.split_inclusive('\n').collect();
        let mut offsets = vec![0];
        lines.iter().for_each(|line| offsets.push(offsets[offsets.len() - 1] + line.len()));
        let is_separator = |line: &str| self.framework == Framework::Spring && matches!(line, "#---" | "!---");
        let separators: Vec<usize> =
            (1..=lines.len()).filter(|line| is_separator(lines[line - 1].trim_end())).collect();
        let is_continued =
            |line: &str| line.trim_end_matches('\n').bytes().rev().take_while(|it| *it == b'\\').count() % 2 == 1;
        self.documents.resize_with(separators.len() + 1, Document::default);
        for scenario::Property { line, name, value } in scenario::parse_properties(&input.text).map_err(invalid)? {
            let position = match (line..=lines.len()).find(|line| !is_continued(lines[line - 1])) {
                Some(last_line) => Position::Property { last_line, bytes: offsets[line - 1]..offsets[last_line] },
                None => Position::NotEditable,
            };
            let entry = self.entry(&name, &value, input.at(line), format!("{name}="), position);
            self.documents[separators.partition_point(|separator| *separator < line)].entries.push(entry);
        }
        Ok(())
    }

    fn yaml(&mut self, input: &Input) -> Result<(), Message> {
        static MAVEN: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"@[\w.-]+@").expect("the pattern is valid"));
        let text = MAVEN.replace_all(&input.text, format!("{MAVEN_GUARD}$0")).into_owned();
        for root in yaml::parse(&Input { text, ..input.clone() })? {
            if !matches!(root.value, Value::Map(_)) {
                let help = "check the indentation, and write `key: value` with a space after the colon";
                return Err(Message::new(root.location, "this document is not a map of keys and values").help(help));
            }
            let mut document = Document::default();
            self.flatten(&root, "", ("", None), &root.location, &mut document)?;
            self.documents.push(document);
        }
        Ok(())
    }

    /// Adds the values below `key`, whose last part is `own_key` in the line `location` of the map `parent`.
    fn flatten(
        &mut self,
        node: &Node,
        key: &str,
        (own_key, parent): (&str, Option<&Node>),
        location: &Location,
        document: &mut Document,
    ) -> Result<(), Message> {
        let too_large =
            || Message::new(location.clone(), format!("the keys exceed the limit of {MAX_KEY_BYTES} bytes"));
        self.budget = self.budget.checked_sub(key.len() + 1).ok_or_else(too_large)?;
        match &node.value {
            Value::Map(entries) => {
                let canonical = self.framework.canonical(key.trim_start_matches('.'));
                document.maps.insert(canonical, (location.clone(), node.clone()));
                for entry in entries.iter() {
                    let key = format!("{key}.{}", self.key_part(key, &entry.key));
                    self.flatten(&entry.node, &key, (&entry.key, Some(node)), &entry.location, document)?;
                }
            }
            Value::List(items) => {
                for (index, item) in items.iter().enumerate() {
                    self.flatten(item, &format!("{key}.{index}"), (own_key, None), &item.location, document)?;
                }
            }
            Value::Text(_) | Value::Null => {
                let quote = if own_key.starts_with(['[', '%']) { "\"" } else { "" };
                let position = match parent.filter(|map| !map.is_shared && !node.is_shared) {
                    Some(map) => Position::InMap { map: map.clone(), key: own_key.into() },
                    None => Position::NotEditable,
                };
                let (value, assignment) = (node.text().unwrap_or_default(), format!("{quote}{own_key}{quote}: "));
                document.entries.push(self.entry(key, value, location.clone(), assignment, position));
            }
        }
        Ok(())
    }

    /// For Quarkus, `~` stands for the key of the map itself, and the name of a channel is quoted if it has a dot.
    fn key_part(&self, parent: &str, key: &str) -> String {
        let is_channel = parent.ends_with(".incoming") || parent.ends_with(".outgoing");
        match self.framework {
            Framework::Quarkus if key == "null" => String::new(),
            Framework::Quarkus if is_channel && key.contains('.') => format!("\"{key}\""),
            _ => key.to_owned(),
        }
    }
}
