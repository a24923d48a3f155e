//! Bounds the functions of queues by the routes of a plan.
//!
//! A bound never depends on the messages of a run: `never = ["depth(dead) > 0"]` holds just because none arrived.

use crate::{Argument, Bound, Bounds, Function, Plan, Target};

/// The bound of a function that stays 0 in every run of the plan.
pub(crate) fn zero_bound(bounds: &Bounds<'_>, function: &Function, target: &Target) -> Option<Bound> {
    let plan = bounds.plan;
    let Target::Name(name) = target else { return None };
    let counts_messages = matches!(function.argument, Argument::QueueOrProducer | Argument::QueueOrConsumer)
        || matches!(function.name, "depth" | "ready" | "unacked" | "dead-letters");
    let queues = match plan.queueing().queue(name) {
        _ if !counts_messages => return None,
        Some(_) => std::slice::from_ref(name),
        None => &plan.consumers.iter().find(|consumer| consumer.name == *name)?.topics,
    };
    let reachable = plan.reachable_queues();
    // A program may publish to any queue.
    let is_written = plan.has_programs() || queues.iter().any(|queue| reachable.contains(queue.as_str()));
    (!is_written).then(|| Bound::Unwritten(queues.to_vec()))
}

/// Whether a message of a producer may reach the queue.
pub(crate) fn has_writer(plan: &Plan, queue: &str) -> bool {
    plan.reachable_queues().contains(queue)
}
