//! Lists the conditions and oracles that can be evaluated on real Kafka in real time, from the observer's polls and the
//! services' events. `simulated` has the lists for simulated time.
//!
//! All lists are allowlists: a new function, mark or oracle makes a run not comparable until it is listed here.

pub(super) mod simulated;

use plan::{Comparison, Condition, Plan, Target};

const FUNCTIONS: [&str; 11] = [
    "isr",
    "in-sync",
    "leader-epoch",
    "hw",
    "members",
    "blocked",
    "leaderless",
    "acked",
    "failed",
    "delivered",
    "done",
];
const MARKS: [&str; 6] =
    ["leader-changed", "isr-shrunk", "isr-expanded", "controller-changed", "zk-leader-changed", "send-failed"];
const ORACLES: [&str; 6] =
    ["lost-write", "duplicate", "inconsistent-offsets", "nonmonotonic-poll", "redelivery", "out-of-order"];
/// These oracles must distinguish an aborted record from a missed one, which needs the transaction markers in the
/// brokers' logs.
const ORACLES_WITHOUT_TRANSACTIONS: [&str; 3] = ["unseen", "unprocessed", "never-read"];
/// These oracles check a share group in part from its members' events, and in part from the leaders'.
const SHARE_ORACLES: [&str; 2] = ["one-holder", "delivery"];

fn has_transactions(plan: &Plan) -> bool {
    let mut outputs = plan.consumers.iter().filter_map(|consumer| consumer.output.as_ref());
    plan.producers.iter().any(|producer| producer.transactions.is_some()) || outputs.any(|output| output.exactly_once)
}

/// The reason why a condition cannot be evaluated on real Kafka, if any.
pub fn unsupported_reason(plan: &Plan, condition: &Condition) -> Option<String> {
    let is_known = |comparison: &Comparison| match (comparison.function.name, &comparison.target) {
        ("reached", Target::Name(mark)) => MARKS.contains(&mark.as_str()),
        // The lag of a share group needs the state of each record, which only the partition's leader has.
        ("lag", Target::Name(name))
            if plan.is_share_group(name) || plan.consumer(name).and_then(plan::Consumer::share_group).is_some() =>
        {
            false
        }
        // Markers and aborted records have offsets, and do not count as lag.
        ("lag", _) => !has_transactions(plan),
        (name, _) => FUNCTIONS.contains(&name),
    };
    let unknown = condition.comparisons().into_iter().find(|comparison| !is_known(comparison))?;
    let limit =
        if unknown.function.name == "lag" && has_transactions(plan) { " in a run with transactions" } else { "" };
    Some(format!("`{unknown}` cannot be observed on real Kafka{limit}"))
}

/// Whether an oracle can judge this plan on real Kafka.
pub fn can_judge(plan: &Plan, oracle: &str) -> bool {
    if SHARE_ORACLES.contains(&oracle) {
        return plan.has_share_groups();
    }
    ORACLES.contains(&oracle) || (ORACLES_WITHOUT_TRANSACTIONS.contains(&oracle) && !has_transactions(plan))
}
