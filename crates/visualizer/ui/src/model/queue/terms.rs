//! The words in which RabbitMQ and ActiveMQ differ.

/// The words of one queue broker. Kafka shares `leader` and `leader_change` with RabbitMQ.
#[derive(Debug)]
pub(crate) struct Terms {
    /// The broker that serves a queue.
    pub leader: &'static str,
    pub leader_change: &'static str,
    /// The brokers that can serve a queue.
    pub members: &'static str,
    /// The heading of the list of queues.
    pub queues: &'static str,
    pub publishers: &'static str,
    pub published: &'static str,
    pub confirmed: &'static str,
    /// The count of messages for which a producer awaits no response.
    pub unconfirmed: &'static str,
    /// The time until a message is confirmed.
    pub latency: &'static str,
    /// The parts of a message that a search looks at.
    pub searched: &'static str,
}

pub(super) static RABBITMQ: Terms = Terms {
    leader: "leader",
    leader_change: "leader change",
    members: "members",
    queues: "Queues",
    publishers: "publishers",
    published: "published",
    confirmed: "confirmed",
    unconfirmed: "sent without confirms",
    latency: "publish to confirm",
    searched: "name, body, exchange or routing key",
};

pub(super) static ACTIVEMQ: Terms = Terms {
    leader: "primary",
    leader_change: "failover",
    members: "brokers",
    queues: "Destinations",
    publishers: "producers",
    published: "sent",
    confirmed: "accepted",
    unconfirmed: "sent without waiting",
    latency: "send to acceptance",
    searched: "name, body, queue or topic",
};
