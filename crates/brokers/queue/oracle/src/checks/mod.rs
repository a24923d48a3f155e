//! The oracles of queues, one in each file. Those that only one broker has are in that broker's module.

mod delivery;
mod duplicate;
mod liveness;
mod lost_write;
mod one_holder;
mod out_of_order;
mod preconditions;
mod prefetch;
mod redelivery;
mod single_active_consumer;
mod skipped;
mod unprocessed;
mod unseen;

use judge::Context;
use plan::QueueOracleId as Id;

pub(super) use self::liveness::is_led;
pub(super) use self::single_active_consumer::is_enabled as has_single_active_consumer;
use super::BrokerContext;
use super::activemq::OnePrimary;
use super::judge::QueueOracle;
use super::rabbitmq::Raft;

/// Constructs an oracle in its initial state.
pub(super) fn create(id: Id) -> Box<dyn QueueOracle> {
    match id {
        Id::OnePrimary => Box::<OnePrimary>::default(),
        Id::OneHolder => Box::<one_holder::OneHolder>::default(),
        Id::SingleActiveConsumer => Box::<single_active_consumer::SingleActiveConsumer>::default(),
        Id::Prefetch => Box::<prefetch::Prefetch>::default(),
        Id::Raft => Box::<Raft>::default(),
        Id::Liveness => Box::new(liveness::Liveness),
        Id::LostWrite => Box::new(lost_write::LostWrite),
        Id::Delivery => Box::new(delivery::Delivery),
        Id::Duplicate => Box::new(duplicate::Duplicate),
        Id::Unseen => Box::new(unseen::Unseen),
        Id::Redelivery => Box::new(redelivery::Redelivery),
        Id::Unprocessed => Box::new(unprocessed::Unprocessed),
        Id::Skipped => Box::new(skipped::Skipped),
        Id::OutOfOrder => Box::<out_of_order::OutOfOrder>::default(),
        Id::Preconditions => Box::<preconditions::Preconditions>::default(),
    }
}

/// Whether the oracle has anything to check in a run with this context.
pub(super) fn applies(id: Id, context: &Context, queues: &BrokerContext) -> bool {
    // An oracle that the scenario names always runs, so that the report shows if it was vacuous.
    if context.named.contains(id.slug()) {
        return true;
    }
    let topology = &queues.router.topology;
    let has_no_plan = topology.queues.is_empty();
    queues.visibility.can_judge(id)
        && queues.broker.supports(id, context, queues)
        && match id {
            Id::SingleActiveConsumer => topology.queues.iter().any(single_active_consumer::is_enabled),
            Id::Prefetch => {
                has_no_plan
                    || !queues.programs.is_empty()
                    || queues.router.consumers.iter().flat_map(|it| &it.subscriber).any(prefetch::is_limited)
            }
            Id::Skipped => queues.may_skip,
            // Nodes record the events for this oracle only if the scenario names it.
            Id::Preconditions => false,
            Id::Redelivery => context.is_requested(id.slug()),
            Id::Unseen | Id::Unprocessed => !queues.consumers.is_empty() || !queues.programs.is_empty(),
            Id::OutOfOrder => !queues.consumers.is_empty(),
            Id::OnePrimary | Id::Raft | Id::OneHolder | Id::Liveness | Id::LostWrite | Id::Delivery | Id::Duplicate => {
                true
            }
        }
}
