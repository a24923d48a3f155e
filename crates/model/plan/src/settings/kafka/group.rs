//! Lists the settings of consumer groups (KIP-848) and share groups (KIP-932): those of brokers, and those of one group.

use crate::settings::{Scope, Setting, bytes, choice, count, millis, switch};

const B: Scope = Scope::Broker;
const G: Scope = Scope::Group;
const SECOND: i64 = 1_000;

/// The brokers' settings for groups of the two protocols.
#[rustfmt::skip] // one row per line
pub(crate) static BROKER: &[Setting] = &[
    millis(B, "group.consumer.session.timeout.ms", 45 * SECOND, 1, "With the consumer protocol, a member that is silent for this long leaves its group."),
    millis(B, "group.consumer.min.session.timeout.ms", 45 * SECOND, 1, "The minimum session timeout of a group with the consumer protocol."),
    millis(B, "group.consumer.max.session.timeout.ms", 60 * SECOND, 1, "The maximum session timeout of a group with the consumer protocol."),
    millis(B, "group.consumer.heartbeat.interval.ms", 5 * SECOND, 1, "With the consumer protocol: how often a member sends a heartbeat, whose response has its assignment."),
    millis(B, "group.consumer.min.heartbeat.interval.ms", 5 * SECOND, 1, "The minimum heartbeat interval of a group with the consumer protocol."),
    millis(B, "group.consumer.max.heartbeat.interval.ms", 15 * SECOND, 1, "The maximum heartbeat interval of a group with the consumer protocol."),
    millis(B, "group.consumer.assignment.interval.ms", SECOND, 0, "The minimum time between two target assignments of a group with the consumer protocol."),
    count(B, "group.consumer.max.size", i32::MAX as i64, 1, "The maximum number of members in a group with the consumer protocol."),
    choice(B, "group.consumer.assignors", &["uniform,range", "range,uniform", "uniform", "range"], "uniform,range", "The assignors that members can choose with `group.remote.assignor`. The first is the default."),
    choice(B, "group.consumer.migration.policy", &["bidirectional", "upgrade", "downgrade", "disabled"], "bidirectional", "The directions in which a group with members may change between the classic and the consumer protocol."),
    millis(B, "group.share.session.timeout.ms", 45 * SECOND, 1, "A member that is silent for this long leaves its share group."),
    millis(B, "group.share.min.session.timeout.ms", 45 * SECOND, 1, "The minimum session timeout of a share group."),
    millis(B, "group.share.max.session.timeout.ms", 60 * SECOND, 1, "The maximum session timeout of a share group."),
    millis(B, "group.share.heartbeat.interval.ms", 5 * SECOND, 1, "How often a member of a share group sends a heartbeat, whose response has its assignment."),
    millis(B, "group.share.min.heartbeat.interval.ms", 5 * SECOND, 1, "The minimum heartbeat interval of a share group."),
    millis(B, "group.share.max.heartbeat.interval.ms", 15 * SECOND, 1, "The maximum heartbeat interval of a share group."),
    millis(B, "group.share.assignment.interval.ms", SECOND, 0, "The minimum time between two assignments of a share group."),
    count(B, "group.share.max.size", 200, 1, "The maximum number of members in a share group."),
    millis(B, "group.share.record.lock.duration.ms", 30 * SECOND, SECOND, "A record that is not acknowledged for this long is delivered again."),
    millis(B, "group.share.min.record.lock.duration.ms", 15 * SECOND, SECOND, "The minimum lock duration of a share group."),
    millis(B, "group.share.max.record.lock.duration.ms", 60 * SECOND, 30 * SECOND, "The maximum lock duration of a share group."),
    count(B, "group.share.delivery.count.limit", 5, 2, "A share group gives up on a record after this many deliveries."),
    count(B, "group.share.partition.max.record.locks", 2_000, 100, "The maximum distance between a share group's first unfinished record in a partition and the last one that it gets."),
    count(B, "share.coordinator.state.topic.num.partitions", 50, 1, "Partitions of `__share_group_state`."),
    count(B, "share.coordinator.state.topic.replication.factor", 3, 1, "Replicas of `__share_group_state`."),
    count(B, "share.coordinator.state.topic.min.isr", 2, 1, "`min.insync.replicas` of `__share_group_state`."),
    bytes(B, "share.coordinator.state.topic.segment.bytes", 100 << 20, 14, "Segments of `__share_group_state` are rolled at this size."),
    millis(B, "share.coordinator.write.timeout.ms", 5 * SECOND, 1, "How long a write to `__share_group_state` waits for its replicas."),
];

/// The settings of one group. An unset one has the value of the brokers' setting `group.NAME`, if there is one.
#[rustfmt::skip] // one row per line
pub(crate) static GROUP: &[Setting] = &[
    millis(G, "consumer.session.timeout.ms", 45 * SECOND, 1, "With the consumer protocol, a member that is silent for this long leaves the group."),
    millis(G, "consumer.heartbeat.interval.ms", 5 * SECOND, 1, "With the consumer protocol: how often a member sends a heartbeat."),
    millis(G, "consumer.assignment.interval.ms", SECOND, 0, "With the consumer protocol: the minimum time between two target assignments."),
    millis(G, "share.session.timeout.ms", 45 * SECOND, 1, "A member that is silent for this long leaves the share group."),
    millis(G, "share.heartbeat.interval.ms", 5 * SECOND, 1, "How often a member of the share group sends a heartbeat."),
    millis(G, "share.assignment.interval.ms", SECOND, 0, "The minimum time between two assignments of the share group."),
    millis(G, "share.record.lock.duration.ms", 30 * SECOND, SECOND, "A record that is not acknowledged for this long is delivered again."),
    count(G, "share.delivery.count.limit", 5, 2, "The share group gives up on a record after this many deliveries."),
    count(G, "share.partition.max.record.locks", 2_000, 100, "The maximum distance between the first unfinished record in a partition and the last one that is delivered."),
    choice(G, "share.auto.offset.reset", &["latest", "earliest"], "latest", "The offset at which the share group starts in a partition that is new to it."),
    choice(G, "share.isolation.level", &["read_uncommitted", "read_committed"], "read_uncommitted", "Whether records of open and aborted transactions are delivered."),
    switch(G, "share.renew.acknowledge.enable", true, "Whether members may renew the locks of their records (KIP-1222)."),
];

/// The maximum of a setting in this file, if Kafka's is below that of a 32-bit integer.
pub(crate) fn max(name: &str) -> Option<i64> {
    match name.strip_prefix("group.").unwrap_or(name) {
        "consumer.assignment.interval.ms" | "share.assignment.interval.ms" => Some(15 * SECOND),
        "share.delivery.count.limit" => Some(10),
        "share.partition.max.record.locks" => Some(4_000),
        "share.max.size" => Some(1_000),
        "share.coordinator.state.topic.min.isr" => Some(i16::MAX.into()),
        "share.min.record.lock.duration.ms" => Some(30 * SECOND),
        "share.record.lock.duration.ms" | "share.max.record.lock.duration.ms" => Some(3_600 * SECOND),
        name if name.starts_with("consumer.") || name.starts_with("share.") => Some(i32::MAX.into()),
        _ => None,
    }
}
