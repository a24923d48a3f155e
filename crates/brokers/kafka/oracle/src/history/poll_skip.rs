//! `poll-skip`: reports a poll that skips offsets at which the leader's log has records.
//!
//! Sources: Jepsen's Kafka workload (positions are kept for assigned partitions only); KAFKA-7747 (positions after
//! truncation); librdkafka 1.7.0's aborted-list filter.
//! Legal: skipping transaction markers, aborted records under `read_committed`, and compacted offsets; a declared reset
//! or seek; in a group, any gap between two assignments.
//! Not checked: ranges whose content is unknown after a power loss.

use judge::{Findings, Traffic, ViolationDraft};
use trace::EventKind;

use crate::judge::{EventContext, Oracle};

#[derive(Default)]
pub(crate) struct PollSkip;

impl Oracle for PollSkip {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Polled
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let EventKind::RecordPolled { partition, offset, .. } = &ctx.event.kind else { return };
        let name = ctx.event.node;
        // Offsets within a range are consecutive.
        findings.count_checks(ctx.range.count() - 1);
        let Some(position) = ctx.position else { return };
        findings.count_check();
        if *offset <= position.next {
            return;
        }
        let Some(fold) = ctx.world.partition(*partition) else { return };
        let Some(leader) = fold.leader() else { return };
        let from = position.next.max(leader.log.start).max(fold.cleaned);
        let reader = ctx.context.clients.get(&name);
        let mut between = leader.log.range(from, *offset).iter();
        if let Some(skipped) = between.find(|batch| ctx.world.is_delivered_to(*partition, batch, reader)) {
            let first = skipped.base.max(from);
            let summary = format!(
                "{partition}: {name} went from offset {} to {offset} and left out what is at {first}",
                position.next
            );
            let draft = ViolationDraft::at(ctx.event, Some(*partition), "without-reset", summary);
            findings.raise(draft.with_evidence([position.event]));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("poll-skip")
    }

    #[test]
    fn consumer_that_polls_every_record_passes() {
        new_run().commit(2).commit(1).polled(0, 0).polled(1, 1).polled(2, 2).assert_passes();
    }

    #[test]
    fn skipped_record_is_reported() {
        new_run().commit(1).commit(1).commit(1).polled(0, 0).polled(2, 2).assert_violations(&["without-reset"]);
        new_run().commit(3).polled(0, 0).polled(2, 2).assert_violations(&["without-reset"]);
    }

    #[test]
    fn markers_resets_retention_and_compaction_may_cause_gaps() {
        new_run().commit(1).produce_as(1, 1, 9, 0, -1).produce(1, 1).polled(0, 0).polled(2, 2).assert_passes();
        new_run().commit(3).polled(0, 0).reset(1, 2).polled(2, 2).assert_passes();
        new_run().commit(1).commit(1).commit(1).polled(0, 0).log_start(1, 2).polled(2, 2).assert_passes();
        new_run().commit(1).commit(1).commit(1).polled(0, 0).clean(2, 2).polled(2, 2).assert_passes();
    }

    #[test]
    fn skip_is_reported_within_an_assignment_but_not_between_two() {
        let mut run = TestRun::with_group("poll-skip");
        run.commit(1).commit(1).commit(1).acquire("a", 1, &[0]).start_at_committed("a", 0).polled(0, 0).polled(2, 2);
        run.assert_violations(&["without-reset"]);
        let mut run = TestRun::with_group("poll-skip");
        run.commit(1).commit(1).commit(1).acquire("a", 1, &[0]).start_at_committed("a", 0).polled(0, 0).revoke(
            "a",
            1,
            &[0],
        );
        run.acquire("a", 2, &[0]).start_at_committed("a", 2).polled(2, 2).assert_passes();
    }
}
