//! The tables that only a scenario for RabbitMQ has.

pub mod definitions;
pub mod policy;

use crate::Queueing;

/// The values of `[cluster] version`, the default first.
pub const VERSIONS: [&str; 2] = ["4.2", "3.10"];

impl Queueing {
    /// Whether the cluster behaves like RabbitMQ 3.10.
    pub fn is_rabbitmq_3(&self) -> bool {
        self.version == VERSIONS[1]
    }
}
