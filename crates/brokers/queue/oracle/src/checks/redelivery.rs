//! `redelivery`: reports a message that the consumers of a queue process twice. Runs only if the scenario names it.
//!
//! Sources: RabbitMQ's guide on acknowledgements.
//! Legal: any redelivery, unless the scenario names this oracle. No mode of acknowledgement rules it out, since an
//! acknowledgement, even an automatic one, may be lost before the queue has stored it.

use judge::Findings;

use crate::StepKind;
use crate::judge::{FinalContext, Grouped, QueueOracle};

pub(super) struct Redelivery;

impl QueueOracle for Redelivery {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        let mut violations = Grouped::default();
        for (account, life) in ctx.accounts() {
            let mut processed = life.steps_in(account.queue).filter(|step| step.kind == StepKind::Processed);
            let Some(first) = processed.next() else { continue };
            findings.count_check();
            let Some(second) = processed.next() else { continue };
            violations.add(account.queue, "processed-again", &|kind| {
                let summary = format!("{} was processed by {}, and again by {}", life.label(), first.node, second.node);
                ctx.draft(kind, summary, (second.event, second.at)).with_evidence([first.event])
            });
        }
        violations.raise(findings);
    }
}
