//! The handle of a link on which the client sends.

use amqp::v10::{Attach, Message, Outcome, Output, SendError};
use host::BoxFuture;
use trace::EventId;

use crate::link::Link;
use crate::{Error, ErrorKind};

/// The broker's decision about a message.
#[derive(Clone, Debug, PartialEq)]
pub struct Settled {
    /// The number that [`Sender::send`] returned.
    pub number: u64,
    /// `None` if the broker settled the message without an outcome.
    pub outcome: Option<Outcome>,
}

/// An attached sender. Dropping it detaches the link.
pub struct Sender(pub(crate) Link);

impl Sender {
    /// The broker's attach.
    pub fn peer_attach(&self) -> Attach {
        self.0.attached().0
    }

    /// The event of the broker's attach.
    pub fn attached(&self) -> EventId {
        self.0.attached().1
    }

    /// The number of messages that can be sent without waiting.
    pub fn credit(&self) -> u32 {
        self.0.credit()
    }

    /// Waits until the link has credit. Cancel-safe.
    ///
    /// # Errors
    /// If the link has ended.
    pub fn ready(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(self.0.wait_for(|_| (self.credit() > 0).then_some(())))
    }

    /// Waits for credit, and sends the message. Returns the number of earlier messages on the link. A cancelled call sends nothing.
    ///
    /// # Errors
    /// If the link has ended, or the message exceeds the broker's limit.
    pub fn send<'a>(&'a self, cause: EventId, message: &'a Message) -> BoxFuture<'a, Result<u64, Error>> {
        Box::pin(async move {
            self.ready().await?;
            self.try_send(cause, message).map_err(|failure| Error { kind: ErrorKind::NotSent(failure), cause })
        })
    }

    /// Sends the message if the link has credit.
    ///
    /// # Errors
    /// If the link has no credit or has ended, or the message exceeds the broker's limit.
    pub fn try_send(&self, cause: EventId, message: &Message) -> Result<u64, SendError> {
        self.0.shared().with_core(cause, |core| core.send(self.0.id, message.bytes().clone(), false))
    }

    /// Waits for the next outcome. Cancel-safe.
    ///
    /// # Errors
    /// If the link has ended, once all outcomes have been returned. The fate of the other messages is unknown.
    pub fn next(&self) -> BoxFuture<'_, Result<(Settled, EventId), Error>> {
        Box::pin(async move {
            match self.0.next().await? {
                (Output::Settled { number, outcome, .. }, cause) => Ok((Settled { number, outcome }, cause)),
                (other, _) => unreachable!("a sender got {other:?}"),
            }
        })
    }

    /// Closes the link, and returns the event of the broker's response. Messages that wait for the session's window are not sent.
    ///
    /// # Errors
    /// If the link had ended before, or the response has an error.
    pub fn close(self, cause: EventId) -> BoxFuture<'static, Result<EventId, Error>> {
        Box::pin(self.0.detach(true, cause))
    }
}
