//! Defines the options that producers and consumers have on a queue broker.

use std::collections::BTreeMap;

use crate::{Duration, Ratio};

/// The way in which a [`Producer`](crate::Producer) publishes. The producer has the rate, the payload and `resends`.
#[derive(Clone, Debug, PartialEq)]
pub struct Publisher {
    /// The producer's name.
    pub name: String,
    /// The exchange; empty for the default exchange, which routes to the queue that the routing key names.
    pub exchange: String,
    /// The template of the routing key: `{k}` is the number of the message's key.
    pub routing_key: String,
    /// Whether the publisher uses confirms.
    pub confirms: bool,
    /// Whether messages have delivery mode 2.
    pub persistent: bool,
    /// Whether the broker returns a message that reaches no queue.
    pub mandatory: bool,
    /// The headers of each message. The values are templates, like `routing_key`.
    pub headers: BTreeMap<String, String>,
    /// The priority of each message.
    pub priority: Option<u8>,
    /// The time to live of each message, in whole milliseconds.
    pub expiration: Option<Duration>,
    /// The broker ids as given, or empty; see [`Plan::broker_order`](crate::Plan::broker_order).
    pub brokers: Vec<u32>,
    /// The heartbeat timeout in whole seconds, zero for no heartbeats; `None` accepts the broker's.
    pub heartbeat: Option<Duration>,
}

impl Publisher {
    /// The routing key of a message whose key has the number `k`.
    pub fn routing_key_for(&self, k: u32) -> String {
        self.routing_key.replace("{k}", &k.to_string())
    }

    /// The headers of a message whose key has the number `k`.
    pub fn headers_for(&self, k: u32) -> BTreeMap<String, String> {
        self.headers.iter().map(|(name, value)| (name.clone(), value.replace("{k}", &k.to_string()))).collect()
    }
}

/// The way in which a [`Consumer`](crate::Consumer) consumes. The consumer has the queues (as `topics`), `process` and `restart`.
#[derive(Clone, Debug, PartialEq)]
pub struct Subscriber {
    /// The consumer's name.
    pub name: String,
    /// The maximum number of unacknowledged deliveries of each subscription; 0 for no limit.
    pub prefetch: u16,
    /// The point at which a delivery is acknowledged.
    pub ack: Ack,
    /// The deliveries on which processing fails.
    pub fails: Failures,
    /// The reaction to a failure.
    pub on_failure: OnFailure,
    /// The consumer's `x-priority`.
    pub priority: Option<i32>,
    /// The broker ids as given, or empty; see [`Plan::broker_order`](crate::Plan::broker_order).
    pub brokers: Vec<u32>,
    /// The heartbeat timeout in whole seconds, zero for no heartbeats; `None` accepts the broker's.
    pub heartbeat: Option<Duration>,
}

/// The point at which a consumer acknowledges a delivery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Ack {
    /// After processing it.
    #[default]
    AfterProcessing,
    /// Before processing it.
    BeforeProcessing,
    /// Never: the broker removes a message when it sends it.
    Auto,
}

impl Ack {
    /// Every mode with its name.
    pub const NAMES: [(&'static str, Ack); 3] =
        [("after-processing", Ack::AfterProcessing), ("before-processing", Ack::BeforeProcessing), ("auto", Ack::Auto)];

    /// The value of `ack`.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize].0
    }
}

/// The deliveries on which a consumer fails.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Failures {
    /// None.
    #[default]
    Never,
    /// This share, drawn for each delivery.
    Share(Ratio),
    /// Every delivery of the messages with these numbers. Each node of a producer counts its messages from 0.
    Messages(Vec<u64>),
}

/// A consumer's reaction to a failure. A delivery that is already acknowledged is neither requeued nor rejected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OnFailure {
    /// The consumer gives the message back to the queue.
    #[default]
    Requeue,
    /// The consumer rejects the message, which is dead-lettered or dropped.
    Reject,
    /// The process exits, and starts again after the consumer's `restart`.
    Crash,
}

impl OnFailure {
    /// Every reaction with its name.
    pub const NAMES: [(&'static str, OnFailure); 3] =
        [("requeue", OnFailure::Requeue), ("reject", OnFailure::Reject), ("crash", OnFailure::Crash)];

    /// The value of `on_failure`.
    pub fn name(self) -> &'static str {
        Self::NAMES[self as usize].0
    }
}
