//! Adds up the outcomes and latencies of messages, for each publisher, queue and consumer.

use judge::{Latency, RecordCounts, Samples};
use sorted::Map;
use trace::{Name, PublishFailure, RemovalReason};

use super::accounting::{self, Account, Disposition};
use super::tally::{failure_label, is_certainly_failed};
use super::{BrokerContext, MessageLife, QueueTally, StepKind};

/// The totals of a set of messages.
#[derive(Clone, Default)]
pub(crate) struct MessageTotals {
    /// Counts a message once, however many queues it reaches.
    pub total: RecordCounts,
    /// By publisher and queue.
    pub clients: Map<(Name, Name), Totals>,
    pub queues: Map<Name, Totals>,
    /// For each consumer's node, the number of repeated deliveries and the delays of the first ones.
    pub readers: Map<Name, (u64, Samples)>,
}

impl MessageTotals {
    /// The number of the queue's confirmed messages.
    pub fn confirmed_in(&self, queue: Name) -> u64 {
        self.queues.get(&queue).map_or(0, |totals| totals.records.acked)
    }
}

/// The totals of some messages in one queue.
#[derive(Clone, Default)]
pub(crate) struct Totals {
    pub records: RecordCounts,
    ack: Samples,
    end_to_end: Samples,
    pub failures: Map<Name, u64>,
    pub refusals: Map<Name, u64>,
}

impl QueueTally {
    /// The totals of the forgotten messages and of all others.
    pub(crate) fn totals(&self) -> MessageTotals {
        let mut totals = self.finished.totals.clone();
        let late = self.overtaken();
        let context = &self.ledger.context;
        for accounts in self.accounts.chunk_by(|a, b| a.message == b.message) {
            let mut of_message = RecordCounts::default();
            for account in accounts.iter().filter(|account| !account.is_dead_letter) {
                let (life, queue) = (&self.ledger.messages[account.message], account.queue);
                let out_of_order = u64::from(late.contains(&(account.message, queue)));
                let counts = RecordCounts { out_of_order, ..self.counts(life, account) };
                let publisher = life.publisher.expect("only published messages have accounts");
                totals.clients.entry((publisher, queue)).or_default().add(context, life, queue, &counts);
                totals.queues.entry(queue).or_default().add(context, life, queue, &counts);
                of_message = union(&of_message, &counts);
            }
            totals.total.add(&of_message);
        }
        let mut seen = Vec::new();
        for life in self.ledger.messages.values() {
            seen.clear();
            for step in life.steps.iter().filter(|step| step.is_receipt()) {
                let (repeats, delays) = totals.readers.entry(step.node).or_default();
                if seen.contains(&step.queue) {
                    *repeats += 1;
                } else {
                    seen.push(step.queue);
                    delays.push(step.at.saturating_sub(life.steps[0].at));
                }
            }
        }
        totals
    }

    /// The counts of one message in one queue, each 0 or 1.
    fn counts(&self, life: &MessageLife, account: &Account) -> RecordCounts {
        let (queue, disposition) = (account.queue, account.disposition.as_ref());
        let is_failed = disposition.is_none() && is_certainly_failed(life);
        let receipts = life.steps_in(queue).filter(|step| step.is_receipt()).count();
        RecordCounts {
            sent: 1,
            acked: u64::from(disposition.is_some()),
            failed: u64::from(is_failed),
            unknown: u64::from(disposition.is_none() && !is_failed),
            delivered: u64::from(receipts > 0),
            redelivered: u64::from(receipts > 1),
            duplicated: u64::from(accounting::copies(&self.ledger, life, queue).len() > 1),
            lost: u64::from(account.is_lost(&self.excused)),
            unreadable: u64::from(matches!(disposition, Some(Disposition::Unreadable(_)))),
            expired: u64::from(matches!(disposition, Some(Disposition::Dropped(RemovalReason::Expired)))),
            deleted: u64::from(matches!(disposition, Some(Disposition::Deleted(_)))),
            ..RecordCounts::default()
        }
    }
}

impl Totals {
    fn add(&mut self, context: &BrokerContext, life: &MessageLife, queue: Name, counts: &RecordCounts) {
        self.records.add(counts);
        self.ack.extend(life.acceptance().map(|step| step.at.saturating_sub(life.steps[0].at)));
        self.end_to_end.extend(life.first_receipt(queue).map(|(_, delay)| delay));
        // The failure of a program's attempt is final only if no later one succeeds.
        let is_retried = context.is_from_program(life) && life.acceptance().is_some();
        for step in life.steps.iter().filter(|_| !is_retried) {
            let (errors, reason) = match step.kind {
                StepKind::Failed(reason, false) => (&mut self.failures, reason),
                StepKind::Failed(reason @ (PublishFailure::Nacked | PublishFailure::Returned), true) => {
                    (&mut self.refusals, reason)
                }
                _ => continue,
            };
            *errors.entry(Name::new(&failure_label(context, reason))).or_default() += 1;
        }
    }

    pub fn latencies(&self) -> (Latency, Latency) {
        (Latency::of(&[&self.ack]), Latency::of(&[&self.end_to_end]))
    }
}

/// The counts of one message over two sets of queues. The message counts once, however many queues it reaches.
fn union(a: &RecordCounts, b: &RecordCounts) -> RecordCounts {
    RecordCounts {
        delivered: a.delivered | b.delivered,
        redelivered: a.redelivered | b.redelivered,
        duplicated: a.duplicated | b.duplicated,
        lost: a.lost | b.lost,
        out_of_order: a.out_of_order | b.out_of_order,
        unreadable: a.unreadable | b.unreadable,
        expired: a.expired | b.expired,
        deleted: a.deleted | b.deleted,
        ..*b
    }
}
