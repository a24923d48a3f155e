//! `redelivery`: reports a record that a group processes twice although it commits before processing (at most once).
//!
//! Sources: the delivery semantics in Kafka's documentation.
//! Legal: redelivery after a crash, a lost partition or a failed commit if the group commits after processing or
//! automatically, or is a share group (at least once). It is still reported if the scenario expects `redelivery`.
//! Not checked: a consumer without a group after a restart.

use judge::{Commits, Findings, Traffic, ViolationDraft};
use plan::OracleId;
use trace::EventKind;

use crate::judge::{EventContext, Oracle};

#[derive(Default)]
pub(crate) struct Redelivery;

impl Oracle for Redelivery {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Processed
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let EventKind::RecordProcessed { partition, producer, .. } = &ctx.event.kind else {
            return;
        };
        let client = ctx.event.node;
        let Some(spec) = ctx.context.clients.get(&client) else { return };
        if ctx.records.group_of(client).is_none() {
            return;
        }
        let kind = match spec.commits {
            Commits::BeforeProcessing => "committed-before",
            _ if ctx.context.is_requested(OracleId::Redelivery.slug()) => "processed-again",
            _ => return,
        };
        findings.count_checks(ctx.range.count());
        let Some(reader) = ctx.records.reader_of(client) else { return };
        let is_processed = |record| ctx.records.read_state(record, reader).processed;
        let was_processed = |sequence| ctx.records.record(*producer, sequence).is_some_and(is_processed);
        for (event, offset, sequence) in ctx.range.records().filter(|(_, _, sequence)| was_processed(*sequence)) {
            let summary = format!(
                "{partition}: {client} does its work for {producer}'s record {sequence} at offset {offset}, which its group had done before"
            );
            findings.raise(ViolationDraft::at(ctx.event, Some(*partition), kind, summary).at_event(event));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;
    use judge::Commits;

    fn new_run(commits: Commits) -> TestRun {
        let mut run = TestRun::with_group("redelivery");
        run.commit_mode(commits).sent(0).poll("a", 0).process("a", 0);
        run
    }

    #[test]
    fn at_least_once_redelivery_is_not_checked() {
        new_run(Commits::AfterProcessing).process("a", 0).assert_vacuous();
        new_run(Commits::Automatically).process("b", 0).assert_vacuous();
    }

    #[test]
    fn at_most_once_redelivery_is_reported() {
        new_run(Commits::BeforeProcessing).assert_passes();
        new_run(Commits::BeforeProcessing).process("a", 0).assert_violations(&["committed-before"]);
        new_run(Commits::BeforeProcessing).poll("b", 0).process("b", 0).assert_violations(&["committed-before"]);
    }

    #[test]
    fn at_least_once_redelivery_is_reported_if_expected() {
        new_run(Commits::AfterProcessing).expect("redelivery").process("a", 0).assert_violations(&["processed-again"]);
    }
}
