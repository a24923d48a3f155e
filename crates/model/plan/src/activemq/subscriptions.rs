//! Expresses ActiveMQ's topics in the terms of [`Queueing`], so that [`Queueing::route`] finds the queues of a message.
//!
//! A topic is a fanout exchange. Its subscriptions, and the consumer queues of a virtual topic, are queues that are
//! bound to it. The scenario lists none of these bindings: [`Plan::derive_routes`] computes them.

use std::collections::BTreeMap;

use super::{DEAD_LETTER_QUEUE, MessageSelector};
use crate::{Binding, Plan, Queue, QueueType, Queueing, System};

/// The subscription of one node to a topic. The plan has a queue for it, whose `owner` is the consumer.
///
/// The plan lists every subscription that a run may have, also those of nodes that `add-member` starts. A subscription
/// exists only from the moment at which its node first attaches, and one that is not durable only while its node is
/// attached. [`Queueing::route`] ignores this: the events of the queue tell whether it existed when a message was sent.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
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
    Queue {
        name,
        queue_type: QueueType::Shared,
        durable: true,
        auto_delete: false,
        exclusive: false,
        owner: None,
        leader: 1,
        arguments: BTreeMap::new(),
    }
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

impl Plan {
    /// The queues and topics from which node `index` of a consumer receives. [`Consumer::topics`](crate::Consumer::topics)
    /// has the subscriptions of all its nodes.
    pub fn sources_of(&self, consumer: &str, index: u32) -> Vec<Source<'_>> {
        let node = format!("{consumer}-{index}");
        let queues = self.consumers.iter().filter(|it| it.name == consumer).flat_map(|it| &it.topics);
        let sources = queues.filter_map(|queue| match self.queueing.subscriptions.get(queue) {
            Some(it) => (it.node == node).then_some(Source { queue, topic: Some(&it.topic) }),
            None => Some(Source { queue, topic: None }),
        });
        sources.collect()
    }

    /// Computes the subscriptions, [`DEAD_LETTER_QUEUE`] and the bindings of a plan for ActiveMQ. Call it after a change of
    /// the plan's queues, topics, consumers or `add-member` faults. A plan for another broker stays as it is.
    pub fn derive_routes(&mut self) {
        if self.system != System::ActiveMq {
            return;
        }
        let subscriptions = self.possible_subscriptions();
        for consumer in &mut self.consumers {
            if self.queueing.receiver(&consumer.name).is_some_and(|it| !it.topics.is_empty()) {
                let own = subscriptions.iter().filter(|(_, it)| it.consumer == consumer.name);
                consumer.topics = own.map(|(name, _)| name.clone()).collect();
            }
        }
        let queueing = &mut self.queueing;
        let mut queues: Vec<Queue> = queueing.declared_queues().cloned().collect();
        let copied = queues.iter().filter_map(|it| Some((virtual_topic_of(&it.name)?, &it.name)));
        let copied = copied.filter(|(topic, _)| queueing.exchange(topic).is_some());
        let subscribed = subscriptions.iter().map(|(name, it)| (it.topic.as_str(), name));
        queueing.bindings = copied.chain(subscribed).map(|(topic, queue)| binding(topic, queue)).collect();
        queues.extend(subscriptions.iter().map(|(name, it)| Queue {
            durable: it.durable,
            auto_delete: !it.durable,
            owner: Some(it.consumer.clone()),
            ..shared_queue(name.clone())
        }));
        queues.push(shared_queue(DEAD_LETTER_QUEUE.into()));
        (queueing.queues, queueing.subscriptions) = (queues, subscriptions.into_iter().collect());
    }

    /// Every subscription with its queue's name, in the order of consumers, nodes and topics.
    fn possible_subscriptions(&self) -> Vec<(String, Subscription)> {
        let mut subscriptions = Vec::new();
        for consumer in &self.consumers {
            let Some(receiver) = self.queueing.receiver(&consumer.name) else { continue };
            for (node, index) in self.group(&consumer.name).unwrap_or_default().into_iter().zip(0..) {
                subscriptions.extend(receiver.topics.iter().map(|topic| {
                    let subscription = Subscription {
                        topic: topic.clone(),
                        consumer: consumer.name.clone(),
                        node: node.clone(),
                        durable: receiver.durable,
                        is_added: index >= consumer.count,
                        selector: receiver.selector.clone(),
                    };
                    (subscription_name(&node, topic), subscription)
                }));
            }
        }
        subscriptions
    }
}

fn binding(topic: &str, queue: &str) -> Binding {
    let (exchange, destination) = (topic.to_owned(), queue.to_owned());
    Binding { exchange, destination, to_exchange: false, routing_key: String::new(), headers: BTreeMap::new() }
}
