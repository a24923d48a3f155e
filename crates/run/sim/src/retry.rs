//! The one loop that repeats a run, and the reasons for which it does so.

use std::ops::ControlFlow;

use harness::conclude::Extension;
use plan::Plan;
use program_harness::FoundLoop;
use serde::{Deserialize, Serialize};

/// The reason why an attempt does not give the result. The reasons so far decide how the next attempt runs.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Retry {
    /// The judge processed events in batches and found a violation, which must be recorded at its own instant, or needs
    /// the history of a record that it has forgotten.
    FindingInBatch,
    /// The flows may only have lacked time.
    LongerSettle(Extension),
    /// A run with built-in clients has ended early or skipped idle time, and did not pass.
    FullLength,
    /// A program declared this provisional queue differently, so the scenario's declaration is left out.
    ProvisionalQueue(String),
    /// A thread of a program has spun in this loop, in which it now yields.
    Spin(FoundLoop),
    /// The attempt used checkpoints, and has failed or is in the sample that is confirmed from the start.
    ConfirmCheckpoints,
    /// A trial that may end early has failed. A service may have been waiting before a retry, so it gets all of settle.
    FullSettle,
    /// Checkpoints have turned out to be unreliable, after other results had come to rest on them.
    CheckpointsRejected,
}

impl Retry {
    /// Whether the simulation itself finds this reason. The caller of an attempt handles any other.
    pub fn is_of_simulation(&self) -> bool {
        matches!(
            self,
            Retry::FindingInBatch
                | Retry::FullLength
                | Retry::LongerSettle(_)
                | Retry::ProvisionalQueue(_)
                | Retry::Spin(_)
        )
    }
}

/// The reasons that the simulation must follow in the next attempt. After a reason of its caller it forgets what earlier attempts have
/// found, except for the loops, which take long to find.
pub fn in_force(retries: &[Retry]) -> Vec<Retry> {
    let start = retries.iter().rposition(|retry| !retry.is_of_simulation()).unwrap_or(0);
    let (earlier, later) = retries.split_at(start);
    let loops = earlier.iter().filter(|retry| matches!(retry, Retry::Spin(_)));
    loops.chain(later.iter().filter(|retry| retry.is_of_simulation())).cloned().collect()
}

/// Adds the loops among the reasons to a plan, which then repeats the run without finding them again.
pub fn add_loops(plan: &mut Plan, retries: &[Retry]) {
    for retry in retries {
        if let Retry::Spin(found) = retry {
            found.add_to(plan);
        }
    }
}

/// The result of one attempt.
pub type Attempt<T> = ControlFlow<T, Retry>;

/// Calls `attempt` with the reasons so far, until it has a result. Returns that with the reason for each attempt after the first.
///
/// # Errors
/// The first error of `attempt`.
pub fn repeat<T, E>(mut attempt: impl FnMut(&[Retry]) -> Result<Attempt<T>, E>) -> Result<(T, Vec<Retry>), E> {
    let mut retries = Vec::new();
    loop {
        match attempt(&retries)? {
            Attempt::Break(result) => return Ok((result, retries)),
            Attempt::Continue(reason) => retries.push(reason),
        }
    }
}
