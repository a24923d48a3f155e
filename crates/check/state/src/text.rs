//! Escapes text from scenarios and traces, so that a terminal or the runner of a CI job shows it and does not obey it.
//!
//! Escapes have the form `\u001b`, which JSON and TOML decode in a string: a line of JSON keeps its meaning.

use std::borrow::Cow;
use std::fmt::Write;

/// The text after the first `#` of a command that a CI runner accepts anywhere in a line: GitHub Actions, Azure
/// Pipelines, TeamCity.
const CI_COMMANDS: [&str; 3] = ["#[", "#vso[", "#teamcity["];

/// Whether a character is a control character, separates lines, reverses the direction of text, or is forbidden in XML.
pub fn is_unprintable(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{fffe}' | '\u{ffff}')
}

/// `text` on one line, with line breaks, unprintable characters except tabs, and commands of CI runners escaped.
pub fn one_line(text: &str) -> Cow<'_, str> {
    // GitHub Actions accepts `::name::` after any white space at the start of a line. The name ends at the first space, so
    // Spring's banner `:: Spring Boot ::` has none.
    let command = text.trim_start().strip_prefix("::").filter(|rest| !rest.starts_with(' '));
    let command = command.map(|rest| text.len() - rest.len() - 2);
    let (mut escaped, mut copied) = (String::new(), 0);
    for (index, character) in text.char_indices() {
        let needs_escape = match character {
            '\t' => false,
            ':' => command == Some(index),
            '#' => CI_COMMANDS.iter().any(|command| text[index + 1..].starts_with(command)),
            other => is_unprintable(other),
        };
        if needs_escape {
            escaped += &text[copied..index];
            match character {
                '\n' => escaped += "\\n",
                other => write!(escaped, "\\u{:04x}", u32::from(other)).expect("writing to a string cannot fail"),
            }
            copied = index + character.len_utf8();
        }
    }
    if copied == 0 { Cow::Borrowed(text) } else { Cow::Owned(escaped + &text[copied..]) }
}

/// `text` with each of its lines escaped by [`one_line`]. Line endings, `\n` or `\r\n`, stay.
pub fn printable(text: &str) -> String {
    let mut printable = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let content = line.strip_suffix("\r\n").or_else(|| line.strip_suffix('\n')).unwrap_or(line);
        printable += &one_line(content);
        printable += &line[content.len()..];
    }
    printable
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_and_ci_commands_are_escaped_and_other_text_is_not() {
        for (text, escaped) in [
            ("Grüße\t안녕 a::b #[x] ## y", "Grüße\t안녕 a::b #[x] ## y"),
            ("x\n::error::forged\r\u{1b}[31m", "x\\n::error::forged\\u000d\\u001b[31m"),
            (" \u{a0}::error::x", " \u{a0}\\u003a:error::x"),
            (" :: Spring Boot ::  (v4.1.0)", " :: Spring Boot ::  (v4.1.0)"),
            ("a ###[error] ##vso[task]", "a #\\u0023#[error] \\u0023#vso[task]"),
            ("\u{9b}2J\u{202e}\u{7f}", "\\u009b2J\\u202e\\u007f"),
        ] {
            assert_eq!(one_line(text), escaped);
            assert_eq!(one_line(escaped), escaped, "escaping twice changes nothing");
        }
        assert_eq!(printable("a\r\n::b\rc\nd"), "a\r\n\\u003a:b\\u000dc\nd");
    }
}
