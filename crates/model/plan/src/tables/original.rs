//! Models the choice of an original broker, which runs in place of the built-in one.

use std::collections::BTreeMap;

use crate::keys::{Custom, Section, declare_keys};

declare_keys! {
    /// The table `[original]`. Each [`Topic`](crate::Topic) has its own part of `topic_config`.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Original {}

    /// The keys of the table.
    pub mod keys {
        /// The folder of a release, or a version that `odradek install` has installed. `--original` sets this key.
        /// Without it, the built-in brokers run.
        RELEASE("release", example = r#""4.3.2""#): Option<String> = None => release;
        /// Broker settings that are passed through unchecked, with the original's own names and values.
        CONFIG("config", example = "{ num.network.threads = 1 }"): BTreeMap<String, String> = BTreeMap::new() => config;
        /// Kafka only: the same for the settings of topics, by topic.
        TOPIC_CONFIG("topic_config", example = "{ orders = { preallocate = true } }"): Custom;
        /// The plugins of every broker: names or `.ez` files for RabbitMQ, and otherwise jars or folders of jars.
        PLUGINS("plugins", example = r#"["rabbitmq_shovel"]"#): Vec<String> = Vec::new() => plugins;
    }
}

impl Default for Original {
    fn default() -> Original {
        Original::blank()
    }
}

impl Original {
    /// Whether the run has an original broker.
    pub fn is_selected(&self) -> bool {
        self.release.is_some()
    }
}
