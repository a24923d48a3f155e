//! `unseen`: reports a confirmed message that is still in its queue and was never delivered, although a consumer runs.
//!
//! Sources: Jepsen's queue workload.
//! Legal: queues whose consumers stay down or outside the live core; queues that provably cannot recover; messages that arrived in the last
//! second of settle.
//! Not checked: dead letters; whether delivered messages were processed (see `unprocessed`).

use sorted::Set;
use trace::Name;

use crate::finding::Findings;
use crate::queue::accounting::Disposition;
use crate::queue::judge::{FinalContext, Grouped, QueueOracle};

/// The time that a delivery may take in a healthy cluster.
const GRACE_NS: u64 = 1_000_000_000;

pub(super) struct Unseen;

impl QueueOracle for Unseen {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let is_consumed = |queue: &Name| !ctx.tally.excused.contains(queue) && !ctx.served_consumers(*queue).is_empty();
        let consumed: Set<Name> = ctx.ledger.context.consumers.keys().copied().filter(is_consumed).collect();
        let mut violations = Grouped::default();
        for (account, life) in ctx.accounts().filter(|(it, _)| !it.is_dead_letter && consumed.contains(&it.queue)) {
            let Some(accepted) = life.acceptance().filter(|it| it.at + GRACE_NS <= ctx.ledger.settled().at) else {
                continue;
            };
            findings.count_check();
            if matches!(account.disposition, Some(Disposition::Left))
                && !life.steps_in(account.queue).any(|it| it.is_receipt())
            {
                violations.add(account.queue, "left-in-queue", &|kind| {
                    let summary =
                        format!("{} is still in the queue, and its running consumers never got it", life.label());
                    ctx.draft(kind, summary, Default::default()).with_evidence([accepted.event])
                });
            }
        }
        violations.raise(findings);
    }
}
