//! Expresses ActiveMQ's topics in the terms of [`Queueing`], so that [`Queueing::route`] finds the queues of a message.
//!
//! A topic is a fanout exchange. Its subscriptions, and the consumer queues of a virtual topic, are queues that are
//! bound to it. The scenario lists none of these bindings: [`Plan::derive_routes`](crate::Plan::derive_routes)
//! computes them.

use std::collections::BTreeMap;

use crate::keys::Section;
use crate::{DEAD_LETTER_QUEUE, MessageSelector, Queue, QueueType, Queueing};

/// The subscription of one node to a topic. The plan has a queue for it, whose `owner` is the consumer.
///
/// The plan lists every subscription that a run may have, also those of nodes that `add-member` starts. A subscription
/// exists only from the moment at which its node first attaches, and one that is not durable only while its node is
/// attached. [`Queueing::route`] ignores this: the events of the queue tell whether it existed when a message was sent.
#[derive(Clone, Debug, PartialEq)]
pub struct Subscription {
    /// The topic, which is also the link's name.
    pub topic: String,
    /// The consumer's name.
    pub consumer: String,
    /// The node's name, which is also its client id.
    pub node: String,
    /// Whether the subscription keeps messages while its node is away.
    pub durable: bool,
    /// Whether the node starts only through an `add-member` fault.
    pub is_added: bool,
    /// The condition on the messages that the subscription gets.
    pub selector: Option<MessageSelector>,
}

/// A queue or topic from which one node of a consumer receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Source<'a> {
    /// The name of the queue in the plan and in events; `NODE:TOPIC` for a subscription.
    pub queue: &'a str,
    /// The topic, if the queue is a subscription.
    pub topic: Option<&'a str>,
}

/// The name of the queue of a node's subscription to a topic.
pub fn subscription_name(node: &str, topic: &str) -> String {
    format!("{node}:{topic}")
}

/// Returns `VirtualTopic.V` for the queue `Consumer.NAME.VirtualTopic.V`.
pub fn virtual_topic_of(queue: &str) -> Option<&str> {
    let (_, topic) = queue.strip_prefix("Consumer.")?.split_once('.')?;
    topic.starts_with("VirtualTopic.").then_some(topic)
}

/// A queue in the shared store.
pub fn shared_queue(name: String) -> Queue {
    Queue { name, queue_type: QueueType::Shared, durable: true, ..Queue::blank() }
}

impl Queueing {
    /// Whether the queues are ActiveMQ's.
    pub fn is_activemq(&self) -> bool {
        self.version == super::VERSION
    }

    /// The queue that gets the rejected and expired persistent messages of `queue` on ActiveMQ: [`DEAD_LETTER_QUEUE`].
    /// `None` for that queue itself, and on another broker. Only one copy of a topic's message gets there.
    pub fn dead_letter_queue_of(&self, queue: &str) -> Option<&'static str> {
        (self.is_activemq() && queue != DEAD_LETTER_QUEUE).then_some(DEAD_LETTER_QUEUE)
    }

    /// Whether the queue takes a message of its topic. Only a subscription with a selector does not take all.
    pub(crate) fn admits(&self, queue: &str, headers: &BTreeMap<String, String>) -> bool {
        self.subscriptions.get(queue).and_then(|it| it.selector.as_ref()).is_none_or(|it| it.matches(headers))
    }

    /// The queues that `[[queue]]` declares: all except subscriptions and [`DEAD_LETTER_QUEUE`].
    pub fn declared_queues(&self) -> impl Iterator<Item = &Queue> {
        let is_derived = |name: &String| name == DEAD_LETTER_QUEUE || self.subscriptions.contains_key(name);
        self.queues.iter().filter(move |queue| !self.is_activemq() || !is_derived(&queue.name))
    }
}
