//! The parts of a scenario that only a RabbitMQ cluster has.

mod catalogue;
mod settings;

pub(crate) use self::catalogue::CATALOGUE;
use crate::{Cluster, Queueing};

/// The values of `[cluster] version`, the default first.
const VERSIONS: [&str; 2] = ["4.2", "3.10"];

impl Queueing {
    /// Whether the cluster behaves like RabbitMQ 3.10.
    pub fn is_rabbitmq_3(&self) -> bool {
        self.version == VERSIONS[1]
    }
}

impl Cluster {
    /// The settings that the scenario gives broker `id`, with their values as in its configuration file: times in the
    /// setting's own unit, and sizes in bytes.
    pub fn broker_settings(&self, id: u32) -> Vec<(String, String)> {
        self.broker_config(id).given().map(|(name, value)| (name.to_owned(), value.to_string())).collect()
    }
}
