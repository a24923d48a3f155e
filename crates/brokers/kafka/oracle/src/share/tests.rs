//! Each check of share groups, with a violation and with its legal exception.

use judge::Fate;
use trace::ShareOutcome::{Accepted, LockExpired, Rejected, Released};

use crate::testing::TestRun;

const ALL_RECORDS: [(i64, u64); 5] = [(0, 0), (1, 1), (2, 2), (3, 3), (4, 4)];

/// Five acknowledged records, each in its own batch. The delivery limit is 2, and 3 records may be in flight.
fn five_records(slug: &'static str) -> TestRun {
    let mut run = TestRun::with_share_group(slug);
    for n in 0..5 {
        run.sent(n).commit(1).acked(n, n as i64);
    }
    run.read(&ALL_RECORDS);
    run
}

/// Broker 1 has given offset 0 to `a`.
fn first_acquired(slug: &'static str) -> TestRun {
    let mut run = five_records(slug);
    run.store_start(0, 1).load_share(1, 0).share(1, "a", 0, 1);
    run
}

#[test]
fn held_record_goes_to_another_member_only_after_an_expiry_or_a_new_leader() {
    first_acquired("one-holder").share(1, "b", 0, 2).assert_violations(&["two-consumers"]);
    first_acquired("one-holder").settle_share(1, 0, LockExpired, false).share(1, "b", 0, 2).assert_passes();
    first_acquired("one-holder").elect(2, &[2, 3]).load_share(2, 0).share(2, "b", 0, 1).assert_passes();
}

#[test]
fn finished_record_is_delivered_again_only_if_its_outcome_may_not_be_stored() {
    let after_election = |outcome| {
        let mut run = first_acquired("one-holder");
        run.settle_share(1, 0, outcome, true).elect(2, &[2, 3]).load_share(2, 0).share(2, "b", 0, 1);
        run
    };
    after_election(Accepted).assert_violations(&["not-in-queue"]);
    after_election(LockExpired).assert_passes();
    let mut same_leader = first_acquired("one-holder");
    same_leader.settle_share(1, 0, LockExpired, true).share(1, "b", 0, 2).assert_violations(&["not-in-queue"]);
}

#[test]
fn deposed_leader_may_deliver_a_record_that_its_successor_has_finished() {
    let mut run = first_acquired("one-holder");
    run.elect(2, &[2, 3]).load_share(2, 0).share(2, "b", 1, 1).settle_share(2, 1, Accepted, true);
    run.share(1, "a", 1, 1).assert_passes();
}

#[test]
fn client_may_receive_one_copy_after_an_acknowledgement_but_not_two() {
    let mut run = five_records("one-holder");
    run.receive("a", 0, 1).acknowledge("a", 0, Accepted).receive("b", 0, 2).assert_passes();
    run.receive("b", 0, 2).assert_violations(&["after-acknowledgement"]);
}

#[test]
fn new_leader_repeats_the_count_of_an_acquisition_but_not_of_a_release() {
    first_acquired("delivery").elect(2, &[2, 3]).load_share(2, 0).share(2, "b", 0, 1).assert_passes();
    let mut released = first_acquired("delivery");
    released.settle_share(1, 0, Released, false).elect(2, &[2, 3]).load_share(2, 0).share(2, "b", 0, 1);
    released.assert_violations(&["miscounted"]);
    first_acquired("delivery")
        .settle_share(1, 0, Released, false)
        .share(1, "b", 0, 1)
        .assert_violations(&["miscounted"]);
}

#[test]
fn record_is_given_up_exactly_at_the_limit_unless_retention_deleted_it() {
    first_acquired("delivery").settle_share(1, 0, Released, true).assert_violations(&["given-up-early"]);
    first_acquired("delivery").log_start(1, 1).settle_share(1, 0, Released, true).assert_passes();
    let mut run = first_acquired("delivery");
    run.settle_share(1, 0, Released, false).share(1, "a", 0, 2).settle_share(1, 0, Released, true).assert_passes();
    five_records("delivery").receive("a", 0, 3).assert_violations(&["over-limit"]);
}

#[test]
fn received_record_must_have_been_sent() {
    five_records("delivery").receive("a", 4, 1).assert_passes().receive("a", 5, 1).assert_violations(&["unsent"]);
}

#[test]
fn start_offset_passes_only_finished_records_and_those_received_from_an_earlier_leader() {
    let run = || first_acquired("share-window");
    run().store_start(1, 1).assert_violations(&["start-passed-unfinished"]);
    run().settle_share(1, 0, Accepted, true).store_start(1, 1).assert_passes();
    run().settle_share(1, 0, Accepted, true).store_start(2, 1).assert_violations(&["start-passed-unfinished"]);
    run().receive("a", 0, 1).elect(2, &[2, 3]).load_share(2, 0).store_start(1, 1).assert_passes();
    run().elect(2, &[2, 3]).load_share(2, 0).store_start(1, 1).assert_violations(&["start-passed-unfinished"]);
    run().log_start(1, 3).store_start(3, 1).assert_passes();
}

#[test]
fn start_offset_goes_back_only_with_a_new_state_epoch() {
    let mut run = first_acquired("share-window");
    run.settle_share(1, 0, Accepted, true).store_start(1, 1).store_start(0, 2).assert_passes();
    run.store_start(4, 3).store_start(3, 3).assert_violations(&["start-went-back"]);
}

#[test]
fn only_a_batch_that_begins_within_the_limit_may_exceed_it() {
    first_acquired("share-window")
        .share(1, "b", 2, 1)
        .assert_passes()
        .share(1, "b", 3, 1)
        .assert_violations(&["too-wide"]);
    let mut run = TestRun::with_share_group("share-window");
    run.commit(9).load_share(1, 0).share(1, "a", 0, 1).share(1, "a", 8, 1).assert_passes();
}

#[test]
fn read_committed_group_must_not_receive_a_record_of_an_open_transaction() {
    let mut run = TestRun::with_share_group("precommitted-read");
    run.share_read_committed().add_to_transaction(&[0]).sent(0).produce_in_transaction(1, 1);
    run.receive("a", 0, 1).assert_violations(&["open"]);
}

/// Offset 0 precedes the start, 1 is processed twice, 2 rejected, 3 given up, and 4 unread. Only clients report.
fn one_of_each_fate(slug: &'static str) -> TestRun {
    let mut run = five_records(slug);
    run.receive("a", 1, 1).work("a", 1, true).receive("b", 1, 2).work("b", 1, true);
    run.receive("a", 2, 1).work("a", 2, false).acknowledge("a", 2, Rejected);
    run.receive("a", 3, 2).work("a", 3, false).acknowledge("a", 3, Released);
    run
}

#[test]
fn clients_events_give_every_record_a_fate() {
    let fates = [Fate::SentBeforeStart, Fate::ProcessedAgain, Fate::Rejected, Fate::GivenUp, Fate::Unread];
    assert_eq!(one_of_each_fate("unseen").fates()[0].counts, fates.map(|fate| (fate, 1)).into());
}

#[test]
fn missed_records_are_violations_unless_allowed() {
    one_of_each_fate("never-read")
        .assert_violations(&["before-start"])
        .allow("never-read/before-start")
        .assert_passes();
    let mut given_up = one_of_each_fate("unprocessed");
    given_up.assert_violations(&["rejected", "delivery-limit"]).allow("unprocessed/rejected");
    given_up.assert_violations(&["delivery-limit"]).allow("unprocessed/delivery-limit").assert_passes();
    one_of_each_fate("unseen").assert_violations(&["acked"]).receive("a", 4, 1).assert_passes();
    first_acquired("unprocessed").settle_share(1, 0, Accepted, true).assert_violations(&["accepted"]);
}

#[test]
fn record_of_an_earlier_leader_that_the_start_offset_passes_must_be_processed_or_rejected() {
    let passed = || {
        let mut run = first_acquired("unprocessed");
        run.receive("a", 0, 1).elect(2, &[2, 3]).load_share(2, 1).store_start(1, 1);
        run
    };
    passed().assert_violations(&["passed-over"]);
    passed().work("a", 0, true).assert_passes();
    passed()
        .work("a", 0, false)
        .assert_violations(&["rejected"])
        .acknowledge("a", 0, Released)
        .assert_violations(&["passed-over"]);
}

#[test]
fn redelivery_is_reported_only_if_expected() {
    one_of_each_fate("redelivery").assert_vacuous().expect("redelivery").assert_violations(&["processed-again"]);
}

#[test]
fn share_consumer_is_not_judged_by_its_position() {
    for slug in ["nonmonotonic-poll", "poll-skip", "client-contract"] {
        five_records(slug).receive("a", 3, 1).receive("a", 0, 2).receive("a", 4, 1).assert_violations(&[]);
    }
}

#[test]
fn unfinished_record_is_lag_while_a_member_runs() {
    one_of_each_fate("liveness").settle().wait(60).verify().assert_violations(&["lag"]);
    one_of_each_fate("liveness").work("a", 4, true).settle().wait(60).verify().assert_passes();
    let mut stopped = one_of_each_fate("liveness");
    stopped.kill_client("a").kill_client("b").settle().wait(60).verify().assert_passes();
}
