//! The table `[[topic]]` of Kafka.

use std::collections::BTreeMap;

use crate::keys::declare_keys;
use crate::{Config, Machines, Scope};

/// The internal topic for groups and their offsets. A scenario may declare it, mainly to assign its replicas.
pub const OFFSETS_TOPIC: &str = "__consumer_offsets";

/// The internal topic for the state of transactions. A scenario may declare it, like [`OFFSETS_TOPIC`].
pub const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// The internal topic for the state of share groups. A scenario may declare it, like [`OFFSETS_TOPIC`].
pub const SHARE_STATE_TOPIC: &str = "__share_group_state";

declare_keys! {
    /// A topic, created before the clients start.
    #[derive(Clone, Debug, PartialEq)]
    pub struct Topic {
        /// The settings that only an original broker gets, unchecked. A plan has them in `original.topic_config`.
        pub original_config: BTreeMap<String, String>,
    }

    /// The keys of the table.
    pub mod keys {
        /// The topic's name.
        NAME("name", example = r#""orders""#): String, required => name;
        /// The number of partitions; default: num.partitions.
        PARTITIONS("partitions", example = "3"): u32 => partitions;
        /// The number of replicas of each partition; default: default.replication.factor.
        REPLICATION("replication", example = "3"): u32 => replication;
        /// The replicas of each partition by broker id, preferred leader first; default: assigned by the controller. If
        /// the lists differ in length, `replication` must be the length of the shortest.
        ASSIGNMENT("assignment", example = "[[1, 2, 3], [2, 3, 1], [3, 1, 2]]"):
            Option<Vec<Vec<u32>>> = None => assignment;
        /// The topic-level settings.
        CONFIG("config", example = "{ min.insync.replicas = 2 }"): Config = Config::new(Scope::Topic) => config;
    }
}

/// Whether the topic is one of Kafka's internal topics.
pub fn is_internal(topic: &str) -> bool {
    [OFFSETS_TOPIC, TRANSACTIONS_TOPIC, SHARE_STATE_TOPIC].contains(&topic)
}

impl Topic {
    /// Whether this is one of Kafka's internal topics.
    pub fn is_internal(&self) -> bool {
        is_internal(&self.name)
    }

    /// The topic's settings, with the cluster's equivalents filled in for unset ones.
    pub fn effective_config(&self, cluster: &Machines) -> Config {
        self.config.over_broker(&cluster.config)
    }
}
