//! The keys that `[[consumer]]` has on a queue broker.

use super::connection;
use crate::keys::{Choice, ToToml, declare_keys};
use crate::{Consumer, Duration, MessageSelector, Ratio, limits};

declare_keys! {
    /// The way in which a [`Consumer`] consumes. The consumer has the queues (as `topics`), `process`, `restart` and its failures.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Subscriber {
        /// The maximum number of unacknowledged deliveries of each subscription; 0 for no limit.
        pub prefetch: u16 => rabbitmq::PREFETCH | activemq::PREFETCH,
        /// The broker ids as given, or empty; see [`Plan::broker_order`](crate::Plan::broker_order).
        pub brokers: Vec<u32> => connection::keys::BROKERS,
        /// The heartbeat timeout in whole seconds, zero for no heartbeats; `None` accepts the broker's.
        pub heartbeat: Option<Duration> => connection::keys::HEARTBEAT,
    }

    /// The queues from which a consumer receives.
    pub mod source {
        /// The queues to consume from.
        QUEUES("queues", example = r#"["mail"]"#): Vec<String> = Vec::new(), for_programs;
    }

    /// The topics from which a consumer of ActiveMQ receives, and its selector.
    pub mod activemq_source {
        /// Instead of `queues`: the topics to subscribe to. Each node has its own subscription, NODE:TOPIC, and gets
        /// every message.
        TOPICS("topics", example = r#"["orders"]"#): Vec<String> = Vec::new(), for_programs;
        /// With `topics`: whether a subscription keeps messages while its node is away; default: true.
        DURABLE("durable", example = "false"): bool = true, always, for_programs;
        /// A JMS selector on the producers' `headers`; default: all messages. Other messages stay in a queue, and never
        /// enter a subscription.
        SELECTOR("selector", example = r#""region = 'eu'""#): Option<MessageSelector> = None, for_programs;
    }

    /// The keys that every queue broker has.
    pub mod keys {
        /// The point at which a delivery is acknowledged: "after-processing", the default, "before-processing", or
        /// "auto" when the broker sends it.
        ACK("ack", example = r#""auto""#): Ack = Ack::AfterProcessing, always => ack;
        /// The delay before a process that crashed on a message is restarted, or "never"; default: 1s.
        RESTART("restart", example = r#""5s""#):
            Option<Duration> = Some(Consumer::RESTART), or_words(&[("never", None)]), always, for_programs;
    }

    /// The further keys that only RabbitMQ has.
    pub mod rabbitmq {
        /// The maximum number of unacknowledged deliveries from each queue to each node; 0 for no limit. Default: 10.
        PREFETCH("prefetch", example = "1"): u16 = 10, always;
        /// The consumer's priority (`x-priority`); default: 0.
        PRIORITY("priority", example = "10"): Option<i32> = None => priority;
    }

    /// The further keys that only ActiveMQ has.
    pub mod activemq {
        /// The maximum number of unacknowledged deliveries from each queue or topic to each node. Default: 10, but for
        /// "jms" 1000 from a queue, 100 from a durable subscription and 32767 from another.
        PREFETCH("prefetch", example = "1"): u16, range(1, 65_535);
        /// For "jms": the number of deliveries after the first, before a failing message goes to ActiveMQ.DLQ; -1 for
        /// no limit. Default: 6.
        MAX_REDELIVERIES("max_redeliveries", example = "2"): i32 = 6, range(-1, i32::MAX as i64), always;
        /// For "jms": the time before each redelivery, during which later messages wait; default: 1s.
        REDELIVERY_DELAY("redelivery_delay", example = r#""5s""#):
            Duration = Duration::from_secs(1), units(Duration::from_millis(1), limits::PHASE), always;
    }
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

impl Choice for Ack {
    fn choices() -> Vec<(&'static str, Ack)> {
        Ack::NAMES.to_vec()
    }
}

impl ToToml for Failures {
    fn to_toml(&self) -> String {
        match self {
            Failures::Never => "[]".to_owned(),
            Failures::Share(share) => share.to_toml(),
            Failures::Messages(numbers) => numbers.to_toml(),
        }
    }
}
