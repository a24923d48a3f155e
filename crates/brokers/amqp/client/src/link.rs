//! The part of a link's handle that senders and receivers share.

use std::cell::RefCell;
use std::rc::Rc;

use amqp::v10::{Attach, LinkId, Output, Role};
use trace::EventId;

use crate::state::{Inbox, Shared};
use crate::{Connection, Error, ErrorKind};

/// Dropping the handle detaches the link without closing it.
pub struct Link {
    connection: Connection,
    pub id: LinkId,
    inbox: Rc<RefCell<Inbox>>,
    /// The cause of the detach after a drop.
    requested: EventId,
}

impl Link {
    pub async fn attach(connection: &Connection, attach: Attach, cause: EventId) -> Result<Link, Error> {
        let shared = &connection.shared;
        let (id, inbox) = shared.state.borrow_mut().attach(attach, cause)?;
        let link = Link { connection: connection.clone(), id, inbox, requested: cause };
        shared.flush(cause);
        // A refusal is an attach without the broker's terminus, and its reason follows in a detach.
        let is_granted = |it: &Attach| if it.role == Role::Sender { it.source.is_some() } else { it.target.is_some() };
        link.wait_for(|inbox| {
            inbox.attached.as_ref().filter(|(it, _)| is_granted(it) && inbox.error.is_none()).map(drop)
        })
        .await?;
        Ok(link)
    }

    pub fn shared(&self) -> &Shared {
        &self.connection.shared
    }

    /// The broker's attach, and the event of its arrival.
    pub fn attached(&self) -> (Attach, EventId) {
        self.inbox.borrow().attached.clone().expect("a handle exists only after the broker's attach")
    }

    pub fn is_attached(&self) -> bool {
        self.inbox.borrow().error.is_none()
    }

    pub fn credit(&self) -> u32 {
        self.shared().state.borrow().core.credit(self.id)
    }

    /// Waits until `poll` returns something, or else the link has ended. Cancel-safe.
    pub async fn wait_for<T>(&self, mut poll: impl FnMut(&mut Inbox) -> Option<T>) -> Result<T, Error> {
        let result = || {
            let inbox = &mut *self.inbox.borrow_mut();
            poll(inbox).map(Ok).or_else(|| inbox.error.clone().map(Err))
        };
        self.shared().wait_for(result).await
    }

    /// Waits for the next delivery, outcome or end of a drain. Cancel-safe.
    pub async fn next(&self) -> Result<(Output, EventId), Error> {
        self.wait_for(|inbox| inbox.events.pop_front()).await
    }

    /// Detaches the link, and returns the event of the broker's response.
    pub async fn detach(self, closed: bool, cause: EventId) -> Result<EventId, Error> {
        self.shared().with_core(cause, |core| core.detach(self.id, closed, None));
        match self.wait_for(|inbox| inbox.confirmed.clone()).await? {
            (None, cause) => Ok(cause),
            (error, cause) => Err(Error { kind: ErrorKind::Detached(error), cause }),
        }
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.shared().state.borrow_mut().inboxes.remove(&self.id);
        self.shared().with_core(self.requested, |core| core.detach(self.id, false, None));
    }
}
