//! Lists the conditions that can be evaluated on real ActiveMQ, from the observer's and the services' events.

use plan::{Condition, Plan, Target};

use crate::queue;

const MARKS: [&str; 4] = ["leader-changed", "redelivered", "retried", "send-rejected"];
/// The marks that only a store with a node of its own shows.
pub(super) const STORE_MARKS: [&str; 1] = ["lock-lost"];

/// The reason why a condition cannot be evaluated on real ActiveMQ whose store shows these marks, if any.
pub fn unsupported_reason(plan: &Plan, condition: &Condition, store_marks: &[&str]) -> Option<String> {
    let of_subscription = condition.comparisons().into_iter().find(|comparison| {
        let is_subscription = |name: &String| plan.queueing().subscriptions.contains_key(name);
        comparison.function.name == "depth" && matches!(&comparison.target, Target::Name(name) if is_subscription(name))
    });
    match of_subscription {
        Some(comparison) => Some(format!("`{comparison}` cannot be observed for a subscription on real ActiveMQ")),
        None => queue::unsupported_reason(plan, condition, &[&MARKS, store_marks].concat()),
    }
}
