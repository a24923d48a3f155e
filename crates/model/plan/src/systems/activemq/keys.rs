//! Lists the tables that describe an ActiveMQ cluster and its services.

use crate::keys::{Grammar, Table, grammar};
use crate::plan::grammar::{COMMON, CONTAINER, PROGRAM, ROOT};
use crate::systems::queue::keys as shared;
use crate::tables::activemq::clients;
use crate::tables::queue::{connection, publisher, subscriber, topology};
use crate::tables::{cluster, consumer, failures, producer, service};

pub(super) const GRAMMAR: Grammar =
    grammar!(&[&[ROOT, CLUSTER, CLUSTER_BROKER, QUEUE, TOPIC, PRODUCER, CONSUMER], COMMON]);

#[rustfmt::skip] // one row per line
const CLUSTER: Table = Table {
    path: "cluster",
    header: "[cluster]",
    meaning: "The brokers and their settings. They share the store on the node store-1.",
    groups: &[cluster::machines::DECLARATIONS, cluster::keys::DECLARATIONS],
    rewordings: &[shared::CLUSTER_WORDS, &[
        cluster::machines::SYSTEM.reworded(r#""activemq""#, "The kind of broker."),
        cluster::machines::BROKERS.reworded("2", "The number of brokers: broker-1, broker-2 and so on. One is the primary, and the others are standbys."),
        cluster::keys::ALIASES.reworded(r#"["activemq"]"#, "Host names, as HOST or HOST:PORT, that lead programs to the brokers as `localhost` does. A HOST has the ports of all protocols, and HOST:PORT leads to AMQP."),
        cluster::keys::CONFIG.reworded(r#"{ lockAcquireSleepInterval = "2s" }"#, "Settings of all brokers."),
        cluster::keys::FLAWS.with_example(r#"["no-producer-audit"]"#),
        cluster::keys::BROKER.reworded("[{ id = 2, config = { maxPageSize = 400 } }]", "The racks and settings of single brokers; also written [[cluster.broker]]."),
    ]],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const CLUSTER_BROKER: Table = Table {
    path: "cluster.broker",
    header: "[[cluster.broker]]",
    meaning: "The rack and settings of a single broker.",
    groups: &[cluster::broker::DECLARATIONS],
    rewordings: &[shared::BROKER_WORDS, &[
        cluster::broker::CONFIG.with_example(r#"{ lockAcquireSleepInterval = "2s" }"#),
    ]],
    ..Table::EMPTY
};

const QUEUE: Table = Table {
    path: "queue",
    header: "[[queue]]",
    meaning: "A queue, whose consumers share its messages. ActiveMQ.DLQ needs no declaration.",
    groups: &[topology::queue::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const TOPIC: Table = Table {
    path: "topic",
    header: "[[topic]]",
    meaning: "A topic, which copies each message to its subscriptions. VirtualTopic.X also copies it to each queue named Consumer.NAME.VirtualTopic.X.",
    groups: &[topology::activemq_topic::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const PRODUCER: Table = Table {
    path: "producer",
    header: "[[producer]]",
    meaning: "A service that sends messages until halfway through settle.",
    groups: &[
        service::keys::DECLARATIONS,
        publisher::activemq_destination::DECLARATIONS,
        clients::keys::DECLARATIONS,
        producer::workload::DECLARATIONS,
        publisher::keys::DECLARATIONS,
        publisher::activemq::DECLARATIONS,
        connection::keys::DECLARATIONS,
    ],
    includes: &[&PROGRAM, &CONTAINER],
    rewordings: &[shared::PRODUCER_WORDS, &[
        producer::workload::RATE.reworded(r#""20/s""#, "The rate at which each node sends messages, or bytes of their bodies, as in \"2MB/s\"."),
        publisher::keys::PROPERTIES.reworded(r#"{ type = "OrderPlaced" }"#, "Templates of the properties `content_type`, `content_encoding`, `type` (`JMSType`), `reply_to` and `correlation_id`."),
        publisher::keys::PERSISTENT.reworded("false", r#"Whether the broker writes each message to the store; default: true. The "jms" client sends other messages without waiting for an answer."#),
        publisher::keys::RESENDS.reworded("false", r#"Whether the service sends a message again that was rejected, or unanswered when its connection ended; default: true. The "jms" client repeats an unanswered persistent message in any case."#),
        publisher::keys::HEADERS.reworded(r#"{ region = "eu" }"#, "The string properties of each message, for selectors. The values are templates without `{key}`."),
        connection::keys::BROKERS.reworded("[2, 1]", "The brokers that each node tries, in this order; default: all. Only the primary accepts connections."),
        connection::keys::HEARTBEAT.reworded(r#""10s""#, r#"The idle timeout after which the client gives up a silent connection, in whole seconds; 0 for none. Default: none for "amqp", and 30s for the others."#),
    ]],
};

#[rustfmt::skip] // one row per line
const CONSUMER: Table = Table {
    path: "consumer",
    header: "[[consumer]]",
    meaning: "A service that receives messages from queues or from topics.",
    groups: &[
        service::keys::DECLARATIONS,
        subscriber::source::DECLARATIONS,
        subscriber::activemq_source::DECLARATIONS,
        clients::keys::DECLARATIONS,
        subscriber::activemq::DECLARATIONS,
        subscriber::keys::DECLARATIONS,
        consumer::keys::DECLARATIONS,
        failures::keys::DECLARATIONS,
        failures::queues::DECLARATIONS,
        connection::keys::DECLARATIONS,
    ],
    includes: &[&PROGRAM, &CONTAINER],
    rewordings: &[shared::CONSUMER_WORDS, &[
        subscriber::source::QUEUES.reworded(r#"["mail"]"#, "The queues to receive from."),
        clients::keys::TRANSACTED.reworded("true", r#"For "openwire" and "stomp": whether each message is acknowledged in a transaction, which a failure rolls back; default: false."#),
        subscriber::keys::ACK.reworded(r#""before-processing""#, r#"The point at which a delivery is acknowledged: "after-processing", the default, "before-processing", or, only for "amqp" and "stomp", "auto" when the broker sends it."#),
        failures::keys::ON_FAILURE.reworded(r#""crash""#, r#"The reaction to a failure: "requeue", the default, has the message delivered again; "reject", except for "jms", sends it to ActiveMQ.DLQ; with "crash" the process exits. Also "skip", "retry" in place for ever, "dead-letter", and "spring", which is 9 retries and then "skip"."#),
        connection::keys::BROKERS.reworded("[2, 1]", "The brokers that each node tries, in this order; default: all. Only the primary accepts connections."),
        connection::keys::HEARTBEAT.reworded(r#""10s""#, r#"The idle timeout after which the client gives up a silent connection, in whole seconds; 0 for none. Default: none for "amqp", and 30s for the others."#),
    ]],
};
