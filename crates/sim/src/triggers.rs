//! Lets faults wait until a condition becomes true.

use std::cell::RefCell;
use std::rc::Rc;

use scenario::Condition;
use tokio::sync::oneshot;
use trace::EventId;

use crate::relevance::{Change, depends_on_traffic};
use crate::view::View;

/// A pending condition. It fires once, on the rising edge.
struct ArmedTrigger {
    condition: Condition,
    depends_on_traffic: bool,
    /// The result of the last evaluation. The condition must be false once before it can fire.
    was_true: bool,
    fired: Option<oneshot::Sender<EventId>>,
}

/// The pending conditions. Clones share them.
#[derive(Clone, Default)]
pub struct Triggers(Rc<RefCell<Vec<ArmedTrigger>>>);

impl Triggers {
    /// Arms a trigger on the rising edge of `condition`. The receiver gets the event that made it true.
    pub fn arm(&self, condition: Condition, is_true_now: bool) -> oneshot::Receiver<EventId> {
        let (fired, receiver) = oneshot::channel();
        let depends_on_traffic = depends_on_traffic(&condition);
        self.0.borrow_mut().push(ArmedTrigger {
            condition,
            depends_on_traffic,
            was_true: is_true_now,
            fired: Some(fired),
        });
        receiver
    }

    pub fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }

    /// Evaluates the armed conditions that `change` affects. `view` is the state after `cause`.
    pub fn evaluate(&self, view: &View<'_>, cause: EventId, change: Change) {
        let mut armed = self.0.borrow_mut();
        for trigger in armed.iter_mut().filter(|it| change.affects(it.depends_on_traffic)) {
            let holds = trigger.condition.holds(view) == Some(true);
            if holds && !trigger.was_true {
                // The receiver is gone if the fault's task has ended.
                let _ = trigger.fired.take().expect("an armed trigger fires once").send(cause);
            }
            trigger.was_true = holds;
        }
        armed.retain(|trigger| trigger.fired.as_ref().is_some_and(|fired| !fired.is_closed()));
    }
}
