//! Reads the lines of a `.env` file or an `env_file`, as the package `dotenv` of compose-go does.

use super::variables::{Text, Variables};
use crate::Input;

impl Variables {
    /// Parses lines of the form `NAME=value`. A value may refer to these variables, and else to earlier lines and to `earlier`. With
    /// `is_raw`, a value is the rest of its line.
    pub fn parse_file(&self, file: &Input, earlier: &[(String, Text)], is_raw: bool) -> Vec<(String, Text)> {
        let (mut scope, mut parsed) = (self.with_defaults(earlier.iter().cloned()), Vec::new());
        let mut lines = file.text.lines().zip(1..);
        while let Some((line, number)) = lines.next() {
            let (line, location) = (line.trim_start().trim_start_matches("export "), file.at(number));
            let (name, text) = match line.split_once(if is_raw { &['='][..] } else { &['=', ':'] }) {
                _ if line.starts_with('#') => continue,
                None => (line, self.get(line.trim()).cloned()),
                Some((name, value)) if is_raw => (name, Some(Text::literal(value, location))),
                Some((name, value)) => {
                    let (value, further) = (value.trim_start(), &mut lines.by_ref().map(|(line, _)| line));
                    let text = match value.chars().next() {
                        Some('\'') => Text::literal(read_quoted(&value[1..], '\'', further), location),
                        Some('"') => scope.interpolate(&read_quoted(&value[1..], '"', further), &location),
                        _ => scope.interpolate(value.split(" #").next().unwrap_or(value).trim_end(), &location),
                    };
                    (name, Some(text))
                }
            };
            let (name, Some(text)) = (name.trim().to_owned(), text) else { continue };
            if self.get(&name).is_none() {
                scope.set(name.clone(), text.clone());
            }
            parsed.push((name, text));
        }
        parsed
    }
}

/// The text that a backslash and this character stand for in double quotes, before the interpolation.
fn unescape(character: char) -> Option<&'static str> {
    "abfnrtv\\$".find(character).map(|index| ["\x07", "\x08", "\x0c", "\n", "\r", "\t", "\x0b", "\\", "$$"][index])
}

/// Reads a value from after its opening quote. The value may continue on further lines.
fn read_quoted<'a>(first: &'a str, quote: char, further: &mut dyn Iterator<Item = &'a str>) -> String {
    let mut value = String::new();
    for line in std::iter::once(first).chain(further) {
        let mut characters = line.chars();
        while let Some(character) = characters.next() {
            match (character == '\\').then(|| characters.next()).flatten() {
                None if character == quote => return value,
                None => value.push(character),
                Some(next) if next == quote => value.push(quote),
                Some(next) => value += unescape(next).filter(|_| quote == '"').unwrap_or(&format!("\\{next}")),
            }
        }
        value.push('\n');
    }
    value
}
