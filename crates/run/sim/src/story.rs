//! Rebuilds a run's story from its trace.

use harness::conclude::{new_digest, title};
use harness::judge::initial_state;
use plan::Plan;
use state::story::Story;
use trace::Event;

/// Builds the story from a full trace. The closing lines are missing, since only the run itself can produce them.
pub fn story(plan: &Plan, events: &[Event]) -> Story {
    let mut digest = new_digest(plan);
    let mut state = initial_state(plan);
    for event in events {
        state.apply(event);
        digest.observe(event, &state);
    }
    let mut story = digest.finish_story(&state);
    story.title = title(plan, crate::assemble::components(plan).subject().reporter, None, None);
    story
}
