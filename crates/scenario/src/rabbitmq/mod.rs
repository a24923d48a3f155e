//! The parts of a scenario that only a RabbitMQ cluster has.

mod arguments;
mod catalogue;
pub(crate) mod chaos;
pub(crate) mod equivalents;
pub(crate) mod exits;
pub(crate) mod grammar;
pub(crate) mod methods;
pub(crate) mod read;
pub(crate) mod settings;
mod template;
pub(crate) mod warnings;

pub use self::arguments::{QUEUE_ARGUMENTS, QueueArgument};
pub(crate) use self::catalogue::CATALOGUE;
pub(crate) use self::template::template;
use crate::{Cluster, Duration, Plan, Queueing};

/// The values of `[cluster] version`, the default first.
const VERSIONS: [&str; 2] = ["4.2", "3.10"];

/// The longest `net_ticktime` of the brokers.
fn net_ticktime(plan: &Plan) -> Duration {
    let seconds = (1..=plan.cluster.brokers).map(|id| plan.cluster.broker_config(id).integer("net_ticktime"));
    Duration::from_secs(seconds.max().unwrap_or(0).unsigned_abs())
}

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
