//! Lists the conditions and oracles that can be evaluated on real RabbitMQ, from the observer's and the services' events.
//!
//! The lists are allowlists: a new function or mark makes a run not comparable until it is listed here.

use oracle::Visibility;
use scenario::{Comparison, Condition, QueueOracleId, Target};

const FUNCTIONS: [&str; 9] =
    ["depth", "blocked", "leaderless", "in-sync", "acked", "failed", "delivered", "redelivered", "done"];
const MARKS: [&str; 5] = ["leader-changed", "redelivered", "publish-nacked", "publish-returned", "retried"];

/// The reason why a condition cannot be evaluated on real RabbitMQ, if any.
pub fn unsupported_reason(condition: &Condition) -> Option<String> {
    let is_known = |comparison: &Comparison| match (comparison.function.name, &comparison.target) {
        ("reached", Target::Name(mark)) => MARKS.contains(&mark.as_str()),
        (name, _) => FUNCTIONS.contains(&name),
    };
    let unknown = condition.comparisons().into_iter().find(|comparison| !is_known(comparison))?;
    Some(format!("`{unknown}` cannot be observed on real RabbitMQ"))
}

/// Whether the events of clients are enough for an oracle.
pub fn can_judge(oracle: &str) -> bool {
    QueueOracleId::parse(oracle).is_some_and(|oracle| Visibility::Clients.can_judge(oracle))
}
