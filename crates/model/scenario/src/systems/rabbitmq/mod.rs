//! The parts of a scenario that only a RabbitMQ cluster has.

mod apis;
pub(crate) mod arguments;
pub(crate) mod chaos;
mod definitions;
pub(crate) mod dialect;
mod equivalents;
pub(crate) mod exits;
mod policies;
mod program_template;
pub(crate) mod read;
pub(crate) mod swarm;
mod template;
pub(crate) mod warnings;

use plan::{Duration, Plan};

/// The heartbeat timeout of each service; zero for none.
fn heartbeats(plan: &Plan) -> impl Iterator<Item = Duration> {
    let proposed = (1..=plan.machines().brokers).map(|id| plan.machines().broker_config(id).integer("heartbeat"));
    let proposed = Duration::from_secs(proposed.max().unwrap_or(0).unsigned_abs());
    let (publishers, subscribers) =
        (plan.producers.iter().flat_map(|it| &it.publisher), plan.consumers.iter().flat_map(|it| &it.subscriber));
    let chosen = publishers.map(|it| it.heartbeat).chain(subscribers.map(|it| it.heartbeat));
    chosen.map(move |heartbeat| heartbeat.unwrap_or(proposed))
}
