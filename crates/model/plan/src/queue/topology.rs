//! Defines queues, exchanges and bindings.

use std::collections::BTreeMap;

use crate::Value;

/// A queue, declared before the clients start unless it has an `owner`.
#[derive(Clone, Debug, PartialEq)]
pub struct Queue {
    /// The name, which is unique among the queues.
    pub name: String,
    /// The way in which the queue is stored.
    pub queue_type: QueueType,
    /// Whether the queue survives a restart of its broker.
    pub durable: bool,
    /// Whether the broker deletes the queue when its last consumer is gone.
    pub auto_delete: bool,
    /// Whether the queue belongs to the connection of its `owner`, and is deleted with it.
    pub exclusive: bool,
    /// The consumer that declares the queue and the bindings to it, each time that it connects.
    pub owner: Option<String>,
    /// The id of the broker through which the queue is declared. Unused if the queue has an `owner`.
    pub leader: u32,
    /// The arguments of the declaration, such as `x-delivery-limit`, without `x-queue-type`. Times are in
    /// milliseconds and sizes in bytes. A value is an integer, a text or a boolean. In [`Plan::queueing`](crate::Plan)
    /// they include the effect of the queue's policies; see [`Plan::declared_topology`](crate::Plan::declared_topology).
    pub arguments: BTreeMap<String, Value>,
}

impl Queue {
    /// The value of a numeric argument, if it is given.
    pub fn integer(&self, argument: &str) -> Option<i64> {
        if let Value::Integer(value) = self.arguments.get(argument)? { Some(*value) } else { None }
    }

    /// The value of a text argument, if it is given.
    pub fn text(&self, argument: &str) -> Option<&str> {
        if let Value::Text(value) = self.arguments.get(argument)? { Some(value) } else { None }
    }
}

/// The way in which a queue is stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum QueueType {
    /// In a Raft group.
    #[default]
    Quorum,
    /// On one broker.
    Classic,
    /// On one broker, with mirrors on all others.
    Mirrored,
    /// In the store that ActiveMQ's brokers share.
    Shared,
}

impl QueueType {
    /// Every type of RabbitMQ with its name.
    pub const NAMES: [(&'static str, QueueType); 3] =
        [("quorum", QueueType::Quorum), ("classic", QueueType::Classic), ("mirrored", QueueType::Mirrored)];

    /// The value of `type` in `[[queue]]`.
    pub fn name(self) -> &'static str {
        Self::NAMES.get(self as usize).map_or("shared", |(name, _)| name)
    }
}

/// A durable exchange, declared before the queues.
#[derive(Clone, Debug, PartialEq)]
pub struct Exchange {
    /// The name, which is unique among the exchanges.
    pub name: String,
    /// The rule by which bindings match a message.
    pub exchange_type: ExchangeType,
    /// The exchange that gets the messages that match no binding.
    pub alternate: Option<String>,
}

/// The rule by which an exchange's bindings match a message.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ExchangeType {
    /// The routing keys are equal.
    #[default]
    Direct,
    /// Every binding matches.
    Fanout,
    /// The binding's key is a pattern, in which `*` is one word and `#` any number of words.
    Topic,
    /// The message has all, or any, of the binding's headers.
    Headers,
    /// The broker chooses one of the bound classic queues on the publisher's node.
    LocalRandom,
}

impl ExchangeType {
    /// The types of the AMQP standard, with their names.
    pub const NAMES: [(&'static str, ExchangeType); 4] =
        *Self::ALL.first_chunk().expect("the standard's types are first");

    /// Every type with its name.
    pub const ALL: &'static [(&'static str, ExchangeType)] = &[
        ("direct", ExchangeType::Direct),
        ("fanout", ExchangeType::Fanout),
        ("topic", ExchangeType::Topic),
        ("headers", ExchangeType::Headers),
        ("x-local-random", ExchangeType::LocalRandom),
    ];

    /// The name in `[[exchange]]` and in AMQP.
    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }
}

/// A route from an exchange to a queue or to another exchange.
#[derive(Clone, Debug, PartialEq)]
pub struct Binding {
    /// The source exchange.
    pub exchange: String,
    /// The name of the bound queue or exchange.
    pub destination: String,
    /// Whether the destination is an exchange.
    pub to_exchange: bool,
    /// The binding key.
    pub routing_key: String,
    /// The arguments of a binding to a headers exchange, with `x-match` if it is given.
    pub headers: BTreeMap<String, String>,
}
