//! The handle of a channel.

use std::cell::RefCell;
use std::rc::Rc;

use amqp::v091::{ClientConnection, Command, Content, Method};
use host::BoxFuture;
use trace::EventId;

use crate::state::Inbox;
use crate::{Connection, Error, Event};

/// An open channel. Dropping it sends Channel.Close.
pub struct Channel {
    sender: Sender,
    /// The number of messages published since Confirm.Select; `None` without confirms.
    published: Option<u64>,
    /// The cause of the latest method that was sent.
    last_cause: EventId,
}

/// Sends methods on a channel, for a task that does not own the channel. Cheap to clone.
#[derive(Clone)]
pub struct Sender {
    connection: Connection,
    number: u16,
    inbox: Rc<RefCell<Inbox>>,
}

impl Sender {
    /// Queues a method that has no response, such as Basic.Ack. Nothing is sent on a closed channel.
    pub fn send(&self, cause: EventId, method: Method) {
        self.with_core(cause, |core, number| core.send(number, method));
    }

    /// False once the client knows that the channel or its connection has ended.
    pub fn is_open(&self) -> bool {
        let inbox = self.inbox.borrow();
        inbox.error.is_none() && !inbox.is_dropped
    }

    /// The connection that carries the channel.
    pub fn connection(&self) -> &Connection {
        &self.connection
    }

    fn with_core(&self, cause: EventId, action: impl FnOnce(&mut ClientConnection, u16)) {
        // The number of a closed channel may belong to another channel by now.
        if self.is_open() {
            action(&mut self.connection.shared.state.borrow_mut().core, self.number);
            self.connection.shared.flush(cause);
        }
    }
}

impl Channel {
    pub(crate) fn new(connection: Connection, number: u16, inbox: Rc<RefCell<Inbox>>, cause: EventId) -> Channel {
        Channel { sender: Sender { connection, number, inbox }, published: None, last_cause: cause }
    }

    /// The connection that carries the channel.
    pub fn connection(&self) -> &Connection {
        &self.sender.connection
    }

    /// Returns a handle that can acknowledge deliveries while this one waits for more.
    pub fn sender(&self) -> Sender {
        self.sender.clone()
    }

    /// Sends a synchronous method, and returns the response with its event. Events that arrive meanwhile are kept for
    /// [`Channel::next`]. The response to a cancelled call is dropped.
    ///
    /// # Errors
    /// If the channel or the connection ends first. [`Error::reply`] has the broker's exception.
    pub fn call(&mut self, cause: EventId, method: Method) -> BoxFuture<'_, Result<(Command, EventId), Error>> {
        {
            let mut inbox = self.sender.inbox.borrow_mut();
            inbox.open_calls += 1;
            inbox.response = None;
        }
        self.send(cause, method);
        Box::pin(self.response())
    }

    pub(crate) async fn response(&self) -> Result<(Command, EventId), Error> {
        let result = || {
            let mut inbox = self.sender.inbox.borrow_mut();
            inbox.response.take().map(Ok).or_else(|| inbox.error.clone().map(Err))
        };
        self.connection().shared.wait_for(result).await
    }

    /// Queues a method that has no response, such as Basic.Ack. Nothing is sent on a closed channel.
    pub fn send(&mut self, cause: EventId, method: Method) {
        if matches!(method, Method::ConfirmSelect { .. }) {
            self.published.get_or_insert(0);
        }
        self.last_cause = cause;
        self.sender.send(cause, method);
    }

    /// Queues a message, and returns the number that its confirm will have, or 0 without confirms. Nothing is sent on a closed channel.
    pub fn publish(
        &mut self,
        cause: EventId,
        exchange: &str,
        routing_key: &str,
        mandatory: bool,
        content: &Content,
    ) -> u64 {
        let (exchange, routing_key) = (exchange.into(), routing_key.into());
        let method = Method::BasicPublish { ticket: 0, exchange, routing_key, mandatory, immediate: false };
        self.last_cause = cause;
        self.sender.with_core(cause, |core, number| core.send_content(number, method, content));
        self.published = self.published.map(|count| count + 1);
        self.published.unwrap_or(0)
    }

    /// Waits for the next delivery, confirm, return, cancellation or blocked notice, and returns it with its event. Cancel-safe.
    ///
    /// # Errors
    /// The reason why the channel has ended, once all that arrived before has been returned.
    pub async fn next(&mut self) -> Result<(Event, EventId), Error> {
        self.connection().shared.wait_for(|| self.try_next()).await
    }

    /// Like [`Channel::next`], but returns `None` instead of waiting.
    pub fn try_next(&self) -> Option<Result<(Event, EventId), Error>> {
        let mut inbox = self.sender.inbox.borrow_mut();
        inbox.events.pop_front().map(Ok).or_else(|| inbox.error.clone().map(Err))
    }

    /// False once the client knows that the channel or its connection has ended.
    pub fn is_open(&self) -> bool {
        self.sender.is_open()
    }
}

impl Drop for Channel {
    fn drop(&mut self) {
        self.sender.with_core(self.last_cause, ClientConnection::close_channel);
        self.sender.inbox.borrow_mut().is_dropped = true;
    }
}
