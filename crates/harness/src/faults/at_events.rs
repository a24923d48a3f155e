//! Injects a fault that waits for `events(KIND)` as soon as the task that emitted the event yields, so that no other
//! task of the node runs in between.
//!
//! No task waits for such a fault. A plan with one more of them therefore has the same run until it fires.

use std::rc::Rc;

use plan::{Condition, Duration};

use super::Injector;
use crate::triggers::Firing;

impl Injector {
    pub(super) fn arm_at_event(&self, fault_index: usize, condition: &Condition, after: Duration) {
        let holds = self.0.judge.view(|view| condition.holds(view)) == Some(true);
        // The injector owns the judge, and the judge this action.
        let injector = Rc::downgrade(&self.0);
        let action = move |firing| {
            if let Some(injector) = injector.upgrade() {
                Injector(injector).on_event_trigger(fault_index, firing, after);
            }
        };
        self.0.judge.triggers().arm_action(condition.clone(), holds, Box::new(action));
    }

    /// Makes the judge process the events of each task before the next one runs, while a fault waits for an event.
    pub(super) fn watch_tasks(&self) {
        let judge = self.0.judge.clone();
        if judge.triggers().has_actions() {
            self.0.run.world.after_each_task(move || {
                judge.catch_up();
                judge.triggers().run_due_actions();
                judge.triggers().has_actions()
            });
        }
    }

    fn on_event_trigger(&self, fault_index: usize, firing: Firing, after: Duration) {
        self.remember_emitter(fault_index, firing);
        let injector = self.clone();
        let inject = move || {
            if !injector.chaos_is_over() {
                injector.inject(fault_index, firing.cause);
            }
        };
        if after == Duration::ZERO {
            return inject();
        }
        let world = self.0.run.world.clone();
        self.0.run.world.spawn(async move {
            world.sleep(after.nanos()).await;
            inject();
        });
    }

    /// Keeps the node that the selector `emitter` names for this fault.
    pub(super) fn remember_emitter(&self, fault_index: usize, firing: Firing) {
        let plan = &self.0.run.plan;
        // The world and the nodes of operators emit events too.
        if let Some(node) = firing.emitter.map(|node| node.to_string()).filter(|node| plan.nodes().contains(node)) {
            self.0.emitters.borrow_mut().insert(plan.faults[fault_index].id.clone(), node);
        }
    }
}
