//! A link's state, and the dispatch of its inputs.

use amqp::Restriction;
use amqp::v10::{AmqpError, Error, LinkId, Output, error};
use amqp::v091::{Exception, ReplyCode};
use trace::EventKind;

use super::Connection;
use super::consumer::Consumer;
use super::publisher::Publisher;
use crate::access::Authorizer;
use crate::client::{Clients, Notice};
use crate::context::{ChannelKey, ConnectionKey, Context, QueueId};
use crate::metadata::MetadataStore;

pub(super) struct Link {
    pub connection: ConnectionKey,
    pub id: LinkId,
    pub state: LinkState,
}

pub(super) enum LinkState {
    /// A task looks for the link's queue or exchange.
    Attaching,
    Publisher(Publisher),
    Consumer(Consumer),
}

/// The parts of the node that a link uses.
pub(super) struct LinkContext<'a> {
    pub ctx: &'a mut Context,
    pub clients: &'a mut Clients,
    pub metadata: &'a MetadataStore,
    pub connection: &'a mut Connection,
    /// The link's id as a channel, and as a consumer.
    pub key: ChannelKey,
    pub id: LinkId,
}

impl LinkContext<'_> {
    pub fn fail(&mut self, error: Error) {
        self.connection.core.detach(self.id, true, Some(error));
    }

    pub fn refuse(&mut self, refusal: Refusal) {
        match refusal {
            Refusal::Link(error) => self.fail(error),
            Refusal::Session(error) => self.fail_session(error),
        }
    }

    pub fn authorizer(&self) -> Authorizer<'_> {
        Authorizer { ctx: self.ctx, metadata: self.metadata }
    }

    pub fn fail_session(&mut self, error: Error) {
        self.connection.core.end_session(self.id.channel(), Some(error));
    }

    pub fn on_output(&mut self, state: &mut LinkState, output: Output) {
        match (state, output) {
            (LinkState::Publisher(publisher), Output::Delivery(_, delivery)) => publisher.on_transfer(self, delivery),
            (LinkState::Consumer(consumer), Output::Settled { number, outcome, .. }) => {
                consumer.settle(self, number, outcome)
            }
            (state, _) => self.on_credit(state),
        }
    }

    pub fn on_credit(&mut self, state: &mut LinkState) {
        if let LinkState::Consumer(consumer) = state {
            consumer.use_credit(self);
        }
    }

    pub fn on_notice(&mut self, state: &mut LinkState, queue: QueueId, is_deleted: bool, notice: Notice) {
        match state {
            LinkState::Publisher(publisher) => publisher.on_notice(self, queue, is_deleted, &notice),
            LinkState::Consumer(consumer) if consumer.queue.id == queue => consumer.on_notice(self, is_deleted, notice),
            LinkState::Consumer(_) | LinkState::Attaching => {}
        }
    }

    /// Makes the queues forget the link, and requeue its unsettled messages.
    pub fn reset(&mut self, state: &mut LinkState) {
        if let LinkState::Consumer(consumer) = std::mem::replace(state, LinkState::Attaching) {
            self.ctx.emit(EventKind::ConsumerRemoved { queue: consumer.queue.name, consumer: self.key });
        }
        self.clients.close_channel(self.ctx, self.key);
    }
}

/// The error of AMQP 1.0 for a failure of the code that both versions share.
pub fn to_error(exception: Exception) -> Error {
    let condition = match exception.code {
        ReplyCode::NotFound => AmqpError::NotFound,
        ReplyCode::AccessRefused => AmqpError::UnauthorizedAccess,
        ReplyCode::ResourceLocked => AmqpError::ResourceLocked,
        ReplyCode::PreconditionFailed => AmqpError::InvalidField,
        _ => AmqpError::InternalError,
    };
    error(condition, exception.explanation)
}

/// The error for an attach or a transfer, by the part that it ends.
pub enum Refusal {
    /// Ends at most the link.
    Link(Error),
    /// A missing permission ends the session, as in RabbitMQ. An internal exchange has the same condition, but does not.
    Session(Error),
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Refusal {
        Refusal::Link(error)
    }
}

impl From<Exception> for Refusal {
    fn from(exception: Exception) -> Refusal {
        match exception.restriction {
            Some(Restriction::Permission) => Refusal::Session(to_error(exception)),
            _ => Refusal::Link(to_error(exception)),
        }
    }
}

/// RabbitMQ describes no reason when a queue's deletion or failure ends a link.
pub fn queue_gone(is_deleted: bool) -> Error {
    let condition = if is_deleted { AmqpError::ResourceDeleted } else { AmqpError::IllegalState };
    Error { description: None, ..error(condition, "") }
}
