//! Folds the lines that programs print and the changes of their processes, in every trace mode.

use state::printed::PrintedError;
use trace::{Event, EventKind, Name, StopReason};

use crate::item::Stamp;

/// The number of characters of a line that are kept.
const MAX_LINE_CHARS: usize = 300;
/// The size from which further lines are not kept, in bytes.
const MAX_LINE_BYTES: usize = 16 << 20;

/// A line that a program printed.
pub struct Line {
    pub node: Name,
    pub stamp: Stamp,
    pub text: String,
}

/// A change of a node's process.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Change {
    Stopped(StopReason),
    Exited { status: Name, was_requested: bool },
    Paused,
    Resumed,
    Restarted,
}

#[derive(Clone, Copy)]
pub struct ProcessChange {
    pub node: Name,
    pub stamp: Stamp,
    pub change: Change,
}

impl ProcessChange {
    pub fn is_end(&self) -> bool {
        matches!(self.change, Change::Stopped(_) | Change::Exited { .. })
    }
}

/// Both lists are in the order of time.
#[derive(Default)]
pub struct Activity {
    pub lines: Vec<Line>,
    pub changes: Vec<ProcessChange>,
    line_bytes: usize,
}

impl Activity {
    /// The errors among some of the lines, each with its line, in the order of time.
    pub fn errors(&self, is_included: impl Fn(&Line) -> bool) -> Vec<(&Line, PrintedError)> {
        let mut by_node: sorted::Map<Name, Vec<&Line>> = sorted::Map::new();
        for line in self.lines.iter().filter(|line| is_included(line)) {
            by_node.entry(line.node).or_default().push(line);
        }
        let mut errors = Vec::new();
        for lines in by_node.values() {
            let of_node = PrintedError::all_in(lines.iter().map(|line| line.text.as_str()));
            errors.extend(of_node.into_iter().map(|error| (lines[error.line], error)));
        }
        errors.sort_by_key(|(line, _)| line.stamp);
        errors
    }

    pub fn observe(&mut self, event: &Event) {
        let node = event.node;
        let stamp = Stamp::of(event);
        let change = match event.kind {
            EventKind::ProgramPrinted { ref line, .. } if self.line_bytes < MAX_LINE_BYTES => {
                let text: String = line.chars().take(MAX_LINE_CHARS).collect();
                self.line_bytes += size_of::<Line>() + text.len();
                self.lines.push(Line { node, stamp, text });
                return;
            }
            EventKind::ProgramExited { status, was_requested } => Change::Exited { status, was_requested },
            EventKind::NodeStopped { reason } if reason != StopReason::Exit => Change::Stopped(reason),
            EventKind::NodePaused => Change::Paused,
            EventKind::NodeResumed => Change::Resumed,
            EventKind::NodeStarted { incarnation: 1.. } => Change::Restarted,
            _ => return,
        };
        self.changes.push(ProcessChange { node, stamp, change });
    }
}
