//! Collects the exits, restarts, warnings and failures of programs for the story and the digest. Their output is left out.

mod outages;

use sorted::{Map, Set};
use trace::{Event, EventKind, Name};

use self::outages::Outages;
use crate::describe::program::{describe_exit, describe_program_warning};
use crate::digest::changes::Granularity;
use crate::digest::timeline::collapse;
use crate::story::Statement;
use crate::text::one_line;

/// The number of subjects that a chapter names for one kind of warning.
const MAX_SUBJECTS: usize = 3;

/// One exit of a program. Times are in nanoseconds.
struct Exit {
    at: u64,
    /// The time of the next start, if that is in the same chapter.
    restarted_at: Option<u64>,
}

/// The changes of programs since the current chapter began.
#[derive(Default)]
pub(crate) struct ProgramChanges {
    /// Keyed by node, status, and whether the program had got SIGTERM.
    exits: Map<(Name, Name, bool), Vec<Exit>>,
    /// The starts after an exit in an earlier chapter.
    starts: Vec<(u64, Name)>,
    /// The time, node and subject of the warnings, by problem.
    warnings: Map<Name, Vec<(u64, Name, Name)>>,
    /// The time and problem of each failure. The verdict has its message.
    failures: Vec<(u64, Name)>,
    /// The nodes whose program has exited and not started again.
    exited: Set<Name>,
    /// The problems and subjects of the whole run. Each gets one line, whichever node is first.
    warned: Set<(Name, Name)>,
    outages: Outages,
}

impl ProgramChanges {
    /// Records an event. With `implied_by_heading`, a start gets no line.
    pub fn observe(&mut self, event: &Event, implied_by_heading: bool) {
        let (at, node) = (event.at, event.node);
        match event.kind {
            EventKind::ProgramExited { status, was_requested } => {
                self.exited.insert(node);
                self.exits.entry((node, status, was_requested)).or_default().push(Exit { at, restarted_at: None });
            }
            EventKind::NodeStarted { .. } if self.exited.remove(&node) => {
                let exits = self.exits.iter_mut().filter(|((name, ..), _)| *name == node).flat_map(|(_, exits)| exits);
                match exits.max_by_key(|exit| exit.at) {
                    Some(exit) => exit.restarted_at = Some(at),
                    None if implied_by_heading => {}
                    None => self.starts.push((at, node)),
                }
            }
            EventKind::ProgramWarned { problem, subject } if self.warned.insert((problem, subject)) => {
                self.warnings.entry(problem).or_default().push((at, node, subject));
            }
            EventKind::ProgramFailed { problem, .. } => self.failures.push((at, problem)),
            _ => self.outages.observe(event),
        }
    }

    /// Whether the node's program has exited. The line of the exit then stands for the node's stop.
    pub fn has_exited(&self, node: Name) -> bool {
        self.exited.contains(&node)
    }

    /// Removes the last failure, and returns its problem.
    pub fn take_failure(&mut self) -> Option<Name> {
        self.failures.pop().map(|(_, problem)| problem)
    }

    /// Whether the chapter has no lines.
    pub fn is_empty(&self) -> bool {
        self.exits.is_empty() && self.starts.is_empty() && self.warnings.is_empty() && self.failures.is_empty()
    }

    pub fn start_chapter(&mut self) {
        let (exited, warned) = (std::mem::take(&mut self.exited), std::mem::take(&mut self.warned));
        let mut outages = std::mem::take(&mut self.outages);
        outages.start_chapter();
        *self = ProgramChanges { exited, warned, outages, ..ProgramChanges::default() };
    }

    /// The chapter's lines with their times.
    pub fn render(&self, granularity: Granularity) -> Vec<(u64, Statement)> {
        let mut lines = Vec::new();
        for (problem, warnings) in &self.warnings {
            for (at, node, subject) in warnings.iter().take(MAX_SUBJECTS) {
                // The subjects are the program's own text.
                let predicate = one_line(&describe_program_warning(problem.as_str(), subject.as_str())).into_owned();
                let warning =
                    Statement::ProgramWarning { node: node.to_string(), problem: problem.to_string(), predicate };
                lines.push((*at, warning));
            }
            if let Some((at, ..)) = warnings.get(MAX_SUBJECTS) {
                lines.push((*at, Statement::Change(format!("... and more warnings of the kind {problem}"))));
            }
        }
        for ((node, status, was_requested), exits) in &self.exits {
            let ended = format!("ended {}", describe_exit(status.as_str(), *was_requested));
            let line = |exit: &Exit| match exit.restarted_at {
                Some(at) => {
                    (exit.at, sentence(*node, &format!("{ended}, and started again at {:.3}s", at as f64 / 1e9)))
                }
                None => (exit.at, sentence(*node, &ended)),
            };
            let summary = sentence(*node, &ended);
            match granularity {
                Granularity::Timed => lines.extend(collapse(exits.iter().map(line).collect(), || Some(summary))),
                Granularity::Net => lines.push((0, summary)),
            }
        }
        if granularity == Granularity::Timed {
            lines.extend(self.starts.iter().map(|(at, node)| (*at, sentence(*node, "started again"))));
            lines.extend(self.outages.render().map(|(at, text)| (at, Statement::Change(one_line(&text).into_owned()))));
        }
        for (at, problem) in &self.failures {
            lines.push((*at, Statement::ProgramFailure { problem: problem.to_string() }));
        }
        lines
    }
}

fn sentence(node: Name, predicate: &str) -> Statement {
    Statement::Sentence { subject: node.to_string(), predicate: one_line(predicate).into_owned() }
}
