//! Names the roles of nodes and the kinds of destinations, for `odradek show`, the report and the desktop app.

use trace::{Name, broker_id};

use crate::fold::ClusterState;

/// The short name of the limit behind the `resource` of an `AlarmChanged`.
pub fn limit_name(resource: Name) -> &'static str {
    if resource.as_str() == "memory" { "memory limit" } else { "store or temp limit" }
}

impl ClusterState {
    /// The role of a running broker of ActiveMQ: `primary`, `primary without the lock` or `standby`.
    pub fn broker_role(&self, node: Name) -> Option<&'static str> {
        let store = &self.queueing.store;
        let is_running = broker_id(node).is_some() && self.nodes.get(&node).is_some_and(|process| process.up);
        (store.is_in_use() && is_running).then(|| match store.primaries.contains(&node) {
            true if store.lock_holder == Some(node) => "primary",
            true => "primary without the lock",
            false => "standby",
        })
    }

    /// The topic whose messages a subscription, or a consumer queue of a virtual topic, gets.
    pub fn topic_of(&self, queue: Name) -> Option<&str> {
        let mut bindings = self.queueing.router.topology.bindings.iter();
        let binding = bindings.find(|binding| binding.destination == queue.as_str());
        binding.filter(|_| self.queueing.store.is_in_use()).map(|binding| binding.exchange.as_str())
    }

    /// The kind of an entry of `queueing.queues`: `queue`, or on ActiveMQ also `subscription` or `durable subscription`.
    pub fn destination_kind(&self, queue: Name) -> &'static str {
        // A subscription is named CLIENT_ID:LINK_NAME. A deleted one has no binding, and is not durable or has unsubscribed.
        let state = self
            .queueing
            .queues
            .get(&queue)
            .filter(|_| self.queueing.store.is_in_use() && queue.as_str().contains(':'));
        match state.filter(|it| it.deleted || !it.durable || self.topic_of(queue).is_some()) {
            Some(subscription) if subscription.durable => "durable subscription",
            Some(_) => "subscription",
            None => "queue",
        }
    }

    /// ActiveMQ's topics, each with the existing subscriptions and queues that get its messages.
    pub fn topics_with_queues(&self) -> Vec<(&str, Vec<&str>)> {
        let topology = &self.queueing.router.topology;
        let queues = |topic: &str| {
            let bound = topology.bindings.iter().filter(|it| it.exchange == topic).map(|it| it.destination.as_str());
            bound.filter(|queue| self.queue(queue).is_some()).collect()
        };
        topology.exchanges.iter().map(|topic| (topic.name.as_str(), queues(&topic.name))).collect()
    }
}
