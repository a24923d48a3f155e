//! What changed in the cluster since a chapter began. It is told in two grains with the same words: moment by moment with times for the
//! story, and net for the digest.

use sorted::Map;
use trace::{Event, EventKind, Name};

use super::track::{Step, Track, by_moment, fold};
use crate::ClusterState;
use crate::kafka::KafkaChanges;

/// How finely changes are told.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Grain {
    /// Each change with its time.
    Moments,
    /// Net, and without what is chance.
    Whole,
}

/// What a process does.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Process {
    #[default]
    Running,
    Paused,
    Stopped,
}

/// The exits with one fatal error.
struct FatalExits {
    nodes: Vec<(u64, Name)>,
    /// The message of the first.
    message: Box<str>,
}

/// All that a story follows.
#[derive(Default)]
pub(super) struct Chronicle {
    begun: bool,
    processes: Map<Name, Track<Process>>,
    /// By the error's name.
    fatal: Map<Name, FatalExits>,
    /// The changes that are specific to Kafka.
    pub kafka: KafkaChanges,
}

impl Chronicle {
    /// The run's story begins: a process that starts later is no part of it, but one that a fault or the runner itself asked for.
    pub fn begin(&mut self) {
        self.turn();
        self.begun = true;
    }

    /// Takes in an event; `state` already holds it. `known`: the chapter's heading says what happens to processes now.
    pub fn observe(&mut self, event: &Event, state: &ClusterState, known: bool) {
        let at = event.at;
        match &event.kind {
            EventKind::NodeStarted { .. } | EventKind::NodeResumed => {
                self.process(event, Process::Running, known);
            }
            EventKind::NodePaused => self.process(event, Process::Paused, known),
            EventKind::NodeStopped { .. } => {
                self.process(event, Process::Stopped, known);
                self.kafka.observe(event, state);
            }
            EventKind::FatalError { error, message } => {
                let first = || FatalExits { nodes: Vec::new(), message: message.clone() };
                self.fatal.entry(*error).or_insert_with(first).nodes.push((at, event.node));
            }
            _ => self.kafka.observe(event, state),
        }
    }

    fn process(&mut self, event: &Event, now: Process, known: bool) {
        if !self.begun {
            self.processes.entry(event.node).or_default();
        }
        let Some(process) = self.processes.get_mut(&event.node) else { return };
        process.step(event.at, now);
        if known {
            process.turn();
        }
    }

    /// A new chapter begins.
    pub fn turn(&mut self) {
        self.processes.values_mut().for_each(Track::turn);
        self.fatal.clear();
        self.kafka.turn();
    }

    /// What changed, each with its time; in the order of kinds, the user's topics before the brokers' own.
    pub fn told(&self, grain: Grain, state: &ClusterState) -> Vec<(u64, String)> {
        let mut told = Vec::new();
        for (error, FatalExits { nodes, message }) in &self.fatal {
            // A message has offsets, which depend on the schedule.
            let reason = if grain == Grain::Moments { format!(": {message}") } else { String::new() };
            told.extend(happened(nodes, grain, |nodes| format!("{} exited with {error}{reason}", counted(nodes))));
        }
        if grain == Grain::Moments {
            told.extend(self.processes_told());
        }
        told.extend(self.kafka.told(grain, state));
        told
    }

    fn processes_told(&self) -> Vec<(u64, String)> {
        let words = |way: &[Step<Process>]| {
            let word = match (way.first()?.now, way.last()?.now) {
                (before, after) if before == after => "restarted",
                (Process::Paused, Process::Running) => "resumed",
                (_, Process::Running) => "started again",
                (_, Process::Paused) => "paused",
                (_, Process::Stopped) => "stopped",
            };
            Some(word.to_owned())
        };
        let told = self.processes.iter().flat_map(|(name, track)| {
            track.told(words).into_iter().map(move |(at, word)| (at, format!("{name} {word}")))
        });
        told.collect()
    }
}

/// What `words` says of a track.
pub(crate) fn tell<T: PartialEq>(
    track: &Track<T>,
    grain: Grain,
    words: impl Fn(&[Step<T>]) -> Option<String>,
) -> Vec<(u64, String)> {
    match grain {
        Grain::Moments => track.told(words),
        Grain::Whole => words(track.whole()).map(|words| (0, words)).into_iter().collect(),
    }
}

/// What `words` says of things that happened.
pub(crate) fn happened<T: Copy>(
    things: &[(u64, T)],
    grain: Grain,
    words: impl Fn(&[T]) -> String,
) -> Vec<(u64, String)> {
    let all: Vec<T> = things.iter().map(|(_, thing)| *thing).collect();
    match grain {
        Grain::Whole if all.is_empty() => Vec::new(),
        Grain::Whole => vec![(0, words(&all))],
        Grain::Moments => {
            let parts = by_moment(things.to_vec()).into_iter().map(|(at, things)| (at, words(&things))).collect();
            fold(parts, || Some(words(&all)))
        }
    }
}

/// Names in order, with a count where one comes again.
pub(crate) fn counted(names: &[Name]) -> String {
    let mut counts: Map<Name, usize> = Map::new();
    names.iter().for_each(|name| *counts.entry(*name).or_default() += 1);
    let word = |(name, count): (&Name, &usize)| match count {
        1 => name.to_string(),
        count => format!("{name} ({count} times)"),
    };
    counts.iter().map(word).collect::<Vec<_>>().join(", ")
}
