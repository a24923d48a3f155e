//! `one-holder` (Q1): checks by the queue's own events that it gives out only messages that are ready.
//!
//! - `two-consumers`: another consumer still holds the message.
//! - `not-in-queue`: the queue has removed the message, or never accepted it.
//! - `recovered-after-removal`: a primary of ActiveMQ recovers a message whose removal an earlier one had stored.
//! - `clients`: two clients hold the message at once. Reported only if the scenario names this oracle.
//!
//! Sources: AMQP 0-9-1, section 3.1.7.
//! Legal: a client that is cut off still works on a message that the queue has given to another; a classic queue
//! recovers a message whose acknowledgement was not on disk; each side of a split brain has its own copy; a primary of
//! ActiveMQ recovers a message whose removal was not stored yet.
//! Not checked: a durable subscription of ActiveMQ and another one with the same name, which events do not tell apart.
//! Such a run is incomplete.

use judge::{Findings, ViolationDraft, Visibility};
use plan::{Ack, QueueOracleId};
use sorted::Set;
use state::Table;
use trace::{Event, EventId, EventKind, Name};

use crate::StepKind;
use crate::activemq::removals::StoredRemovals;
use crate::judge::{FinalContext, Grouped, QueueOracle};
use crate::ledger::Ledger;

/// The queue, the broker of a copy without Raft, and the entry.
type EntryKey = (Name, Option<Name>, u64);

#[derive(Default)]
pub(super) struct OneHolder {
    /// The entries that are in a queue, with the consumer that holds each and the event that assigned it.
    entries: Table<EntryKey, Option<(u64, EventId)>>,
    /// Empty without a shared store.
    removals: StoredRemovals,
    /// The names and the durability of the declared queues; empty without a shared store.
    declared: Set<(Name, bool)>,
}

impl OneHolder {
    fn is_ambiguous(&self, queue: Name) -> bool {
        self.declared.contains(&(queue, false)) && self.declared.contains(&(queue, true))
    }

    /// Reports the first of the recovered entries whose removal was stored.
    fn check_recovery(&self, event: &Event, queue: Name, entries: &[(u64, u64)], findings: &mut Findings) {
        let mut removed =
            entries.iter().filter_map(|(entry, message)| Some((message, self.removals.find(queue, *entry)?)));
        let Some((message, removal)) = removed.next().filter(|_| !self.is_ambiguous(queue)) else { return };
        let summary = format!("{queue}: {} recovers message {message}, although its removal was stored", event.node);
        findings.raise(ViolationDraft::at(event, None, "recovered-after-removal", summary).with_evidence([removal]));
    }
}

impl QueueOracle for OneHolder {
    fn observe(&mut self, event: &Event, ledger: &Ledger, findings: &mut Findings) {
        let key = |queue, entry, change: u64| (queue, (change == 0).then_some(event.node), entry);
        if ledger.context.properties.has_shared_store && ledger.context.visibility == Visibility::All {
            self.removals.observe(event, ledger);
        }
        match event.kind {
            EventKind::MessageEnqueued { queue, entry, change, .. } => {
                self.entries.insert(key(queue, entry, change), None);
            }
            EventKind::MessageRequeued { queue, entry, change, .. } => {
                self.entries.entry(key(queue, entry, change)).and_modify(|holder| *holder = None);
            }
            EventKind::MessageRemoved { queue, entry, change, .. } => {
                self.entries.swap_remove(&key(queue, entry, change));
            }
            EventKind::QueueDeleted { queue, .. } if ledger.context.properties.deletion_drops_entries => {
                self.entries.retain(|(name, node, _), _| (*name, *node) != (queue, Some(event.node)));
            }
            EventKind::QueueRecovered { queue, ref entries } => {
                self.check_recovery(event, queue, entries, findings);
                self.entries.retain(|(name, node, _), _| (*name, *node) != (queue, Some(event.node)));
                self.entries.extend(entries.iter().map(|(entry, _)| (key(queue, *entry, 0), None)));
            }
            EventKind::QueueDeclared { queue, durable, .. } if ledger.context.properties.has_shared_store => {
                self.declared.insert((queue, durable));
            }
            EventKind::MessageAssigned { queue, entry, message, consumer, change } if !self.is_ambiguous(queue) => {
                findings.count_check();
                let (kind, problem, evidence) =
                    match self.entries.insert(key(queue, entry, change), Some((consumer, event.id))) {
                        Some(None) => return,
                        Some(Some((holder, assigned))) => {
                            ("two-consumers", format!("consumer {holder} still holds it"), assigned)
                        }
                        None => ("not-in-queue", "the queue has removed it or never accepted it".into(), EventId::ROOT),
                    };
                let summary = format!("{queue}: message {message} goes to consumer {consumer}, although {problem}");
                findings.raise(ViolationDraft::at(event, None, kind, summary).with_evidence([evidence]));
            }
            _ => {}
        }
    }

    fn forget(&mut self, ledger: &Ledger) {
        self.removals.forget(ledger);
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        if !ctx.context.is_requested(QueueOracleId::OneHolder.slug()) {
            return;
        }
        let mut violations = Grouped::default();
        for (account, life) in ctx.accounts() {
            let redeliveries = life
                .steps_in(account.queue)
                .filter(|it| matches!(it.kind, StepKind::Received { redelivered: true, .. }));
            let mut overlaps = redeliveries.filter_map(|step| {
                let mut holders = ctx.ledger.holders(life, account.queue, step.event).into_iter();
                Some((
                    holders.find(|it| it.node != step.node && ctx.ledger.context.ack_mode(it.node) != Ack::Auto)?,
                    step,
                ))
            });
            let Some((first, second)) = overlaps.next() else { continue };
            violations.add(account.queue, "clients", &|kind| {
                let summary = format!(
                    "{} received {} while {} still held it: the queue had given up that consumer, which did not know",
                    second.node,
                    life.label(),
                    first.node
                );
                ctx.draft(kind, summary, (second.event, second.at)).with_evidence([first.event])
            });
        }
        violations.raise(findings);
    }
}
