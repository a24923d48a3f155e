//! Counts the steps for which faults wait, and passes those faults to the injector.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;

use plan::AtStep;
use trace::{EventId, Name};

use crate::{Role, Step};

/// A fault that waits for a step.
struct Armed {
    fault_index: usize,
    /// `nth` counts down.
    step: AtStep,
    /// The time from which steps count, in nanoseconds.
    since: u64,
}

/// A step at which a program waits for a fault to begin.
pub struct Reached {
    /// The fault's index in the plan.
    pub fault_index: usize,
    /// The `StepReached`.
    pub event: EventId,
    /// The node that has reached the step.
    pub node: Name,
    /// The node at the other end of the step's connection.
    pub peer: Option<Name>,
    /// Set by a fault that resets the step's connection.
    pub is_reset: Cell<bool>,
    /// The time for which a fault stalls the step's connection, in nanoseconds.
    pub stall_ns: Cell<Option<u64>>,
}

impl Reached {
    /// Whether the step's connection has one end in each set of nodes.
    pub fn is_between(&self, first: &[Name], second: &[Name]) -> bool {
        let links =
            |from: &[Name], to: &[Name]| from.contains(&self.node) && self.peer.is_some_and(|it| to.contains(&it));
        links(first, second) || links(second, first)
    }
}

/// Whether a fault's `step` means this step.
fn is_meant(step: &Step, awaited: &str) -> bool {
    match awaited {
        AtStep::ANY_REQUEST => !step.role.is_response() && !matches!(step.role, Role::Input | Role::Fact | Role::Sync),
        AtStep::ANY_CONTROL_REQUEST => step.role == Role::Control,
        name => super::labels::is_named(step.name.as_str(), name),
    }
}

/// The faults that wait for a step.
#[derive(Default)]
pub struct Triggers {
    armed: RefCell<Vec<Armed>>,
    reached: RefCell<VecDeque<Rc<Reached>>>,
    /// The number of faults that are due, and that their program has yet to pass to the injector.
    due: Cell<usize>,
}

impl Triggers {
    /// Makes a fault wait for its step from the time `since` on, in nanoseconds.
    pub fn arm(&self, fault_index: usize, step: &AtStep, since: u64) {
        self.armed.borrow_mut().push(Armed { fault_index, step: step.clone(), since });
    }

    /// Cancels all faults that still wait.
    pub fn disarm(&self) {
        self.armed.take();
    }

    /// Whether a fault may still fire.
    pub fn is_waiting(&self) -> bool {
        !self.armed.borrow().is_empty() || self.due.get() > 0
    }

    /// Counts one side of these steps of a service. Returns the faults that are due, each with its index and its step.
    pub fn count(&self, service: &str, steps: &[Step], is_before: bool, now: u64) -> Vec<(usize, AtStep)> {
        let is_due = |Armed { step: awaited, since, .. }: &mut Armed| {
            if awaited.service == service && awaited.is_before == is_before && now >= *since {
                let count = steps.iter().filter(|step| is_meant(step, &awaited.name)).count();
                awaited.nth = awaited.nth.saturating_sub(count as u32);
            }
            awaited.nth == 0
        };
        let due: Vec<_> = self.armed.borrow_mut().extract_if(.., is_due).map(|it| (it.fault_index, it.step)).collect();
        self.due.set(self.due.get() + due.len());
        due
    }

    /// Queues a due fault. The injector takes it when the program's task yields.
    pub fn push_reached(&self, reached: Rc<Reached>) {
        self.reached.borrow_mut().push_back(reached);
    }

    /// Removes the first fault whose step was reached.
    pub fn pop_reached(&self) -> Option<Rc<Reached>> {
        self.reached.borrow_mut().pop_front().inspect(|_| self.due.set(self.due.get() - 1))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::StepName;

    #[test]
    fn a_fault_is_due_once_at_the_nth_step_of_its_service_and_side_after_its_time() {
        let triggers = Triggers::default();
        triggers.arm(7, &AtStep::new("billing".into(), "basic.ack".into(), true, 3), 10);
        let due = |service, names: &[&str], is_before, now| {
            let steps: Vec<Step> = names.iter().map(|name| Step::new(StepName::new(name), Role::Acknowledge)).collect();
            triggers.count(service, &steps, is_before, now).into_iter().map(|(index, _)| index).collect::<Vec<_>>()
        };
        let acks = ["basic.ack"; 3];
        assert!(due("billing", &acks, true, 9).is_empty());
        assert!(due("billing", &acks, false, 10).is_empty());
        assert!(due("mailer", &acks, true, 10).is_empty());
        assert!(due("billing", &["basic.ack", "basic.nack", "basic.ack"], true, 10).is_empty());
        assert_eq!(due("billing", &acks, true, 11), [7]);
        assert!(due("billing", &acks, true, 12).is_empty());
    }
}
