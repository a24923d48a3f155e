//! `lost-write`: reports a confirmed message that is not accounted for in a queue that it is routed to.
//!
//! Module `accounting` decides which messages are lost, and module `loss` gives the signature. Messages in a queue that
//! cannot be read are reported here only if `liveness` has reported nothing.
//!
//! Sources: RabbitMQ's guides on reliability and on confirms; Jepsen's queue workload.
//! Legal: nothing. A loss without confirms or persistence is a hazard, which a scenario may expect or allow.
//! Not checked: messages that got a nack or no response.

use judge::Findings;

use crate::StepKind;
use crate::accounting::Disposition;
use crate::judge::{FinalContext, Grouped, QueueOracle};

pub(super) struct LostWrite;

impl QueueOracle for LostWrite {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let mut lost = Grouped::default();
        for (account, life) in ctx.accounts().filter(|(account, _)| !account.is_dead_letter) {
            let Some((disposition, accepted)) = account.disposition.as_ref().zip(life.acceptance()) else { continue };
            let mut report = |kind, why: &str, event| {
                lost.add(account.queue, kind, &|kind| {
                    let verb =
                        if accepted.kind == StepKind::Confirmed { ctx.broker().terms().acknowledged } else { "sent" };
                    let summary = format!("{} was {verb}, and is lost: {why}", life.label());
                    ctx.draft(kind, summary, event).with_evidence([life.steps[0].event, accepted.event])
                });
            };
            match disposition {
                Disposition::Unreadable(_) if ctx.is_stuck || !account.is_lost(&ctx.tally.excused) => continue,
                Disposition::Unreadable(queue) => {
                    report("unreadable", &format!("no broker serves {queue} at the end"), Default::default());
                }
                Disposition::Lost(loss) => report(loss.kind, &loss.why, loss.event),
                _ => {}
            }
            findings.count_check();
        }
        lost.raise(findings);
    }
}
