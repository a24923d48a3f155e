//! Collects the changes in the cluster during one chapter. Renders them with times for the story, or as net changes for
//! the digest.

use plan::Plan;
use sorted::{Map, Set};
use trace::{Event, EventKind, Name};

use super::activemq::ActiveMqChanges;
use super::kafka::KafkaChanges;
use super::program::ProgramChanges;
use super::queue::QueueChanges;
use super::reasons::BrokerReasons;
use super::summary;
use super::timeline::{Collapsible, Step, Timeline, collapse, group_by_burst};
use crate::fold::ClusterState;
use crate::fold::queue::PerBroker;
use crate::story::Statement;

/// The level of detail at which changes are rendered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Granularity {
    /// Each change with its time, for the story.
    Timed,
    /// Net changes without anything that depends on the schedule, for the digest.
    Net,
}

/// The topics or queues that [`Plan::unused_topics`] names.
#[derive(Clone, Default)]
pub(crate) struct Unused(Set<Name>);

impl Unused {
    /// Whether lines of this granularity have the topic or queue. Only the story has the unused ones.
    pub fn shows(&self, granularity: Granularity, name: Name) -> bool {
        granularity == Granularity::Timed || !self.0.contains(&name)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum ProcessState {
    #[default]
    Running,
    Paused,
    Stopped,
}

/// The process exits that share one fatal error.
struct FatalExits {
    nodes: Vec<(u64, Name)>,
    /// The message of the first exit.
    message: Box<str>,
}

/// The changes since the current chapter began.
#[derive(Default)]
pub(crate) struct ChapterChanges {
    begun: bool,
    processes: Map<Name, Timeline<ProcessState>>,
    /// Keyed by error name.
    fatal: Map<Name, FatalExits>,
    pub programs: ProgramChanges,
    kafka: KafkaChanges,
    queues: QueueChanges,
    activemq: ActiveMqChanges,
    reasons: BrokerReasons,
}

/// The part that one queue broker has in a chapter.
struct QueueBrokerPart {
    /// Adds an event of the broker to the chapter.
    record_change: fn(&mut ChapterChanges, &Event, &ClusterState),
    /// See [`ChapterChanges::roles`]. `None` if the run has no queues.
    roles: fn(&ChapterChanges, Name, &ClusterState) -> Option<Roles>,
}

/// The roles of a node for a chapter's heading, and those that only the story shows.
type Roles = (String, String);

static QUEUE_BROKERS: PerBroker<QueueBrokerPart> = PerBroker {
    rabbitmq: QueueBrokerPart {
        record_change: |changes, event, state| changes.queues.observe(event, state),
        roles: |changes, target, state| (!state.queueing.queues.is_empty()).then(|| changes.queues.roles(target)),
    },
    activemq: QueueBrokerPart {
        record_change: |changes, event, state| changes.activemq.observe(event, state),
        roles: |_, target, state| Some((ActiveMqChanges::role(target, state), String::new())),
    },
};

impl ChapterChanges {
    pub fn set_plan(&mut self, plan: &Plan) {
        let unused = Unused(plan.unused_topics().into_iter().map(Name::new).collect());
        self.kafka.set_plan(plan, unused.clone());
        self.queues.unused = unused;
    }

    /// Starts the story and fixes the set of tracked processes. Nodes that first start later were added by a fault or
    /// by the runner, and are left out.
    pub fn begin(&mut self) {
        // The problems of a program at its start, and the closes and limits of the warm-up, are part of the story.
        let kept = (std::mem::take(&mut self.programs), std::mem::take(&mut self.reasons));
        self.start_chapter();
        (self.programs, self.reasons) = kept;
        self.begun = true;
    }

    /// Whether [`ChapterChanges::begin`] was called.
    pub fn has_begun(&self) -> bool {
        self.begun
    }

    /// Records an event that `state` already reflects. With `implied_by_heading`, a process change gets no line.
    pub fn observe(&mut self, event: &Event, state: &ClusterState, implied_by_heading: bool) {
        let at = event.at;
        match &event.kind {
            EventKind::NodeStarted { .. } | EventKind::NodeResumed => {
                self.programs.observe(event, implied_by_heading);
                self.on_process_event(event, ProcessState::Running, implied_by_heading);
            }
            EventKind::NodePaused => self.on_process_event(event, ProcessState::Paused, implied_by_heading),
            EventKind::NodeStopped { .. } => {
                if !self.programs.has_exited(event.node) {
                    self.on_process_event(event, ProcessState::Stopped, implied_by_heading);
                }
                self.kafka.observe(event, state);
                self.on_queue_event(event, state);
            }
            EventKind::FatalError { error, message } => {
                let first = || FatalExits { nodes: Vec::new(), message: message.clone() };
                self.fatal.entry(*error).or_insert_with(first).nodes.push((at, event.node));
            }
            trace::program_events!() | EventKind::Did { .. } => self.programs.observe(event, implied_by_heading),
            EventKind::ClientDropped { .. } | EventKind::RequestRefused { .. } => self.reasons.observe(event),
            trace::queue_events!() => self.on_queue_event(event, state),
            _ => self.kafka.observe(event, state),
        }
    }

    fn on_queue_event(&mut self, event: &Event, state: &ClusterState) {
        (QUEUE_BROKERS.of(&state.queueing).record_change)(self, event, state);
        self.reasons.observe(event);
    }

    fn on_process_event(&mut self, event: &Event, value: ProcessState, implied_by_heading: bool) {
        if !self.begun {
            self.processes.entry(event.node).or_default();
        }
        let Some(process) = self.processes.get_mut(&event.node) else { return };
        process.set(event.at, value);
        if implied_by_heading {
            process.start_chapter();
        }
    }

    /// Starts a new chapter from the current values.
    pub fn start_chapter(&mut self) {
        self.processes.values_mut().for_each(Timeline::start_chapter);
        self.fatal.clear();
        self.programs.start_chapter();
        self.kafka.start_chapter();
        self.queues.start_chapter();
        self.activemq.start_chapter();
        self.reasons.start_chapter();
    }

    /// The roles of a fault's target for the heading, and those that only the story shows.
    pub fn roles(&self, target: Name, state: &ClusterState) -> (String, String) {
        (QUEUE_BROKERS.of(&state.queueing).roles)(self, target, state)
            .unwrap_or_else(|| self.kafka.roles(target, state))
    }

    /// The chapter's lines with their times: programs, fatal errors, processes, then the broker's own changes.
    pub fn render(&self, granularity: Granularity, state: &ClusterState) -> Vec<(u64, Statement)> {
        let mut lines = self.programs.render(granularity);
        for (error, FatalExits { nodes, message }) in &self.fatal {
            // The digest omits the message, whose offsets depend on the schedule.
            let reason = if granularity == Granularity::Timed { format!(": {message}") } else { String::new() };
            lines.extend(render_occurrences(nodes, granularity, |nodes| {
                Statement::Change(format!("{} exited with {error}{reason}", join_with_counts(nodes)))
            }));
        }
        if granularity == Granularity::Timed {
            lines.extend(self.render_processes());
        }
        lines.extend(self.kafka.render(granularity, state));
        lines.extend(self.queues.render(granularity));
        lines.extend(self.activemq.render(granularity));
        if granularity == Granularity::Timed {
            lines.extend(self.reasons.render());
        }
        lines
    }

    fn render_processes(&self) -> Vec<(u64, Statement)> {
        let render = |history: &[Step<ProcessState>]| {
            let verb = match (history.first()?.value, history.last()?.value) {
                (before, after) if before == after => "restarted",
                (ProcessState::Paused, ProcessState::Running) => "resumed",
                (_, ProcessState::Running) => "started again",
                (_, ProcessState::Paused) => "paused",
                (_, ProcessState::Stopped) => "stopped",
            };
            Some(verb.to_owned())
        };
        let lines = self.processes.iter().flat_map(|(name, timeline)| {
            timeline
                .render_timed(render)
                .into_iter()
                .map(move |(at, verb)| (verb.clone(), (at, Statement::Change(format!("{name} {verb}")))))
        });
        summary::of_alike(lines)
    }
}

/// Applies `render` to each burst of a timeline, or to the whole timeline for [`Granularity::Net`].
pub(crate) fn render_timeline<T: PartialEq, L: Collapsible>(
    timeline: &Timeline<T>,
    granularity: Granularity,
    render: impl Fn(&[Step<T>]) -> Option<L>,
) -> Vec<(u64, L)> {
    match granularity {
        Granularity::Timed => timeline.render_timed(render),
        Granularity::Net => render(timeline.steps()).map(|line| (0, line)).into_iter().collect(),
    }
}

/// Applies `render` to each burst of timestamped items, or to all of them for [`Granularity::Net`].
pub(crate) fn render_occurrences<T: Copy>(
    items: &[(u64, T)],
    granularity: Granularity,
    render: impl Fn(&[T]) -> Statement,
) -> Vec<(u64, Statement)> {
    let all: Vec<T> = items.iter().map(|(_, item)| *item).collect();
    match granularity {
        Granularity::Net if all.is_empty() => Vec::new(),
        Granularity::Net => vec![(0, render(&all))],
        Granularity::Timed => {
            let parts = group_by_burst(items.to_vec()).into_iter().map(|(at, items)| (at, render(&items))).collect();
            collapse(parts, || Some(render(&all)))
        }
    }
}

/// Joins the sorted names, with a count after each that repeats.
pub(crate) fn join_with_counts(names: &[Name]) -> String {
    let mut counts: Map<Name, usize> = Map::new();
    names.iter().for_each(|name| *counts.entry(*name).or_default() += 1);
    let label = |(name, count): (&Name, &usize)| match count {
        1 => name.to_string(),
        count => format!("{name} ({count} times)"),
    };
    counts.iter().map(label).collect::<Vec<_>>().join(", ")
}
