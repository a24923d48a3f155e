//! Parses YAML and properties into documents with flat keys, as Spring Boot does.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex_lite::Regex;

use crate::syntax::yaml::{self, Node, Value};
use crate::{Input, Location, Message};

/// The maximum total length of the keys of a file, in bytes. Each key repeats those of the maps around it.
const MAX_KEY_BYTES: usize = 10_000_000;
/// Precedes Maven's `@name@` while a file is parsed, because no YAML value may begin with `@`.
const MAVEN_GUARD: &str = "\u{e000}";

/// A key with its value.
pub(super) struct Entry {
    /// The whole key as it is spelled, with dots in place of brackets. An item of a list ends with its index.
    pub key: String,
    /// The key in the form of [`relaxed`].
    pub relaxed: String,
    /// The value, with its placeholders.
    pub value: String,
    pub location: Location,
    /// The text of the line before the value, without indentation.
    pub assignment: String,
}

impl Entry {
    fn new(key: &str, value: &str, location: Location, assignment: String) -> Entry {
        let key = key.split(['.', '[', ']']).filter(|part| !part.is_empty()).collect::<Vec<_>>().join(".");
        Entry { relaxed: relaxed(&key), key, value: value.replace(MAVEN_GUARD, "").trim().into(), location, assignment }
    }

    /// The rest of the key after the parts that match `prefix`.
    pub fn key_after(&self, prefix: &str) -> &str {
        self.key.splitn(prefix.split('.').count() + 1, '.').last().unwrap_or_default()
    }
}

/// The entries between two separators.
pub(super) struct Document {
    pub entries: Vec<Entry>,
    /// The lines of the YAML maps by their relaxed keys; `None` in a properties file.
    pub maps: Option<BTreeMap<String, Location>>,
}

/// Spring binds `batch-size`, `batchSize` and `batch_size` alike.
pub(super) fn relaxed(key: &str) -> String {
    key.to_ascii_lowercase().replace(['-', '_'], "")
}

/// Parses a file, and returns its documents that are not empty.
pub(super) fn parse(input: &Input) -> Result<Vec<Document>, Message> {
    let mut documents = match input.path.extension().and_then(|extension| extension.to_str()) {
        Some("properties") => parse_properties(input)?,
        Some("yml" | "yaml") => parse_yaml(input)?,
        _ if input.text.lines().any(|line| line.starts_with("spring.") && line.contains('=')) => {
            parse_properties(input)?
        }
        _ => parse_yaml(input)?,
    };
    documents.retain(|document| !document.entries.is_empty());
    Ok(documents)
}

fn parse_properties(input: &Input) -> Result<Vec<Document>, Message> {
    let invalid = |line| Message::new(input.at(line), "`\\u` must be followed by four hexadecimal digits");
    let separators = (1..).zip(input.text.lines()).filter(|(_, line)| matches!(line.trim_end(), "#---" | "!---"));
    let separators: Vec<usize> = separators.map(|(number, _)| number).collect();
    let mut documents: Vec<_> = (0..=separators.len()).map(|_| Document { entries: Vec::new(), maps: None }).collect();
    for property in scenario::parse_properties(&input.text).map_err(invalid)? {
        let entry = Entry::new(&property.name, &property.value, input.at(property.line), format!("{}=", property.name));
        documents[separators.partition_point(|line| *line < property.line)].entries.push(entry);
    }
    Ok(documents)
}

fn parse_yaml(input: &Input) -> Result<Vec<Document>, Message> {
    static MAVEN: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"@[\w.-]+@").expect("the pattern is valid"));
    let text = MAVEN.replace_all(&input.text, format!("{MAVEN_GUARD}$0")).into_owned();
    let mut budget = MAX_KEY_BYTES;
    let mut documents = Vec::new();
    for root in yaml::parse(&Input { text, ..input.clone() })? {
        if !matches!(root.value, Value::Map(_)) {
            let help = "check the indentation, and write `key: value` with a space after the colon";
            return Err(Message::new(root.location, "this document is not a map of keys and values").help(help));
        }
        let mut document = Document { entries: Vec::new(), maps: Some(BTreeMap::new()) };
        flatten(&root, "", "", &root.location, &mut document, &mut budget)?;
        documents.push(document);
    }
    Ok(documents)
}

/// Adds the values below `key`, whose last part is `own_key` in the line `location`.
fn flatten(
    node: &Node,
    key: &str,
    own_key: &str,
    location: &Location,
    document: &mut Document,
    budget: &mut usize,
) -> Result<(), Message> {
    let too_large = || Message::new(location.clone(), format!("the keys exceed the limit of {MAX_KEY_BYTES} bytes"));
    *budget = budget.checked_sub(key.len() + 1).ok_or_else(too_large)?;
    match &node.value {
        Value::Map(entries) => {
            document.maps.get_or_insert_default().insert(relaxed(key.trim_start_matches('.')), location.clone());
            for entry in entries.iter() {
                flatten(&entry.node, &format!("{key}.{}", entry.key), &entry.key, &entry.location, document, budget)?;
            }
        }
        Value::List(items) => {
            for (index, item) in items.iter().enumerate() {
                flatten(item, &format!("{key}.{index}"), own_key, &item.location, document, budget)?;
            }
        }
        Value::Text(_) | Value::Null => {
            let assignment = if own_key.starts_with('[') { format!("\"{own_key}\": ") } else { format!("{own_key}: ") };
            document.entries.push(Entry::new(key, node.text().unwrap_or_default(), location.clone(), assignment));
        }
    }
    Ok(())
}
