//! The parts of a plan that only a RabbitMQ cluster has.

mod allowances;
mod bounds;
mod buggify;
mod catalogue;
mod definitions;
pub mod events;
mod keys;
mod login;
pub mod methods;
mod releases;
mod selectors;

mod terms;
mod write;

pub use self::allowances::QUEUE_ALLOWANCES;
pub(crate) use self::catalogue::CATALOGUE;
pub use crate::tables::rabbitmq::VERSIONS;
pub use crate::tables::rabbitmq::definitions::{PlanDefinitions, qualified_name};
use crate::{Duration, Machines, Plan};

/// The longest `net_ticktime` of the brokers.
pub fn net_ticktime(plan: &Plan) -> Duration {
    let seconds = (1..=plan.machines().brokers).map(|id| plan.machines().broker_config(id).integer("net_ticktime"));
    Duration::from_secs(seconds.max().unwrap_or(0).unsigned_abs())
}

/// The longest time from the silence of a Raft leader to the election of the next: one poll of the failure detector, and the
/// followers' wait for another.
pub fn election_time(plan: &Plan) -> Duration {
    let poll = |id| plan.machines().broker_config(id).duration("raft.adaptive_failure_detector.poll_interval");
    let poll = (1..=plan.machines().brokers).map(poll).max().unwrap_or_default();
    poll.plus(poll).plus(Duration::from_secs(1))
}

impl Machines {
    /// The settings that the scenario gives broker `id`, with their values as in its configuration file: times in the
    /// setting's own unit, and sizes in bytes.
    pub fn broker_settings(&self, id: u32) -> Vec<(String, String)> {
        self.broker_config(id).given().map(|(name, value)| (name.to_owned(), value.to_string())).collect()
    }
}
