//! Builds strings, and keeps the origin of each line, so that a line of `server_properties` can be edited.

use std::rc::Rc;

use super::value::{Data, Failure, LINE_SIZE, MAX_SIZE, Value};
use crate::Location;

/// The origin of a line of a string.
#[derive(Clone, Default)]
pub(super) struct Line {
    /// The line of the heredoc or file that has this line's first literal text.
    pub location: Option<Location>,
    /// The last value that was inserted into the line. It has no lines of its own.
    pub inserted: Option<Value>,
}

pub(super) struct TextBuilder {
    text: String,
    lines: Vec<Line>,
}

impl TextBuilder {
    pub fn new() -> TextBuilder {
        TextBuilder { text: String::new(), lines: vec![Line::default()] }
    }

    /// Appends text. `start` is its first line if its line breaks are those of a file.
    pub fn push_literal(&mut self, text: &str, start: Option<&Location>) {
        let lines = text.split('\n').enumerate().map(|(index, line)| {
            let start = start.filter(|_| !line.trim().is_empty());
            Line { location: start.map(|it| Location { line: it.line + index, ..it.clone() }), inserted: None }
        });
        self.push(text, lines);
    }

    pub fn push_value(&mut self, value: &Value, at: &Location) -> Result<(), Failure> {
        let text = value.text(at)?;
        if self.text.len() + self.lines.len() * LINE_SIZE + value.size > MAX_SIZE {
            return Err(Failure::unknown(at, format!("this string exceeds the limit of {MAX_SIZE} bytes")));
        }
        match &value.data {
            Data::Text(_, lines) if !lines.is_empty() => self.push(&text, lines.iter().cloned()),
            _ => self.push(&text, text.split('\n').map(|_| Line { location: None, inserted: Some(value.clone()) })),
        }
        Ok(())
    }

    fn push(&mut self, text: &str, mut lines: impl Iterator<Item = Line>) {
        self.text += text;
        if let (Some(last), Some(first)) = (self.lines.last_mut(), lines.next()) {
            last.location = last.location.take().or(first.location);
            last.inserted = first.inserted.or(last.inserted.take());
        }
        self.lines.extend(lines);
    }

    pub fn finish(self) -> Value {
        Value::new(Data::Text(self.text.into(), Rc::from(self.lines)))
    }
}
