//! Lists the conditions and oracles that can be evaluated on a real queue broker, from the observer's and the services' events.
//!
//! The lists are allowlists: a new function or mark makes a run not comparable until it is listed.

use judge::Visibility;
use plan::{Comparison, Condition, Plan, QueueOracleId, Target};

const FUNCTIONS: [&str; 9] =
    ["depth", "blocked", "leaderless", "in-sync", "acked", "failed", "delivered", "redelivered", "done"];
/// The kinds of `events(KIND)` that clients record.
const CLIENT_EVENTS: [&str; 2] = ["ack", "settle"];

/// The reason why a condition cannot be evaluated on a real broker that shows these `marks`, if any.
pub fn unsupported_reason(plan: &Plan, condition: &Condition, marks: &[&str]) -> Option<String> {
    let is_known = |comparison: &Comparison| match (comparison.function.name, &comparison.target) {
        ("reached", Target::Name(mark)) => marks.contains(&mark.as_str()),
        ("events", Target::Events(kind, _)) => CLIENT_EVENTS.contains(&kind.as_str()),
        (name, _) => FUNCTIONS.contains(&name),
    };
    let unknown = condition.comparisons().into_iter().find(|comparison| !is_known(comparison))?;
    Some(format!("`{unknown}` cannot be observed on real {}", plan.system().title()))
}

/// Whether the events of clients are enough for an oracle.
pub fn can_judge(oracle: &str) -> bool {
    QueueOracleId::parse(oracle).is_some_and(|oracle| Visibility::Clients.can_judge(oracle))
}

/// Whether a condition of the plan needs the depth of queues.
pub fn needs_depth(plan: &Plan) -> bool {
    crate::adapt::calls_any(plan, &["depth"])
}
