//! Reads the value of a `[[secret]]` from the text of its file, and finds the `key` and the `pattern` that lead to a given value.

use std::path::Path;

use plan::secrets::{Document, Masker};
use serde_json::Value;

/// The most words before a secret that a pattern has.
const MAX_PATTERN_WORDS: usize = 8;

/// The place of a secret in a file.
#[derive(Debug, PartialEq, Eq)]
pub struct Place {
    /// The `key` of a `[[secret]]`.
    pub key: Option<String>,
    /// The `pattern` of a `[[secret]]`.
    pub pattern: Option<String>,
}

impl Place {
    /// Returns the place of `value` in a file. The pattern has none of the secrets that `masker` knows.
    pub fn of(value: &str, file: &Path, text: &str, masker: &Masker) -> Option<Place> {
        let mut entries = entries(file, text).unwrap_or_default();
        entries.retain(|(_, entry)| entry.contains(value));
        // The password `postgres` is also the name of an image, which does not change with it.
        let is_secret_there = |key: &str, entry: &str| Document::of_value(key, entry).values().any(|it| it == value);
        entries.sort_by_cached_key(|(key, entry)| (!is_secret_there(key, entry), entry != value));
        let keyed = entries.iter().map(|(key, entry)| (Some(key), entry.as_str()));
        for (key, entry) in keyed.chain([(None, without_line_ending(text))]) {
            if entry == value {
                return Some(Place { key: key.cloned(), pattern: None });
            }
            if let Some(pattern) = pattern_for(value, entry, masker) {
                return Some(Place { key: key.cloned(), pattern: Some(pattern) });
            }
        }
        None
    }

    /// Reads the value. An error completes the sentence that begins with the file's name.
    pub(crate) fn read(&self, file: &Path, text: &str) -> Result<String, String> {
        let entry = match &self.key {
            Some(key) => {
                // As for compose, the last of two variables counts.
                let found = entries(file, text)?.into_iter().rfind(|(own, _)| own == key);
                found.ok_or_else(|| format!("has no `{key}`"))?.1
            }
            None => without_line_ending(text).to_owned(),
        };
        let Some(pattern) = &self.pattern else { return Ok(entry) };
        let part = matching_part(pattern, &entry);
        part.map(str::to_owned).ok_or_else(|| format!("has no text that matches `{pattern}`"))
    }
}

fn without_line_ending(text: &str) -> &str {
    text.trim_end_matches(['\r', '\n'])
}

/// Each value of a file with its key. An error does not quote the file.
fn entries(file: &Path, text: &str) -> Result<Vec<(String, String)>, String> {
    let extension = file.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    let tree: Option<Value> = match extension.as_str() {
        "toml" => toml::from_str(text).ok(),
        "json" => serde_json::from_str(text).ok(),
        "yaml" | "yml" => yaml_serde::from_str(text).ok(),
        _ => return Ok(dotenvy::from_read_iter(text.as_bytes()).flatten().collect()),
    };
    let mut entries = Vec::new();
    add_entries(&mut entries, "", &tree.ok_or_else(|| format!("is not valid {}", extension.to_uppercase()))?);
    Ok(entries)
}

/// A table in a list has its name or its index, as for `--set`. A list of words, such as a command, is one value.
fn add_entries(entries: &mut Vec<(String, String)>, path: &str, value: &Value) {
    let below = |key: &str| if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") };
    let word = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    match value {
        Value::Object(table) => table.iter().for_each(|(key, value)| add_entries(entries, &below(key), value)),
        Value::Array(elements) if elements.iter().any(Value::is_object) => {
            for (index, element) in elements.iter().enumerate() {
                add_entries(entries, &below(&element.get("name").map_or(index.to_string(), word)), element);
            }
        }
        Value::Array(words) => entries.push((path.to_owned(), Vec::from_iter(words.iter().map(word)).join(" "))),
        _ => entries.push((path.to_owned(), word(value))),
    }
}

/// The part of a text after the first occurrence of the pattern's beginning, up to the pattern's end or the end of the line.
fn matching_part<'a>(pattern: &str, text: &'a str) -> Option<&'a str> {
    let (before, after) = pattern.split_once('*')?;
    let line = text.split_once(before)?.1.lines().next()?;
    match line.split_once(after) {
        Some((part, _)) if !after.is_empty() => Some(part),
        _ => Some(line),
    }
}

/// A pattern with as few words as possible by which `text` gives `value`.
fn pattern_for(value: &str, text: &str, masker: &Masker) -> Option<String> {
    let is_in_word = |character: char| character.is_alphanumeric() || character == '_';
    for (start, _) in text.match_indices(value) {
        let next = text[start + value.len()..].lines().next().and_then(|rest| rest.chars().next());
        if next.is_some_and(is_in_word) {
            continue;
        }
        let line = text[..start].rsplit('\n').next().unwrap_or_default();
        let before = masker.hide(line.to_owned());
        let begins_word = |at: &usize| before[*at..].starts_with(is_in_word) && !before[..*at].ends_with(is_in_word);
        let word_starts = before.char_indices().rev().map(|(at, _)| at).filter(begins_word);
        for at in word_starts.chain([0]).take(MAX_PATTERN_WORDS) {
            let pattern = format!("{}*{}", &before[at..], String::from_iter(next));
            if matching_part(&pattern, text) == Some(value) {
                return Some(pattern);
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_found_in_each_kind_of_file_and_read_again_after_it_has_changed() {
        for (file, text, key, pattern) in [
            (".env", "# A=1\r\nexport DB_PASSWORD=\"hunter-2\"\r\n", Some("DB_PASSWORD"), None),
            ("s.toml", "[[user]]\nname = 'shop'\npassword = 'hunter-2'", Some("user.shop.password"), None),
            ("s.toml", "command = ['app', '--token', 'hunter-2', '-v']", Some("command"), Some("token * ")),
            ("c.YML", "db: { image: x, env: [A=1, DB_PASS=hunter-2] }", Some("db.env"), Some("DB_PASS=*")),
            ("c.yaml", "URL: amqp://shop:${PW:-hunter-2}@mq", Some("URL"), Some("PW:-*}")),
            ("m.jsonl", "{\"token\":\"x\"}\n{\"id\":2,\"token\":\"hunter-2\"}", None, Some("2,\"token\":\"*\"")),
            ("api.http", "POST /a\r\nAuthorization: Bearer hunter-2\r\n\r\n{}", None, Some("Bearer *")),
            ("token", "hunter-2\n", None, None),
        ] {
            let place = Place::of("hunter-2", Path::new(file), text, &Masker::default()).unwrap();
            assert_eq!((place.key.as_deref(), place.pattern.as_deref()), (key, pattern), "{text}");
            assert_eq!(place.read(Path::new(file), &text.replace("hunter-2", "another")).unwrap(), "another");
        }
    }

    #[test]
    fn a_secret_key_is_preferred_to_a_name_with_the_same_value() {
        let text = "db: { a_image: postgres, password: postgres }";
        let place = Place::of("postgres", Path::new("c.yaml"), text, &Masker::default()).unwrap();
        assert_eq!(place.key.as_deref(), Some("db.password"));
    }

    #[test]
    fn a_pattern_has_no_part_of_another_secret() {
        let masker = Document::of_value("token", "first-secret").into_masker();
        assert_eq!(Place::of("second", Path::new("f"), "first-secret:second", &masker), None);
    }
}
