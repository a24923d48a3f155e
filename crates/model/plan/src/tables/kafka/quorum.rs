//! The keys of `[cluster]` for the nodes that store Kafka's metadata.

use crate::keys::declare_keys;

declare_keys! {
    /// The ZooKeeper ensemble or the KRaft controllers. The count of the other kind is 0.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct Quorum {
        /// Whether the first brokers are the controllers (`process.roles=broker,controller`).
        pub combined: bool,
    }

    /// The keys that only Kafka has.
    pub mod keys {
        /// The number of members of the ZooKeeper ensemble: zk-1, zk-2 and so on.
        ZOOKEEPERS("zookeepers", example = "3"): u32 => zookeepers;
        /// The number of KRaft controllers, instead of a ZooKeeper ensemble: controller-1 and so on. With "combined"
        /// the first three brokers are the controllers, or all if there are fewer. 0 selects ZooKeeper.
        CONTROLLERS("controllers", example = "3"): u32 => controllers;
    }
}

/// The nodes that store a cluster's metadata: the ZooKeeper ensemble or the KRaft controllers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MetadataNodes {
    /// The selector for all of them: `zookeepers` or `controllers`.
    pub group: &'static str,
    /// The prefix of their node names, such as `zk` in `zk-1`.
    pub stem: &'static str,
    /// The number of nodes.
    pub count: u32,
}

impl Quorum {
    /// The value of `controllers` that selects combined mode.
    pub const COMBINED: &str = "combined";

    /// The number of brokers that are also controllers in combined mode: the first three, or all if there are fewer.
    pub fn controllers_among(brokers: u32) -> u32 {
        brokers.min(3)
    }

    /// The members of the ZooKeeper ensemble, or KRaft's controllers. A queue broker has none.
    pub fn nodes(self) -> MetadataNodes {
        match self.controllers {
            0 => MetadataNodes { group: "zookeepers", stem: "zk", count: self.zookeepers },
            count if self.combined => MetadataNodes { group: "controllers", stem: "broker", count },
            count => MetadataNodes { group: "controllers", stem: "controller", count },
        }
    }
}
