//! The parts of a scenario that only a RabbitMQ cluster has.

mod apis;
mod arguments;
mod catalogue;
pub(crate) mod chaos;
pub(crate) mod equivalents;
mod events;
pub(crate) mod exits;
pub(crate) mod grammar;
pub(crate) mod methods;
pub(crate) mod read;
pub(crate) mod settings;
pub(crate) mod swarm;
mod template;
mod terms;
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

/// The longest time from the silence of a Raft leader to the election of the next: one poll of the failure detector, and the
/// followers' wait for another.
fn election_time(plan: &Plan) -> Duration {
    let poll = |id| plan.cluster.broker_config(id).duration("raft.adaptive_failure_detector.poll_interval");
    let poll = (1..=plan.cluster.brokers).map(poll).max().unwrap_or_default();
    poll.plus(poll).plus(Duration::from_secs(1))
}

/// The heartbeat timeout of each service; zero for none.
fn heartbeats(plan: &Plan) -> impl Iterator<Item = Duration> {
    let proposed = (1..=plan.cluster.brokers).map(|id| plan.cluster.broker_config(id).integer("heartbeat"));
    let proposed = Duration::from_secs(proposed.max().unwrap_or(0).unsigned_abs());
    let (publishers, subscribers) = (plan.queueing.publishers.iter(), plan.queueing.subscribers.iter());
    let chosen = publishers.map(|it| it.heartbeat).chain(subscribers.map(|it| it.heartbeat));
    chosen.map(move |heartbeat| heartbeat.unwrap_or(proposed))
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
