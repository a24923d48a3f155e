//! `unprocessed`: reports a message that no consumer of the queue processed, and that one acknowledged, or rejected without a
//! dead-letter queue.
//!
//! Sources: RabbitMQ's guide on acknowledgements.
//! Legal: messages that a consumer gave up on (see `skipped`).
//! On ActiveMQ, a `jms` client must not reject a message as a duplicate that its service has not processed (AMQ-7298).
//! Not checked: the acknowledgements of programs; automatically acknowledged messages that never reached the consumer (see `lost-write/auto-ack`).

use judge::Findings;
use plan::Ack;
use trace::{RemovalReason, Settlement};

use crate::StepKind;
use crate::accounting::{Disposition, is_acknowledgement};
use crate::fates::unprocessed_reason;
use crate::judge::{FinalContext, Grouped, QueueOracle};

pub(super) struct Unprocessed;

impl QueueOracle for Unprocessed {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let mut violations = Grouped::default();
        for (account, life) in ctx.accounts() {
            let suppression = life.steps_in(account.queue).find(|step| step.kind == StepKind::Suppressed);
            if let Some(step) = suppression.filter(|it| ctx.ledger.context.ack_mode(it.node) == Ack::AfterProcessing) {
                findings.count_check();
                let is_abandoned = ctx.ledger.abandonments.get((account.queue, life.id)).is_some();
                if life.count(account.queue, StepKind::Processed) == 0 && !is_abandoned {
                    violations.add(account.queue, "taken-for-duplicate", &|kind| {
                        let summary = format!(
                            "{} never processed {}: its jms client rejected it as a duplicate",
                            step.node,
                            life.label()
                        );
                        ctx.draft(kind, summary, (step.event, step.at))
                    });
                }
                continue;
            }
            if matches!(account.disposition, Some(Disposition::Dropped(RemovalReason::Rejected)))
                && life.count(account.queue, StepKind::Processed) == 0
                && let Some(step) =
                    life.steps_in(account.queue).rfind(|it| it.kind == StepKind::Settled(Settlement::Reject))
            {
                findings.count_check();
                violations.add(account.queue, "rejected", &|kind| {
                    let summary = format!("{} rejected {}, and no dead-letter queue keeps it", step.node, life.label());
                    ctx.draft(kind, summary, (step.event, step.at))
                });
            }
            let Some(ack) = life.steps_in(account.queue).find(|step| is_acknowledgement(ctx.ledger, step)) else {
                continue;
            };
            if ctx.ledger.context.is_program(ack.node) {
                continue;
            }
            let mode = ctx.ledger.context.ack_mode(ack.node);
            findings.count_check();
            let is_abandoned = ctx.ledger.abandonments.get((account.queue, life.id)).is_some();
            if life.count(account.queue, StepKind::Processed) == 0 && !is_abandoned {
                violations.add(account.queue, mode.name(), &|kind| {
                    let summary =
                        format!("{} never processed {}: {}", ack.node, life.label(), unprocessed_reason(mode));
                    let stop = ctx.ledger.stops.iter().find(|stop| stop.name == ack.node && stop.event > ack.event);
                    ctx.draft(kind, summary, (ack.event, ack.at)).with_evidence(stop.map(|stop| stop.event))
                });
            }
        }
        violations.raise(findings);
    }
}
