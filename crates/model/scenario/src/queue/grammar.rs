//! The keys that mean the same for all brokers of queues.

use crate::grammar::{Key, key};
use crate::services::{BACKOFF, DEAD_LETTER, FAILS_FOR, RETRIES, RETRY_QUEUES};

pub const CLUSTER_RESTART: Key = key("cluster", "restart", "\"2s\"", "The delay before a supervisor restarts a broker that exited, or \"never\"; default: 2s.");
pub const CLUSTER_TLS: Key = key("cluster", "tls", "true", crate::security::TLS);
pub const BROKER_ID: Key = key("cluster.broker", "id", "2", "The broker's id, from 1.");
pub const QUEUE_NAME: Key = key("queue", "name", "\"mail\"", "The queue's name: letters, digits, `.`, `_` and `-`.");
pub const PRODUCER_NAME: Key = key("producer", "name", "\"shop\"", "The service's name. Its nodes are NAME-0, NAME-1 and so on.");
pub const PRODUCER_COUNT: Key = key("producer", "count", "2", "The number of nodes; default: 1.");
pub const PRODUCER_BURSTS: Key = key("producer", "bursts", "[{ at = \"5s\", count = 1000 }]", crate::services::BURSTS);
pub const PRODUCER_KEYS: Key = key("producer", "keys", "16", "The number of distinct keys, which `{k}` counts from 0; default: 64.");
pub const PRODUCER_KEY: Key = key("producer", "key", "\"member-{k}\"", "The template of `{key}` in the body.");
pub const PRODUCER_VALUE: Key = key("producer", "value", "\"100B\"", "The size of the body, as an alternative to `template` or `fields`; default: 100B.");
pub const PRODUCER_TEMPLATE: Key = key("producer", "template", "\"order {n} of {key}\"", "The template of the body.");
pub const PRODUCER_FIELDS: Key = key("producer", "fields", "{ to = \"{key}@example.org\" }", "A JSON body with these fields: templates, numbers, booleans, lists and tables.");
pub const PRODUCER_SAMPLES: Key = key("producer", "samples", "\"orders.jsonl\"", crate::input::keys::SAMPLES);
pub const PRODUCER_FORMAT: Key = key("producer", "format", "\"base64\"", crate::input::keys::FORMAT);
pub const PRODUCER_SCHEMA: Key = key("producer", "schema", "\"order.avsc\"", crate::input::keys::SCHEMA);
pub const CONSUMER_NAME: Key = key("consumer", "name", "\"mailer\"", "The service's name. Its nodes are NAME-0, NAME-1 and so on.");
pub const CONSUMER_COUNT: Key = key("consumer", "count", "2", "The number of nodes; default: 1.");
pub const CONSUMER_PROCESS: Key = key("consumer", "process", "\"2ms\"", "The processing time of one message.");
pub const CONSUMER_FAILS: Key = key("consumer", "fails", "[17, 40]", "The deliveries on which processing fails: a share such as \"5%\", drawn for each delivery, or the numbers of messages that always fail. Each producer node counts from 0.");
pub const CONSUMER_FAILS_FOR: Key = key("consumer", "fails_for", "\"20s\"", FAILS_FOR);
pub const CONSUMER_RETRIES: Key = key("consumer", "retries", "2", RETRIES);
pub const CONSUMER_BACKOFF: Key = key("consumer", "backoff", "\"1s\"", BACKOFF);
pub const CONSUMER_RETRY_QUEUES: Key = key("consumer", "retry_queues", "[{ queue = \"mail.retry\", delay = \"10s\" }]", RETRY_QUEUES);
pub const CONSUMER_DEAD_LETTER: Key = key("consumer", "dead_letter", "\"mail.dlq\"", DEAD_LETTER);
pub const CONSUMER_RESTART: Key = key("consumer", "restart", "\"5s\"", "The delay before a process that crashed on a message is restarted, or \"never\"; default: 1s.");
