//! Bounds the functions of RabbitMQ, whose queues have dead letters only if they name an exchange for them.

use crate::systems::queue::bounds::zero_bound;
use crate::tables::queue::DEAD_LETTER_EXCHANGE;
use crate::{Bound, Bounds, Function, Target};

pub(super) fn bound(bounds: &Bounds<'_>, function: &Function, target: &Target) -> Option<Bound> {
    if let ("dead-letters", Target::Name(name)) = (function.name, target)
        && bounds.plan.queueing().queue(name).is_some_and(|queue| queue.text(DEAD_LETTER_EXCHANGE).is_none())
    {
        return Some(Bound::NoDeadLetterExchange(name.clone()));
    }
    zero_bound(bounds, function, target)
}
