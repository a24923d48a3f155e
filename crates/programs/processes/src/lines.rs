//! Splits a program's output into lines of plain text, and finds the facts in them.

use regex_lite::Regex;
use trace::Name;

/// The bytes of a line beyond this many are dropped before facts are looked for.
const MAX_MATCHED_BYTES: usize = 64 << 10;
/// The length at which a recorded line is cut, in bytes.
const MAX_RECORDED_BYTES: usize = 2000;

/// The unfinished line of one output stream.
#[derive(Default)]
pub struct LineBuffer(Vec<u8>);

impl LineBuffer {
    /// Adds bytes, and returns the lines that they complete.
    pub fn push(&mut self, bytes: &[u8]) -> Vec<String> {
        let mut lines = Vec::new();
        for piece in bytes.split_inclusive(|byte| *byte == b'\n') {
            let content = piece.strip_suffix(b"\n").unwrap_or(piece);
            self.0.extend(&content[..content.len().min(MAX_MATCHED_BYTES - self.0.len())]);
            if content.len() < piece.len() {
                lines.push(self.take());
            }
        }
        lines
    }

    /// Returns the last line, if it has no line break.
    pub fn finish(&mut self) -> Option<String> {
        (!self.0.is_empty()).then(|| self.take())
    }

    fn take(&mut self) -> String {
        without_colours(String::from_utf8_lossy(&std::mem::take(&mut self.0)).trim_end_matches('\r'))
    }
}

/// Removes the control sequences of ECMA-48 that begin with `ESC [`.
fn without_colours(text: &str) -> String {
    let mut pieces = text.split("\x1b[");
    let first = pieces.next();
    let rest = pieces.map(|piece| piece.split_once(|it| matches!(it, '@'..='~')).map_or("", |(_, rest)| rest));
    first.into_iter().chain(rest).collect()
}

/// Cuts a text to `limit` bytes, and marks the cut.
pub fn truncate(text: &str, limit: usize) -> String {
    if text.len() <= limit { text.to_owned() } else { format!("{}…", &text[..text.floor_char_boundary(limit)]) }
}

/// The form in which a line is recorded.
pub fn recorded(line: &str) -> String {
    truncate(line, MAX_RECORDED_BYTES)
}

/// The patterns of a program's `facts`.
pub struct FactPatterns(Vec<(Name, Regex)>);

impl FactPatterns {
    /// Compiles the patterns of a program's `facts`.
    pub fn new(program: &plan::Program) -> FactPatterns {
        let compile = |pattern| Regex::new(pattern).expect("a validated scenario has valid patterns");
        FactPatterns(program.facts.iter().map(|(name, pattern)| (Name::new(name), compile(pattern))).collect())
    }

    /// Returns the name and the id of a fact for each pattern that matches the line.
    pub fn find<'a>(&'a self, line: &'a str) -> impl Iterator<Item = (Name, &'a str)> {
        self.0.iter().filter_map(|(name, pattern)| Some((*name, pattern.captures(line)?.get(1)?.as_str())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_the_same_however_the_bytes_are_split() {
        let bytes = b"one\r\n\n\x1b[1;31mr\xc3\xb6d\x1b[0m \xff\nlast";
        for size in 1..=bytes.len() {
            let mut buffer = LineBuffer::default();
            let mut lines: Vec<String> = bytes.chunks(size).flat_map(|chunk| buffer.push(chunk)).collect();
            lines.extend(buffer.finish());
            assert_eq!(lines, ["one", "", "röd \u{fffd}", "last"]);
            assert_eq!(buffer.finish(), None);
        }
    }

    #[test]
    fn an_endless_line_is_cut_and_does_not_swallow_the_next() {
        let mut buffer = LineBuffer::default();
        (0..3).for_each(|_| assert!(buffer.push("€".repeat(30_000).as_bytes()).is_empty()));
        let lines = buffer.push(b"\nnext\n");
        assert_eq!((recorded(&lines[0]), lines[1].as_str()), ("€".repeat(666) + "…", "next"));
    }
}
