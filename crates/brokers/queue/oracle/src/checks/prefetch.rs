//! `prefetch` (Q3): reports a queue that gives a message to a consumer that already holds its prefetch count.
//!
//! Sources: AMQP 0-9-1, Basic.Qos; RabbitMQ's guide on consumer prefetch.
//! Legal: Basic.Get and automatic acknowledgement, which ignore the limit.
//! Not checked: the limit of a whole channel (`global`).

use judge::{Findings, ViolationDraft};
use plan::{Ack, Subscriber};
use trace::{Event, EventKind};

use crate::judge::QueueOracle;
use crate::ledger::Ledger;

pub(super) struct Prefetch;

pub(super) fn is_limited(subscriber: &Subscriber) -> bool {
    subscriber.prefetch > 0 && subscriber.ack != Ack::Auto
}

impl QueueOracle for Prefetch {
    fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) {
        let EventKind::MessageAssigned { queue, consumer: id, change, .. } = event.kind else { return };
        let Some(state) = ledger.state.queueing.queues.get(&queue) else { return };
        let Some(consumer) = state.consumers.get(&id).filter(|it| it.prefetch > 0 && !it.auto_ack) else { return };
        findings.count_check();
        let limit = consumer.prefetch as usize;
        let Some(copy) = state.copy_of(event.node, change).filter(|copy| copy.unacked.len() >= limit) else { return };
        let held = copy.unacked.values().filter(|holder| **holder == id).count();
        if held >= limit {
            let summary = format!(
                "{queue}: {} gets another message, although it holds {held} and its prefetch count is {limit}",
                consumer.client
            );
            findings.raise(ViolationDraft::at(event, None, "exceeded", summary));
        }
    }
}
