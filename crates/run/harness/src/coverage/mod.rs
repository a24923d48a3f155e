//! Collects the abstract states and transitions that a run reaches, to guide a search.
//!
//! As in Mallory (Meng et al., CCS 2023), a state has no node ids, offsets or times, so that two runs with the same
//! behaviour have the same states. Events of single frames, batches and records are not read.

mod nodes;
mod reached;
mod step;

use serde::{Deserialize, Serialize};
use sorted::Map;
use trace::{Event, EventKind, FaultTarget, Name, Phase};

pub use self::nodes::{Members, Process, Processes};
use self::reached::hash_text;
pub use self::reached::{Reached, Subject, bucket, hash};

/// The abstract states and transitions of one run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Coverage {
    /// Each state or transition once, in the order in which they were first reached.
    pub states: Vec<ReachedState>,
}

/// An abstract state or transition that a run has reached.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ReachedState {
    /// The part of the system, such as `partition` or `quorum`; or `errors`, or `faults` for an event under a fault.
    pub area: String,
    /// A hash of the area and the state that is equal on all machines. It has 53 bits, so that JSON keeps it exactly.
    pub id: u64,
    /// The time from the start of chaos at which the state was first reached; 0 during warm-up.
    pub at_ms: u64,
}

/// The part of a component's state that its abstract states depend on.
pub trait AbstractStates {
    /// Applies a rare event, and records the states that it changes. `is_process_event` is true if it changed `processes`.
    fn observe(&mut self, event: &Event, is_process_event: bool, processes: &Processes, reached: &mut Reached);
}

/// Folds a run's events into its [`Coverage`]. The fold reads no other state, so the judge's mode has no effect on it.
pub struct Collector {
    reached: Reached,
    /// The last step of each subject.
    last_steps: Map<Subject, u64>,
    processes: Processes,
    /// The id, the kind and the target of each active fault.
    faults: Vec<(Name, Name, FaultTarget)>,
    components: Vec<Box<dyn AbstractStates>>,
    /// Whether the final read has begun, which is the harness's work.
    has_ended: bool,
}

impl Collector {
    /// Creates a collector for a run whose components have these states.
    pub fn new(components: Vec<Box<dyn AbstractStates>>) -> Collector {
        Collector {
            reached: Reached::default(),
            last_steps: Map::new(),
            processes: Processes::default(),
            faults: Vec::new(),
            components,
            has_ended: false,
        }
    }

    /// Applies the next event of the run.
    #[inline]
    pub fn observe(&mut self, event: &Event) {
        if step::is_rare(&event.kind) && !self.has_ended {
            self.observe_rare(event);
        }
    }

    /// Returns the states that were reached.
    pub fn finish(self) -> Coverage {
        self.reached.finish()
    }

    fn observe_rare(&mut self, event: &Event) {
        self.reached.advance_to(event.at);
        match &event.kind {
            EventKind::PhaseBegan { phase: Phase::Chaos } => self.reached.begin_chaos(),
            EventKind::PhaseBegan { phase } => self.has_ended = *phase == Phase::Verify,
            EventKind::FaultBegan { fault, kind, target } => self.faults.push((*fault, *kind, *target)),
            EventKind::FaultEnded { fault } => self.faults.retain(|(id, ..)| id != fault),
            _ => {
                self.observe_step(event);
                let is_process_event = self.processes.observe(event);
                for states in &mut self.components {
                    states.observe(event, is_process_event, &self.processes, &mut self.reached);
                }
            }
        }
    }

    /// Records the event after its subject's previous one, its error, and its kind under each fault on its node.
    fn observe_step(&mut self, event: &Event) {
        let (subject, kind) = (step::subject_of(event), hash_text(event.kind.name()));
        let error = step::error_of(&event.kind);
        let step = hash(&[kind, error.unwrap_or_else(|| step::detail_of(&event.kind))]);
        let previous = self.last_steps.insert(subject, step).unwrap_or_default();
        self.reached.add(subject.area(), &[hash_text("sequence"), previous, step]);
        if error.is_some() {
            self.reached.add("errors", &[step]);
        }
        for (_, fault, _) in self.faults.iter().filter(|(.., target)| target.contains(event.node)) {
            self.reached.add("faults", &[kind, fault.digest()]);
        }
    }
}
