//! `nonmonotonic-poll`: reports a poll that returns an offset below the consumer's position.
//!
//! Sources: Jepsen's Kafka workload (positions are kept for assigned partitions only).
//! Legal: going back after a declared reset or seek (`PositionReset`) or a restart; in a group, also after the
//! partition was revoked or assigned (redelivery after a rebalance is at-least-once).
//! Not checked: records that a group reads again in a later assignment (the tally counts them).

use judge::{Findings, Traffic, ViolationDraft};
use trace::EventKind;

use crate::judge::{EventContext, Oracle};

#[derive(Default)]
pub(crate) struct NonmonotonicPoll;

impl Oracle for NonmonotonicPoll {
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
        if *offset < position.next {
            let summary = format!("{partition}: {name} polled offset {offset} when its position was {}", position.next);
            let draft = ViolationDraft::at(ctx.event, Some(*partition), "without-reset", summary);
            findings.raise(draft.with_evidence([position.event]));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("nonmonotonic-poll")
    }

    #[test]
    fn polls_that_go_forward_pass() {
        new_run().polled(0, 0).polled(1, 1).polled(4, 4).polled_by("audit-0", 0, 0).assert_passes();
    }

    #[test]
    fn poll_that_goes_back_is_reported() {
        new_run().polled(0, 0).polled(1, 1).polled(0, 0).assert_violations(&["without-reset"]);
        new_run().polled(0, 0).polled(0, 0).assert_violations(&["without-reset"]);
    }

    #[test]
    fn poll_may_go_back_after_a_reset_or_restart() {
        new_run().polled(0, 0).polled(1, 1).reset(2, 0).polled(0, 0).assert_passes();
        new_run().polled(0, 0).polled(1, 1).restart_client("mail-service-0").polled(0, 0).assert_passes();
    }

    #[test]
    fn member_may_go_back_only_in_a_new_assignment() {
        let mut run = TestRun::with_group("nonmonotonic-poll");
        run.acquire("a", 1, &[0])
            .start_at_committed("a", 0)
            .polled(0, 0)
            .polled(0, 0)
            .assert_violations(&["without-reset"]);
        let mut run = TestRun::with_group("nonmonotonic-poll");
        run.acquire("a", 1, &[0]).start_at_committed("a", 0).polled(0, 0).polled(1, 1).revoke("a", 1, &[0]).acquire(
            "a",
            2,
            &[0],
        );
        run.start_at_committed("a", 1).polled(1, 1).assert_passes();
    }
}
