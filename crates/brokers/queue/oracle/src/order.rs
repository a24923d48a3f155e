//! Finds first deliveries that come after one of a message that the same publisher sent later.
//!
//! AMQP 0-9-1 (section 4.7) promises order only along one channel, one queue and one subscription. So deliveries are
//! compared within a subscription, and redeliveries and dead letters are left out.

use state::Table;
use trace::{EventId, Name};

use super::ledger::Ledger;
use super::{MessageLife, MessageStep, StepKind};

/// The first delivery of a message from a queue.
pub(crate) struct FirstDelivery<'a> {
    /// The index in [`Ledger::messages`], which is also the order of publishing.
    pub message: usize,
    pub queue: Name,
    pub step: &'a MessageStep,
    /// An earlier delivery of a message that was published later, and that message's index.
    pub overtaken_by: Option<(EventId, usize)>,
}

/// The first deliveries of the published messages that `is_compared` selects, in order.
pub(crate) fn first_deliveries<'a>(
    ledger: &'a Ledger,
    is_compared: &dyn Fn(&MessageLife) -> bool,
) -> Vec<FirstDelivery<'a>> {
    let mut deliveries = Vec::with_capacity(ledger.messages.len());
    for (message, life) in ledger.messages.values().enumerate().filter(|(_, life)| is_compared(life)) {
        // A program may use several channels and priorities, between which there is no order.
        if ledger.context.is_from_program(life) {
            continue;
        }
        for &queue in &life.queues {
            let first = life.steps_in(queue).find(|step| step.is_receipt()).filter(|step| step.is_unmarked_receipt());
            // A broker that marks no redeliveries may have taken the message back from another consumer.
            let was_requeued = |first: &MessageStep| {
                !ledger.context.properties.marks_redeliveries
                    && life.steps_in(queue).any(|step| step.kind == StepKind::Requeued && step.event < first.event)
            };
            let first = first.filter(|step| !was_requeued(step) && !ledger.context.is_program(step.node));
            deliveries.extend(first.map(|step| FirstDelivery { message, queue, step, overtaken_by: None }));
        }
    }
    deliveries.sort_unstable_by_key(|delivery| delivery.step.event);
    let mut newest = Table::default();
    for delivery in &mut deliveries {
        let own = (delivery.step.event, delivery.message);
        let newest = newest.entry(stream_of(ledger, delivery)).or_insert(own);
        if newest.1 > delivery.message {
            delivery.overtaken_by = Some(*newest);
        } else {
            *newest = own;
        }
    }
    deliveries
}

/// The deliveries among which there is an order.
#[derive(PartialEq, Eq, Hash)]
pub(crate) struct Stream {
    publisher: Option<Name>,
    queue: Name,
    consumer: Name,
    /// The event with which the subscription began.
    subscription: Option<EventId>,
}

pub(crate) fn stream_of(ledger: &Ledger, delivery: &FirstDelivery) -> Stream {
    let FirstDelivery { message, queue, step, .. } = *delivery;
    Stream {
        publisher: ledger.messages[message].publisher,
        queue,
        consumer: step.node,
        subscription: ledger.subscription(queue, step.node, step.event).map(|it| it.began),
    }
}
