//! `unprocessed`: reports a message that a consumer acknowledged and that no consumer of the queue processed.
//!
//! Sources: RabbitMQ's guide on acknowledgements.
//! Legal: messages in progress when a consumer that acknowledges automatically or before processing stops or fails (at
//! most once), unless the scenario names this oracle. The fates count them. Messages that a consumer gave up on (see `skipped`).
//! On ActiveMQ, a `jms` client must not reject a message as a duplicate that its service has not processed (AMQ-7298).
//! Not checked: the acknowledgements of programs; automatically acknowledged messages that never reached the consumer (see `lost-write/auto-ack`).

use scenario::{Ack, QueueOracleId};

use crate::finding::Findings;
use crate::queue::StepKind;
use crate::queue::accounting::is_acknowledgement;
use crate::queue::fates::unprocessed_reason;
use crate::queue::judge::{FinalContext, Grouped, QueueOracle};

pub(super) struct Unprocessed;

impl QueueOracle for Unprocessed {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let is_requested = ctx.context.is_requested(QueueOracleId::Unprocessed.slug());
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
            let Some(ack) = life.steps_in(account.queue).find(|step| is_acknowledgement(ctx.ledger, step)) else {
                continue;
            };
            if ctx.ledger.context.is_program(ack.node) {
                continue;
            }
            let mode = ctx.ledger.context.ack_mode(ack.node);
            if mode != Ack::AfterProcessing && !is_requested {
                continue;
            }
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
