//! `duplicate`: reports a message that a queue stores more often than its publisher sent it.
//!
//! Sources: RabbitMQ's guide on reliability.
//! Legal: one copy for each attempt, since the broker does not look at `message-id` (the tally counts them), unless the
//! scenario names this oracle.
//! On ActiveMQ, the persistent messages of a `jms` producer must be stored once (`not-suppressed`, AMQ-2800).
//! Not checked: dead letters, which a queue may send again.

use judge::Findings;
use plan::QueueOracleId;

use crate::accounting::copies;
use crate::judge::{FinalContext, Grouped, QueueOracle};

pub(super) struct Duplicate;

impl QueueOracle for Duplicate {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let is_requested = ctx.context.is_requested(QueueOracleId::Duplicate.slug());
        let context = &ctx.ledger.context;
        let mut violations = Grouped::default();
        for (account, life) in ctx.accounts().filter(|(account, _)| !account.is_dead_letter) {
            let copies = copies(ctx.ledger, life, account.queue);
            let [first, .., last] = copies[..] else {
                findings.count_checks(copies.len());
                continue;
            };
            findings.count_check();
            let (kind, why) = match copies.len() > life.attempts() {
                // The audit is kept with the stored messages, and a subscription that is not durable stores none.
                _ if context.broker.is_audited(ctx.ledger, life)
                    && !context.is_non_durable_subscription(account.queue) =>
                {
                    (
                        "not-suppressed",
                        "the jms client sent it again, and the broker's producer audit did not recognise it",
                    )
                }
                true => ("not-resent", context.texts().not_resent),
                false if is_requested => ("resent", context.texts().resent),
                false => continue,
            };
            violations.add(account.queue, kind, &|kind| {
                let summary = format!("{} is stored {} times: {why}", life.label(), copies.len());
                ctx.draft(kind, summary, (last.event, last.at)).with_evidence([first.event])
            });
        }
        violations.raise(findings);
    }
}
