//! Defines the options that services have only on ActiveMQ.

use std::collections::BTreeMap;

use crate::keys::{Custom, declare_keys};
use crate::tables::queue::subscriber::{self, activemq_source};
use crate::{Duration, MessageSelector};

/// The client library of a producer or consumer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ActiveMqClient {
    /// A client of AMQP 1.0, without a redelivery limit and without suppression of duplicates.
    #[default]
    Amqp,
    /// A client that behaves like ActiveMQ's Java client with `failover:`.
    Jms,
    /// A client of OpenWire, the protocol of the Java client. It has no redelivery limit and suppresses no duplicates.
    OpenWire {
        /// Whether it sends or acknowledges in local transactions.
        is_transacted: bool,
    },
    /// A client of STOMP 1.2. It has no redelivery limit and suppresses no duplicates.
    Stomp {
        /// Whether it sends or acknowledges in local transactions.
        is_transacted: bool,
    },
}

impl ActiveMqClient {
    /// Every client. `is_transacted` applies to those that have transactions.
    pub fn all(is_transacted: bool) -> [ActiveMqClient; 4] {
        [Self::Amqp, Self::Jms, Self::OpenWire { is_transacted }, Self::Stomp { is_transacted }]
    }

    /// The value of `client`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Amqp => "amqp",
            Self::Jms => "jms",
            Self::OpenWire { .. } => "openwire",
            Self::Stomp { .. } => "stomp",
        }
    }

    /// Whether the client speaks OpenWire or STOMP, and not AMQP.
    pub fn is_native(self) -> bool {
        matches!(self, Self::OpenWire { .. } | Self::Stomp { .. })
    }

    /// Whether the client sends or acknowledges in local transactions.
    pub fn is_transacted(self) -> bool {
        matches!(self, Self::OpenWire { is_transacted: true } | Self::Stomp { is_transacted: true })
    }
}

declare_keys! {
    /// The options of a consumer on ActiveMQ, besides those of its [`Subscriber`](crate::Subscriber).
    #[derive(Clone, Debug, PartialEq)]
    pub struct Receiver {
        /// The topics to which each node subscribes; empty for a consumer of queues.
        pub topics: Vec<String> => activemq_source::TOPICS,
        /// Whether the subscriptions outlive their connections. True for a consumer of queues.
        pub durable: bool = true => activemq_source::DURABLE,
        /// The condition on the messages that the consumer gets.
        pub selector: Option<MessageSelector> => activemq_source::SELECTOR,
        /// The redelivery policy, which only [`ActiveMqClient::Jms`] applies.
        pub redelivery: RedeliveryPolicy,
    }
}

impl Receiver {
    /// Whether the consumer's selector, if it has one, matches a message with these headers.
    pub fn selects(&self, headers: &BTreeMap<String, String>) -> bool {
        self.selector.as_ref().is_none_or(|selector| selector.matches(headers))
    }

    /// The prefetch without a `prefetch` in the scenario. The Java client's are those of `ActiveMQPrefetchPolicy`.
    pub fn default_prefetch(&self, client: ActiveMqClient) -> u16 {
        match client {
            ActiveMqClient::Jms if self.topics.is_empty() => 1_000,
            ActiveMqClient::Jms if self.durable => 100,
            ActiveMqClient::Jms => 32_767,
            _ => 10,
        }
    }
}

/// The way in which the Java client repeats a delivery on which its service has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RedeliveryPolicy {
    /// The number of deliveries after the first, before the client gives the message up; `None` for no limit.
    pub max_redeliveries: Option<u32>,
    /// The time before each further delivery.
    pub delay: Duration,
}

impl Default for RedeliveryPolicy {
    fn default() -> Self {
        RedeliveryPolicy {
            max_redeliveries: u32::try_from(subscriber::activemq::MAX_REDELIVERIES.default_value()).ok(),
            delay: subscriber::activemq::REDELIVERY_DELAY.default_value(),
        }
    }
}

declare_keys! {
    /// The keys with which a producer or consumer chooses its client.
    pub mod keys {
        /// The client library: "amqp", the default, is a client of AMQP 1.0. "jms" behaves like the Java client with
        /// `failover:`, with its prefetch, its redelivery policy and its suppression of duplicates. Both speak AMQP.
        /// "openwire" and "stomp" speak those protocols: they wait for the response to each send, repeat a failed
        /// message themselves after 1s, and suppress no duplicates.
        CLIENT("client", example = r#""jms""#): Custom;
        /// For "openwire" and "stomp": whether the messages that wait, at most 10, are sent in one transaction;
        /// default: false.
        TRANSACTED("transacted", example = "true"): bool = false, always;
    }
}
