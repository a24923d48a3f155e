//! The part of a Kafka cluster that one format describes.

use std::collections::BTreeMap;

use super::{Client, Node, Platform};
use crate::part::ClusterPart;
use crate::{Location, Settings, Sourced};

/// The part of a cluster that one format describes. Its settings are as the real system gets them: under dotted names,
/// unchecked, and with those that are not simulated. [`combine`](super::combine) checks and filters them.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct Part {
    /// The cluster's name, if the format has one. Parts with different names are different clusters.
    pub cluster: Option<Sourced<String>>,
    /// The version of Apache Kafka.
    pub version: Option<Sourced<String>>,
    pub platform: Option<Platform>,
    pub nodes: Vec<Node>,
    /// Whether the files leave the number of brokers open. Copies of the first are then added as the replicas need them.
    pub may_have_more_brokers: bool,
    /// Dynamic settings of all brokers, which override those of the nodes.
    pub dynamic_settings: Settings,
    /// The settings of single brokers by id, which override all others.
    pub broker_settings: BTreeMap<u32, Settings>,
    pub topics: Vec<PartTopic>,
    /// The topics that a client creates unless they exist.
    pub created_topics: Vec<PartTopic>,
    pub producers: Vec<Client>,
    pub consumers: Vec<Client>,
}

impl ClusterPart for Part {
    fn name(&self) -> Option<&Sourced<String>> {
        self.cluster.as_ref()
    }

    fn first_broker(&self) -> Option<&Location> {
        self.nodes.iter().filter(|node| node.role.is_broker()).find_map(|node| node.origin.location())
    }

    fn first_client(&self) -> Option<&Location> {
        self.producers.iter().chain(&self.consumers).find_map(|client| client.origin.location())
    }

    fn describes_cluster(&self) -> bool {
        let has_settings = !self.dynamic_settings.entries.is_empty() || !self.broker_settings.is_empty();
        let has_own_topics = !self.topics.is_empty() && self.first_client().is_none();
        self.cluster.is_some() || !self.nodes.is_empty() || has_settings || has_own_topics
    }
}

/// A topic as one file describes it. A missing count comes from another file, or from the brokers' defaults.
#[derive(Clone, PartialEq, Debug)]
pub(crate) struct PartTopic {
    pub name: String,
    pub location: Location,
    pub partitions: Option<Sourced<u32>>,
    pub replication: Option<Sourced<u32>>,
    /// The replicas of each partition by node id; empty if the file does not list them.
    pub assignment: Vec<Vec<u32>>,
    pub settings: Settings,
}

impl PartTopic {
    /// Whether Kafka allows the characters of a name.
    pub fn is_name(name: &str) -> bool {
        !name.is_empty() && name.chars().all(|it| it.is_ascii_alphanumeric() || "._-".contains(it))
    }
}
