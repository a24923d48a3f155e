//! Injects a fault that waits for `events(KIND)` or for a program's step as soon as the task that emitted the event yields,
//! so that no other task of the node runs in between.
//!
//! No task waits for such a fault. A plan with one more of them therefore has the same run until it fires.

use std::rc::Rc;

use plan::{Condition, Duration};
use trace::{EventId, Name};

use super::Injector;
use crate::judge::triggers::Firing;

impl Injector {
    pub(super) fn arm_at_event(self: &Rc<Self>, fault_index: usize, condition: &Condition, after: Duration) {
        // The injector owns the judge, and the judge this action.
        let injector = Rc::downgrade(self);
        let action = move |firing| {
            if let Some(injector) = injector.upgrade() {
                injector.on_event_trigger(fault_index, firing, after);
            }
        };
        self.judge.triggers().arm_action(condition.clone(), self.holds(condition), Box::new(action));
    }

    /// Makes the judge process the events of each task before the next one runs, while a fault waits for an event or a step.
    pub(super) fn watch_tasks(self: &Rc<Self>) {
        if self.is_waiting() {
            // The injector owns the world, and the world this callback.
            let injector = Rc::downgrade(self);
            self.run.world.after_each_task(move || injector.upgrade().is_some_and(|it| it.after_task()));
        }
    }

    fn is_waiting(&self) -> bool {
        self.judge.triggers().has_actions() || self.run.state.steps.triggers.is_waiting()
    }

    /// Injects the faults that a task has made due. Returns whether others still wait.
    fn after_task(self: &Rc<Self>) -> bool {
        self.judge.catch_up();
        self.judge.triggers().run_due_actions();
        while let Some(reached) = self.run.state.steps.triggers.pop_reached() {
            let fault_index = reached.fault_index;
            let fault = self.fault(fault_index);
            let stall = fault.step.as_ref().and_then(|step| step.stall);
            let firing = Firing { cause: reached.event, emitter: Some(reached.node) };
            self.peers.borrow_mut().extend(reached.peer.map(|it| (fault.id.clone(), it.to_string())));
            self.step.replace(Some(reached));
            self.on_event_trigger(fault_index, firing, stall.unwrap_or(Duration::ZERO));
            self.step.take();
        }
        self.is_waiting()
    }

    /// Resets the connections between two sets of nodes, and returns whether there was one. A fault at a step resets only the
    /// step's connection.
    pub(super) fn reset_connections(&self, begun: EventId, first: &[Name], second: &[Name]) -> bool {
        let Some(step) = self.step.borrow().clone() else {
            return self.run.world.reset_connections(begun, first, second) > 0;
        };
        step.is_reset.set(step.is_between(first, second));
        step.is_reset.get()
    }

    /// Stalls the connection of the fault's step, up to settle. Returns whether it is between the two sets of nodes.
    pub(super) fn stall_connection(&self, lasts: Option<Duration>, first: &[Name], second: &[Name]) -> bool {
        let rest = self.run.plan.phases.settle_starts().nanos().saturating_sub(self.run.world.now_ns());
        let step = self.step.borrow().clone().filter(|step| step.is_between(first, second));
        step.inspect(|step| step.stall_ns.set(Some(lasts.map_or(rest, |lasts| rest.min(lasts.nanos()))))).is_some()
    }

    fn on_event_trigger(self: &Rc<Self>, fault_index: usize, firing: Firing, after: Duration) {
        self.remember_emitter(fault_index, firing);
        if after == Duration::ZERO {
            return self.inject_during_chaos(fault_index, firing.cause);
        }
        let injector = self.clone();
        self.run.world.spawn(async move {
            injector.run.world.sleep(after.nanos()).await;
            injector.inject_during_chaos(fault_index, firing.cause);
        });
    }

    /// Keeps the node that the selector `emitter` names for this fault.
    pub(super) fn remember_emitter(&self, fault_index: usize, firing: Firing) {
        let plan = &self.run.plan;
        // The world and the nodes of operators emit events too.
        if let Some(node) = firing.emitter.map(|node| node.to_string()).filter(|node| plan.nodes().contains(node)) {
            self.emitters.borrow_mut().insert(plan.faults[fault_index].id.clone(), node);
        }
    }
}
