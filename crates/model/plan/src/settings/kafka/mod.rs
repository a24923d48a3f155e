//! The settings of Kafka and ZooKeeper.

mod broker;
mod client;
pub(crate) mod group;
pub(crate) mod library;
pub(crate) mod unsupported;

use super::Setting;

/// Every setting, in one table for each scope.
pub(crate) static TABLES: &[&[Setting]] = &[
    broker::BROKER,
    group::BROKER,
    broker::ZOOKEEPER,
    client::TOPIC,
    client::PRODUCER,
    client::CONSUMER,
    group::GROUP,
];

/// Each topic setting, with the broker setting that provides its default.
pub const BROKER_DEFAULT_OF: &[(&str, &str)] = &[
    ("min.insync.replicas", "min.insync.replicas"),
    ("unclean.leader.election.enable", "unclean.leader.election.enable"),
    ("segment.bytes", "log.segment.bytes"),
    ("segment.ms", "log.roll.ms"),
    ("index.interval.bytes", "log.index.interval.bytes"),
    ("segment.index.bytes", "log.index.size.max.bytes"),
    ("flush.messages", "log.flush.interval.messages"),
    ("flush.ms", "log.flush.interval.ms"),
    ("retention.ms", "log.retention.ms"),
    ("retention.bytes", "log.retention.bytes"),
    ("file.delete.delay.ms", "log.segment.delete.delay.ms"),
    ("cleanup.policy", "log.cleanup.policy"),
    ("delete.retention.ms", "log.cleaner.delete.retention.ms"),
    ("min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio"),
    ("min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms"),
    ("max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms"),
    ("max.message.bytes", "message.max.bytes"),
    ("message.timestamp.type", "log.message.timestamp.type"),
    ("message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms"),
    ("compression.type", "compression.type"),
];
