//! The tables that only a scenario for Kafka has.

pub mod client;
pub mod groups;
pub mod topic;

use crate::{Cluster, Group, Topic};

impl Cluster {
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
