//! The part of a Kafka cluster that one format describes.

use std::collections::BTreeMap;

use super::{Client, Node};
use crate::{Location, Settings, Sourced};

/// The part of a cluster that one format describes. Its settings are as the real system gets them: under dotted names,
/// unchecked, and with those that are not simulated. [`combine`](super::combine) checks and filters them.
#[derive(Clone, PartialEq, Debug, Default)]
pub(crate) struct Part {
    /// The cluster's name, if the format has one. Parts with different names are different clusters.
    pub cluster: Option<Sourced<String>>,
    /// The version of Apache Kafka.
    pub version: Option<Sourced<String>>,
    pub nodes: Vec<Node>,
    /// Whether the files leave the number of brokers open. Copies of the first are then added as the replicas need them.
    pub may_have_more_brokers: bool,
    /// Dynamic settings of all brokers, which override those of the nodes.
    pub dynamic_settings: Settings,
    /// The settings of single brokers by id, which override all others.
    pub broker_settings: BTreeMap<u32, Settings>,
    pub topics: Vec<PartTopic>,
    pub producers: Vec<Client>,
    pub consumers: Vec<Client>,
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
