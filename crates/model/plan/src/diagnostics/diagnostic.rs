//! Defines errors and warnings about a scenario, and suggests corrections for unknown names.

use std::fmt;

use crate::Problem;

/// An error or warning with its location.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The file's name, or the command-line flag at fault (`--set topic.orders.partition=6`).
    pub file: String,
    /// The line, from 1; 0 if the diagnostic concerns the whole file or a flag.
    pub line: usize,
    /// The column in characters, from 1; 0 if the diagnostic concerns the whole line or file.
    pub column: usize,
    /// The description of the problem.
    pub message: String,
    /// A suggested fix, printed after `help:`.
    pub suggestion: Option<String>,
    /// The offending line of the source; empty if there is none, or if it is very long or may hold a secret.
    pub source: String,
    /// The number of characters to underline.
    pub width: usize,
}

impl Diagnostic {
    /// A diagnostic that concerns the file, or the flag, as a whole.
    pub fn of_file(file: &str, message: impl Into<String>, suggestion: Option<&str>) -> Self {
        Diagnostic {
            file: file.into(),
            line: 0,
            column: 0,
            message: message.into(),
            suggestion: suggestion.map(str::to_string),
            source: String::new(),
            width: 0,
        }
    }

    /// A diagnostic that concerns a line, which is not quoted.
    pub fn of_line(file: &str, line: usize, message: impl Into<String>, suggestion: Option<&str>) -> Self {
        Diagnostic { line, ..Diagnostic::of_file(file, message, suggestion) }
    }
}

impl fmt::Display for Diagnostic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.line == 0 {
            write!(f, "{}: {}", self.file, self.message)?;
        } else if self.column == 0 {
            write!(f, "{}:{}: {}", self.file, self.line, self.message)?;
        } else if self.source.is_empty() {
            write!(f, "{}:{}:{}: {}", self.file, self.line, self.column, self.message)?;
        } else {
            let gutter = self.line.to_string();
            let blank = " ".repeat(gutter.len());
            // Keep tabs, so that the caret lines up at any tab width.
            let indent: String = self
                .source
                .chars()
                .take(self.column.saturating_sub(1))
                .map(|c| if c == '\t' { c } else { ' ' })
                .collect();
            write!(f, "{}:{}:{}: {}", self.file, self.line, self.column, self.message)?;
            write!(f, "\n{gutter} | {}\n{blank} | {indent}{}", self.source, "^".repeat(self.width.max(1)))?;
        }
        match &self.suggestion {
            Some(help) => write!(f, "\nhelp: {help}"),
            None => Ok(()),
        }
    }
}

/// All errors that make a scenario invalid, in file order.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ScenarioError {
    /// The errors; never empty.
    pub diagnostics: Vec<Diagnostic>,
}

impl ScenarioError {
    /// An error with one diagnostic.
    pub fn single(diagnostic: Diagnostic) -> Self {
        ScenarioError { diagnostics: vec![diagnostic] }
    }
}

impl fmt::Display for ScenarioError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let texts: Vec<String> = self.diagnostics.iter().map(Diagnostic::to_string).collect();
        f.write_str(&texts.join("\n\n"))
    }
}

/// Builds an "unknown `kind`" problem that suggests the nearest of `known`, or lists them if they are few.
pub fn unknown<'a>(kind: &str, name: &str, known: impl Iterator<Item = &'a str>) -> Problem {
    let known: Vec<&str> = known.collect();
    Problem { message: format!("unknown {kind} `{name}`"), help: suggest(name, &known) }
}

/// Returns "did you mean ...?", or a list of the choices.
pub fn suggest(name: &str, known: &[&str]) -> Option<String> {
    if let Some(nearest) = nearest(name, known) {
        return Some(format!("did you mean `{nearest}`?"));
    }
    match known {
        [] => None,
        [only] => Some(format!("there is only `{only}`")),
        few if few.len() <= 12 => Some(format!("expected one of: {}", few.join(", "))),
        _ => None,
    }
}

/// The number of edits between two names, if they change at most a third of the longer one.
fn edits_if_near(name: &str, candidate: &str) -> Option<usize> {
    let lengths = [name, candidate].map(|text| text.chars().count());
    let max_edits = lengths[0].max(lengths[1]) / 3;
    // Each character that the candidate lacks takes an edit, and counting those is far quicker than the distance.
    let mut unmatched: Vec<char> = candidate.chars().collect();
    for character in name.chars() {
        if let Some(index) = unmatched.iter().position(|it| *it == character) {
            unmatched.swap_remove(index);
        }
    }
    if unmatched.len() + lengths[0].saturating_sub(lengths[1]) > max_edits {
        return None;
    }
    let edits = strsim::damerau_levenshtein(name, candidate);
    (edits <= max_edits).then_some(edits)
}

/// The candidate that `name` most likely misspells.
pub fn nearest<'a>(name: &str, known: &[&'a str]) -> Option<&'a str> {
    if name.len() > 100 {
        return None;
    }
    let letters = |text: &str| text.to_lowercase().replace(['-', '_', '.', ' '], "");
    let own_letters = letters(name);
    if let Some(same) = known.iter().find(|candidate| letters(candidate) == own_letters) {
        return Some(same);
    }
    // A number that differs in one digit, such as a version, is no misspelling.
    if !name.contains(char::is_alphabetic) {
        return None;
    }
    let near = known.iter().filter_map(|candidate| Some((*candidate, edits_if_near(name, candidate)?)));
    if let Some((best, _)) = near.min_by_key(|(_, edits)| *edits) {
        return Some(best);
    }
    // `insync.replicas` for `min.insync.replicas`, `partition` for `partitions`.
    let contains = |candidate: &&str| name.len() >= 4 && (candidate.contains(name) || name.contains(*candidate));
    known.iter().copied().filter(|candidate| candidate.len() >= 4).find(contains)
}
