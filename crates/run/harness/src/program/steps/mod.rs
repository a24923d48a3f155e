//! Records the steps of the user's programs, and fires the faults that wait for one.

mod process;

use std::cell::{Cell, RefCell};

pub use steps::{
    Cover, Item, NewStepReader, Occurrence, Role, Step, StepKind, StepReader, Stream, labels, protocols, without_ids,
};
use steps::{Log, Triggers};

pub(super) use self::process::{Found, ProcessSteps};

/// The steps of all programs of a run.
#[derive(Default)]
pub(crate) struct Steps {
    /// Kept only in a run with flows.
    pub log: RefCell<Log>,
    pub counts: RefCell<steps::Counts>,
    pub triggers: Triggers,
    /// The time at which a program last received an input or wrote a result, in nanoseconds.
    pub last_work: Cell<u64>,
}
