//! The rules by which the oracles of queues judge ActiveMQ, where they differ from RabbitMQ's.
//!
//! A topic's subscriptions are queues. `clients` says who is to get a message, `accounting` whether the message is safe,
//! `loss` why it is not, and `fates` describes the outcome.

pub(super) mod accounting;
pub(super) mod async_sends;
pub(super) mod clients;
pub(super) mod fates;
pub(super) mod liveness;
mod loss;
pub(super) mod removals;
pub(super) mod steps;

use scenario::DEAD_LETTER_QUEUE;
use trace::Name;

pub(super) fn dead_letter_queue() -> Name {
    Name::new(DEAD_LETTER_QUEUE)
}
