//! Rebuilds a run's story from its trace.

use harness::judge::{initial_state, new_digest};
use scenario::Plan;
use state::Digest;
use trace::Event;

/// Builds the story from a full trace. The closing lines are missing, since only the run itself can produce them.
pub fn story(plan: &Plan, events: &[Event]) -> Digest {
    let mut digest = new_digest(plan, &crate::assemble::components(plan));
    let mut state = initial_state(plan);
    for event in events {
        state.apply(event);
        digest.observe(event, &state);
    }
    digest.finish(Vec::new(), &state)
}
