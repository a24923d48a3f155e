//! Rebuilds a run's story from its trace.

use scenario::Plan;
use state::{ClusterState, Digest, DigestBuilder};
use trace::Event;

/// Builds the story from a full trace. The closing lines are missing, since only the run itself can produce them.
pub fn story(plan: &Plan, events: &[Event]) -> Digest {
    let notes = plan.notes.iter().map(|note| note.text.get("en").cloned().unwrap_or_default()).collect();
    let mut digest = DigestBuilder::new(crate::assemble::system_of(plan).title(plan), notes);
    let mut state = ClusterState::default();
    for event in events {
        state.apply(event);
        digest.observe(event, &state);
    }
    digest.finish(Vec::new(), &state)
}
