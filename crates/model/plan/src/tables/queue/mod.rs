//! The tables that the scenarios of all queue brokers have.

pub mod connection;
pub mod publisher;
pub mod routing;
pub mod subscriber;
pub mod topology;

use std::collections::BTreeMap;

use crate::{Binding, Exchange, Queue, Subscription};

/// The argument that names the exchange for a queue's dead letters.
pub const DEAD_LETTER_EXCHANGE: &str = "x-dead-letter-exchange";

/// The argument that replaces the routing key of a queue's dead letters.
pub const DEAD_LETTER_ROUTING_KEY: &str = "x-dead-letter-routing-key";

/// The queues of a plan, and the routes to them. Empty in a plan for Kafka.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Queueing {
    /// The version of the broker that the cluster behaves like, such as `4.2`.
    pub version: String,
    /// The queues, in file order. On ActiveMQ they are followed by the subscriptions and `ActiveMQ.DLQ`.
    pub queues: Vec<Queue>,
    /// The declared exchanges, in file order. The broker's own are not listed. ActiveMQ's topics are fanout exchanges.
    pub exchanges: Vec<Exchange>,
    /// The bindings, in file order.
    pub bindings: Vec<Binding>,
    /// On ActiveMQ: the subscriptions, by the name of their queue.
    /// [`Plan::derive_routes`](crate::Plan::derive_routes) computes them.
    pub subscriptions: BTreeMap<String, Subscription>,
}

impl Queueing {
    /// The queue with this name.
    pub fn queue(&self, name: &str) -> Option<&Queue> {
        self.queues.iter().find(|queue| queue.name == name)
    }

    /// The declared exchange with this name.
    pub fn exchange(&self, name: &str) -> Option<&Exchange> {
        self.exchanges.iter().find(|exchange| exchange.name == name)
    }
}
