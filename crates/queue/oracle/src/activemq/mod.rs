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

use scenario::{DEAD_LETTER_QUEUE, Plan};
use trace::Name;

/// The settings of ActiveMQ that oracles depend on. Where brokers differ, each is the value that permits most.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct ActiveMqSettings {
    /// `constantPendingMessageLimitStrategy.limit`.
    pub pending_limit: u64,
    /// `maxPageSize`.
    pub page_size: u64,
    /// `maxFailoverProducersToTrack`.
    pub audited_producers: u64,
}

impl ActiveMqSettings {
    pub(super) fn of(plan: &Plan) -> ActiveMqSettings {
        let smallest = |key| {
            let values =
                (1..=plan.cluster.brokers).map(|id| plan.cluster.broker_config(id).integer(key).unsigned_abs());
            values.min().unwrap_or(0)
        };
        ActiveMqSettings {
            pending_limit: smallest("constantPendingMessageLimitStrategy.limit"),
            page_size: smallest("maxPageSize"),
            audited_producers: smallest("maxFailoverProducersToTrack"),
        }
    }
}

pub(super) fn dead_letter_queue() -> Name {
    Name::new(DEAD_LETTER_QUEUE)
}
