//! Lists the keys of `[original]`.

use crate::grammar::{Key, key};

#[rustfmt::skip] // one row per line
pub(crate) static KEYS: &[Key] = &[
    key("original", "release", "\"4.3.2\"", "The folder of a release, or a version that `odradek install` has installed. `--original` sets this key. Without it, the built-in brokers run."),
    key("original", "config", "{ num.network.threads = 1 }", "Broker settings that are passed through unchecked, with the original's own names and values."),
    key("original", "topic_config", "{ orders = { preallocate = true } }", "Kafka only: the same for the settings of topics, by topic."),
    key("original", "plugins", "[\"rabbitmq_shovel\"]", "The plugins of every broker: names or `.ez` files for RabbitMQ, and otherwise jars or folders of jars."),
];
