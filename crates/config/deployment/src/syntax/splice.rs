//! Replaces ranges of a text, and finds its lines.

use std::ops::Range;

/// A text that replaces a range of bytes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Splice {
    pub range: Range<usize>,
    pub text: String,
}

impl Splice {
    pub fn new(range: Range<usize>, text: impl Into<String>) -> Splice {
        Splice { range, text: text.into() }
    }

    pub fn insert(offset: usize, text: impl Into<String>) -> Splice {
        Splice::new(offset..offset, text)
    }
}

/// Returns a part of `text` with the splices. Insertions at one offset keep their order.
///
/// # Errors
/// The offset of a splice that overlaps another one, or is not within the part.
pub(crate) fn apply(text: &str, part: Range<usize>, mut splices: Vec<Splice>) -> Result<String, usize> {
    splices.sort_by_key(|splice| (splice.range.start, splice.range.end));
    let (mut result, mut position) = (String::with_capacity(part.len()), part.start);
    for Splice { range, text: new } in splices {
        let is_valid = range.end <= part.end && text.get(range.clone()).is_some();
        result += text.get(position..range.start).filter(|_| is_valid).ok_or(range.start)?;
        result += &new;
        position = range.end;
    }
    Ok(result + &text[position..part.end])
}

/// A text with an index of its lines. A minified file has one long line, so no method searches for a line break.
pub(crate) struct Text<'a> {
    pub all: &'a str,
    starts: Vec<usize>,
}

impl<'a> Text<'a> {
    pub fn new(all: &'a str) -> Text<'a> {
        let starts = [0].into_iter().chain(all.match_indices('\n').map(|(offset, _)| offset + 1));
        Text { all, starts: starts.collect() }
    }

    /// The range of a line, from 1, without its line break.
    pub fn line(&self, number: usize) -> Option<Range<usize>> {
        let start = *self.starts.get(number.checked_sub(1)?)?;
        Some(start..self.starts.get(number).map_or(self.all.len(), |next| next - 1))
    }

    /// The number of the line that has an offset.
    pub fn number(&self, offset: usize) -> usize {
        self.starts.partition_point(|start| *start <= offset)
    }

    pub fn line_end(&self, offset: usize) -> usize {
        self.starts.get(self.number(offset)).map_or(self.all.len(), |next| next - 1)
    }

    /// The number of bytes before an offset in its line.
    pub fn column(&self, offset: usize) -> usize {
        offset - self.starts[self.number(offset) - 1]
    }

    /// The white space with which the line of an offset begins.
    pub fn indentation(&self, offset: usize) -> &'a str {
        let rest = &self.all[offset - self.column(offset)..];
        &rest[..rest.len() - rest.trim_start_matches([' ', '\t']).len()]
    }

    /// Whether only white space precedes an offset in its line.
    pub fn begins_line(&self, offset: usize) -> bool {
        self.indentation(offset).len() >= self.column(offset)
    }

    /// The ranges of the lines after that of an offset.
    pub fn lines_after(&self, offset: usize) -> impl Iterator<Item = Range<usize>> {
        (self.number(offset) + 1..).map_while(|number| self.line(number))
    }
}
