//! Follows a message, also through requests that lack its id, because their bodies are binary or have another id.
//!
//! Such a request belongs to the message if its process had no other unfinished input. Its body then identifies its delivery.

use std::ops::Range;

use steps::labels::Mode;
use steps::{LoggedStep, Role};

use super::outbox::trail_with_relay;
use super::run::Evidence;
use super::trail::{Hop, Trail, covers};
use crate::matching::Comparison;

/// The number of messages without the id that are followed.
const MAX_CAUSED_MESSAGES: usize = 16;
/// The number of requests of one kind whose bodies are looked for. Limits the time for a kind that no program gets.
const SAMPLES: usize = 20;

impl<'a> Evidence<'a> {
    /// Follows an id within `window`, in nanoseconds, and then the messages that it causes.
    pub fn follow(&self, comparison: &Comparison<'_>, id: &[u8], window: Range<u64>) -> Trail<'a> {
        let mut bodies = Vec::new();
        loop {
            let trail = trail_with_relay(&self.log.steps, self.id(id), &bodies, &window);
            let caused = self.bodies_caused_by(&trail, comparison);
            if caused.len() <= bodies.len() || bodies.len() >= MAX_CAUSED_MESSAGES {
                return trail;
            }
            bodies = caused;
        }
    }

    /// The hashes of the bodies that programs passed on while they worked on nothing but an input of the trail.
    fn bodies_caused_by(&self, trail: &Trail<'a>, comparison: &Comparison<'_>) -> Vec<u64> {
        let mut bodies = Vec::new();
        for input in trail.hops().filter(|hop| hop.role() == Role::Input && self.is_only_input(hop)) {
            let later = self.log.steps[input.index + 1..].iter().filter(|later| later.process == input.logged.process);
            let work =
                later.take_while(|later| !matches!(later.step.role, Role::Input | Role::Acknowledge | Role::Reject));
            for write in work.filter(|step| self.passes_on_without_id(step, comparison)) {
                if let [item] = write.step.items.as_slice()
                    && let Some(hash) = item.body_hash
                    && self.steps_with_body(Role::Write, hash).count() == 1
                {
                    bodies.push(hash);
                }
            }
        }
        bodies
    }

    /// Whether a step is a write that has the id of no input, and is of a kind whose bodies reach programs.
    pub fn passes_on_without_id(&self, write: &LoggedStep, comparison: &Comparison<'_>) -> bool {
        let ids = || comparison.groups.keys().chain(&self.other_ids);
        let has_id = |item: &steps::Item| ids().any(|id| self.id(id).is_in(&item.content));
        if write.step.role != Role::Write || write.step.items.iter().any(has_id) {
            return false;
        }
        let similar = self.log.steps.iter().filter(|other| other.step.name == write.step.name).take(SAMPLES);
        let mut bodies = similar.filter_map(|other| other.step.items.first()?.body_hash);
        bodies.any(|hash| self.steps_with_body(Role::Input, hash).next().is_some())
    }

    fn steps_with_body(&self, role: Role, hash: u64) -> impl Iterator<Item = &LoggedStep> {
        let has_body = move |logged: &LoggedStep| logged.step.items.iter().any(|item| item.body_hash == Some(hash));
        self.log.steps.iter().filter(move |logged| logged.step.role == role && has_body(logged))
    }

    /// Whether the step has one input, and its process had finished the one before.
    fn is_only_input(&self, input: &Hop<'_>) -> bool {
        if input.logged.step.items.len() != 1 {
            return false;
        }
        let earlier = &self.log.steps[..input.index];
        let is_similar = |other: &LoggedStep| other.process == input.logged.process && other.step.name == *input.name();
        let Some(index) = earlier.iter().rposition(is_similar) else { return true };
        let previous = &earlier[index];
        let is_finished = |item| earlier[index + 1..].iter().any(|later| covers(later, previous, item));
        previous.step.mode != Mode::AutomaticallyAcknowledged && previous.step.items.iter().all(is_finished)
    }
}
