//! Rebuilds a run's story from its trace.

use harness::conclude::{new_digest, title};
use harness::judge::initial_state;
use scenario::Plan;
use state::Digest;
use trace::Event;

/// Builds the story from a full trace. The closing lines are missing, since only the run itself can produce them.
pub fn story(plan: &Plan, events: &[Event]) -> Digest {
    let mut digest = new_digest(plan);
    let mut state = initial_state(plan);
    for event in events {
        state.apply(event);
        digest.observe(event, &state);
    }
    let title = title(plan, crate::assemble::components(plan).subject().reporter, None, None);
    Digest { title, ..digest.finish(Vec::new(), &state) }
}
