//! Lets faults wait until a condition becomes true.

use std::cell::RefCell;
use std::collections::VecDeque;

use plan::Condition;
use tokio::sync::oneshot;
use trace::{EventId, Impact, Name};

use super::traffic::depends_on_traffic;
use super::view::View;

/// The event that made a condition true.
#[derive(Clone, Copy)]
pub struct Firing {
    pub cause: EventId,
    /// The event's node; `None` if the passing of time made the condition true.
    pub emitter: Option<Name>,
}

type Action = Box<dyn FnOnce(Firing)>;

/// The receiver of a trigger's firing.
enum Waiter {
    Task(oneshot::Sender<Firing>),
    /// Called by [`Triggers::run_due_actions`], because the judge's state is borrowed while conditions are evaluated.
    Action(Action),
}

/// A pending condition. It fires once, on the rising edge.
struct ArmedTrigger {
    condition: Condition,
    depends_on_traffic: bool,
    /// The result of the last evaluation. The condition must be false once before it can fire.
    was_true: bool,
    /// `None` once the trigger has fired.
    waiter: Option<Waiter>,
}

/// The pending conditions.
#[derive(Default)]
pub struct Triggers {
    armed: RefCell<Vec<ArmedTrigger>>,
    due: RefCell<VecDeque<(Action, Firing)>>,
}

impl Triggers {
    /// Arms a trigger on the rising edge of `condition`. The receiver gets the event that made it true.
    pub fn arm(&self, condition: Condition, is_true_now: bool) -> oneshot::Receiver<Firing> {
        let (sender, receiver) = oneshot::channel();
        self.push(condition, is_true_now, Waiter::Task(sender));
        receiver
    }

    /// Like [`Triggers::arm`], for an action that must not wait for a task to be scheduled.
    pub fn arm_action(&self, condition: Condition, is_true_now: bool, action: Action) {
        self.push(condition, is_true_now, Waiter::Action(action));
    }

    fn push(&self, condition: Condition, was_true: bool, waiter: Waiter) {
        let depends_on_traffic = depends_on_traffic(&condition);
        self.armed.borrow_mut().push(ArmedTrigger { condition, depends_on_traffic, was_true, waiter: Some(waiter) });
    }

    pub fn is_empty(&self) -> bool {
        self.armed.borrow().is_empty()
    }

    /// Whether an action waits for its condition.
    pub fn has_actions(&self) -> bool {
        self.armed.borrow().iter().any(|trigger| matches!(trigger.waiter, Some(Waiter::Action(_))))
    }

    /// Drops the actions whose condition has not become true.
    pub fn disarm_actions(&self) {
        self.armed.borrow_mut().retain(|trigger| !matches!(trigger.waiter, Some(Waiter::Action(_))));
    }

    /// Calls the actions whose condition has become true, in that order.
    #[inline]
    pub fn run_due_actions(&self) {
        while let Some((action, firing)) = { self.due.borrow_mut().pop_front() } {
            action(firing);
        }
    }

    /// Evaluates the armed conditions that `impact` affects. `view` is the state after the event of `firing`.
    pub fn evaluate(&self, view: &View<'_>, firing: Firing, impact: Impact) {
        let mut armed = self.armed.borrow_mut();
        for trigger in armed.iter_mut().filter(|it| impact.affects(it.depends_on_traffic)) {
            let holds = trigger.condition.holds(view) == Some(true);
            if holds && !trigger.was_true {
                match trigger.waiter.take().expect("an armed trigger fires once") {
                    // The receiver is gone if the fault's task has ended.
                    Waiter::Task(sender) => _ = sender.send(firing),
                    Waiter::Action(action) => self.due.borrow_mut().push_back((action, firing)),
                }
            }
            trigger.was_true = holds;
        }
        armed.retain(|trigger| match &trigger.waiter {
            Some(Waiter::Task(sender)) => !sender.is_closed(),
            waiter => waiter.is_some(),
        });
    }
}
