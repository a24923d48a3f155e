//! Tests `preconditions` on RabbitMQ.

use super::*;

const SLUG: &str = "preconditions";
/// The Raft group of `mail`.
const GROUP: u64 = 2;

#[test]
fn a_confirm_before_the_queue_has_the_message_is_reported() {
    TestRun::new().name(SLUG).publish(0).enqueue(0).confirm(0).assert_passes(SLUG);
    TestRun::new().name(SLUG).publish(0).confirm(0).enqueue(0).assert_fires("preconditions/confirm/not-enqueued");
}

#[test]
fn a_delivery_with_a_changed_body_is_reported_in_its_queue() {
    let mut run = TestRun::new();
    run.name(SLUG).publish(0).enqueue(0).confirm(0);
    let mut judge = QueueJudge::new(run.context.clone(), &[SLUG]);
    let mut findings = Vec::new();
    run.events.iter().for_each(|event| judge.observe(event, &mut findings));
    let queue = Name::new("mail");
    let last = run.events.last().unwrap();
    let consumer = Name::new("mailer-0");
    judge.add_changed_body(judge::ChangedBody { queue, message: 0, consumer, cause: last.id });
    judge.finish(&EndOfRun { now: run.now, last_event: last.id, ..EndOfRun::default() }, &mut findings);
    let [finding] = &findings[..] else { panic!("{findings:#?}") };
    assert_eq!(finding.signature, "preconditions/delivery/changed-body");
    assert_eq!(finding.subject, trace::Subject::Queue(queue));
}

#[test]
fn a_confirm_for_a_deleted_queue_passes() {
    let deleted = K::QueueDeleted { queue: Name::new("mail"), reason: Name::new("client"), index: 3 };
    TestRun::new().name(SLUG).publish(0).emit("broker-1", deleted).confirm(0).assert_passes(SLUG);
}

#[test]
fn an_entry_that_only_a_minority_has_flushed_in_its_term_is_reported() {
    let apply_after = |term_of_follower| {
        let (mut run, name) = (TestRun::new(), Name::new("mail"));
        run.name(SLUG).emit("broker-1", K::RaftFlushed { name, group: GROUP, index: 4, term: 2 });
        run.emit("broker-2", K::RaftFlushed { name, group: GROUP, index: 4, term: term_of_follower });
        run.emit("broker-1", K::RaftApplied { name, group: GROUP, index: 4, term: 2, hash: 0 });
        run
    };
    apply_after(2).assert_passes(SLUG);
    apply_after(1).assert_fires("preconditions/raft-commit/not-flushed");
}

#[test]
fn members_with_different_states_after_the_same_entry_are_reported() {
    let hashed = |index, hash| K::RaftStateHashed { name: Name::new("mail"), group: GROUP, index, hash };
    let mut run = TestRun::new();
    run.name(SLUG).emit("broker-1", hashed(16, 7)).emit("broker-1", hashed(32, 8));
    run.emit("broker-2", hashed(16, 7)).assert_passes(SLUG);
    run.emit("broker-2", hashed(32, 9)).assert_fires("preconditions/raft-state/differs");
}
