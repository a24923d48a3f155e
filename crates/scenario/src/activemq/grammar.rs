//! Lists the tables and keys that describe an ActiveMQ cluster and its services.

use crate::grammar::{Key, TableForm, key, table};
use crate::services::{BACKOFF, DEAD_LETTER, FAILS_FOR, RETRIES, RETRY_QUEUES};

#[rustfmt::skip] // one row per line
pub(crate) static TABLES: &[TableForm] = &[
    table("cluster", "[cluster]", "The brokers and their settings. They share the store on the node store-1."),
    table("cluster.broker", "[[cluster.broker]]", "The settings of a single broker."),
    table("queue", "[[queue]]", "A queue, whose consumers share its messages. ActiveMQ.DLQ needs no declaration."),
    table("topic", "[[topic]]", "A topic, which copies each message to its subscriptions. VirtualTopic.X also copies it to each queue named Consumer.NAME.VirtualTopic.X."),
    table("producer", "[[producer]]", "A service that sends messages until halfway through settle."),
    table("consumer", "[[consumer]]", "A service that receives messages from queues or from topics."),
];

const CLIENT: &str = "The client library: \"amqp\", the default, is a client of AMQP 1.0. \"jms\" behaves like the Java client with `failover:`, with its prefetch, its redelivery policy and its suppression of duplicates. Both speak AMQP; a service with a `command` can speak OpenWire.";
const BROKERS: &str =
    "The brokers that each node tries, in this order; default: all. Only the primary accepts connections.";
const HEARTBEAT: &str = "The idle timeout after which the client gives up a silent connection, in whole seconds; 0 for none. Default: none for \"amqp\", and 30s for \"jms\".";

#[rustfmt::skip] // one row per line
pub(crate) static KEYS: &[Key] = &[
    key("cluster", "system", "\"activemq\"", "The kind of broker."),
    key("cluster", "brokers", "2", "The number of brokers: broker-1, broker-2 and so on. One is the primary, and the others are standbys."),
    key("cluster", "restart", "\"2s\"", "The delay before a supervisor restarts a broker that exited, or \"never\"; default: 2s."),
    key("cluster", "aliases", "[\"activemq\"]", "Host names, as HOST or HOST:PORT, that lead programs to the brokers as `localhost` does. A HOST has the ports of all protocols, and HOST:PORT leads to AMQP."),
    key("cluster", "tls", "true", crate::security::TLS),
    key("cluster", "config", "{ lockAcquireSleepInterval = \"2s\" }", "Settings of all brokers."),
    key("cluster", "flaws", "[\"no-producer-audit\"]", "Historical bugs that are switched on."),
    key("cluster", "broker", "[{ id = 2, config = { maxPageSize = 400 } }]", "The settings of single brokers; also written [[cluster.broker]]."),
    key("cluster.broker", "id", "2", "The broker's id, from 1."),
    key("cluster.broker", "config", "{ lockAcquireSleepInterval = \"2s\" }", "Settings that override the cluster's for this broker."),
    key("queue", "name", "\"mail\"", "The queue's name: letters, digits, `.`, `_` and `-`."),
    key("topic", "name", "\"orders\"", "The topic's name: letters, digits, `.`, `_` and `-`."),
    key("producer", "name", "\"shop\"", "The service's name. Its nodes are NAME-0, NAME-1 and so on."),
    key("producer", "count", "2", "The number of nodes; default: 1."),
    key("producer", "queue", "\"mail\"", "The queue to send to."),
    key("producer", "topic", "\"orders\"", "Instead of `queue`: the topic to send to."),
    key("producer", "client", "\"jms\"", CLIENT),
    key("producer", "rate", "\"20/s\"", "The rate at which each node sends messages."),
    key("producer", "bursts", "[{ at = \"5s\", count = 1000 }]", crate::services::BURSTS),
    key("producer", "keys", "16", "The number of distinct keys, which `{k}` counts from 0; default: 64."),
    key("producer", "key", "\"member-{k}\"", "The template of `{key}` in the body."),
    key("producer", "value", "\"100B\"", "The size of the body, as an alternative to `template` or `fields`; default: 100B."),
    key("producer", "template", "\"order {n} of {key}\"", "The template of the body."),
    key("producer", "fields", "{ to = \"{key}@example.org\" }", "A JSON body with these fields: templates, numbers, booleans, lists and tables."),
    key("producer", "samples", "\"orders.jsonl\"", crate::input::keys::SAMPLES),
    key("producer", "format", "\"base64\"", crate::input::keys::FORMAT),
    key("producer", "schema", "\"order.avsc\"", crate::input::keys::SCHEMA),
    key("producer", "properties", "{ type = \"OrderPlaced\" }", "Templates of the properties `content_type`, `content_encoding`, `type` (`JMSType`), `reply_to` and `correlation_id`."),
    key("producer", "message_type", "\"text\"", "The message that a JMS consumer receives: `bytes`, the default, for a `BytesMessage`, or `text` for a `TextMessage`."),
    key("producer", "persistent", "false", "Whether the broker writes each message to the store; default: true. The \"jms\" client sends other messages without waiting for an answer."),
    key("producer", "resends", "false", "Whether the service sends a message again that was rejected, or unanswered when its connection ended; default: true. The \"jms\" client repeats an unanswered persistent message in any case."),
    key("producer", "headers", "{ region = \"eu\" }", "The string properties of each message, for selectors. The values are templates without `{key}`."),
    key("producer", "expiration", "\"5s\"", "The time to live of each message; default: none. An expired persistent message goes to ActiveMQ.DLQ."),
    key("producer", "brokers", "[2, 1]", BROKERS),
    key("producer", "heartbeat", "\"10s\"", HEARTBEAT),
    key("consumer", "name", "\"mailer\"", "The service's name. Its nodes are NAME-0, NAME-1 and so on."),
    key("consumer", "count", "2", "The number of nodes; default: 1."),
    key("consumer", "queues", "[\"mail\"]", "The queues to receive from."),
    key("consumer", "topics", "[\"orders\"]", "Instead of `queues`: the topics to subscribe to. Each node has its own subscription, NODE:TOPIC, and gets every message."),
    key("consumer", "durable", "false", "With `topics`: whether a subscription keeps messages while its node is away; default: true."),
    key("consumer", "client", "\"jms\"", CLIENT),
    key("consumer", "selector", "\"region = 'eu'\"", "A JMS selector on the producers' `headers`; default: all messages. Other messages stay in a queue, and never enter a subscription."),
    key("consumer", "prefetch", "1", "The maximum number of unacknowledged deliveries from each queue or topic to each node. Default: 10 for \"amqp\"; for \"jms\" 1000 from a queue, 100 from a durable subscription and 32767 from another."),
    key("consumer", "ack", "\"before-processing\"", "The point at which a delivery is acknowledged: \"after-processing\", the default, \"before-processing\", or, only for \"amqp\", \"auto\" when the broker sends it."),
    key("consumer", "process", "\"2ms\"", "The processing time of one message."),
    key("consumer", "fails", "[17, 40]", "The deliveries on which processing fails: a share such as \"5%\", drawn for each delivery, or the numbers of messages that always fail. Each producer node counts from 0."),
    key("consumer", "fails_for", "\"20s\"", FAILS_FOR),
    key("consumer", "retries", "2", RETRIES),
    key("consumer", "backoff", "\"1s\"", BACKOFF),
    key("consumer", "retry_queues", "[{ queue = \"mail.retry\", delay = \"10s\" }]", RETRY_QUEUES),
    key("consumer", "on_failure", "\"crash\"", "The reaction to a failure: \"requeue\", the default, has the message delivered again; \"reject\", only for \"amqp\", sends it to ActiveMQ.DLQ; with \"crash\" the process exits. Also \"skip\", \"retry\" in place for ever, \"dead-letter\", and \"spring\", which is 9 retries and then \"skip\"."),
    key("consumer", "dead_letter", "\"mail.dlq\"", DEAD_LETTER),
    key("consumer", "max_redeliveries", "2", "For \"jms\": the number of deliveries after the first, before a failing message goes to ActiveMQ.DLQ; -1 for no limit. Default: 6."),
    key("consumer", "redelivery_delay", "\"5s\"", "For \"jms\": the time before each redelivery, during which later messages wait; default: 1s."),
    key("consumer", "restart", "\"5s\"", "The delay before a process that crashed on a message is restarted, or \"never\"; default: 1s."),
    key("consumer", "brokers", "[2, 1]", BROKERS),
    key("consumer", "heartbeat", "\"10s\"", HEARTBEAT),
];
