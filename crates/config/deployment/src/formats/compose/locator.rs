//! Finds the options of commands in a file's text, since YAML's folding and the shell's quoting lose their positions.

use std::rc::Rc;

use super::variables::UNKNOWN;
use crate::edit::Operation;
use crate::formats::changes;
use crate::{Input, Location};

/// The position of a word of a command.
#[derive(Clone)]
pub(super) struct Position {
    /// The line of the word if it is an option, and else that of the last option before it.
    pub location: Location,
    /// The file and the offset, if the word is an option that was found.
    option: Option<(Rc<Input>, usize)>,
    /// Whether the word is an item of a YAML list, and not part of a line.
    is_item: bool,
}

pub(super) struct Locator<'a> {
    file: &'a Rc<Input>,
    rest: &'a str,
    pub location: Location,
}

impl<'a> Locator<'a> {
    pub fn new(file: &'a Rc<Input>, line: usize) -> Locator<'a> {
        let start: usize = file.text.split_inclusive('\n').take(line.saturating_sub(1)).map(str::len).sum();
        Locator { file, rest: &file.text[start..], location: file.at(line) }
    }

    /// Advances to the next occurrence of `word` outside a comment, if the word is an option or a tool's action.
    pub fn find(&mut self, word: &str, is_item: bool) -> Position {
        let option = word
            .split('=')
            .next()
            .filter(|it| it.len() > 2 && it.starts_with("--") && !it.contains(UNKNOWN) || changes::is_action(it));
        let option = option.and_then(|option| Some((self.file.clone(), self.advance(option)?)));
        Position { location: self.location.clone(), option, is_item }
    }

    fn advance(&mut self, option: &str) -> Option<usize> {
        let (mut line, mut is_comment) = (self.location.line, self.rest.trim_start_matches(' ').starts_with('#'));
        loop {
            let (skipped, rest) = std::mem::take(&mut self.rest).split_once(option)?;
            self.rest = rest;
            line += skipped.matches('\n').count();
            is_comment = skipped.rsplit_once('\n').map_or(is_comment, |(_, start)| start.trim_start().starts_with('#'));
            if !is_comment {
                self.location = self.file.at(line);
                return Some(self.file.text.len() - rest.len() - option.len());
            }
        }
    }
}

impl Position {
    /// A position at which nothing can be edited.
    pub fn at(location: Location) -> Position {
        Position { location, option: None, is_item: false }
    }

    /// Replaces the value `old` of the option at this position. A variable that gives the value is replaced too.
    pub fn replace_value(&self, option: &str, old: &str, new: &str) -> Option<Operation> {
        let (file, offset) = self.option.as_ref()?;
        let after = file.text[*offset..].strip_prefix(option)?;
        let is_separator = |character: char| character.is_whitespace() || "\\\"',=".contains(character);
        let value = after.trim_start_matches(is_separator);
        let value = value.strip_prefix("- ").map_or(value, |item| item.trim_start_matches(is_separator));
        let is_end = |character: char| character.is_whitespace() || "\\\"',];&|()`".contains(character);
        let word = value.split(is_end).next()?;
        let is_reference = word.contains('$') && word.matches('{').count() == word.matches('}').count();
        // A quote between a name and its value would be left behind.
        let length = match value.strip_prefix(old) {
            Some(rest) if rest.chars().next().is_none_or(is_end) => old.len(),
            _ if is_reference && !word.ends_with(['$', '=']) && word.contains('=') == old.contains('=') => word.len(),
            _ => return None,
        };
        let start = file.text.len() - value.len();
        Some(Operation::splice(&self.location.file, start..start + length, new))
    }

    /// Adds an option with its value before the option at this position.
    pub fn insert_before(&self, option: &str, value: &str) -> Option<Operation> {
        let (file, offset) = self.option.as_ref()?;
        let separator = if self.is_item { item_separator(&file.text[..*offset]) } else { " ".to_owned() };
        let text = format!("{option}{separator}{value}{separator}");
        Some(Operation::splice(&self.location.file, *offset..*offset, &text))
    }
}

/// The text between two items of a list, in the style of the item whose content follows `before`.
fn item_separator(before: &str) -> String {
    let line = before.rsplit('\n').next().unwrap_or(before);
    let (start, quote) = line.split_at(line.trim_end_matches(['"', '\'']).len());
    if start.trim() == "-" { format!("{quote}\n{start}{quote}") } else { format!("{quote}, {quote}") }
}
