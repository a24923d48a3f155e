//! Splits a shell script into commands and words. Anything that only running the script decides becomes [`UNKNOWN`].

use super::variables::{UNKNOWN, name_length, split_at_closing_brace};

/// A part of a word.
pub(super) enum Part {
    Text(String),
    Variable { name: String, default: Option<String> },
}

pub(super) type Word = Vec<Part>;

#[derive(Default)]
struct Lexer {
    commands: Vec<Vec<Word>>,
    command: Vec<Word>,
    word: Word,
}

/// Returns the simple commands of a script. Keywords such as `do` stay words of their command.
pub(super) fn split(script: &str) -> Vec<Vec<Word>> {
    let (mut lexer, mut rest, mut quote) = (Lexer::default(), script, None);
    while let Some(character) = take_first(&mut rest) {
        match (quote, character) {
            (Some(open), _) if open == character => quote = None,
            (Some('\''), _) => lexer.push(character),
            (_, '\\') => match take_first(&mut rest) {
                // A folded YAML scalar turns the line break after a backslash into a space.
                Some(' ') if quote.is_none() => lexer.end_word(),
                Some('\n') | None => {}
                Some(escaped) => lexer.push(escaped),
            },
            (_, '$') => lexer.word.push(expansion(&mut rest)),
            (_, '`') => {
                rest = rest.split_once('`').map_or("", |(_, after)| after);
                lexer.push(UNKNOWN);
            }
            (Some(_), _) => lexer.push(character),
            (None, '"' | '\'') => {
                quote = Some(character);
                lexer.word.push(Part::Text(String::new()));
            }
            (None, '#') if lexer.word.is_empty() => rest = &rest[rest.find('\n').unwrap_or(rest.len())..],
            (None, '\n' | ';' | '&' | '|' | '(' | ')') => lexer.end_command(),
            (None, ' ' | '\t' | '<' | '>') => lexer.end_word(),
            (None, '{') if !rest.starts_with(char::is_whitespace) => lexer.push(UNKNOWN),
            (None, _) => lexer.push(character),
        }
    }
    lexer.end_command();
    lexer.commands
}

impl Lexer {
    fn push(&mut self, character: char) {
        match self.word.last_mut() {
            Some(Part::Text(text)) => text.push(character),
            _ => self.word.push(Part::Text(character.to_string())),
        }
    }

    fn end_word(&mut self) {
        if !self.word.is_empty() {
            self.command.push(std::mem::take(&mut self.word));
        }
    }

    fn end_command(&mut self) {
        self.end_word();
        if !self.command.is_empty() {
            self.commands.push(std::mem::take(&mut self.command));
        }
    }
}

fn take_first(text: &mut &str) -> Option<char> {
    let first = text.chars().next()?;
    *text = &text[first.len_utf8()..];
    Some(first)
}

/// Reads the expansion that follows a dollar sign.
fn expansion(rest: &mut &str) -> Part {
    let (expression, after) = if let Some(inner) = rest.strip_prefix('{') {
        split_at_closing_brace(inner).unwrap_or_default()
    } else if rest.starts_with('(') {
        ("", rest.split_once(')').map_or("", |(_, after)| after))
    } else {
        rest.split_at(name_length(rest))
    };
    *rest = after;
    let (name, modifier) = expression.split_at(name_length(expression));
    let default = modifier.strip_prefix(":-").filter(|default| !default.contains('$'));
    if name.is_empty() || default.is_none() && !modifier.is_empty() {
        return Part::Text(UNKNOWN.to_string());
    }
    Part::Variable { name: name.to_owned(), default: default.map(str::to_owned) }
}
