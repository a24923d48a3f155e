//! Tests of the `group-offsets` oracle.

use trace::GroupState;

use crate::testing::TestRun;

/// Ten records, of which `a` has read and committed those below `upto`.
fn new_run(upto: i64) -> TestRun {
    let mut run = TestRun::with_group("group-offsets");
    (0..10).for_each(|_| {
        run.commit(1);
    });
    run.acquire("a", 1, &[0]).served_offset("a", -1).start_by_reset("a", 0);
    (0..upto).for_each(|offset| {
        run.poll("a", offset);
    });
    run.commit_offset("a", 1, upto).commit_acked("a", 1, upto);
    run
}

/// The partition has moved to `b`, which has read and committed all records.
fn handed_over() -> TestRun {
    let mut run = new_run(4);
    run.revoke("a", 1, &[0]).join_group("b", "").generation(2, &[("a", &[]), ("b", &[0])]).acquire("b", 2, &[0]);
    run.served_offset("b", 4).start_at_committed("b", 4);
    (4..10).for_each(|offset| {
        run.poll("b", offset);
    });
    run.commit_offset("b", 2, 10).commit_acked("b", 2, 10);
    run
}

#[test]
fn increasing_commits_that_survive_a_failover_pass() {
    let mut run = handed_over();
    run.elect_coordinator(2).group_state(GroupState::Stable, 2).served_offset("b", 10).elect_coordinator(1);
    run.group_state(GroupState::Stable, 2).served_offset("b", 10).revoke("b", 2, &[0]).assert_passes();
}

#[test]
fn serving_a_stale_or_missing_offset_is_reported() {
    handed_over().served_offset("b", 4).assert_violations(&["stale"]);
    // load-stale-cache, KAFKA-5600.
    handed_over().elect_coordinator(2).served_offset("b", 4).assert_violations(&["stale/after-failover"]);
    handed_over().elect_coordinator(2).served_offset("b", -1).assert_violations(&["lost/after-failover"]);
}

#[test]
fn commit_acknowledged_before_replication_is_reported() {
    let unreplicated = || {
        let mut run = new_run(4);
        let at = run.poll("a", 4).validate_commit("a", 1).write_commit_to(&[]);
        run.commit_offset_at("a", 1, 5, at).commit_acked("a", 1, 5);
        run
    };
    unreplicated().assert_violations(&["unreplicated"]);
    unreplicated().allow_unreplicated_commits().assert_passes();
    // The next coordinator lacks the commit, and serves the previous one.
    unreplicated()
        .elect_coordinator(2)
        .served_offset("a", 4)
        .assert_violations(&["unreplicated", "lost/after-failover"]);
    unreplicated().allow_unreplicated_commits().elect_coordinator(2).served_offset("a", 4).assert_passes();
}

#[test]
fn acknowledged_commit_that_no_coordinator_stored_is_reported() {
    new_run(4).poll("a", 4).commit_acked("a", 1, 5).assert_violations(&["acked-unstored"]);
    new_run(4).remove_offset(4, "deleted").commit_acked("a", 1, 5).assert_violations(&["deleted-while-read"]);
}

#[test]
fn deposed_coordinator_or_one_with_a_lost_log_may_serve_an_older_offset() {
    handed_over().elect_coordinator(2).served_offset_by(1, "b", 4).assert_passes();
    handed_over().elect_coordinator_without_log(2).served_offset("b", 4).assert_passes();
}

#[test]
fn unacknowledged_commit_may_be_served() {
    let mut run = new_run(4);
    run.poll("a", 4).write_commit();
    run.elect_coordinator(2).served_offset("a", 5).assert_passes();
}

#[test]
fn later_commit_in_the_log_wins_whichever_is_reported_first() {
    let mut run = new_run(4);
    let (first, second) = (run.write_commit(), run.write_commit());
    run.poll("a", 4).poll("a", 5).commit_offset_at("a", 1, 6, second).commit_offset_at("a", 1, 5, first);
    run.served_offset("a", 6).assert_passes().served_offset("a", 5).assert_violations(&["stale"]);
}

#[test]
fn commit_by_a_non_member_or_in_another_generation_is_reported() {
    new_run(4).commit_offset("x", 1, 4).assert_violations(&["not-a-member"]);
    new_run(4).leave_group("a", "left").commit_offset("a", 1, 4).assert_violations(&["not-a-member"]);
    // former-generation-commits.
    handed_over().commit_offset("b", 1, 10).assert_violations(&["stale-generation"]);
    new_run(4).commit_offset("a", 2, 4).assert_violations(&["stale-generation"]);
}

#[test]
fn commit_is_validated_on_arrival_however_late_it_is_replicated() {
    let mut run = new_run(4);
    run.validate_commit("a", 1).join_group("b", "").generation(2, &[("a", &[]), ("b", &[0])]).wait(60);
    let at = run.write_commit();
    run.commit_offset_at("a", 1, 4, at).assert_passes();
}

#[test]
fn non_member_may_commit_only_to_an_empty_group() {
    new_run(4).commit_offset("", -1, 2).assert_violations(&["from-outside"]);
    new_run(4).leave_group("a", "left").group_state(GroupState::Empty, 2).commit_offset("", -1, 2).assert_passes();
}

#[test]
fn reloading_a_group_discards_the_coordinators_earlier_view() {
    new_run(4)
        .elect_coordinator(2)
        .elect_coordinator(1)
        .commit_offset("", -1, 2)
        .group_state(GroupState::Stable, 1)
        .assert_passes();
}

#[test]
fn removing_an_offset_that_a_member_reads_is_reported() {
    // offsets-expire-while-live, KAFKA-4682.
    new_run(4).remove_offset(4, "expired").assert_violations(&["expired-while-read"]);
    new_run(4).remove_offset(4, "deleted").assert_violations(&["deleted-while-read"]);
    new_run(4)
        .leave_group("a", "left")
        .group_state(GroupState::Empty, 2)
        .remove_offset(4, "expired")
        .served_offset("a", -1)
        .assert_passes();
    new_run(4).recreate().remove_offset(4, "deleted").assert_passes();
}

#[test]
fn expired_offset_may_return_if_its_tombstone_is_lost() {
    let mut run = new_run(4);
    run.leave_group("a", "left").group_state(GroupState::Empty, 2).remove_offset(4, "expired").elect_coordinator(2);
    run.served_offset("a", 4).assert_passes();
}

#[test]
fn commit_past_unpolled_records_is_reported() {
    new_run(4).commit_offset("a", 1, 6).assert_violations(&["unread"]);
    new_run(4).reset_position("a", "seek", 4, 8).commit_offset("a", 1, 8).assert_passes();
    new_run(4).produce_as(1, 1, 9, 0, -1).reset_position("a", "seek", 4, 10).commit_offset("a", 1, 11).assert_passes();
}

#[test]
fn commit_of_an_offset_from_an_earlier_assignment_is_reported() {
    // store-offset-after-revoke, librdkafka before 1.9.0.
    let mut run = handed_over();
    run.revoke("b", 2, &[0]).generation(3, &[("a", &[0]), ("b", &[])]).acquire("a", 3, &[0]).commit_offset("a", 3, 4);
    run.assert_violations(&["went-back"]);
}

#[test]
fn member_may_lower_its_own_commit_only_after_a_reset_or_an_abandoned_commit() {
    new_run(4).commit_offset("a", 1, 3).assert_violations(&["went-back"]);
    new_run(4).reset_position("a", "seek", 4, 2).poll("a", 2).commit_offset("a", 1, 3).assert_passes();
    new_run(4).commit_failed("a", 1, 3, "NETWORK_EXCEPTION").commit_offset("a", 1, 3).assert_passes();
}

#[test]
fn new_owner_may_commit_below_a_late_commit_of_the_previous_owner() {
    let mut run = new_run(2);
    let late = run.poll("a", 2).poll("a", 3).poll("a", 4).write_commit();
    run.revoke("a", 1, &[0]).join_group("b", "").generation(2, &[("a", &[]), ("b", &[0])]).acquire("b", 2, &[0]);
    run.served_offset("b", 2).start_at_committed("b", 2).commit_offset_at("a", 1, 5, late);
    run.poll("b", 2).commit_offset("b", 2, 3).assert_passes();
}

#[test]
fn revoking_a_partition_with_uncommitted_polls_is_reported() {
    // fetch-during-revocation-commit, KAFKA-14196: the commit was in flight when a poll returned more records.
    new_run(4).poll("a", 4).commit_acked("a", 1, 4).revoke("a", 1, &[0]).assert_violations(&["revoked-uncommitted"]);
    new_run(4).poll("a", 4).commit_offset("a", 1, 5).commit_acked("a", 1, 5).revoke("a", 1, &[0]).assert_passes();
    new_run(4)
        .poll("a", 4)
        .commit_acked("a", 1, 4)
        .commit_failed("a", 1, 5, "NOT_COORDINATOR")
        .revoke("a", 1, &[0])
        .assert_passes();
    new_run(4).poll("a", 4).commit_acked("a", 1, 4).wait(300).revoke("a", 1, &[0]).assert_passes();
    new_run(4).poll("a", 4).commit_acked("a", 1, 4).lose_partitions("a", 1, &[0]).assert_passes();
}
