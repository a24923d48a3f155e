//! The tables that only a scenario for RabbitMQ has.

pub mod definitions;
pub mod policy;

use self::definitions::PlanDefinitions;
use crate::{Cluster, Queueing};

/// The values of `[cluster] version`, the default first.
pub const VERSIONS: [&str; 2] = ["4.2", "3.10"];

impl Cluster {
    /// The definitions; `None` for another broker.
    pub fn definitions(&self) -> Option<&PlanDefinitions> {
        if let Cluster::RabbitMq { definitions, .. } = self { Some(definitions) } else { None }
    }
}

impl Queueing {
    /// Whether the cluster behaves like RabbitMQ 3.10.
    pub fn is_rabbitmq_3(&self) -> bool {
        self.version == VERSIONS[1]
    }
}
