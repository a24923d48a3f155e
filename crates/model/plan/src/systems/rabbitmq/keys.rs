//! Lists the tables that describe a RabbitMQ cluster and its services.

use crate::keys::{Grammar, Table, grammar};
use crate::plan::grammar::{COMMON, CONTAINER, PROGRAM, ROOT};
use crate::systems::queue::keys as shared;
use crate::tables::queue::{connection, publisher, subscriber, topology};
use crate::tables::rabbitmq::policy;
use crate::tables::{cluster, consumer, failures, producer, service};

pub(super) const GRAMMAR: Grammar =
    grammar!(&[&[ROOT, CLUSTER, CLUSTER_BROKER, QUEUE, EXCHANGE, BINDING, POLICY, PRODUCER, CONSUMER], COMMON]);

#[rustfmt::skip] // one row per line
const CLUSTER: Table = Table {
    path: "cluster",
    header: "[cluster]",
    meaning: "The machines and their settings.",
    groups: &[cluster::machines::DECLARATIONS, cluster::rabbitmq::DECLARATIONS, cluster::keys::DECLARATIONS],
    rewordings: &[shared::CLUSTER_WORDS, &[
        cluster::machines::SYSTEM.reworded(r#""rabbitmq""#, "The kind of broker."),
        cluster::keys::ALIASES.with_example(r#"["rabbitmq"]"#),
        cluster::keys::CONFIG.reworded(r#"{ net_ticktime = "20s" }"#, "Settings of all brokers."),
        cluster::keys::FLAWS.with_example(r#"["publish-not-resent"]"#),
        cluster::keys::BROKER.reworded("[{ id = 2, config = { heartbeat = 10 } }]", "The racks and settings of single brokers; also written [[cluster.broker]]."),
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
        cluster::broker::CONFIG.with_example(r#"{ vm_memory_high_watermark.absolute = "100MiB" }"#),
    ]],
    ..Table::EMPTY
};

const QUEUE: Table = Table {
    path: "queue",
    header: "[[queue]]",
    meaning: "A queue, declared before the clients start unless it has an `owner`.",
    groups: &[topology::queue::DECLARATIONS, topology::rabbitmq_queue::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const EXCHANGE: Table = Table {
    path: "exchange",
    header: "[[exchange]]",
    meaning: "A durable exchange. amq.direct, amq.fanout, amq.topic, amq.headers and amq.match need no declaration.",
    groups: &[topology::exchange::DECLARATIONS],
    ..Table::EMPTY
};

const BINDING: Table = Table {
    path: "binding",
    header: "[[binding]]",
    meaning: "A route from an exchange to a queue or to another exchange.",
    groups: &[topology::binding::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const POLICY: Table = Table {
    path: "policy",
    header: "[[policy]]",
    meaning: "Settings for the queues or exchanges whose names match a pattern, also for those that programs declare.",
    groups: &[policy::keys::DECLARATIONS],
    ..Table::EMPTY
};

#[rustfmt::skip] // one row per line
const PRODUCER: Table = Table {
    path: "producer",
    header: "[[producer]]",
    meaning: "A service that publishes messages until halfway through settle.",
    groups: &[
        service::keys::DECLARATIONS,
        publisher::rabbitmq_destination::DECLARATIONS,
        producer::workload::DECLARATIONS,
        publisher::keys::DECLARATIONS,
        publisher::rabbitmq::DECLARATIONS,
        connection::keys::DECLARATIONS,
    ],
    includes: &[&PROGRAM, &CONTAINER],
    rewordings: &[shared::PRODUCER_WORDS, &[
        producer::workload::RATE.reworded(r#""20/s""#, "The rate at which each node publishes messages, or bytes of their bodies, as in \"2MB/s\"."),
    ]],
};

#[rustfmt::skip] // one row per line
const CONSUMER: Table = Table {
    path: "consumer",
    header: "[[consumer]]",
    meaning: "A service that consumes messages. All consumers of a queue share its messages.",
    groups: &[
        service::keys::DECLARATIONS,
        subscriber::source::DECLARATIONS,
        subscriber::rabbitmq::DECLARATIONS,
        subscriber::keys::DECLARATIONS,
        consumer::keys::DECLARATIONS,
        failures::keys::DECLARATIONS,
        failures::queues::DECLARATIONS,
        connection::keys::DECLARATIONS,
    ],
    includes: &[&PROGRAM, &CONTAINER],
    rewordings: &[shared::CONSUMER_WORDS, &[
        failures::keys::ON_FAILURE.reworded(r#""crash""#, r#"The reaction to a failure: "requeue", the default; "reject", which dead-letters or drops the message; or "crash", in which the process exits. Also "skip", "retry" in place for ever, "dead-letter", and "spring", which is 9 retries and then "skip"."#),
    ]],
};
