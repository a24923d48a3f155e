//! `unseen`: reports a confirmed message that is still in its queue and was never delivered, although a consumer runs.
//!
//! Sources: Jepsen's queue workload.
//! Legal: queues whose consumers stay down or outside the live core; queues that provably cannot recover; messages that
//! arrived in the last second of settle; messages that match the selector of no running consumer.
//! Not checked: dead letters; whether delivered messages were processed (see `unprocessed`).

use sorted::Map;
use trace::Name;

use crate::finding::Findings;
use crate::queue::accounting::Disposition;
use crate::queue::judge::{FinalContext, Grouped, QueueOracle};

/// The time that a delivery may take in a healthy cluster.
const GRACE_NS: u64 = 1_000_000_000;

pub(super) struct Unseen;

impl QueueOracle for Unseen {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let context = &ctx.ledger.context;
        let queues = context.consumers.keys().filter(|queue| !ctx.tally.excused.contains(queue));
        let with_consumers = |queue: &Name| {
            let consumers = ctx.served_consumers(*queue);
            (*queue, (ctx.is_page_unselected(*queue, &consumers), consumers))
        };
        let consumed: Map<Name, (bool, Vec<Name>)> = queues.map(with_consumers).collect();
        let is_partitioned = super::liveness::lasting_partition(ctx).is_some();
        let mut violations = Grouped::default();
        for (account, life) in ctx.accounts().filter(|(it, _)| !it.is_dead_letter) {
            let is_selected =
                |(_, consumers): &&(bool, Vec<Name>)| consumers.iter().any(|it| context.selects(*it, life));
            let Some((is_hidden, _)) = consumed.get(&account.queue).filter(is_selected) else { continue };
            let Some(accepted) = life.acceptance().filter(|it| it.at + GRACE_NS <= ctx.ledger.settled().at) else {
                continue;
            };
            findings.count_check();
            if matches!(account.disposition, Some(Disposition::Left))
                && !life.steps_in(account.queue).any(|it| it.is_receipt())
            {
                let (kind, why) = match is_hidden {
                    true => {
                        ("behind-unselected", ": selectors see only maxPageSize messages, and none of those matches")
                    }
                    false if is_partitioned => ("left-in-queue/partitioned", ": the brokers are still partitioned"),
                    false => ("left-in-queue", ""),
                };
                violations.add(account.queue, kind, &|kind| {
                    let summary =
                        format!("{} is still in the queue, and its running consumers never got it{why}", life.label());
                    ctx.draft(kind, summary, Default::default()).with_evidence([accepted.event])
                });
            }
        }
        violations.raise(findings);
    }
}
