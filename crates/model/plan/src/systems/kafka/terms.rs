//! Kafka's words.

use crate::Terms;

pub(crate) const TERMS: Terms = Terms {
    topic: "topic",
    partition: "partition",
    record: "record",
    acked_record: "acknowledged record",
    ack: "ack",
    acked: "acked",
    acknowledged: "acknowledged",
    poll: "poll",
    polled: "polled",
    leader: "leader",
    leader_change: "leader change",
    members: "replicas",
    queues: "Partitions",
    publishers: "producers",
    published: "sent",
    unconfirmed: "sent without acks",
    latency: "send to ack",
    searched: "key, value, offset or partition",
};
