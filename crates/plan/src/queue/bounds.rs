//! Bounds the functions of queues by the routes of a plan.
//!
//! A bound never depends on the messages of a run: `never = ["depth(dead) > 0"]` holds just because none arrived.

use super::DEAD_LETTER_EXCHANGE;
use crate::{Argument, Bound, Function, Plan, Target};

/// The bound of a function that stays 0 in every run of the plan.
pub(crate) fn zero_bound(plan: &Plan, function: &Function, target: &Target) -> Option<Bound> {
    let Target::Name(name) = target else { return None };
    let counts_messages = matches!(function.argument, Argument::QueueOrProducer | Argument::QueueOrConsumer)
        || matches!(function.name, "depth" | "ready" | "unacked" | "dead-letters");
    let queues = match plan.queueing.queue(name) {
        _ if !counts_messages => return None,
        Some(queue)
            if function.name == "dead-letters"
                && !plan.queueing.is_activemq()
                && queue.text(DEAD_LETTER_EXCHANGE).is_none() =>
        {
            return Some(Bound::NoDeadLetterExchange(name.clone()));
        }
        Some(_) => std::slice::from_ref(name),
        None => &plan.consumers.iter().find(|consumer| consumer.name == *name)?.topics,
    };
    let reachable = plan.reachable_queues();
    // A program may publish to any queue.
    let is_written = !plan.programs.is_empty() || queues.iter().any(|queue| reachable.contains(queue.as_str()));
    (!is_written).then(|| Bound::Unwritten(queues.to_vec()))
}
