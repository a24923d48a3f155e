//! Derives the subscriptions and bindings of a plan for ActiveMQ.

use crate::keys::Section;
use crate::tables::activemq::subscriptions::{shared_queue, subscription_name, virtual_topic_of};
use crate::{ActiveMqClient, Binding, Cluster, DEAD_LETTER_QUEUE, Plan, Queue, Source, Subscription};

impl Plan {
    /// The name and the client library of each producer and consumer.
    pub fn activemq_clients(&self) -> impl Iterator<Item = (&str, ActiveMqClient)> {
        let of_producers = self.producers.iter().map(|it| (it.name.as_str(), it.activemq_client));
        of_producers.chain(self.consumers.iter().map(|it| (it.name.as_str(), it.activemq_client)))
    }

    /// The client library of a service. One that is no producer or consumer has the default.
    pub fn activemq_client(&self, service: &str) -> ActiveMqClient {
        self.activemq_clients().find(|(name, _)| *name == service).map(|(_, client)| client).unwrap_or_default()
    }

    /// The queues and topics from which node `index` of a consumer receives. [`Consumer::topics`](crate::Consumer::topics)
    /// has the subscriptions of all its nodes.
    pub fn sources_of(&self, consumer: &str, index: u32) -> Vec<Source<'_>> {
        let node = format!("{consumer}-{index}");
        let queues = self.consumers.iter().filter(|it| it.name == consumer).flat_map(|it| &it.topics);
        let sources = queues.filter_map(|queue| match self.queueing().subscriptions.get(queue) {
            Some(it) => (it.node == node).then_some(Source { queue, topic: Some(&it.topic) }),
            None => Some(Source { queue, topic: None }),
        });
        sources.collect()
    }

    /// Computes the subscriptions, [`DEAD_LETTER_QUEUE`] and the bindings of a plan for ActiveMQ. Call it after a change of
    /// the plan's queues, topics, consumers or `add-member` faults. A plan for another broker stays as it is.
    pub fn derive_routes(&mut self) {
        let subscriptions = self.possible_subscriptions();
        let Some(Cluster::ActiveMq { queueing, .. }) = &mut self.cluster else { return };
        for consumer in &mut self.consumers {
            if consumer.receiver.as_ref().is_some_and(|it| !it.topics.is_empty()) {
                let own = subscriptions.iter().filter(|(_, it)| it.consumer == consumer.name);
                consumer.topics = own.map(|(name, _)| name.clone()).collect();
            }
        }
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
            let Some(receiver) = &consumer.receiver else { continue };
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
    Binding { exchange: topic.to_owned(), destination: queue.to_owned(), ..Binding::blank() }
}
