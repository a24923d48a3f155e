//! `quorum` (O22): checks KRaft's metadata log and the controller's decisions in it.
//!
//! - `log`: the replicas agree on the committed records.
//! - `voters`: each voter follows Raft's rules.
//! - `decisions`, `registrations` and `fenced`: each change of a partition follows the rules of elections and ISRs.
//!
//! Legal: once the loss of a voter's disk has made the replicas disagree, only the rules of each single voter and the
//! exits caused by Kafka's own checks of the log are reported. Bit rot hits only the logs of partitions.
//! Not checked: how brokers apply the records (see `one-leader-per-epoch` and `isr-safety`).

mod decisions;
mod log;
mod registrations;
#[cfg(test)]
mod tests;
mod voters;

use judge::{Findings, ViolationDraft};
use plan::FaultType;
use trace::{EventKind, broker_id};

use self::decisions::Decisions;
use self::log::MetadataLogs;
use self::registrations::Registrations;
use self::voters::Voters;
use super::fenced::FencedBrokers;
use crate::judge::{EventContext, Oracle};

#[derive(Default)]
pub(crate) struct Quorum {
    logs: MetadataLogs,
    voters: Voters,
    fenced: FencedBrokers,
    registrations: Registrations,
    decisions: Decisions,
}

impl Oracle for Quorum {
    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        match &event.kind {
            EventKind::FaultBegan { kind, target, .. }
                if FaultType::parse(kind.as_str()) == Some(FaultType::ReplaceDisk) =>
            {
                for node in target.nodes() {
                    self.logs.forget(node, broker_id(node).is_none() || ctx.context.combined.contains(&node));
                    self.voters.forget(node);
                    self.registrations.forget(node, event.id);
                }
            }
            EventKind::FatalError { error, message }
                if matches!(error.as_str(), "metadata-lost" | "inconsistent-leader") =>
            {
                let summary = format!("{} exited with {error}: {message}", event.node);
                findings.raise(ViolationDraft::at(event, None, error.as_str(), summary));
            }
            EventKind::MetadataCommitted { to, epoch } if *to > self.logs.high_watermark && !self.logs.has_diverged => {
                self.voters.check_commit(event, (*to, *epoch), &self.logs, findings);
            }
            _ => {}
        }
        self.voters.observe(ctx, &self.logs, findings);
        self.logs.observe(event, findings);
        if self.logs.has_diverged {
            return;
        }
        self.fenced.observe(ctx, findings);
        self.registrations.observe(ctx, findings);
        if self.voters.are_all_known() {
            self.decisions.observe(ctx, &self.registrations, &self.logs, findings);
        }
    }
}
