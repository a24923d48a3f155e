//! The keys that `[[producer]]` has on a queue broker.

use std::collections::BTreeMap;

use super::connection;
use crate::keys::{Custom, declare_keys};
use crate::{Duration, limits};

declare_keys! {
    /// The way in which a [`Producer`](crate::Producer) publishes. The producer has the rate, the payload and `resends`.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Publisher {
        /// The exchange; empty for the default exchange, which routes to the queue that the routing key names.
        pub exchange: String,
        /// The template of the routing key: `{k}` is the number of the message's key.
        pub routing_key: String,
        /// The time to live of each message, in whole milliseconds.
        pub expiration: Option<Duration> => rabbitmq::EXPIRATION | activemq::EXPIRATION,
        /// The broker ids as given, or empty; see [`Plan::broker_order`](crate::Plan::broker_order).
        pub brokers: Vec<u32> => connection::keys::BROKERS,
        /// The heartbeat timeout in whole seconds, zero for no heartbeats; `None` accepts the broker's.
        pub heartbeat: Option<Duration> => connection::keys::HEARTBEAT,
    }

    /// The place to which a producer of RabbitMQ publishes.
    pub mod rabbitmq_destination {
        /// The queue to publish to, through the default exchange.
        QUEUE("queue", example = r#""mail""#): String, for_programs;
        /// Instead of `queue`: the exchange to publish to.
        EXCHANGE("exchange", example = r#""orders""#): String, for_programs;
        /// With `exchange`: the template of the routing key; default: empty.
        ROUTING_KEY("routing_key", example = r#""order.{k}""#): String = String::new(), always, for_programs;
    }

    /// The place to which a producer of ActiveMQ sends.
    pub mod activemq_destination {
        /// The queue to send to.
        QUEUE("queue", example = r#""mail""#): String, for_programs;
        /// Instead of `queue`: the topic to send to.
        TOPIC("topic", example = r#""orders""#): String, for_programs;
    }

    /// The keys that every queue broker has.
    pub mod keys {
        /// Templates of the properties `content_type`, `content_encoding`, `type`, `reply_to`, `correlation_id` and
        /// `app_id`.
        PROPERTIES("properties", example = r#"{ content_type = "application/json" }"#): Custom;
        /// Whether messages are persistent; default: true. A quorum queue stores every message on disk.
        PERSISTENT("persistent", example = "false"): bool = true, always => persistent;
        /// Whether the service publishes a message again that was nacked, or unconfirmed when its connection ended;
        /// default: true.
        RESENDS("resends", example = "false"): bool = true, always;
        /// The headers of each message. The values are templates without `{key}`.
        HEADERS("headers", example = r#"{ region = "eu" }"#): BTreeMap<String, String> = BTreeMap::new() => headers;
    }

    /// The further keys that only RabbitMQ has.
    pub mod rabbitmq {
        /// Whether the producer uses publisher confirms; default: true.
        CONFIRMS("confirms", example = "false"): bool = true, always => confirms;
        /// Whether the broker returns a message that reaches no queue; default: true.
        MANDATORY("mandatory", example = "false"): bool = true, always => mandatory;
        /// The priority of each message, from 0 to 255; default: none.
        PRIORITY("priority", example = "5"): Option<u8> = None => priority;
        /// The time to live of each message; default: none.
        EXPIRATION("expiration", example = r#""5s""#):
            Option<Duration> = None, units(Duration::from_millis(1), limits::TIME_TO_LIVE);
    }

    /// The further keys that only ActiveMQ has.
    pub mod activemq {
        /// The message that a JMS consumer receives: `bytes`, the default, for a `BytesMessage`, or `text` for a
        /// `TextMessage`.
        MESSAGE_TYPE("message_type", example = r#""text""#): Custom;
        /// The time to live of each message; default: none. An expired persistent message goes to ActiveMQ.DLQ.
        EXPIRATION("expiration", example = r#""5s""#):
            Option<Duration> = None, units(Duration::from_millis(1), limits::AMQP_1_TIME_TO_LIVE);
    }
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
