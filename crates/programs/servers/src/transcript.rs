//! Keeps the end of a process's output, and finds its error in it.

use std::collections::VecDeque;

use processes::lines::truncate;

/// The number of lines that are quoted because they report an error, and of those because they are the last.
const QUOTED_LINES: usize = 2;
/// The length at which a quoted line is cut, in bytes.
const MAX_QUOTED_BYTES: usize = 400;
/// The words by which a line reports an error. The last two are severities in MongoDB's log.
const ERROR_WORDS: [&str; 7] = ["error", "fatal", "panic", "[ftl]", "[err]", "\"s\":\"e\"", "\"s\":\"f\""];

/// The lines that may be quoted, each with its number.
#[derive(Default)]
pub struct Transcript {
    count: usize,
    errors: VecDeque<(usize, String)>,
    last: VecDeque<(usize, String)>,
}

impl Transcript {
    /// Adds a line, unless it has no words, or is indented as the frames of a stack trace are.
    pub fn add(&mut self, line: &str) {
        if line.starts_with(char::is_whitespace) || !line.contains(char::is_alphanumeric) {
            return;
        }
        let (line, lower) = (truncate(line, MAX_QUOTED_BYTES), line.to_ascii_lowercase());
        self.count += 1;
        let is_error = ERROR_WORDS.iter().any(|word| lower.contains(word)) && !lower.contains("\"s\":\"i\"");
        for lines in [Some(&mut self.last), is_error.then_some(&mut self.errors)].into_iter().flatten() {
            if lines.len() == QUOTED_LINES {
                lines.pop_front();
            }
            lines.push_back((self.count, line.clone()));
        }
    }

    /// Whether a line looked like an error.
    pub fn has_errors(&self) -> bool {
        !self.errors.is_empty()
    }

    /// Quotes the last errors and the last lines, as a suffix for a sentence.
    pub fn quote(&self) -> String {
        let earlier = self.errors.iter().filter(|error| !self.last.contains(error));
        let quoted: Vec<String> = earlier.chain(&self.last).map(|(_, line)| format!("\"{line}\"")).collect();
        if quoted.is_empty() { String::new() } else { format!(": {}", quoted.join(", ")) }
    }
}

#[cfg(test)]
mod tests {
    use super::Transcript;

    #[test]
    fn an_error_is_quoted_even_if_many_lines_follow_it() {
        let mut transcript = Transcript::default();
        assert_eq!(transcript.quote(), "");
        ["starting", "FATAL: no such setting", "a", "b", "  frame", "", "Error"]
            .iter()
            .for_each(|it| transcript.add(it));
        assert_eq!(transcript.quote(), r#": "FATAL: no such setting", "b", "Error""#);
    }
}
