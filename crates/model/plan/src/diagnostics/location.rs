//! Turns a range of bytes in a file into the line, the column and the quoted source of a diagnostic.

use std::ops::Range;
use std::sync::{Arc, OnceLock};

use super::secrets::{continuations, hide_secrets, secret_start};
use crate::{Diagnostic, Problem};

/// Longer lines are not quoted in diagnostics.
const MAX_QUOTED_LINE_BYTES: usize = 1_000;

/// The text of a file. Its lines are indexed when the first diagnostic needs them.
#[derive(Debug)]
pub struct SourceText {
    text: String,
    lines: OnceLock<Lines>,
}

#[derive(Debug)]
struct Lines {
    /// The first byte of each line.
    starts: Vec<usize>,
    continues_secret: Vec<bool>,
}

impl SourceText {
    /// Copies the text of a file.
    pub fn new(text: &str) -> Arc<SourceText> {
        Arc::new(SourceText { text: text.to_owned(), lines: OnceLock::new() })
    }

    fn lines(&self) -> &Lines {
        self.lines.get_or_init(|| Lines {
            starts: std::iter::once(0).chain(self.text.match_indices('\n').map(|(at, _)| at + 1)).collect(),
            continues_secret: continuations(self.text.split('\n')),
        })
    }

    /// Rounds a byte index down to a character boundary.
    fn floor_char_boundary(&self, index: usize) -> usize {
        (0..=index.min(self.text.len())).rfind(|index| self.text.is_char_boundary(*index)).unwrap_or(0)
    }
}

/// A range of bytes in a file.
#[derive(Clone)]
pub struct Location {
    /// The text of the file.
    pub source: Arc<SourceText>,
    /// The range within the text.
    pub bytes: Range<usize>,
}

impl Location {
    /// The line in which the range begins, from 1.
    pub fn line(&self) -> usize {
        self.source.lines().starts.partition_point(|line_start| *line_start <= self.bytes.start)
    }
}

/// Omits the text, which all locations in a file share.
impl std::fmt::Debug for Location {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.bytes.fmt(f)
    }
}

/// Builds a diagnostic at a location. Quotes the line, unless the location is inside or after a secret.
pub fn locate(file: &str, Location { source, bytes }: Location, problem: Problem) -> Diagnostic {
    let (text, lines) = (&source.text, source.lines());
    let start = source.floor_char_boundary(bytes.start);
    let index = lines.starts.partition_point(|line_start| *line_start <= start) - 1;
    let line_start = lines.starts[index];
    let line_end = lines.starts.get(index + 1).map_or(text.len(), |next| next - 1);
    let line = text[line_start..line_end].trim_end_matches('\r');
    let is_quoted = line.len() <= MAX_QUOTED_LINE_BYTES
        && !lines.continues_secret[index]
        && secret_start(line).is_none_or(|secret| start - line_start < secret);
    Diagnostic {
        file: file.into(),
        line: index + 1,
        column: text[line_start..start].chars().count() + 1,
        message: problem.message,
        suggestion: problem.help,
        source: if is_quoted { hide_secrets(line).into_owned() } else { String::new() },
        width: text[start..source.floor_char_boundary(bytes.end).clamp(start, line_end)].chars().count(),
    }
}
