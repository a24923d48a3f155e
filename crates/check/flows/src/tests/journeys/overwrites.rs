//! Tests the finding for a row that a later delivery of its input has changed.

use outcome::causes::Cause;

use super::*;
use crate::cause::distinct_causes;
use crate::fate::{Detours, Follower};

const DONE: &str = "done";
const FAILED: &str = "failed";

impl Run {
    /// A run in which `o-17` is done.
    fn with_finished_job() -> Run {
        let text = "select id from jobs where status = 'done'".into();
        let mut run =
            Run { target: Target::Rows { server: Name::new("db"), query: "jobs".into(), text }, ..Run::new() };
        run.fetch("o-17");
        run.store("UPDATE jobs", "update jobs set status = 'done' where id = 'o-17'");
        run
    }

    /// Delivers `o-1`, and gives it each status in turn.
    fn deliver(mut self, statuses: &[&str]) -> Run {
        self.fetch("o-1");
        for status in statuses {
            self.store("UPDATE jobs", &format!("update jobs set status = '{status}' where id = 'o-1'"));
        }
        self
    }

    /// The cause of `o-1`, which lacks its row.
    fn followed_cause(&self) -> Cause {
        let flow = &crate::tests::example(Times::AtLeastOnce, &[], &[]).flow;
        self.with_case(Anomaly::Missing, |run, comparison, case| {
            let known = &Detours::new();
            let follower = Follower { flow, evidence: Some(run), messages: &[], faults: &[], destinations: &[], known };
            let mut cases = [Case::new(case.anomaly, &case.id, case.item)];
            follower.follow(&mut cases, comparison);
            assert_eq!(cases[0].anomaly, Anomaly::EndedOtherwise);
            let inquiry = Inquiry { run, comparison, standstill: None, may_accuse: true };
            distinct_causes(inquiry, cases.iter()).remove(0)
        })
    }
}

#[test]
fn a_redelivery_that_changes_a_finished_row_is_not_idempotent_and_its_write_is_marked() {
    let run = Run::with_finished_job().deliver(&[DONE]).deliver(&[FAILED]);
    let cause = run.followed_cause();
    assert_eq!(cause.name, "billing/work-that-is-not-idempotent/update-jobs-to-db");
    let [mark] = &cause.marks[..] else { panic!("{:?}", cause.marks) };
    assert_eq!(mark.result, "overwrites the result");
    assert!(has_word(&run.log.steps[mark.position.0].step.items[0].content, FAILED.as_bytes()));
}

#[test]
fn another_ending_is_no_mistake_if_the_row_was_never_finished_or_the_same_delivery_changed_it() {
    let run = Run::with_finished_job;
    assert_eq!(run().deliver(&[]).deliver(&[FAILED]).followed_cause().mistake, None);
    assert_eq!(run().deliver(&["running"]).deliver(&[FAILED]).followed_cause().mistake, None);
    assert_eq!(run().deliver(&[DONE, FAILED]).followed_cause().mistake, None);
    assert_eq!(run().deliver(&[DONE, FAILED]).deliver(&[FAILED]).followed_cause().mistake, None);
}

#[test]
fn a_row_that_its_server_may_have_forgotten_or_that_the_flow_does_not_read_is_not_called_overwritten() {
    let mut crashed = Run::with_finished_job().deliver(&[DONE]);
    let (stamp, change) = (crashed.tick(), Change::Stopped(StopReason::Crash));
    crashed.activity.changes.push(ProcessChange { node: Name::new("db"), stamp, change });
    assert_eq!(crashed.deliver(&[FAILED]).followed_cause().mistake, None);

    let mut logged = Run::with_finished_job().deliver(&[DONE]).deliver(&[]);
    logged.store("INSERT audit", "insert into audit values ('o-1', 'duplicate')");
    assert_eq!(logged.followed_cause().mistake, None);
}
