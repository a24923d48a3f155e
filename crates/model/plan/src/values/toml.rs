//! Formats strings, keys, arrays and inline tables as TOML.

use std::fmt::Display;

/// Quotes and escapes a string for TOML.
pub fn text(value: &str) -> String {
    if value.chars().all(|character| matches!(character, ' '..='~') && character != '#') {
        return toml_writer::ToTomlValue::to_toml_value(value);
    }
    // A basic string on one line: the program prints some characters as `\uXXXX`, which a literal string would not decode.
    let escape = |character: char| match character {
        '"' | '\\' => format!("\\{character}"),
        '\n' => "\\n".to_owned(),
        control if control.is_control() => format!("\\u{:04x}", u32::from(control)),
        other => other.to_string(),
    };
    format!("\"{}\"", value.chars().map(escape).collect::<String>())
}

pub(crate) fn quoted(value: impl Display) -> String {
    text(&value.to_string())
}

/// Strings as an array on one line.
pub fn string_array(values: &[String]) -> String {
    format!("[{}]", values.iter().map(|value| text(value)).collect::<Vec<_>>().join(", "))
}

/// A TOML key, quoted unless it is valid as a bare key.
pub fn key(name: &str) -> String {
    let bare = !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'));
    if bare { name.to_string() } else { text(name) }
}

/// An inline table of these entries, each of the form `key = value`.
pub fn inline_table(parts: &[String]) -> String {
    if parts.is_empty() { "{}".to_string() } else { format!("{{ {} }}", parts.join(", ")) }
}

/// Like [`inline_table`], but `None` if there is no entry.
pub(crate) fn table_unless_empty(entries: impl Iterator<Item = String>) -> Option<String> {
    let entries: Vec<String> = entries.collect();
    if entries.is_empty() { None } else { Some(inline_table(&entries)) }
}

/// An array with one element on each line.
pub(crate) fn multiline_array(elements: impl Iterator<Item = String>) -> String {
    let lines: String = elements.map(|element| format!("  {element},\n")).collect();
    format!("[\n{lines}]")
}
