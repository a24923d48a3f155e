//! The handle of a link on which the client receives.

use amqp::v10::{self, Accepted, Attach, Message, Modified, Outcome, Output, Rejected, Released};
use host::BoxFuture;
use trace::EventId;

use crate::link::Link;
use crate::{Error, ErrorKind};

/// Something that the broker sent to a receiver.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// A message.
    Delivery(Delivery),
    /// The credit of [`Receiver::drain`] is used up or given back.
    Drained,
}

/// A received message.
#[derive(Clone, Debug, PartialEq)]
pub struct Delivery {
    /// The id by which the delivery is settled.
    pub id: u32,
    /// Whether the broker has settled the delivery, and expects no outcome.
    pub is_settled: bool,
    /// The message.
    pub message: Message,
}

/// An attached receiver. Dropping it detaches the link without closing it.
pub struct Receiver(pub(crate) Link);

impl Receiver {
    /// The broker's attach. Its source has the address of a dynamic node, and the filters that apply.
    pub fn peer_attach(&self) -> Attach {
        self.0.attached().0
    }

    /// The event of the broker's attach.
    pub fn attached(&self) -> EventId {
        self.0.attached().1
    }

    /// Whether deliveries can still be settled.
    pub fn is_attached(&self) -> bool {
        self.0.is_attached()
    }

    /// The credit that the deliveries so far have left, including those that [`Receiver::next`] has not returned yet.
    pub fn credit(&self) -> u32 {
        self.0.credit()
    }

    /// Replaces the credit. The client never adds credit by itself.
    pub fn set_credit(&self, cause: EventId, credit: u32) {
        self.0.shared().with_core(cause, |core| core.set_credit(self.0.id, credit, false));
    }

    /// Replaces the credit, and makes the broker give back the part that it cannot use at once. [`Event::Drained`] follows the messages.
    pub fn drain(&self, cause: EventId, credit: u32) {
        self.0.shared().with_core(cause, |core| core.set_credit(self.0.id, credit, true));
    }

    /// Waits for the next event. Cancel-safe.
    ///
    /// # Errors
    /// If the link has ended, once all events have been returned; or if a message cannot be decoded.
    pub fn next(&self) -> BoxFuture<'_, Result<(Event, EventId), Error>> {
        Box::pin(async move {
            match self.0.next().await? {
                (Output::Delivery(_, delivery), cause) => Ok((Event::Delivery(self.decode(delivery, cause)?), cause)),
                (Output::Drained(_), cause) => Ok((Event::Drained, cause)),
                (other, _) => unreachable!("a receiver got {other:?}"),
            }
        })
    }

    fn decode(
        &self,
        v10::Delivery { id, is_settled, payload, .. }: v10::Delivery,
        cause: EventId,
    ) -> Result<Delivery, Error> {
        Message::decode(payload).map(|message| Delivery { id, is_settled, message }).map_err(|failure| {
            self.reject(cause, id, Some(failure.clone().into()));
            Error { kind: ErrorKind::InvalidMessage(failure), cause }
        })
    }

    /// Sends a delivery's outcome. Does nothing if the delivery is settled or the link has ended.
    pub fn settle(&self, cause: EventId, id: u32, outcome: Outcome) {
        self.0.shared().with_core(cause, |core| core.settle(self.0.id, id, outcome));
    }

    /// Reports that the message is processed.
    pub fn accept(&self, cause: EventId, id: u32) {
        self.settle(cause, id, Outcome::Accepted(Accepted {}));
    }

    /// Reports that the message is invalid, and must not be delivered again.
    pub fn reject(&self, cause: EventId, id: u32, error: Option<v10::Error>) {
        self.settle(cause, id, Outcome::Rejected(Rejected { error }));
    }

    /// Gives the message back as if it had not been delivered.
    pub fn release(&self, cause: EventId, id: u32) {
        self.settle(cause, id, Outcome::Released(Released {}));
    }

    /// Gives the message back. `delivery_failed` counts the attempt, and `undeliverable_here` keeps the message from this link.
    pub fn modify(&self, cause: EventId, id: u32, delivery_failed: bool, undeliverable_here: bool) {
        let (delivery_failed, undeliverable_here) = (Some(delivery_failed), Some(undeliverable_here));
        self.settle(
            cause,
            id,
            Outcome::Modified(Modified { delivery_failed, undeliverable_here, message_annotations: None }),
        );
    }

    /// Detaches the link and keeps a durable subscription. Returns the event of the broker's response.
    ///
    /// # Errors
    /// If the link had ended before, or the response has an error.
    pub fn detach(self, cause: EventId) -> BoxFuture<'static, Result<EventId, Error>> {
        Box::pin(self.0.detach(false, cause))
    }

    /// Closes the link, which deletes a durable subscription. Returns the event of the broker's response.
    ///
    /// # Errors
    /// If the link had ended before, or the response has an error.
    pub fn close(self, cause: EventId) -> BoxFuture<'static, Result<EventId, Error>> {
        Box::pin(self.0.detach(true, cause))
    }
}
