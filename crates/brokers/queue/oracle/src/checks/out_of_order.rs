//! `out-of-order`: reports a first delivery that a consumer gets after one that the same publisher sent later.
//! If the scenario names this oracle, it also reports processing that a retry queue reordered (`retried`).
//!
//! Sources: AMQP 0-9-1, section 4.7.
//! Legal: messages that were sent again, or that may have travelled on an earlier connection of their publisher, unless
//! the scenario names this oracle; redeliveries and dead letters; the order between publishers, and so between
//! priorities; the order between subscriptions.

use judge::Findings;
use plan::QueueOracleId;
use sorted::Set;
use trace::EventId;

use crate::judge::{FinalContext, Grouped, QueueOracle};
use crate::order::first_deliveries;
use crate::{MessageLife, StepKind};

/// Selects the messages whose order is compared.
type MessageFilter<'a> = &'a dyn Fn(&MessageLife) -> bool;

pub(super) struct OutOfOrder;

impl QueueOracle for OutOfOrder {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        // A publisher without confirms reports nothing when it loses its connection, which any fault may cause.
        let first_fault = ctx.ledger.state.faults.values().map(|fault| fault.event).min();
        let is_ordered = |life: &MessageLife| {
            let is_on_one_channel = life.acceptance().is_some_and(|step| {
                step.kind == StepKind::Confirmed || first_fault.is_none_or(|fault| step.event < fault)
            });
            is_on_one_channel && life.attempts() == 1
        };
        let mut passes: Vec<(&'static str, MessageFilter<'_>)> = vec![("first-delivery", &is_ordered)];
        if ctx.context.is_requested(QueueOracleId::OutOfOrder.slug()) {
            passes.push(("resent", &|_| true));
        }
        let (mut violations, mut reported) = (Grouped::default(), Set::<EventId>::new());
        for (kind, is_compared) in passes {
            for delivery in first_deliveries(ctx.ledger, is_compared) {
                findings.count_check();
                let step = delivery.step;
                let Some((earlier, other)) = delivery.overtaken_by.filter(|_| reported.insert(step.event)) else {
                    continue;
                };
                violations.add(delivery.queue, kind, &|kind| {
                    let (late, other) =
                        (ctx.ledger.messages[delivery.message].label(), ctx.ledger.messages[other].sequence);
                    let why = if kind == "resent" { ctx.ledger.context.texts().reordered } else { "" };
                    let summary = format!("{} received {late} after its message {other}{why}", step.node);
                    ctx.draft(kind, summary, (step.event, step.at)).with_evidence([earlier])
                });
            }
        }
        violations.raise(findings);
        ctx.tally.retry_order().check(ctx.context, ctx.end, crate::retry_order::NOUNS, findings);
    }
}
