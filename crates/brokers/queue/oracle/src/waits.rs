//! Measures how long messages wait for a consumer. A wait ends when processing begins, not in the client's prefetch buffer.

use sorted::Map;
use trace::{EventId, Name};

use super::accounting::Disposition;
use super::{MessageLife, MessageStep, QueueTally, StepKind};

fn is_attempt(step: &&MessageStep) -> bool {
    matches!(step.kind, StepKind::Processed | StepKind::ProcessingFailed)
}

impl QueueTally {
    /// See [`ClusterTally::longest_wait`](judge::ClusterTally::longest_wait).
    pub(crate) fn longest_wait_in(&self, queue: Name, is_consumer: &dyn Fn(Name) -> bool) -> u64 {
        let ledger = &self.ledger;
        let mut attempt_ends: Map<Name, Vec<(EventId, u64)>> = Map::new();
        for step in ledger.messages.values().flat_map(|life| &life.steps).filter(is_attempt) {
            attempt_ends.entry(step.node).or_default().push((step.event, step.at));
        }
        attempt_ends.values_mut().for_each(|ends| ends.sort_unstable());
        // A consumer processes one message at a time, so an attempt begins at the receipt or at the end of the previous attempt.
        let first_attempt = |life: &MessageLife| {
            let attempt = life.steps_in(queue).find(is_attempt)?;
            let receipt = life.steps_in(queue).rfind(|step| step.is_receipt() && step.event < attempt.event)?;
            let ends = &attempt_ends[&attempt.node];
            let previous = ends[..ends.partition_point(|(event, _)| *event < attempt.event)].last();
            Some((attempt.node, previous.map_or(0, |(_, at)| *at).max(receipt.at)))
        };
        let consumers: Vec<Name> = ledger.state.nodes.keys().copied().filter(|node| is_consumer(*node)).collect();
        let waits = self.accounts.iter().filter(|account| account.queue == queue).filter_map(|account| {
            let life = &ledger.messages[account.message];
            let is_waiting = || {
                matches!(account.disposition, Some(Disposition::Left))
                    && consumers.iter().any(|node| ledger.context.selects(*node, life))
            };
            let end = match first_attempt(life) {
                Some((node, began)) => consumers.contains(&node).then_some(began),
                None => is_waiting().then_some(ledger.settled().at),
            };
            Some(end?.saturating_sub(life.steps[0].at))
        });
        waits.max().unwrap_or(0)
    }
}
