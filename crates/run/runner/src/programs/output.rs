//! Writes and reads the file with the output of a run's programs, and chooses the lines that come with a failure.

use std::fmt;
use std::path::Path;

use outcome::{RunRecord, Verdict};
use plan::Plan;
use processes::{OutputLine, ProgramLog};
use state::one_line;
use trace::{Event, EventKind};

use crate::directory::OUTPUT;
use crate::error::CliError;
use crate::files::input;
use crate::report::main_violation;

/// The first line of the file, which distinguishes it from a user's file of that name.
pub const HEADER: &str = "# The output of the run's programs: simulated time, node and line.\n";
/// The heading of the lines that come with a failure.
pub const LAST_LINES_HEADING: &str = "output before the failure:";
/// The size limit of the file, in bytes.
const MAX_FILE_BYTES: u64 = 1 << 30;
/// The number of lines that come with a failure.
const LAST_LINES: usize = 5;
/// The number of earlier lines that come with it because they mention its subject.
const MAX_MENTIONS: usize = 5;
/// The number of lines that come with the failure of a program itself, which may be a stack trace.
const LAST_LINES_OF_CRASH: usize = 20;
/// The shortest pause in the output that counts as a restart, in nanoseconds.
const MIN_RESTART_NS: u64 = 100_000_000;
/// The number of characters at which such a line is cut.
const MAX_CHARS: usize = 300;

/// One line of output.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Printed {
    /// Simulated time, in nanoseconds.
    pub at: u64,
    /// The node that printed the line.
    pub node: String,
    /// The line without its ending.
    pub text: String,
}

impl fmt::Display for Printed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>7.3}s {} | {}", self.at as f64 / 1e9, one_line(&self.node), one_line(&self.text))
    }
}

impl Printed {
    fn of(line: &OutputLine) -> Printed {
        Printed { at: line.at_ns, node: line.node.clone(), text: line.text.clone() }
    }

    /// The line of a `ProgramPrinted` event.
    pub fn of_event(event: &Event) -> Option<Printed> {
        let EventKind::ProgramPrinted { line, .. } = &event.kind else { return None };
        Some(Printed { at: event.at, node: event.node.to_string(), text: line.to_string() })
    }

    /// Reads a line of the file.
    pub fn parse(line: &str) -> Option<Printed> {
        let (head, text) = line.split_once(" | ")?;
        let (time, node) = head.trim_start().split_once(' ')?;
        Some(Printed { at: plan::Duration::parse(time).ok()?.nanos(), node: node.into(), text: text.into() })
    }
}

/// Returns the kept lines and, after a gap, the last lines of each node that printed too much.
fn all_lines(log: &ProgramLog) -> Vec<Printed> {
    let mut lines: Vec<Printed> = log.lines.iter().map(Printed::of).collect();
    for node in log.nodes.values() {
        let later = node.omitted.min(node.last_lines.len() as u64);
        let mut last = node.last_lines.iter().skip(node.last_lines.len() - later as usize).map(Printed::of).peekable();
        if let Some(first) = last.peek().filter(|_| node.omitted > later) {
            lines.push(Printed { text: format!("... {} lines were not kept", node.omitted - later), ..first.clone() });
        }
        lines.extend(last);
    }
    lines.sort_by_key(|line| line.at);
    lines
}

/// Renders the file of output.
pub fn file_content(log: &ProgramLog) -> String {
    all_lines(log).iter().fold(HEADER.to_owned(), |text, line| text + &line.to_string() + "\n")
}

/// Reads the output in a run directory, if it has any.
pub fn read(directory: &Path) -> Result<Option<Vec<Printed>>, CliError> {
    let path = directory.join(OUTPUT);
    if !input::begins_with(&path, HEADER) {
        return Ok(None);
    }
    let bytes = input::bytes(&path, MAX_FILE_BYTES)?;
    let parse = |(number, line): (usize, &str)| {
        let error = || CliError::input(format!("error: {}:{number}: expected `TIME NODE | TEXT`", path.display()));
        Printed::parse(line).ok_or_else(error)
    };
    (1..).zip(String::from_utf8_lossy(&bytes).lines()).skip(1).map(parse).collect::<Result<_, _>>().map(Some)
}

/// Returns the lines of a complete trace, followed by the `stored` ones that it lacks because a node printed too much.
pub fn with_exact_times(stored: Option<Vec<Printed>>, events: &[Event]) -> Vec<Printed> {
    let mut lines: Vec<Printed> = events.iter().filter_map(Printed::of_event).collect();
    let mut traced: sorted::Map<String, usize> = sorted::Map::new();
    lines.iter().for_each(|line| *traced.entry(line.node.clone()).or_default() += 1);
    for line in stored.into_iter().flatten() {
        match traced.get_mut(&line.node).filter(|count| **count > 0) {
            Some(count) => *count -= 1,
            None => lines.push(line),
        }
    }
    lines.sort_by_key(|line| line.at);
    lines
}

/// Chooses the lines that come with a failure: the last ones up to the main violation, after those that mention the item
/// that a flow misses or repeats. Empty if the run passed.
pub fn last_lines(plan: &Plan, record: &RunRecord, log: &ProgramLog) -> Vec<String> {
    if record.verdict == Verdict::Pass {
        return Vec::new();
    }
    let violation = main_violation(record).map(|(_, violation)| violation);
    // The time of a violation is rounded to milliseconds.
    let until = violation.and_then(|it| plan::Duration::parse(&it.at).ok()).map(|at| at.nanos() + 500_000);
    let is_crash = record.verdict == Verdict::Error || violation.is_some_and(|it| it.oracle == "program");
    let mut lines = all_lines(log);
    lines.retain(|line| until.is_none_or(|until| line.at <= until));
    match log.failed_node.as_ref().filter(|node| is_crash && log.nodes.contains_key(*node)) {
        Some(node) => lines.retain(|line| line.node == *node),
        // A setup that fails has only the lines of the cluster and of servers.
        None if record.verdict == Verdict::Error => {}
        // The log of a server or of an original broker would displace the lines of the services.
        None => {
            let groups = ["brokers", plan.quorum().nodes().group];
            let of_cluster = groups.map(|group| plan.group(group).unwrap_or_default()).concat();
            lines.retain(|line| plan.server(&line.node).is_none() && !of_cluster.contains(&line.node));
        }
    }
    let count = if is_crash { repeated_ending(&lines).unwrap_or(LAST_LINES_OF_CRASH) } else { LAST_LINES };
    let first = lines.len().saturating_sub(count);
    let (earlier, last) = lines.split_at(first);
    let id = violation.and_then(|it| it.id.as_deref());
    let mentions = earlier.iter().filter(|line| id.is_some_and(|id| has_word(&line.text, id))).take(MAX_MENTIONS);
    // The cause of a flow that has never worked is at the start of the output.
    let has_no_output = record.flows.iter().any(|flow| flow.inputs > 0 && flow.without_output == flow.inputs);
    let first_error = earlier.iter().find(|line| has_no_output && state::printed::is_error_line(&line.text));
    let mut shown = Vec::from_iter(mentions.filter(|line| Some(*line) != first_error).chain(first_error));
    shown.sort_by_key(|line| line.at);
    let mut chosen: Vec<String> =
        shown.into_iter().map(|line| strings::shorten(&line.to_string(), MAX_CHARS, "...")).collect();
    if !chosen.is_empty() {
        chosen.push(format!("{:>8}", "..."));
    }
    chosen.extend(last.iter().map(|line| strings::shorten(&line.to_string(), MAX_CHARS, "...")));
    chosen
}

/// The number of last lines that repeat the ones before a pause, as each process of a crash loop does.
fn repeated_ending(lines: &[Printed]) -> Option<usize> {
    (1..=LAST_LINES_OF_CRASH.min(lines.len() / 2)).find(|count| {
        let (before, last) = lines[lines.len() - 2 * count..].split_at(*count);
        before[count - 1].at + MIN_RESTART_NS <= last[0].at && before.iter().zip(last).all(|(a, b)| a.text == b.text)
    })
}

/// Whether `word` appears in `text` without a letter or digit next to it.
fn has_word(text: &str, word: &str) -> bool {
    let is_whole = |(at, _): (usize, &str)| {
        !text[..at].ends_with(char::is_alphanumeric) && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    };
    !word.is_empty() && text.match_indices(word).any(is_whole)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_not_found_within_a_longer_one() {
        assert!(has_word("paid order-90, order-9.", "order-9") && has_word("é:order-9", "order-9"));
        assert!(!has_word("order-90 reorder-9", "order-9") && !has_word("a, b", ""));
    }

    #[test]
    fn a_line_is_read_back_whatever_it_contains() {
        for text in ["", "  a | b", "12.000s x | y"] {
            let line = Printed { at: 1_234_005_000_000, node: "a-0".into(), text: text.into() };
            assert_eq!(Printed::parse(&line.to_string()), Some(line));
        }
        let hostile = Printed { at: 0, node: "a-0".into(), text: "\r\u{1b}[2J ##[error]".into() };
        assert_eq!(hostile.to_string(), r"  0.000s a-0 | \u000d\u001b[2J \u0023#[error]");
    }
}
