//! Sends election votes to one other member. A new vote replaces one that has not been sent yet.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use host::{Address, Connection, Host, Notify};
use trace::EventId;

use crate::election::Notification;
use crate::framing;
use crate::zab::Message;

/// Longer than a round trip, shorter than an election should take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Default)]
struct Slot {
    vote: RefCell<Option<(EventId, Notification)>>,
    filled: Notify,
}

/// A handle to the task that sends to one other member's election port.
pub(super) struct VoteSender(Rc<Slot>);

impl VoteSender {
    /// Spawns the sending task, which connects on demand.
    pub(super) fn new(host: &Host, to: Address) -> VoteSender {
        let slot = Rc::new(Slot::default());
        host.spawn("courier", send_votes(host.clone(), to, Rc::clone(&slot)));
        VoteSender(slot)
    }

    /// Sends a vote without retrying. A loss is harmless: a looking member resends its own vote and gets another reply.
    pub(super) fn send(&self, cause: EventId, vote: Notification) {
        *self.0.vote.borrow_mut() = Some((cause, vote));
        self.0.filled.notify_one();
    }
}

async fn send_votes(host: Host, to: Address, slot: Rc<Slot>) {
    let mut connection: Option<Connection> = None;
    loop {
        match &mut connection {
            None => slot.filled.notified().await,
            Some(open) => {
                let closed = tokio::select! {
                    biased;
                    // The peer never sends on this connection, so any result means that it is closed.
                    _ = open.receiver.next() => true,
                    () = slot.filled.notified() => false,
                };
                if closed {
                    connection = None;
                    continue;
                }
            }
        }
        let Some((cause, _)) = *slot.vote.borrow() else { continue };
        if connection.is_none() {
            let connecting = host.connect(to, framing::quorum(), cause);
            connection = host.timeout(CONNECT_TIMEOUT, connecting).await.ok().and_then(Result::ok);
        }
        let vote = slot.vote.borrow_mut().take();
        if let (Some(open), Some((cause, vote))) = (&connection, vote)
            && open.sender.send(cause, Message::Notification(vote).encode()).await.is_err()
        {
            connection = None;
        }
    }
}
