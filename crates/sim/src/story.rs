//! Rebuilds a run's story from its trace.

use scenario::Plan;
use state::{ClusterState, Digest, DigestBuilder, Router};
use trace::Event;

/// The cluster's state before the first event of a run of `plan`.
pub fn initial_state(plan: &Plan) -> ClusterState {
    let mut state = ClusterState::default();
    state.queueing.router = Router::of(plan).into();
    state
}

/// Builds the story from a full trace. The closing lines are missing, since only the run itself can produce them.
pub fn story(plan: &Plan, events: &[Event]) -> Digest {
    let notes = plan.notes.iter().map(|note| note.text.get("en").cloned().unwrap_or_default()).collect();
    let mut digest = DigestBuilder::new(crate::assemble::system_of(plan).title(plan), notes).with_core(&plan.core);
    let mut state = initial_state(plan);
    for event in events {
        state.apply(event);
        digest.observe(event, &state);
    }
    digest.finish(Vec::new(), &state)
}
