//! Answers questions about the queues and clients of a run.

use std::ops::{Deref, DerefMut};

use judge::{QueueContext, Visibility, service_of};
use scenario::{Ack, Publisher, Queue, Subscriber};
use trace::Name;

/// The [`QueueContext`] of a run, as the oracles query it.
pub(crate) struct BrokerContext {
    queues: QueueContext,
}

impl Deref for BrokerContext {
    type Target = QueueContext;

    fn deref(&self) -> &QueueContext {
        &self.queues
    }
}

impl DerefMut for BrokerContext {
    fn deref_mut(&mut self) -> &mut QueueContext {
        &mut self.queues
    }
}

impl BrokerContext {
    pub fn new(queues: &QueueContext) -> BrokerContext {
        BrokerContext { queues: queues.clone() }
    }

    pub fn queue(&self, name: Name) -> Option<&Queue> {
        self.router.topology.queue(name.as_str())
    }

    pub fn publisher(&self, node: Name) -> Option<&Publisher> {
        self.router.topology.publisher(service_of(node))
    }

    pub fn subscriber(&self, node: Name) -> Option<&Subscriber> {
        self.router.topology.subscriber(service_of(node))
    }

    pub fn ack_mode(&self, node: Name) -> Ack {
        self.subscriber(node).map_or(Ack::AfterProcessing, |subscriber| subscriber.ack)
    }

    pub fn consumers_of(&self, queue: Name) -> &[Name] {
        self.consumers.get(&queue).map_or(&[], Vec::as_slice)
    }

    pub fn is_activemq(&self) -> bool {
        self.activemq.is_some()
    }

    /// Chooses between RabbitMQ's words and ActiveMQ's.
    pub fn words<'a>(&self, rabbitmq: &'a str, activemq: &'a str) -> &'a str {
        if self.is_activemq() { activemq } else { rabbitmq }
    }

    pub fn sees_brokers(&self) -> bool {
        self.visibility != Visibility::Clients
    }
}
