//! A text whose parts remember their lines, while scripts copy, join and expand it.

use std::ops::Range;
use std::rc::Rc;

use crate::edit::Operation;
use crate::syntax::yaml::Node;
use crate::{Input, Location, Message, Origin};

/// Stands for a part of a value that only the running container knows, or that is in a Secret.
pub(crate) const UNKNOWN: char = char::REPLACEMENT_CHARACTER;
/// The number of bytes of a file in which the next word of a scalar is looked for.
const SEARCH_WINDOW: usize = 400;
/// The length of the longest line that is edited, and the number of reasons that a text keeps.
const MAX_LINE: usize = 4_000;
const MAX_GAPS: usize = 8;

/// A file with the offsets of its lines.
pub(crate) struct Source {
    pub input: Input,
    starts: Vec<usize>,
}

impl Source {
    pub fn new(input: &Input) -> Rc<Source> {
        let starts = std::iter::once(0).chain(input.text.match_indices('\n').map(|(offset, _)| offset + 1)).collect();
        Rc::new(Source { input: input.clone(), starts })
    }

    fn start_of(&self, line: usize) -> usize {
        self.starts.get(line.saturating_sub(1)).copied().unwrap_or(self.input.text.len())
    }
}

/// The origin of a part of a text.
#[derive(Clone)]
pub(crate) struct Position {
    pub origin: Origin,
    /// The file, if an edit of the origin's line changes the text.
    source: Option<Rc<Source>>,
    /// The number of the word, for a format that keeps more exact positions of its own.
    pub word: Option<usize>,
}

impl Position {
    /// A position that cannot be edited.
    pub fn fixed(origin: Origin) -> Position {
        Position { origin, source: None, word: None }
    }

    /// The line in the file, with its offset and its text.
    pub fn line(&self) -> Option<(&Location, usize, &str)> {
        let (location, source) = (self.origin.location()?, self.source.as_ref()?);
        let start = source.start_of(location.line);
        let text = &source.input.text[start..source.start_of(location.line + 1)];
        (text.len() <= MAX_LINE).then_some((location, start, text))
    }

    /// Replaces `old`, if the line has it exactly once.
    pub fn replace(&self, old: &str, new: &str) -> Option<Operation> {
        let (location, _, line) = self.line()?;
        (line.matches(old).count() == 1).then(|| Operation::replace_in_line(location, old, new))
    }

    /// Inserts a text after `word`, if the line has it exactly once.
    pub fn insert_after(&self, word: &str, text: &str) -> Option<Operation> {
        let (location, start, line) = self.line().filter(|(_, _, line)| line.matches(word).count() == 1)?;
        let end = start + line.find(word)? + word.len();
        Some(Operation::splice(&location.file, end..end, text))
    }
}

/// The content of a file in a pod, or a word of a command.
#[derive(Clone, Default)]
pub(crate) struct Text {
    text: String,
    /// The offsets at which the position changes.
    marks: Vec<(usize, Position)>,
    /// The scalar that has this text, apart from blank lines at its end, with its file.
    pub scalar: Option<(Node, Rc<Source>)>,
    /// The reasons why the real text may differ.
    pub gaps: Vec<Message>,
}

impl Text {
    pub fn new(text: &str, position: &Position) -> Text {
        Text { text: text.to_owned(), marks: vec![(0, position.clone())], ..Text::default() }
    }

    /// A text of which nothing is known.
    pub fn unread(reason: Message) -> Text {
        Text { gaps: vec![reason], ..Text::default() }
    }

    /// The text of a scalar. Its words are looked for in the file, because folding and escapes lose the lines.
    pub fn of_scalar(node: &Node, source: &Rc<Source>) -> Text {
        let (text, file) = (node.text().unwrap_or_default(), source.input.text.as_bytes());
        let at = |line| Position {
            origin: Origin::Line(Location { file: node.location.file.clone(), line }),
            source: Some(source.clone()),
            word: None,
        };
        let (mut line, mut offset, mut token_start) = (node.location.line, 0, 0);
        let mut cursor = source.start_of(line);
        let mut marks = vec![(0, at(line))];
        for token in text.split_inclusive(char::is_whitespace) {
            let runs = token.split(|it: char| !it.is_ascii_alphanumeric()).filter(|run| !run.is_empty());
            for (index, run) in runs.enumerate() {
                let mut candidates = file[cursor..].windows(run.len()).take(SEARCH_WINDOW);
                let Some(distance) = candidates.position(|it| it == run.as_bytes()) else { continue };
                let found = source.starts.partition_point(|start| *start <= cursor + distance);
                cursor += distance + run.len();
                if index == 0 && found != line {
                    line = found;
                    marks.push((token_start, at(line)));
                }
            }
            offset += token.len();
            // The indentation belongs to the word that follows it.
            if token.ends_with('\n') || !token.trim().is_empty() {
                token_start = offset;
            }
        }
        Text { text: text.to_owned(), marks, scalar: Some((node.clone(), source.clone())), gaps: Vec::new() }
    }

    pub fn as_str(&self) -> &str {
        &self.text
    }

    pub fn position(&self, offset: usize) -> Position {
        let mark = self.marks[..self.marks.partition_point(|(start, _)| *start <= offset)].last();
        mark.map_or_else(|| Position::fixed(Origin::Assumed("no line gives it".into())), |(_, it)| it.clone())
    }

    pub fn push(&mut self, text: &str, position: &Position) {
        let is_same = |last: &Position| {
            (&last.origin, last.word) == (&position.origin, position.word)
                && last.line().is_some() == position.line().is_some()
        };
        if !self.marks.last().is_some_and(|(_, last)| is_same(last)) {
            self.marks.push((self.text.len(), position.clone()));
        }
        self.text.push_str(text);
        self.scalar = None;
    }

    /// Adds a range of another text.
    pub fn push_range(&mut self, other: &Text, range: Range<usize>) {
        let first = other.marks.partition_point(|(start, _)| *start <= range.start);
        let ends = other.marks[first..].iter().map(|(start, _)| *start).take_while(|start| *start < range.end);
        let mut start = range.start;
        for end in ends.chain([range.end]) {
            self.push(&other.text[start..end], &other.position(start));
            start = end;
        }
    }

    pub fn append(&mut self, other: &Text) {
        if self.text.is_empty() && self.gaps.is_empty() {
            return self.clone_from(other);
        }
        let scalar = self.scalar.take().filter(|_| other.text.trim().is_empty());
        self.push_range(other, 0..other.text.len());
        self.scalar = scalar;
        other.gaps.iter().for_each(|gap| self.add_gap(gap.clone()));
    }

    pub fn add_gap(&mut self, reason: Message) {
        if self.gaps.len() < MAX_GAPS && !self.gaps.contains(&reason) {
            self.gaps.push(reason);
        }
    }

    /// The lines, each with its line break and its position.
    pub fn lines(&self) -> impl Iterator<Item = (&str, Position)> {
        self.text.split_inclusive('\n').scan(0, |offset, line| {
            *offset += line.len();
            Some((line, self.position(*offset - line.len())))
        })
    }

    /// Replaces each part that has one position.
    pub fn map_parts(&self, mut convert: impl FnMut(&str) -> String) -> Text {
        let mut result = Text { gaps: self.gaps.clone(), ..Text::default() };
        let ends = self.marks.iter().skip(1).map(|(start, _)| *start).chain([self.text.len()]);
        for ((start, position), end) in self.marks.iter().zip(ends) {
            result.push(&convert(&self.text[*start..end]), position);
        }
        if result.text == self.text { self.clone() } else { result }
    }
}
