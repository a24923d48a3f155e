//! Gives a task access to the node between its awaits.

use std::cell::{Cell, RefCell};
use std::rc::Rc;

use host::Host;
use trace::EventId;

use crate::node::Node;

/// One task's access to the node, with the event that the task last reacted to.
pub struct Handle {
    pub host: Host,
    pub cause: Cell<EventId>,
    node: Rc<RefCell<Node>>,
}

impl Handle {
    pub fn new(host: Host, node: Rc<RefCell<Node>>, cause: EventId) -> Handle {
        Handle { host, cause: Cell::new(cause), node }
    }

    /// Gives the node an input, and lets it handle all internal messages that follow.
    pub fn with<T>(&self, input: impl FnOnce(&mut Node) -> T) -> T {
        let node = &mut *self.node.borrow_mut();
        (node.ctx.now, node.ctx.cause) = (self.host.now(), self.cause.get());
        let result = input(node);
        node.handle_internal();
        result
    }

    /// Like [`Handle::with`], for an input that a new event caused.
    pub fn on<T>(&self, cause: EventId, input: impl FnOnce(&mut Node) -> T) -> T {
        self.cause.set(cause);
        self.with(input)
    }

    /// Waits until `condition` holds. The condition is checked after each `Context::notify_changed`.
    pub async fn wait_until(&self, condition: impl Fn(&Node) -> bool) {
        while !self.with(|node| condition(node)) {
            self.changed().await;
        }
    }

    /// Waits for the next `Context::notify_changed`.
    pub async fn changed(&self) {
        let changed = self.node.borrow().ctx.changed.clone();
        changed.notified().await;
        self.cause.set(self.node.borrow().ctx.changed_by);
    }
}
