//! Delivers shutdown requests (SIGTERM) to running processes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::pending;
use std::rc::Rc;

use tokio::sync::oneshot;
use trace::{EventId, Name};

/// How to ask running processes to end. One that was asked is still known, without its sender.
#[derive(Default)]
pub struct Stops(RefCell<BTreeMap<Name, Option<oneshot::Sender<EventId>>>>);

impl Stops {
    /// Asks a node to end, because of `cause`; one that is about to end goes on with that. False if it cannot be asked.
    pub fn ask(&self, node: Name, cause: EventId) -> bool {
        let mut all = self.0.borrow_mut();
        let Some(running) = all.get_mut(&node) else { return false };
        if let Some(sender) = running.take() {
            // Its process may have ended just now.
            let _ = sender.send(cause);
        }
        true
    }

    /// What a process that has just started waits for.
    pub async fn asked(self: Rc<Self>, node: Name) -> EventId {
        let (sender, receiver) = oneshot::channel();
        self.0.borrow_mut().insert(node, Some(sender));
        match receiver.await {
            Ok(cause) => cause,
            // The next incarnation has taken its place.
            Err(_) => pending().await,
        }
    }
}
