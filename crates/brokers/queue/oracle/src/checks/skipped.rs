//! `skipped`: reports a message that a consumer failed on and then acknowledged, without a copy in a dead-letter queue.
//!
//! Legal: a message that a consumer of the queue processed in another delivery.
//! Not checked: rejected messages, which the queue's own rules dead-letter or drop (see `unprocessed`).

use judge::{Fate, Findings};

use crate::judge::{FinalContext, Grouped, QueueOracle};

pub(super) struct Skipped;

impl QueueOracle for Skipped {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let ledger = ctx.ledger;
        findings.count_checks(ledger.messages.values().filter(|it| it.steps.iter().any(|it| it.is_receipt())).count());
        let mut violations = Grouped::default();
        for (queue, id) in ledger.abandonments.originals() {
            let skip = ledger.resolve_abandoned(queue, id).filter(|it| it.fate == Fate::SkippedAfterFailure);
            let Some((skip, life)) = skip.map(|it| it.last).zip(ledger.messages.get(&id)) else { continue };
            violations.add(queue, "failed", &|kind| {
                let summary =
                    format!("{} failed on {} and skipped it, without a dead-letter queue", skip.node, life.label());
                ctx.draft(kind, summary, (skip.event, skip.at))
            });
        }
        violations.raise(findings);
    }
}
