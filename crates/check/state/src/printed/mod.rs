//! Picks the errors from the output of a program. Each message that quotes a program's error gets it from here.

mod frames;
mod message;
#[cfg(test)]
mod tests;

use std::fmt;

use self::frames::Frame;
pub use self::frames::{PACKAGE_FOLDERS, is_go_library, is_java_library};
pub use self::message::is_error_line;

/// The length at which the text of an error is cut, in characters.
const MAX_TEXT_CHARS: usize = 200;
/// The number of further lines that the message of an exception may have above its frames.
const MAX_MESSAGE_LINES: usize = 3;
/// The lines with which Python says that the next exception has replaced the previous one.
const CHAINS: [&str; 2] = ["During handling of the above exception", "The above exception was the direct cause"];

/// The strength of the sign that a program has failed, from the weakest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ErrorLevel {
    /// A line that mentions a failure, and is logged as a warning or lower.
    Warning,
    /// Any other line that mentions a failure.
    Error,
    /// An exception or a panic with its place or its stack.
    Exception,
}

/// An error in the output of a program. It is displayed in quotes, with its place.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PrintedError {
    /// The index of its line in the output.
    pub line: usize,
    /// The kind of line.
    pub level: ErrorLevel,
    /// The message, without the time of its log line.
    pub text: String,
    /// The innermost line of the user's code in its stack, such as `billing.py:14`.
    pub place: Option<String>,
}

impl fmt::Display for PrintedError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "\"{}\"", self.text)?;
        self.place.iter().try_for_each(|place| write!(f, " ({place})"))
    }
}

impl PrintedError {
    fn new(line: usize, level: ErrorLevel, text: &str, place: Option<String>) -> PrintedError {
        PrintedError { line, level, text: strings::shorten(&message::of_line(text), MAX_TEXT_CHARS, "..."), place }
    }

    /// All errors in the lines of one node, in their order. A chain of exceptions is one error.
    pub fn all_in<'a>(lines: impl IntoIterator<Item = &'a str>) -> Vec<PrintedError> {
        let mut reader = Reader { lines: lines.into_iter().map(without_margin).collect(), ..Reader::default() };
        let mut index = 0;
        while index < reader.lines.len() {
            index = reader.read_at(index);
        }
        reader.errors
    }

    /// The last error of the highest level in the lines of one node. A warning is none.
    pub fn last_in<'a>(lines: impl IntoIterator<Item = &'a str>) -> Option<PrintedError> {
        let errors = PrintedError::all_in(lines).into_iter().filter(|error| error.level > ErrorLevel::Warning);
        errors.max_by_key(|error| error.level)
    }
}

/// Removes the margin that Python draws beside the tracebacks of a group of exceptions.
fn without_margin(line: &str) -> &str {
    let text = line.trim_start();
    match text.strip_prefix("| ").or_else(|| text.strip_prefix("+ ")) {
        Some(rest) if text.len() < line.len() => rest,
        _ => line,
    }
}

#[derive(Default)]
struct Reader<'a> {
    lines: Vec<&'a str>,
    errors: Vec<PrintedError>,
    /// The index of the last line that may be the message of the frames below it.
    last_message: Option<usize>,
    /// Whether the place of the last error is from its own frames, and not from an exception that it has caused.
    has_own_place: bool,
}

impl Reader<'_> {
    /// Reads the line with this index and those that belong to it, and returns the index of the next.
    fn read_at(&mut self, index: usize) -> usize {
        let line = self.lines[index];
        let next = self.lines.get(index + 1).copied().unwrap_or_default();
        if line.ends_with("Traceback (most recent call last):") {
            return self.read_python(index + 1);
        }
        if let Some(frame) = Frame::of_go(line, next) {
            self.add_frame(frame);
            return index + 2;
        }
        if let Some(frame) = Frame::of_rust_panic(line) {
            self.push(PrintedError::new(index, ErrorLevel::Exception, next, frame.own_place));
            return index + 2;
        }
        if let Some(frame) = Frame::after_at(line) {
            self.add_frame(frame);
        } else if CHAINS.iter().any(|chain| line.starts_with(chain)) {
            self.errors.pop_if(|error| error.level == ErrorLevel::Exception);
        } else if let Some(text) = line.strip_prefix("Caused by: ") {
            let effect = self.errors.pop_if(|error| error.level == ErrorLevel::Exception);
            self.push(PrintedError::new(index, ErrorLevel::Exception, text, effect.and_then(|error| error.place)));
            self.has_own_place = false;
        } else if let Some(level) = message::level_of(line) {
            self.push(PrintedError::new(index, level, line, None));
        } else if message::is_message(line) && !line.starts_with("goroutine ") {
            self.last_message = Some(index);
        }
        index + 1
    }

    /// Python prints the frames first, with the innermost last.
    fn read_python(&mut self, start: usize) -> usize {
        let mut place = None;
        for index in start..self.lines.len() {
            let line = self.lines[index];
            if message::is_message(line) {
                self.push(PrintedError::new(index, ErrorLevel::Exception, line, place));
                return index + 1;
            }
            place = Frame::of_python(line).and_then(|frame| frame.own_place).or(place);
        }
        self.lines.len()
    }

    fn push(&mut self, error: PrintedError) {
        self.last_message = Some(error.line);
        self.has_own_place = error.place.is_some();
        self.errors.push(error);
    }

    /// The other runtimes print the message first, and then the innermost frame.
    fn add_frame(&mut self, frame: Frame) {
        let Some(message) = self.last_message else { return };
        if self.errors.last().is_none_or(|error| error.line + MAX_MESSAGE_LINES < message) {
            self.push(PrintedError::new(message, ErrorLevel::Exception, self.lines[message], None));
        }
        let error = self.errors.last_mut().expect("the frame has a message");
        error.level = ErrorLevel::Exception;
        if !self.has_own_place && frame.own_place.is_some() {
            error.place = frame.own_place;
            self.has_own_place = true;
        }
    }
}
