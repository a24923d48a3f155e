//! Indexes the user's own programs and their stubs: nodes, lines of output and HTTP requests.

use std::collections::{BTreeMap, BTreeSet};

use plan::Plan;
use trace::{Event, EventKind, Journey, Name};

use super::Model;

/// The kind of a node that [`Programs`] lists.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ProgramRole {
    /// An instance of a program.
    Program,
    /// An HTTP stub.
    Stub,
}

impl ProgramRole {
    /// The display name.
    pub fn name(self) -> &'static str {
        match self {
            ProgramRole::Program => "program",
            ProgramRole::Stub => "HTTP stub",
        }
    }
}

/// The programs and stubs of a run. Events are given by index.
#[derive(Default)]
pub struct Programs {
    /// The nodes of programs, then those of stubs.
    pub nodes: Vec<(Name, ProgramRole)>,
    /// The lines of output of all programs, in order.
    pub output: Vec<u32>,
    /// The lines of output of each program and the requests to each stub, in order.
    pub activity: BTreeMap<Name, Vec<u32>>,
    /// The exits of programs that had got no SIGTERM, and the warnings and failures of programs, in order.
    pub problems: Vec<u32>,
    /// The node, problem and subject of each warning in `problems`, which leaves out repeats.
    warned: BTreeSet<(Name, Name, Name)>,
}

impl Programs {
    pub(super) fn new(plan: Option<&Plan>) -> Programs {
        let Some(plan) = plan else { return Programs::default() };
        let programs = plan.programs().filter_map(|program| plan.group(&program.service)).flatten();
        let programs = programs.map(|node| (Name::new(&node), ProgramRole::Program));
        let stubs = plan.stubs.iter().map(|stub| (Name::new(&stub.name), ProgramRole::Stub));
        Programs { nodes: programs.chain(stubs).collect(), ..Programs::default() }
    }

    pub(super) fn push(&mut self, index: usize, event: &Event) {
        let index = index as u32;
        match event.kind {
            EventKind::ProgramPrinted { .. } => {
                self.output.push(index);
                self.activity.entry(event.node).or_default().push(index);
            }
            EventKind::HttpRequested { .. } => self.activity.entry(event.node).or_default().push(index),
            EventKind::ProgramWarned { problem, subject } if self.warned.insert((event.node, problem, subject)) => {
                self.problems.push(index);
            }
            EventKind::ProgramExited { was_requested: false, .. } | EventKind::ProgramFailed { .. } => {
                self.problems.push(index)
            }
            _ => {}
        }
    }

    /// The role of a node, if it is a program or a stub.
    pub fn role(&self, node: Name) -> Option<ProgramRole> {
        self.nodes.iter().find(|(name, _)| *name == node).map(|(_, role)| *role)
    }
}

impl Model {
    /// The programs and stubs, with their output and requests.
    pub fn programs(&self) -> &Programs {
        &self.programs
    }

    /// Whether the run has a program, a server or an original broker, whose output it keeps.
    pub fn has_programs(&self) -> bool {
        self.plan().is_some_and(Plan::has_processes)
    }

    /// The release with which an original broker began the run, such as `Kafka 4.3.2`.
    pub(crate) fn original(&self) -> Option<Name> {
        /// The first process starts within this many events.
        const FIRST_EVENTS: usize = 100_000;
        self.plan().filter(|plan| plan.original.is_selected())?;
        self.events().iter().take(FIRST_EVENTS).find_map(|event| match event.kind {
            EventKind::ReleaseStarted { release } => Some(release),
            _ => None,
        })
    }

    /// The journeys of the messages that violate flows.
    pub(crate) fn journeys(&self) -> impl Iterator<Item = &Journey> {
        let events = self.journeys.iter().map(|index| std::slice::from_ref(&self.events[*index as usize]));
        events.flat_map(figures::journey::journeys).map(|(_, journey)| journey)
    }

    pub(crate) fn has_journeys(&self) -> bool {
        !self.journeys.is_empty()
    }

    /// The lines of output that contain every word of `search`, in their text or their node's name. Ignores case.
    pub fn find_output(&self, search: &str) -> Vec<u32> {
        let search = search.to_lowercase();
        let matches = |index: &u32| {
            let event = &self.events[*index as usize];
            let EventKind::ProgramPrinted { line, .. } = &event.kind else { return false };
            let text = format!("{} {line}", event.node).to_lowercase();
            search.split_whitespace().all(|word| text.contains(word))
        };
        self.programs.output.iter().copied().filter(matches).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::TraceBuilder;

    #[test]
    fn a_search_of_the_output_takes_keywords_as_text_and_needs_every_word() {
        let mut builder = TraceBuilder::new();
        for (node, line) in [("a-0", "Timeout on partition 3"), ("b-0", "timeout"), ("a-0", "done")] {
            builder.emit(node, 0, EventKind::ProgramPrinted { is_stderr: false, line: line.into() });
            builder.emit(node, 0, EventKind::NodePaused);
        }
        let model = builder.model();
        assert_eq!(model.find_output(""), [0, 2, 4]);
        assert_eq!(model.find_output("TIMEOUT"), [0, 2]);
        assert_eq!(model.find_output("timeout a-0"), [0]);
    }
}
