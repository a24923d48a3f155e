//! Defines queues, exchanges and bindings.

use std::collections::BTreeMap;

use crate::Value;
use crate::keys::{Choice, Custom, declare_keys};

declare_keys! {
    /// A queue, declared before the clients start unless it has an `owner`.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Queue {
        /// The arguments of the declaration, such as `x-delivery-limit`, without `x-queue-type`. Times are in
        /// milliseconds and sizes in bytes. A value is an integer, a text or a boolean. In [`Plan::queueing`](crate::Plan)
        /// they include the effect of the queue's policies; see [`Plan::declared_topology`](crate::Plan::declared_topology).
        pub arguments: BTreeMap<String, Value>,
    }

    /// The keys that `[[queue]]` has with every queue broker.
    pub mod queue {
        /// The queue's name: any that the broker accepts.
        NAME("name", example = r#""mail""#): String, required => name;
    }

    /// The keys that it has only with RabbitMQ.
    pub mod rabbitmq_queue {
        /// "quorum", the default, is replicated with Raft. "classic" is on one broker. "mirrored" has a mirror on every
        /// other broker, and needs version 3.10.
        TYPE("type", example = r#""classic""#): QueueType = QueueType::Quorum, always => queue_type;
        /// Whether the queue survives a restart of its broker; default: true, unless it is exclusive. A quorum queue is
        /// always durable.
        DURABLE("durable", example = "false"): bool => durable;
        /// Whether the queue is deleted when its last consumer is gone; default: false. Not for quorum queues.
        AUTO_DELETE("auto_delete", example = "true"): bool = false => auto_delete;
        /// The consumer that declares the queue and the bindings to it, each time that it connects; default: the queue
        /// is declared once, before the clients start.
        OWNER("owner", example = r#""mailer""#): Option<String> = None => owner;
        /// Whether a classic queue belongs to the connection of its `owner`, and is deleted with it; default: false.
        EXCLUSIVE("exclusive", example = "true"): bool = false => exclusive;
        /// The broker through which the queue is declared, and which leads it first; default: 1. Not with `owner`.
        LEADER("leader", example = "2"): u32 = 1, always => leader;
        /// If a program declares the queue differently during warmup, the run starts again without this [[queue]] and
        /// its bindings, and warns. Default: false, and the run fails.
        PROVISIONAL("provisional", example = "true"): bool = false => is_provisional;
        /// The arguments of the declaration.
        ARGUMENTS("arguments", example = r#"{ x-message-ttl = "30s" }"#): Custom;
    }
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

declare_keys! {
    /// A durable exchange, declared before the queues.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Exchange {
        /// The name, which is unique among the exchanges.
        pub name: String => exchange::NAME | activemq_topic::NAME,
    }

    /// The keys of `[[exchange]]`.
    pub mod exchange {
        /// The exchange's name: any that the broker accepts.
        NAME("name", example = r#""orders""#): String, required;
        /// The rule by which bindings match: "direct", the default, "fanout", "topic", "headers", or "x-local-random",
        /// which chooses one bound classic queue on the publisher's broker.
        TYPE("type", example = r#""topic""#): ExchangeType = ExchangeType::Direct, always => exchange_type;
        /// The exchange that gets the messages that match no binding; default: none.
        ALTERNATE("alternate", example = r#""amq.fanout""#): Option<String> = None => alternate;
    }

    /// The keys of ActiveMQ's `[[topic]]`, which is a fanout exchange.
    pub mod activemq_topic {
        /// The topic's name: any that the broker accepts.
        NAME("name", example = r#""orders""#): String, required;
    }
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

declare_keys! {
    /// A route from an exchange to a queue or to another exchange.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Binding {
        /// The name of the bound queue or exchange.
        pub destination: String,
        /// Whether the destination is an exchange.
        pub to_exchange: bool,
    }

    /// The keys of `[[binding]]`.
    pub mod binding {
        /// The exchange that the messages come from.
        EXCHANGE("exchange", example = r#""orders""#): String, required => exchange;
        /// The queue that gets the matching messages.
        QUEUE("queue", example = r#""mail""#): String;
        /// Instead of `queue`: the exchange that gets the matching messages.
        TO_EXCHANGE("to_exchange", example = r#""amq.fanout""#): String;
        /// The binding key; default: empty. For a topic exchange, `*` matches one word and `#` any number of words.
        ROUTING_KEY("routing_key", example = r#""order.*""#): String = String::new(), always => routing_key;
        /// For a headers exchange: the headers that a message must have. `x-match` is "all", the default, or "any".
        HEADERS("headers", example = r#"{ x-match = "any", region = "eu" }"#):
            BTreeMap<String, String> = BTreeMap::new() => headers;
    }
}

impl Choice for QueueType {
    fn choices() -> Vec<(&'static str, QueueType)> {
        QueueType::NAMES.to_vec()
    }
}

impl Choice for ExchangeType {
    fn choices() -> Vec<(&'static str, ExchangeType)> {
        ExchangeType::ALL.to_vec()
    }
}
