//! Defines the options that services have only on ActiveMQ.

use std::collections::BTreeMap;

use crate::keys::{Custom, declare_keys};
use crate::tables::queue::subscriber;
use crate::{Duration, MessageSelector, Queueing};

/// The client library of a producer or consumer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientKind {
    /// A client of AMQP 1.0, without a redelivery limit and without suppression of duplicates.
    #[default]
    Amqp,
    /// A client that behaves like ActiveMQ's Java client with `failover:`.
    Jms,
}

impl ClientKind {
    /// Every kind with its name.
    pub const NAMES: [(&'static str, ClientKind); 2] = [("amqp", ClientKind::Amqp), ("jms", ClientKind::Jms)];

    /// The value of `client`.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize].0
    }
}

/// A protocol of ActiveMQ other than AMQP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WireProtocol {
    /// The protocol of the Java client.
    OpenWire,
    /// STOMP 1.2.
    Stomp,
}

impl WireProtocol {
    /// Every protocol with its name.
    pub const NAMES: [(&'static str, WireProtocol); 2] =
        [("openwire", WireProtocol::OpenWire), ("stomp", WireProtocol::Stomp)];
}

/// A built-in client of OpenWire or STOMP. Like [`ClientKind::Amqp`], it has no redelivery limit and suppresses no duplicates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NativeClient {
    /// The protocol.
    pub protocol: WireProtocol,
    /// Whether the client sends or acknowledges in local transactions.
    pub is_transacted: bool,
}

impl NativeClient {
    /// A client that speaks this protocol.
    pub fn new(protocol: WireProtocol, is_transacted: bool) -> NativeClient {
        NativeClient { protocol, is_transacted }
    }

    /// The value of `client`.
    pub fn name(self) -> &'static str {
        WireProtocol::NAMES[self.protocol as usize].0
    }
}

/// The options of a consumer on ActiveMQ, besides those of its [`Subscriber`](crate::Subscriber).
#[derive(Clone, Debug, PartialEq)]
pub struct Receiver {
    /// The consumer's name.
    pub name: String,
    /// The topics to which each node subscribes; empty for a consumer of queues.
    pub topics: Vec<String>,
    /// Whether the subscriptions outlive their connections. True for a consumer of queues.
    pub durable: bool,
    /// The condition on the messages that the consumer gets.
    pub selector: Option<MessageSelector>,
    /// The redelivery policy, which only [`ClientKind::Jms`] applies.
    pub redelivery: RedeliveryPolicy,
}

impl Receiver {
    /// A policy with these values.
    pub fn new(
        name: String,
        topics: Vec<String>,
        durable: bool,
        selector: Option<MessageSelector>,
        redelivery: RedeliveryPolicy,
    ) -> Receiver {
        Receiver { name, topics, durable, selector, redelivery }
    }

    /// Whether the consumer's selector, if it has one, matches a message with these headers.
    pub fn selects(&self, headers: &BTreeMap<String, String>) -> bool {
        self.selector.as_ref().is_none_or(|selector| selector.matches(headers))
    }

    /// The prefetch without a `prefetch` in the scenario. The Java client's are those of `ActiveMQPrefetchPolicy`.
    pub fn default_prefetch(&self, client: ClientKind) -> u16 {
        match client {
            ClientKind::Amqp => 10,
            ClientKind::Jms if self.topics.is_empty() => 1_000,
            ClientKind::Jms if self.durable => 100,
            ClientKind::Jms => 32_767,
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

impl Queueing {
    /// The client library of the producer or consumer with this name.
    pub fn client_kind(&self, service: &str) -> ClientKind {
        self.client_kinds.get(service).copied().unwrap_or_default()
    }

    /// The options on ActiveMQ of the consumer with this name; `None` on another broker.
    pub fn receiver(&self, consumer: &str) -> Option<&Receiver> {
        self.receivers.iter().find(|receiver| receiver.name == consumer)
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
