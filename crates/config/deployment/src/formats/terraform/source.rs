//! Parses a file, and finds the lines of its parts.

use std::path::PathBuf;
use std::sync::Arc;

use hcl::edit::Span;
use hcl::edit::parser::{self, Error};
use hcl::edit::structure::Body;
use hcl::edit::template::Template;

use super::nesting;
use crate::reader::Reader;
use crate::{FileSummary, Input, Location, Message};

/// A line with more leading white space, in bytes, is not edited as a line of its own.
const MAX_INDENTATION: usize = 200;

/// A parsed file.
pub(super) struct Source {
    pub body: Body,
    pub text: String,
    /// Whether the text is that of a file, and not of an option.
    pub is_file: bool,
    start: Location,
    /// The offset of each line break.
    line_ends: Vec<usize>,
}

impl Source {
    pub fn parse(input: &Input) -> Result<Source, Message> {
        nesting::check(input, false)?;
        let body = parser::parse_body(&input.text).map_err(|error| invalid(input, &error))?;
        Ok(Source::new(input, body))
    }

    /// Parses the file of a call of `templatefile`.
    pub fn parse_template(input: &Input) -> Result<(Source, Template), Message> {
        nesting::check(input, true)?;
        let template = parser::parse_template(&input.text).map_err(|error| invalid(input, &error))?;
        Ok((Source::new(input, Body::new()), template))
    }

    /// Parses a file that is not among the inputs, if it exists.
    pub fn load(path: PathBuf, cause: &Input, reader: &mut Reader<'_>) -> Result<Option<Source>, Message> {
        let unreadable = |reason| Message::new(cause.at(1), format!("cannot read {}: {reason}", path.display()));
        let Some(text) = reader.files.read(&path).map_err(unreadable)? else { return Ok(None) };
        reader.summaries.push(FileSummary { path: path.display().to_string(), format: super::FORMAT.name });
        Source::parse(&Input { path, text, is_from_folder: true }).map(Some)
    }

    fn new(input: &Input, body: Body) -> Source {
        let line_ends = input.text.match_indices('\n').map(|(at, _)| at).collect();
        Source { body, text: input.text.clone(), is_file: true, start: input.at(1), line_ends }
    }

    pub fn editable_file(&self) -> Option<&Arc<str>> {
        self.is_file.then_some(&self.start.file)
    }

    /// The white space with which a line begins, up to a length that bounds the work.
    pub fn indentation(&self, line: usize) -> &str {
        let start =
            line.checked_sub(2).map_or(0, |index| self.line_ends.get(index).map_or(self.text.len(), |end| end + 1));
        let length = self.text[start..].bytes().take(MAX_INDENTATION).take_while(|it| b" \t".contains(it)).count();
        &self.text[start..start + length]
    }

    /// The offset and the indentation of a line after the first, if `character` is at `offset` and begins that line.
    pub fn line_before(&self, offset: usize, character: char) -> Option<(usize, &str)> {
        let index = self.line_ends.partition_point(|end| *end < offset).checked_sub(1)?;
        let (start, indentation) = (self.line_ends[index] + 1, self.indentation(index + 2));
        (start + indentation.len() == offset && self.text[offset..].starts_with(character))
            .then_some((start, indentation))
    }

    /// The line on which a part of the file begins.
    pub fn location(&self, part: &impl Span) -> Location {
        let offset = part.span().map_or(0, |span| span.start);
        Location { line: self.line_ends.partition_point(|end| *end < offset) + 1, ..self.start.clone() }
    }
}

/// Uses only the error's message, because its `Display` quotes the line.
fn invalid(input: &Input, error: &Error) -> Message {
    Message::new(input.at(error.location().line()), format!("invalid HCL: {}", error.message()))
}
