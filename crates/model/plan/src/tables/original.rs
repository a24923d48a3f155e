//! Models the choice of an original broker, which runs in place of the built-in one.

use std::collections::BTreeMap;

use crate::keys::{Custom, Section, declare_keys};

declare_keys! {
    /// The table `[original]`, and the faults that change a node's release.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Original {
        /// The folder of a release, or a version that `odradek install` has installed. `None` selects the built-in brokers.
        pub release: Option<String>,
        /// The broker settings that are passed through, as they are written in the original's own file.
        pub config: BTreeMap<String, String>,
        /// The topic settings that are passed through, by topic.
        pub topic_configs: BTreeMap<String, BTreeMap<String, String>>,
        /// The `upgrade_to` of each fault that has one, by the fault's id. The values are like that of `release`.
        pub upgrades: BTreeMap<String, String>,
    }

    /// The keys of the table.
    pub mod keys {
        /// The folder of a release, or a version that `odradek install` has installed. `--original` sets this key.
        /// Without it, the built-in brokers run.
        RELEASE("release", example = r#""4.3.2""#): String;
        /// Broker settings that are passed through unchecked, with the original's own names and values.
        CONFIG("config", example = "{ num.network.threads = 1 }"): Custom;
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

    /// The first release, then those of the upgrades.
    pub fn releases(&self) -> impl Iterator<Item = &String> {
        self.release.iter().chain(self.upgrades.values())
    }
}
