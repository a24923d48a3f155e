//! Follows a message through requests that lack its id, because their bodies are binary or have another id.
//!
//! Such a request belongs to the message if its process had no other unfinished input. Its body then identifies its delivery.

use steps::labels::Mode;
use steps::{LoggedStep, Role};

use super::Evidence;
use super::trail::{Hop, Trail, covers};
use crate::compare::Comparison;

impl<'a> Evidence<'a> {
    /// The hashes of the bodies that programs passed on while they worked on nothing but an input of the trail.
    pub(super) fn bodies_caused_by(&self, trail: &Trail<'a>, comparison: &Comparison<'_>) -> Vec<u64> {
        let inputs = trail.hops().filter(|hop| hop.role() == Role::Input && self.is_only_input(hop));
        let writes = inputs.flat_map(|input| {
            let is_end = |it: &LoggedStep| matches!(it.step.role, Role::Input | Role::Acknowledge | Role::Reject);
            let own = self.log.steps[input.index + 1..].iter().filter(|it| it.process == input.logged.process);
            own.take_while(move |it| !is_end(it)).filter(|it| self.passes_on_without_id(it, comparison))
        });
        let is_unique = |hash: &u64| self.steps_with_body(Role::Write, *hash).count() == 1;
        writes
            .filter(|it| it.step.items.len() == 1)
            .filter_map(|it| it.step.items[0].body_hash)
            .filter(is_unique)
            .collect()
    }

    /// Whether a step has the id of no input, and is of a kind whose bodies reach programs.
    pub(super) fn passes_on_without_id(&self, write: &LoggedStep, comparison: &Comparison<'_>) -> bool {
        /// Limits the time for a kind of request that no program gets.
        const SAMPLES: usize = 20;
        let has_id = |item: &steps::Item| comparison.groups.keys().any(|id| self.id(id).is_in(&item.content));
        let similar = self.log.steps.iter().filter(|it| it.step.name == write.step.name).take(SAMPLES);
        let mut bodies = similar.filter_map(|it| it.step.items.first()?.body_hash);
        write.step.role == Role::Write
            && !write.step.items.iter().any(has_id)
            && bodies.any(|hash| self.steps_with_body(Role::Input, hash).next().is_some())
    }

    fn steps_with_body(&self, role: Role, hash: u64) -> impl Iterator<Item = &LoggedStep> {
        self.log
            .steps
            .iter()
            .filter(move |it| it.step.role == role && it.step.items.iter().any(|it| it.body_hash == Some(hash)))
    }

    /// Whether the step has one input, and its process had finished the one before.
    fn is_only_input(&self, input: &Hop<'_>) -> bool {
        let earlier = &self.log.steps[..input.index];
        let previous =
            earlier.iter().rposition(|it| it.process == input.logged.process && it.step.name == input.name());
        let is_finished = |index: usize| {
            let (previous, later) = (&earlier[index], &earlier[index + 1..]);
            previous.step.mode != Mode::AutomaticallyAcknowledged
                && previous.step.items.iter().all(|item| later.iter().any(|it| covers(it, previous, item)))
        };
        input.logged.step.items.len() == 1 && previous.is_none_or(is_finished)
    }
}
