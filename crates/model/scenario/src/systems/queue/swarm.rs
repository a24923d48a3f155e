//! The steps of `[chaos] swarm` that all queue brokers have.

use plan::{Consumer, Duration, Plan, Producer};

use crate::draw::swarm::Draw;

/// The family with which a scenario may leave out its number of brokers.
pub(crate) const TOPOLOGY: &str = "topology";
pub(crate) const TIMEOUTS: &str = "timeouts";
pub(crate) const CLIENTS: &str = "clients";

/// The path of a setting of the cluster.
pub(crate) fn cluster(setting: &str) -> String {
    format!("cluster.config.{setting}")
}

/// The built-in producers, each with the path of its table.
pub(crate) fn producers(plan: &Plan) -> impl Iterator<Item = (&Producer, String)> {
    plan.producers.iter().filter(|it| it.program.is_none()).map(|it| (it, format!("producer.{}", it.name)))
}

/// The built-in consumers, each with the path of its table.
pub(crate) fn consumers(plan: &Plan) -> impl Iterator<Item = (&Consumer, String)> {
    plan.consumers.iter().filter(|it| it.program.is_none()).map(|it| (it, format!("consumer.{}", it.name)))
}

/// The paths of the tables of all built-in services.
pub(crate) fn services(plan: &Plan) -> impl Iterator<Item = String> {
    producers(plan).map(|(_, path)| path).chain(consumers(plan).map(|(_, path)| path))
}

/// Proposes a log-uniform number of whole seconds.
pub(crate) fn draw_seconds(draw: &mut Draw<'_>, path: String, low: u64, high: u64) {
    let seconds = draw.stream.log_uniform(low, high + 1).min(high);
    draw.choice().set_text(path, Duration::from_secs(seconds));
}

/// Draws each consumer's prefetch, from one message at a time to more than a backlog has.
pub(crate) fn draw_prefetch(plan: &Plan, draw: &mut Draw<'_>) {
    for (_, path) in consumers(plan) {
        draw.number(format!("{path}.prefetch"), 1, 300);
    }
}

/// Proposes the length of settle for a cluster that needs `recovery`. Producers stop halfway through settle, by which time
/// their messages must be accepted again.
pub(crate) fn propose_settle(plan: &Plan, draw: &mut Draw<'_>, recovery: Duration) {
    /// The time for elections, back-offs and backlogs, which no timeout bounds.
    const MARGIN: Duration = Duration::from_secs(20);
    // A program's timeouts are unknown.
    if !plan.has_programs() {
        let seconds = recovery.plus(MARGIN).millis().div_ceil(1_000);
        draw.settle_within(plan, 2 * seconds);
    }
}
