//! Defines the life of one message: every event about it, from its publisher to the final read.

use trace::{Abandonment, DeadLetter, Event, EventId, EventKind, Name, PublishFailure, RemovalReason, Settlement};

/// The events of one message.
#[derive(Clone, Debug)]
pub struct MessageLife {
    /// The message's id in events.
    pub id: u64,
    /// The node that published the message; `None` if none did.
    pub publisher: Option<Name>,
    /// The message's number at its publisher.
    pub sequence: u64,
    /// The exchange to which the message was published.
    pub exchange: Name,
    /// The routing key with which it was published.
    pub routing_key: Name,
    /// The queues to which the topology routes it, without those that it reaches as a dead letter.
    pub queues: Vec<Name>,
    /// The events in order. There is at least one.
    pub steps: Vec<MessageStep>,
}

/// One event about a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MessageStep {
    /// The event's id.
    pub event: EventId,
    /// The event's time in nanoseconds.
    pub at: u64,
    /// The client or broker that recorded the event.
    pub node: Name,
    /// The queue; `None` for a publisher's step, and for a message that an exchange could not route.
    pub queue: Option<Name>,
    /// The kind of step.
    pub kind: StepKind,
}

/// A kind of step. Each corresponds to the event of the same name, such as `MessageEnqueued`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StepKind {
    /// The publisher made an attempt.
    Published,
    /// The publisher got a confirm.
    Confirmed,
    /// A publisher without confirms sent the message.
    SentUnconfirmed,
    /// An attempt ended without a confirm. The flag says whether another follows.
    Failed(PublishFailure, bool),
    /// The queue accepted the message.
    Enqueued,
    /// A broker did not enqueue the message, for this reason.
    Refused(Name),
    /// The queue gave the message to a consumer.
    Assigned,
    /// The message became ready again.
    Requeued,
    /// The message left the queue.
    Removed(RemovalReason, DeadLetter),
    /// The queue stopped holding the dead letter.
    Released,
    /// A client received the message.
    Received {
        /// The delivery's `redelivered` flag.
        redelivered: bool,
        /// The header `x-delivery-count`.
        delivery_count: u32,
        /// The number of times that the message was dead-lettered.
        deaths: u32,
    },
    /// A service processed the message.
    Processed,
    /// A service failed on the message.
    ProcessingFailed,
    /// A client sent an ack, nack or reject.
    Settled(Settlement),
    /// The final read found the message.
    Drained,
    /// A new primary of ActiveMQ found the message in the store.
    Recovered,
    /// A broker or client took a repeat of the message for a duplicate.
    Suppressed,
    /// A service gave up on the message. The name is the queue that has its copy, or empty.
    Abandoned(Abandonment, Name),
}

impl MessageStep {
    /// The message's id and the step, if the event is about one message.
    pub fn of(event: &Event) -> Option<(u64, MessageStep)> {
        use {EventKind as K, StepKind as S};
        let (message, queue, kind) = match event.kind {
            K::MessagePublished { message, .. } => (message, None, S::Published),
            K::MessageConfirmed { message } => (message, None, S::Confirmed),
            K::MessageSentUnconfirmed { message } => (message, None, S::SentUnconfirmed),
            K::PublishFailed { message, reason, will_retry } => (message, None, S::Failed(reason, will_retry)),
            K::MessageEnqueued { queue, message, .. } => (message, Some(queue), S::Enqueued),
            K::MessageRefused { queue, message, reason, .. } => {
                (message, (reason.as_str() != "unroutable").then_some(queue), S::Refused(reason))
            }
            K::MessageAssigned { queue, message, .. } => (message, Some(queue), S::Assigned),
            K::MessageRequeued { queue, message, .. } => (message, Some(queue), S::Requeued),
            K::MessageRemoved { queue, message, reason, dead_letter, .. } => {
                (message, Some(queue), S::Removed(reason, dead_letter))
            }
            K::DeadLetterReleased { queue, message, .. } => (message, Some(queue), S::Released),
            K::MessageReceived { queue, message, redelivered, delivery_count, deaths, .. } => {
                (message, Some(queue), S::Received { redelivered, delivery_count, deaths })
            }
            K::MessageProcessed { queue, message, succeeded, .. } => {
                (message, Some(queue), if succeeded { S::Processed } else { S::ProcessingFailed })
            }
            K::MessageSettled { queue, message, outcome, .. } => (message, Some(queue), S::Settled(outcome)),
            K::MessageAbandoned { queue, message, action, to } => (message, Some(queue), S::Abandoned(action, to)),
            K::MessageDrained { queue, message } => (message, Some(queue), S::Drained),
            // A broker names the destination, which may be a topic.
            K::DuplicateSuppressed { queue, message, .. } => {
                (message, trace::broker_id(event.node).is_none().then_some(queue), S::Suppressed)
            }
            _ => return None,
        };
        Some((message, MessageStep { event: event.id, at: event.at, node: event.node, queue, kind }))
    }

    pub(crate) fn is_receipt(&self) -> bool {
        matches!(self.kind, StepKind::Received { .. })
    }

    /// Whether a service ended an attempt to process the message.
    pub(crate) fn is_attempt(&self) -> bool {
        matches!(self.kind, StepKind::Processed | StepKind::ProcessingFailed)
    }

    /// Whether a broker took a decision about the sent message with this step.
    pub(crate) fn is_handling(&self) -> bool {
        matches!(self.kind, StepKind::Enqueued | StepKind::Refused(_) | StepKind::Suppressed)
            && trace::broker_id(self.node).is_some()
    }

    /// Whether a client received the message as new: neither redelivered nor dead-lettered.
    pub(crate) fn is_unmarked_receipt(&self) -> bool {
        matches!(self.kind, StepKind::Received { redelivered: false, deaths: 0, .. })
    }
}

impl MessageLife {
    /// Whether the publisher has stopped waiting, because the message was accepted or has failed for good.
    pub(crate) fn has_outcome(&self) -> bool {
        self.acceptance().is_some() || matches!(self.last_failure(), Some((_, false)))
    }

    /// The steps in one queue.
    pub fn steps_in(&self, queue: Name) -> impl DoubleEndedIterator<Item = &MessageStep> + Clone {
        self.steps.iter().filter(move |step| step.queue == Some(queue))
    }

    /// The step after which the publisher considers the message safe: its confirm, or the send without one unless the
    /// message comes back.
    pub fn acceptance(&self) -> Option<&MessageStep> {
        self.steps.iter().find(|step| match step.kind {
            StepKind::SentUnconfirmed => !matches!(self.last_failure(), Some((PublishFailure::Returned, _))),
            kind => kind == StepKind::Confirmed,
        })
    }

    /// The first delivery from the queue, and its time since the message was published.
    pub(crate) fn first_receipt(&self, queue: Name) -> Option<(&MessageStep, u64)> {
        let step = self.steps_in(queue).find(|step| step.is_receipt())?;
        Some((step, step.at.saturating_sub(self.steps[0].at)))
    }

    /// The number of times that the message was published.
    pub fn attempts(&self) -> usize {
        self.steps.iter().filter(|step| step.kind == StepKind::Published).count()
    }

    /// The reason why the last failed attempt failed, and whether another was to follow.
    pub(crate) fn last_failure(&self) -> Option<(PublishFailure, bool)> {
        self.steps.iter().rev().find_map(|step| match step.kind {
            StepKind::Failed(reason, will_retry) => Some((reason, will_retry)),
            _ => None,
        })
    }

    pub(crate) fn count(&self, queue: Name, kind: StepKind) -> usize {
        self.steps_in(queue).filter(|step| step.kind == kind).count()
    }

    /// The name of the message in a violation, such as `shop-0's message 17`.
    pub(crate) fn label(&self) -> String {
        match self.publisher {
            Some(publisher) => format!("{publisher}'s message {}", self.sequence),
            None => format!("the message with id {}", self.id),
        }
    }
}
