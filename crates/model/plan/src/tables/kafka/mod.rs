//! The tables that only a scenario for Kafka has.

pub mod client;
pub mod groups;
pub mod quorum;
pub mod topic;

use crate::{Cluster, Group, Quorum, Topic};

impl Cluster {
    /// The nodes that store the metadata. Another broker has none.
    pub fn quorum(&self) -> Quorum {
        if let Cluster::Kafka { quorum, .. } = self { *quorum } else { Quorum::default() }
    }

    /// The nodes that store the metadata, for changing them; `None` for another broker.
    pub fn quorum_mut(&mut self) -> Option<&mut Quorum> {
        if let Cluster::Kafka { quorum, .. } = self { Some(quorum) } else { None }
    }

    /// The declared topics. Another broker has none.
    pub fn topics(&self) -> &[Topic] {
        if let Cluster::Kafka { topics, .. } = self { topics } else { &[] }
    }

    /// The declared topics, for changing them; `None` for another broker.
    pub fn topics_mut(&mut self) -> Option<&mut Vec<Topic>> {
        if let Cluster::Kafka { topics, .. } = self { Some(topics) } else { None }
    }

    /// The groups that have settings. Another broker has none.
    pub fn groups(&self) -> &[Group] {
        if let Cluster::Kafka { groups, .. } = self { groups } else { &[] }
    }

    /// The groups that have settings, for changing them; `None` for another broker.
    pub fn groups_mut(&mut self) -> Option<&mut Vec<Group>> {
        if let Cluster::Kafka { groups, .. } = self { Some(groups) } else { None }
    }
}
