//! Tests of the `group-offsets` oracle.

use trace::GroupState;

use crate::kafka::testing::TestRun;

/// Ten records, of which `a` has read and committed those below `upto`.
fn new_run(upto: i64) -> TestRun {
    let mut run = TestRun::with_group("group-offsets");
    (0..10).for_each(|_| {
        run.commit(1);
    });
    run.acquires("a", 1, &[0]).served_offset("a", -1).starts_by_reset("a", 0);
    (0..upto).for_each(|offset| {
        run.reads("a", offset);
    });
    run.commits("a", 1, upto).commit_acked("a", 1, upto);
    run
}

/// The partition has moved to `b`, which has read and committed all records.
fn handed_over() -> TestRun {
    let mut run = new_run(4);
    run.revokes("a", 1, &[0]).joins("b", "").generation(2, &[("a", &[]), ("b", &[0])]).acquires("b", 2, &[0]);
    run.served_offset("b", 4).starts_at_committed("b", 4);
    (4..10).for_each(|offset| {
        run.reads("b", offset);
    });
    run.commits("b", 2, 10).commit_acked("b", 2, 10);
    run
}

#[test]
fn increasing_commits_that_survive_a_failover_pass() {
    let mut run = handed_over();
    run.coordinator(2).group_state(GroupState::Stable, 2).served_offset("b", 10).coordinator(1);
    run.group_state(GroupState::Stable, 2).served_offset("b", 10).revokes("b", 2, &[0]).assert_passes();
}

#[test]
fn serving_a_stale_or_missing_offset_is_reported() {
    handed_over().served_offset("b", 4).assert_violations(&["stale"]);
    // load-stale-cache, KAFKA-5600.
    handed_over().coordinator(2).served_offset("b", 4).assert_violations(&["stale/after-failover"]);
    handed_over().coordinator(2).served_offset("b", -1).assert_violations(&["lost/after-failover"]);
}

#[test]
fn commit_acknowledged_before_replication_is_reported() {
    let unreplicated = || {
        let mut run = new_run(4);
        let at = run.reads("a", 4).validates_commit("a", 1).writes_commit_to(&[]);
        run.commits_at("a", 1, 5, at).commit_acked("a", 1, 5);
        run
    };
    unreplicated().assert_violations(&["unreplicated"]);
    unreplicated().unreplicated_commits().assert_passes();
    // The next coordinator lacks the commit, and serves the previous one.
    unreplicated().coordinator(2).served_offset("a", 4).assert_violations(&["unreplicated", "lost/after-failover"]);
    unreplicated().unreplicated_commits().coordinator(2).served_offset("a", 4).assert_passes();
}

#[test]
fn acknowledged_commit_that_no_coordinator_stored_is_reported() {
    new_run(4).reads("a", 4).commit_acked("a", 1, 5).assert_violations(&["acked-unstored"]);
    new_run(4).removes_offset(4, "deleted").commit_acked("a", 1, 5).assert_violations(&["deleted-while-read"]);
}

#[test]
fn deposed_coordinator_or_one_with_a_lost_log_may_serve_an_older_offset() {
    handed_over().coordinator(2).served_offset_by(1, "b", 4).assert_passes();
    handed_over().coordinator_without_log(2).served_offset("b", 4).assert_passes();
}

#[test]
fn unacknowledged_commit_may_be_served() {
    let mut run = new_run(4);
    run.reads("a", 4).writes_commit();
    run.coordinator(2).served_offset("a", 5).assert_passes();
}

#[test]
fn later_commit_in_the_log_wins_whichever_is_reported_first() {
    let mut run = new_run(4);
    let (first, second) = (run.writes_commit(), run.writes_commit());
    run.reads("a", 4).reads("a", 5).commits_at("a", 1, 6, second).commits_at("a", 1, 5, first);
    run.served_offset("a", 6).assert_passes().served_offset("a", 5).assert_violations(&["stale"]);
}

#[test]
fn commit_by_a_non_member_or_in_another_generation_is_reported() {
    new_run(4).commits("x", 1, 4).assert_violations(&["not-a-member"]);
    new_run(4).leaves("a", "left").commits("a", 1, 4).assert_violations(&["not-a-member"]);
    // former-generation-commits.
    handed_over().commits("b", 1, 10).assert_violations(&["stale-generation"]);
    new_run(4).commits("a", 2, 4).assert_violations(&["stale-generation"]);
}

#[test]
fn commit_is_validated_on_arrival_however_late_it_is_replicated() {
    let mut run = new_run(4);
    run.validates_commit("a", 1).joins("b", "").generation(2, &[("a", &[]), ("b", &[0])]).wait(60);
    let at = run.writes_commit();
    run.commits_at("a", 1, 4, at).assert_passes();
}

#[test]
fn non_member_may_commit_only_to_an_empty_group() {
    new_run(4).commits("", -1, 2).assert_violations(&["from-outside"]);
    new_run(4).leaves("a", "left").group_state(GroupState::Empty, 2).commits("", -1, 2).assert_passes();
}

#[test]
fn reloading_a_group_discards_the_coordinators_earlier_view() {
    new_run(4).coordinator(2).coordinator(1).commits("", -1, 2).group_state(GroupState::Stable, 1).assert_passes();
}

#[test]
fn removing_an_offset_that_a_member_reads_is_reported() {
    // offsets-expire-while-live, KAFKA-4682.
    new_run(4).removes_offset(4, "expired").assert_violations(&["expired-while-read"]);
    new_run(4).removes_offset(4, "deleted").assert_violations(&["deleted-while-read"]);
    new_run(4)
        .leaves("a", "left")
        .group_state(GroupState::Empty, 2)
        .removes_offset(4, "expired")
        .served_offset("a", -1)
        .assert_passes();
    new_run(4).recreate().removes_offset(4, "deleted").assert_passes();
}

#[test]
fn expired_offset_may_return_if_its_tombstone_is_lost() {
    let mut run = new_run(4);
    run.leaves("a", "left").group_state(GroupState::Empty, 2).removes_offset(4, "expired").coordinator(2);
    run.served_offset("a", 4).assert_passes();
}

#[test]
fn commit_past_unpolled_records_is_reported() {
    new_run(4).commits("a", 1, 6).assert_violations(&["unread"]);
    new_run(4).resets_position("a", "seek", 4, 8).commits("a", 1, 8).assert_passes();
    new_run(4).produce_as(1, 1, 9, 0, -1).resets_position("a", "seek", 4, 10).commits("a", 1, 11).assert_passes();
}

#[test]
fn commit_of_an_offset_from_an_earlier_assignment_is_reported() {
    // store-offset-after-revoke, librdkafka before 1.9.0.
    let mut run = handed_over();
    run.revokes("b", 2, &[0]).generation(3, &[("a", &[0]), ("b", &[])]).acquires("a", 3, &[0]).commits("a", 3, 4);
    run.assert_violations(&["went-back"]);
}

#[test]
fn member_may_lower_its_own_commit_only_after_a_reset_or_an_abandoned_commit() {
    new_run(4).commits("a", 1, 3).assert_violations(&["went-back"]);
    new_run(4).resets_position("a", "seek", 4, 2).reads("a", 2).commits("a", 1, 3).assert_passes();
    new_run(4).commit_failed("a", 1, 3, "NETWORK_EXCEPTION").commits("a", 1, 3).assert_passes();
}

#[test]
fn new_owner_may_commit_below_a_late_commit_of_the_previous_owner() {
    let mut run = new_run(2);
    let late = run.reads("a", 2).reads("a", 3).reads("a", 4).writes_commit();
    run.revokes("a", 1, &[0]).joins("b", "").generation(2, &[("a", &[]), ("b", &[0])]).acquires("b", 2, &[0]);
    run.served_offset("b", 2).starts_at_committed("b", 2).commits_at("a", 1, 5, late);
    run.reads("b", 2).commits("b", 2, 3).assert_passes();
}

#[test]
fn revoking_a_partition_with_uncommitted_polls_is_reported() {
    // fetch-during-revocation-commit, KAFKA-14196: the commit was in flight when a poll returned more records.
    new_run(4).reads("a", 4).commit_acked("a", 1, 4).revokes("a", 1, &[0]).assert_violations(&["revoked-uncommitted"]);
    new_run(4).reads("a", 4).commits("a", 1, 5).commit_acked("a", 1, 5).revokes("a", 1, &[0]).assert_passes();
    new_run(4)
        .reads("a", 4)
        .commit_acked("a", 1, 4)
        .commit_failed("a", 1, 5, "NOT_COORDINATOR")
        .revokes("a", 1, &[0])
        .assert_passes();
    new_run(4).reads("a", 4).commit_acked("a", 1, 4).wait(300).revokes("a", 1, &[0]).assert_passes();
    new_run(4).reads("a", 4).commit_acked("a", 1, 4).loses("a", 1, &[0]).assert_passes();
}
