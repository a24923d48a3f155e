//! ActiveMQ's words.

use crate::Terms;

pub(crate) const TERMS: Terms = Terms {
    topic: "queue",
    partition: "queue",
    record: "message",
    acked_record: "message",
    ack: "accept",
    acked: "accepted",
    acknowledged: "accepted",
    poll: "delivery",
    polled: "received",
    leader: "primary",
    leader_change: "failover",
    members: "brokers",
    queues: "Destinations",
    publishers: "producers",
    published: "sent",
    unconfirmed: "sent without waiting",
    latency: "send to acceptance",
    searched: "name, body, queue or topic",
};
