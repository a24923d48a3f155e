//! Finds the messages that were due to a consumer and are not finished at the end of settle.

use judge::{Fate, Hindrance, Unfinished, is_due, service_of};
use plan::{Ack, FaultType};
use trace::{Name, Settlement};

use super::accounting::{Account, Disposition};
use super::judge::FinalContext;
use super::rules::{is_delay_queue, may_dead_letter_to};
use super::{MessageLife, MessageStep, StepKind};

impl FinalContext<'_> {
    /// `None` if the message is finished in the account's queue, or due to nobody.
    pub(crate) fn unfinished(&self, account: &Account, life: &MessageLife) -> Option<Unfinished> {
        let (ledger, queue, settled) = (self.ledger, account.queue, self.ledger.settled());
        let disposition = account.disposition.as_ref().filter(|_| !self.tally.excused.contains(&queue))?;
        let found = |hindrance, evidence| Some(Unfinished { hindrance, evidence });
        if let Some(resolution) = ledger.resolve_abandoned(queue, life.id) {
            let is_waiting = resolution.fate == Fate::Unread && !self.tally.excused.contains(&resolution.last.to);
            return found(Hindrance::AwaitsRetry(resolution.last.to), resolution.last.event).filter(|_| is_waiting);
        }
        // The original stands for its copies in retry queues.
        let is_retry =
            life.publisher.is_some_and(|node| !ledger.context.is_program(node) && self.consumes(node, queue));
        if is_retry || life.count(queue, StepKind::Processed) > 0 {
            return None;
        }
        let accepted = life.acceptance()?;
        let enqueued = life.steps_in(queue).find(|step| step.kind == StepKind::Enqueued);
        if !is_due(enqueued.map_or(0, |step| step.at).max(accepted.at), settled.at) {
            return None;
        }
        let delivered = |receipt: &MessageStep| match ledger.context.is_program(receipt.node) {
            true => found(Hindrance::Unacknowledged(receipt.node), receipt.event),
            false => found(Hindrance::Unprocessed(receipt.node), receipt.event),
        };
        match disposition {
            Disposition::Consumed => return None,
            Disposition::Left => {}
            // Stopping the consumer for the final read can remove a message that it held, as in an auto-delete queue.
            _ => return delivered(self.final_holder(life, queue)?),
        }
        if let Some(rejection) = self.rejection_before_retry(life, queue) {
            return found(Hindrance::AwaitsRetry(queue), rejection.event);
        }
        if !self.served_consumers(queue).iter().any(|node| ledger.context.selects(*node, life)) {
            let stopped = self.stopped_consumer(life, queue);
            let stopped = stopped.and_then(|node| found(Hindrance::ConsumerDown(node), settled.nodes[&node].event));
            return stopped.or_else(|| delivered(self.final_holder(life, queue)?));
        }
        match life.steps_in(queue).rfind(|step| step.is_receipt()) {
            Some(receipt) => delivered(receipt).filter(|_| self.is_served(receipt.node)),
            None => found(Hindrance::Undelivered, accepted.event),
        }
    }

    /// The delivery that a consumer holds at the end of settle, and does not reject while it stops.
    pub(crate) fn final_holder<'a>(&self, life: &'a MessageLife, queue: Name) -> Option<&'a MessageStep> {
        let (context, end) = (&self.ledger.context, self.ledger.settled().last);
        let ends_delivery = |step: &MessageStep| match step.kind {
            // A jms client gives up an expired message without an event of its own.
            StepKind::Removed(..) => step.event < end,
            kind => matches!(kind, StepKind::Settled(Settlement::Reject) | StepKind::Suppressed),
        };
        let is_open = |receipt: &&MessageStep| {
            self.is_served(receipt.node)
                && context.ack_mode(receipt.node) != Ack::Auto
                && (context.sees_brokers() || !context.is_jms(receipt.node))
                && !life.steps_in(queue).any(|step| step.event > receipt.event && ends_delivery(step))
        };
        self.ledger.holders(life, queue, end).into_iter().find(is_open)
    }

    /// The last rejection of a message in a retry loop: it is back in the queue, or in a delay queue that leads there.
    fn rejection_before_retry<'a>(&self, life: &'a MessageLife, queue: Name) -> Option<&'a MessageStep> {
        let context = &self.ledger.context;
        let rejection = life.steps.iter().rfind(|step| step.kind == StepKind::Settled(Settlement::Reject))?;
        let source = rejection.queue.filter(|source| life.count(*source, StepKind::Processed) == 0)?;
        let is_delayed = context.queue(queue).is_some_and(is_delay_queue)
            && context.consumers_of(queue).is_empty()
            && may_dead_letter_to(self.ledger, life, queue, source);
        (!self.tally.excused.contains(&source) && (source == queue || is_delayed)).then_some(rejection)
    }

    /// A consumer of the message that is down, although all faults are healed and none removed it.
    fn stopped_consumer(&self, life: &MessageLife, queue: Name) -> Option<Name> {
        let (context, settled) = (&self.ledger.context, self.ledger.settled());
        let is_removed = |node: Name| {
            settled
                .faults
                .values()
                .any(|it| it.fault_type == Some(FaultType::RemoveMember) && it.target.only_node() == Some(node))
        };
        let mut stopped = settled.nodes.iter().filter(|(_, state)| !state.up).map(|(node, _)| *node);
        stopped
            .find(|&it| self.consumes(it, queue) && context.selects(it, life) && self.is_served(it) && !is_removed(it))
    }

    fn consumes(&self, node: Name, queue: Name) -> bool {
        match self.ledger.context.topic_subscription(queue) {
            Some(subscription) => subscription.node == node.as_str(),
            None => self.ledger.context.consumers_of(queue).iter().any(|service| service.as_str() == service_of(node)),
        }
    }

    fn is_served(&self, client: Name) -> bool {
        self.broker_outside_core(client).is_none()
    }
}
