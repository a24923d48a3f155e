//! Delivers shutdown requests (SIGTERM) to running processes.

use std::cell::RefCell;
use std::future::pending;
use std::rc::Rc;

use sorted::Map;
use tokio::sync::oneshot;
use trace::{EventId, Name};

/// The shutdown channel of each process. The sender is `None` once a shutdown has been requested.
#[derive(Default)]
pub struct ShutdownRequests(RefCell<Map<Name, Option<oneshot::Sender<EventId>>>>);

impl ShutdownRequests {
    /// Requests a node's shutdown; a repeated request has no effect. Returns false if the node never registered for
    /// requests.
    pub fn request(&self, node: Name, cause: EventId) -> bool {
        let mut all = self.0.borrow_mut();
        let Some(running) = all.get_mut(&node) else { return false };
        if let Some(sender) = running.take() {
            // The process may have just exited.
            let _ = sender.send(cause);
        }
        true
    }

    /// Whether the node's registered process has got a request.
    #[cfg(madsim)]
    pub fn is_requested(&self, node: Name) -> bool {
        self.0.borrow().get(&node).is_some_and(Option::is_none)
    }

    /// Removes the registration of the node's previous process.
    pub fn unregister(&self, node: Name) {
        self.0.borrow_mut().remove(&node);
    }

    /// Registers a newly started process and waits for its shutdown request. Returns the request's cause.
    pub async fn wait_for_request(self: Rc<Self>, node: Name) -> EventId {
        let (sender, receiver) = oneshot::channel();
        self.0.borrow_mut().insert(node, Some(sender));
        match receiver.await {
            Ok(cause) => cause,
            // The next incarnation has replaced this sender.
            Err(_) => pending().await,
        }
    }
}
