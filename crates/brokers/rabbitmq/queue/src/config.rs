//! A queue's effective settings, after its arguments and its policy are merged.

pub use rabbitmq_definitions::{Kind, Version};

/// The response to a length limit, from `x-overflow`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Overflow {
    /// Messages at the head are dropped or dead-lettered.
    #[default]
    DropHead,
    /// New messages are nacked.
    RejectPublish,
    /// New messages are nacked and dead-lettered. Only in classic queues.
    RejectPublishDlx,
}

/// The destination of a queue's dead letters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadLetterConfig {
    /// The exchange, in the queue's virtual host.
    pub exchange: String,
    /// Replaces the message's routing keys.
    pub routing_key: Option<String>,
    /// Whether the queue holds each dead letter until its targets have confirmed it.
    pub at_least_once: bool,
}

/// A queue's settings, from [`crate::Declaration::config`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Config {
    /// The modelled release.
    pub version: Version,
    /// The queue's type.
    pub kind: Kind,
    /// Whether a classic queue stores its persistent messages.
    pub durable: bool,
    /// Whether a classic queue emits records for all messages, also those that need no disk, so that mirrors can follow.
    pub mirrored: bool,
    /// Whether the queue is deleted with its last consumer.
    pub auto_delete: bool,
    /// Whether only one consumer at a time gets messages.
    pub single_active_consumer: bool,
    /// The highest message priority of a classic queue; 0 without priorities.
    pub max_priority: u8,
    /// The time to live of messages, in milliseconds.
    pub message_ttl: Option<u64>,
    /// The time after which an unused queue is deleted, in milliseconds.
    pub expires: Option<u64>,
    /// The limit for the number of ready messages.
    pub max_length: Option<u64>,
    /// The limit for the total size of the ready messages' bodies.
    pub max_bytes: Option<u64>,
    /// The response to either limit.
    pub overflow: Overflow,
    /// The number of times that a quorum queue takes a message back.
    pub delivery_limit: Option<u64>,
    /// The destination of dead letters.
    pub dead_letter: Option<DeadLetterConfig>,
}

enum_codec!(Version { 0 V3_10, 1 V4_2, });
enum_codec!(Kind { 0 Classic, 1 Quorum, });
enum_codec!(Overflow { 0 DropHead, 1 RejectPublish, 2 RejectPublishDlx, });
struct_codec!(DeadLetterConfig { exchange, routing_key, at_least_once });
struct_codec!(Config {
    version,
    kind,
    durable,
    mirrored,
    auto_delete,
    single_active_consumer,
    max_priority,
    message_ttl,
    expires,
    max_length,
    max_bytes,
    overflow,
    delivery_limit,
    dead_letter
});
