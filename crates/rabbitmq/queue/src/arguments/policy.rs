//! Merges a queue's arguments with the definition of its policy.

use amqp::v091::{AMQPValue, FieldTable};

use super::Declaration;
use super::value::{integer, string};
use crate::{Config, DeadLetterConfig, Kind, Overflow, Version};

/// The delivery limit of a quorum queue in RabbitMQ 4 that sets none.
const DEFAULT_DELIVERY_LIMIT: u64 = 20;

/// Whether a policy can apply to a type of queue. RabbitMQ skips a policy that has a key of another type.
pub fn policy_applies(definition: &FieldTable, kind: Kind) -> bool {
    let is_unsupported = |key: &str| match key {
        "max-age" | "stream-max-segment-size-bytes" | "initial-cluster-size" => true,
        "delivery-limit" | "dead-letter-strategy" | "target-group-size" => kind == Kind::Classic,
        "max-in-memory-length" | "max-in-memory-bytes" => kind == Kind::Classic,
        "max-priority" | "queue-mode" | "queue-master-locator" => kind == Kind::Quorum,
        _ => key.starts_with("ha-") && kind == Kind::Quorum,
    };
    !definition.into_iter().any(|(key, _)| is_unsupported(key.as_str()))
}

/// The two sources of a setting. Keys are given without the `x-` of arguments.
struct Sources<'a> {
    arguments: &'a FieldTable,
    policy: &'a FieldTable,
}

impl Sources<'_> {
    /// The values that are set, the argument's first.
    fn values(&self, key: &str) -> impl DoubleEndedIterator<Item = &AMQPValue> + use<'_> {
        [self.arguments.inner().get(format!("x-{key}").as_str()), self.policy.inner().get(key)].into_iter().flatten()
    }

    /// The lower of two limits applies. A negative value is no limit.
    fn limit(&self, key: &str) -> Option<u64> {
        self.values(key).filter_map(integer).filter_map(|number| u64::try_from(number).ok()).min()
    }

    /// The argument takes precedence.
    fn text(&self, key: &str) -> Option<String> {
        self.values(key).find_map(string)
    }

    fn overflow(&self, kind: Kind) -> Overflow {
        let text = match kind {
            Kind::Classic => self.text("overflow"),
            Kind::Quorum => self.values("overflow").rev().find_map(string),
        };
        match (text.as_deref(), kind) {
            (Some("reject-publish"), _) => Overflow::RejectPublish,
            (Some("reject-publish-dlx"), Kind::Classic) => Overflow::RejectPublishDlx,
            _ => Overflow::DropHead,
        }
    }

    fn delivery_limit(&self, version: Version) -> Option<u64> {
        let is_set = self.values("delivery-limit").any(|value| integer(value).is_some());
        if is_set || version == Version::V3_10 { self.limit("delivery-limit") } else { Some(DEFAULT_DELIVERY_LIMIT) }
    }
}

impl Declaration {
    /// The settings of a valid declaration under a policy's definition, which is empty if no policy applies.
    pub fn config(&self, policy: &FieldTable, version: Version) -> Config {
        let sources = Sources { arguments: &self.arguments, policy };
        let kind = self.kind();
        let overflow = sources.overflow(kind);
        let at_least_once = kind == Kind::Quorum
            && overflow == Overflow::RejectPublish
            && sources.text("dead-letter-strategy").as_deref() == Some("at-least-once");
        let max_priority = self.argument("x-max-priority").and_then(integer);
        Config {
            version,
            kind,
            durable: self.durable,
            mirrored: false,
            auto_delete: self.auto_delete,
            single_active_consumer: self.argument("x-single-active-consumer") == Some(&AMQPValue::Boolean(true)),
            // RabbitMQ gives a queue with `x-max-priority` 0 two priorities.
            max_priority: max_priority.map_or(0, |priority| priority.clamp(1, 255) as u8),
            message_ttl: sources.limit("message-ttl"),
            expires: sources.limit("expires"),
            max_length: sources.limit("max-length"),
            max_bytes: sources.limit("max-length-bytes"),
            overflow,
            delivery_limit: sources.delivery_limit(version).filter(|_| kind == Kind::Quorum),
            dead_letter: sources.text("dead-letter-exchange").map(|exchange| DeadLetterConfig {
                exchange,
                routing_key: sources.text("dead-letter-routing-key"),
                at_least_once,
            }),
        }
    }
}
