//! Merges a queue's arguments with the definition of its policy.

use amqp::v091::{AMQPValue, FieldTable};
use rabbitmq_definitions::{effective_arguments, unsupported_key};

use super::Declaration;
use super::value::{integer, string};
use crate::{Config, DeadLetterConfig, Kind, Overflow, Version};

/// The delivery limit of a quorum queue in RabbitMQ 4 that sets none.
const DEFAULT_DELIVERY_LIMIT: u64 = 20;

/// Whether a policy can apply to a type of queue in RabbitMQ 4.2, which skips a policy that has a key of another type.
pub fn policy_applies(definition: &FieldTable, kind: Kind) -> bool {
    unsupported_key(definition, kind, Version::V4_2).is_none()
}

/// The arguments after the merge with the policy. Keys are given without their `x-`.
struct Sources(FieldTable);

impl Sources {
    fn value(&self, key: &str) -> Option<&AMQPValue> {
        self.0.inner().get(format!("x-{key}").as_str())
    }

    /// A negative value is no limit.
    fn limit(&self, key: &str) -> Option<u64> {
        integer(self.value(key)?)?.try_into().ok()
    }

    fn text(&self, key: &str) -> Option<String> {
        string(self.value(key)?)
    }

    fn overflow(&self, kind: Kind) -> Overflow {
        match (self.text("overflow").as_deref(), kind) {
            (Some("reject-publish"), _) => Overflow::RejectPublish,
            (Some("reject-publish-dlx"), Kind::Classic) => Overflow::RejectPublishDlx,
            _ => Overflow::DropHead,
        }
    }

    fn delivery_limit(&self, version: Version) -> Option<u64> {
        let is_set = self.value("delivery-limit").and_then(integer).is_some();
        if is_set || version == Version::V3_10 { self.limit("delivery-limit") } else { Some(DEFAULT_DELIVERY_LIMIT) }
    }
}

impl Declaration {
    /// The settings of a valid declaration under a policy's definition, which is empty if no policy applies.
    pub fn config(&self, policy: &FieldTable, version: Version) -> Config {
        let kind = self.kind();
        let sources = Sources(effective_arguments(&self.arguments, policy, kind, version));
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
