//! Supplies [`RetryOrder`] with the processed messages of a queue broker.

use judge::{RetryOrder, Success, service_of};
use state::Table;
use trace::Name;

use super::{QueueTally, StepKind};

/// The words for a record and for its key in [`RetryOrder`]. A message has no key of its own.
pub(crate) const NOUNS: (&str, &str) = ("message", "destination");

impl QueueTally {
    pub(crate) fn retry_order(&self) -> RetryOrder {
        let (ledger, mut order) = (&self.ledger, RetryOrder::default());
        if ledger.abandonments.has_no_copies() {
            return order;
        }
        let steps = ledger.messages.values().flat_map(|life| life.steps.iter().map(|step| (life.id, step)));
        let mut steps: Vec<_> = steps.filter(|(_, step)| step.kind == StepKind::Processed).collect();
        steps.sort_unstable_by_key(|(_, step)| step.event);
        let mut processed: Table<(Name, u64), ()> = Table::default();
        let successes = steps.into_iter().filter_map(|(id, step)| {
            let original = ledger.abandonments.retried_original((step.queue?, id));
            let (source, id) = original.unwrap_or((step.queue?, id));
            let life = ledger.messages.get(&id).filter(|_| processed.insert((source, id), ()).is_none())?;
            Some(Success {
                reader: Name::new(service_of(step.node)),
                source,
                producer: life.publisher?,
                key: trace::message_id(life.routing_key.as_str().as_bytes()),
                sequence: life.sequence,
                retried_in: original.and(step.queue),
                event: (step.event, step.at),
            })
        });
        successes.for_each(|success| order.observe(success));
        order
    }
}
