//! Tests of the oracle `quorum`.

use crate::testing::TestRun;

/// The first controller leads epoch 1, and two of three have its first record.
fn new_run() -> TestRun {
    let mut run = TestRun::new("quorum");
    run.kraft()
        .become_quorum_leader(1, 1)
        .append_metadata(1, 0, 1, 7)
        .append_metadata(2, 0, 1, 7)
        .commit_metadata(1, 1);
    run
}

#[test]
fn two_leaders_in_one_epoch_are_reported() {
    new_run().become_quorum_leader(2, 2).assert_passes();
    new_run().become_quorum_leader(2, 1).assert_violations(&["two-leaders"]);
}

#[test]
fn new_leader_without_a_committed_record_is_reported() {
    new_run().become_quorum_leader(3, 2).assert_violations(&["leader-lacks-committed"]);
    new_run().append_metadata(3, 0, 2, 8).become_quorum_leader(3, 3).assert_violations(&["leader-lacks-committed"]);
}

#[test]
fn late_leader_of_a_past_epoch_needs_only_the_records_that_were_committed_before_it() {
    let overtaken = || {
        let mut run = new_run();
        run.become_quorum_leader(1, 3).append_metadata(1, 1, 3, 8).commit_metadata_in(1, 2, 3);
        run
    };
    overtaken().become_quorum_leader(2, 2).assert_passes();
    overtaken().become_quorum_leader(3, 2).assert_violations(&["leader-lacks-committed"]);
    overtaken().become_quorum_leader(2, 4).assert_violations(&["leader-lacks-committed"]);
}

#[test]
fn snapshot_covers_the_committed_records_before_its_offset() {
    new_run().load_snapshot(3, 1).become_quorum_leader(3, 2).assert_passes();
    new_run().load_snapshot(3, 0).become_quorum_leader(3, 2).assert_violations(&["leader-lacks-committed"]);
}

#[test]
fn committing_a_different_record_is_reported() {
    new_run().commit_metadata(2, 1).assert_passes();
    new_run().append_metadata(3, 0, 2, 8).commit_metadata(3, 1).assert_violations(&["committed-differently"]);
}

#[test]
fn an_exit_is_a_violation_if_the_metadata_log_contradicts_itself() {
    new_run().exit_with(1, "metadata-lost").assert_violations(&["metadata-lost"]);
    new_run().exit_with(1, "inconsistent-leader").assert_violations(&["inconsistent-leader"]);
    new_run().exit_with(1, "metadata-log-dir-failed").assert_passes();
}

#[test]
fn truncating_or_uncommitting_a_committed_record_is_reported() {
    new_run().append_metadata(1, 1, 1, 9).truncate_metadata(1, 1).assert_passes();
    new_run().truncate_metadata(1, 0).assert_violations(&["committed-cut"]);
    new_run().commit_metadata(1, 0).assert_violations(&["commitment-back"]);
}

/// Like [`TestRun::with_voters`], and the first two voters have a committed record.
fn committed_run() -> TestRun {
    let mut run = TestRun::with_voters();
    run.flush_metadata(&[1, 2], 0, 1).commit_metadata(1, 1);
    run
}

#[test]
fn second_vote_in_an_epoch_is_reported_also_after_a_restart() {
    committed_run().vote(2, 1, 1).assert_passes();
    committed_run().crash_voter(2).load_voter(2, 1, 1).vote(2, 3, 1).assert_violations(&["vote/twice"]);
    committed_run().vote(1, 3, 1).assert_violations(&["vote/twice"]);
}

#[test]
fn candidate_that_restarts_before_its_election_may_vote_for_another() {
    committed_run().stand(3, 2).crash_voter(3).load_voter(3, 0, 0).stand(2, 2).vote(3, 2, 2).assert_passes();
}

#[test]
fn vote_for_a_shorter_or_older_log_is_reported() {
    committed_run().stand(2, 2).vote(1, 2, 2).assert_passes();
    committed_run().stand(3, 2).vote(2, 3, 2).assert_violations(&["vote/stale-log"]);
    let mut run = committed_run();
    run.flush_metadata(&[1], 1, 1).flush_metadata(&[1], 2, 1).flush_metadata(&[2], 1, 2);
    run.stand(1, 3).vote(2, 1, 3).assert_violations(&["vote/stale-log"]);
}

#[test]
fn voter_that_appends_or_truncates_without_a_leader_is_reported() {
    committed_run().stand(3, 2).append_metadata(3, 0, 1, 7).assert_violations(&["write-without-leader"]);
    committed_run().stand(3, 2).truncate_metadata(3, 0).assert_violations(&["write-without-leader"]);
    committed_run().stand(3, 2).become_quorum_follower(3, 2).append_metadata(3, 0, 1, 7).assert_passes();
}

#[test]
fn leader_without_a_majority_of_votes_is_reported() {
    committed_run().stand(2, 2).vote(3, 2, 2).become_quorum_leader(2, 2).assert_passes();
    committed_run().stand(2, 2).become_quorum_leader(2, 2).assert_violations(&["vote/no-majority"]);
}

#[test]
fn epoch_or_flushed_record_that_a_voter_loses_is_reported() {
    committed_run().become_quorum_follower(2, 5).crash_voter(2).load_voter(2, 1, 1).assert_passes();
    committed_run().become_quorum_follower(2, 0).assert_violations(&["epoch-back"]);
    committed_run().crash_voter(2).load_voter(2, 0, 1).assert_violations(&["epoch-back"]);
    committed_run().crash_voter(2).load_voter(2, 1, 0).assert_violations(&["flushed-lost"]);
}

#[test]
fn commit_needs_the_leader_a_flushed_majority_and_a_record_of_its_epoch() {
    committed_run().flush_metadata(&[1, 2], 1, 1).commit_metadata(1, 2).commit_metadata(2, 2).assert_passes();
    committed_run().flush_metadata(&[1, 2], 1, 1).commit_metadata(2, 2).assert_violations(&["commit/not-leader"]);
    let mut run = committed_run();
    run.flush_metadata(&[1], 1, 1).append_metadata(2, 1, 1, 7).commit_metadata(1, 2);
    run.assert_violations(&["commit/no-majority"]);
    let mut run = committed_run();
    run.flush_metadata(&[1, 2], 1, 1).stand(2, 2).vote(1, 2, 2).become_quorum_leader(2, 2).commit_metadata_in(2, 2, 2);
    run.assert_violations(&["commit/former-epoch"]);
}

#[test]
fn leader_that_stays_without_a_majority_is_reported_unless_it_is_paused() {
    let lose_majority = |run: &mut TestRun, seconds| {
        run.crash_voter(2).become_quorum_follower(3, 2).wait(seconds).append_metadata(1, 1, 1, 9);
    };
    for (seconds, is_paused, expected) in [(5, false, &[][..]), (8, true, &[]), (8, false, &["check-quorum"])] {
        let mut run = committed_run();
        run.fault(if is_paused { "pause" } else { "isolate" }, "controller-1");
        lose_majority(&mut run, seconds);
        run.assert_violations(expected);
    }
    committed_run().crash_voter(2).wait(60).append_metadata(1, 1, 1, 9).assert_passes();
}

#[test]
fn snapshot_that_differs_from_the_committed_log_is_reported() {
    committed_run().take_snapshot(1, (1, 1), 5, 5).commit_metadata(2, 1).take_snapshot(2, (1, 1), 5, 5).assert_passes();
    committed_run().take_snapshot(1, (1, 1), 5, 6).assert_violations(&["snapshot/incomplete"]);
    committed_run().take_snapshot(2, (1, 1), 5, 5).assert_violations(&["snapshot/uncommitted"]);
    committed_run().take_snapshot(1, (1, 2), 5, 5).assert_violations(&["snapshot/wrong-epoch"]);
    let mut run = committed_run();
    run.take_snapshot(1, (1, 1), 5, 5).commit_metadata(2, 1).take_snapshot(2, (1, 1), 6, 6);
    run.assert_violations(&["snapshot/differs"]);
}

#[test]
fn damage_outside_the_metadata_of_voters_excuses_nothing() {
    for (kind, target) in [("replace-disk", "broker-2"), ("bit-rot", "broker-2")] {
        new_run().fault(kind, target).become_quorum_leader(3, 2).assert_violations(&["leader-lacks-committed"]);
    }
}

#[test]
fn new_disk_of_a_voter_excuses_lost_records_only_until_a_later_epoch_commits() {
    let wiped_run = || {
        let mut run = committed_run();
        run.fault("replace-disk", "controller-2").crash_voter(2).load_voter(2, 0, 0);
        run
    };
    let mut run = wiped_run();
    run.stand(3, 2).vote(2, 3, 2).become_quorum_leader(3, 2).assert_passes();
    run.vote(2, 1, 2).assert_violations(&["vote/twice"]);
    let mut run = wiped_run();
    run.stand(1, 2).vote(2, 1, 2).become_quorum_leader(1, 2).become_quorum_follower(2, 2);
    run.flush_metadata(&[2], 0, 1).flush_metadata(&[1, 2], 1, 2);
    run.commit_metadata_in(1, 2, 2).assert_passes().stand(3, 3).become_quorum_leader(3, 3);
    run.assert_violations(&["vote/no-majority", "leader-lacks-committed"]);
}

/// Broker 1 leads email/0 with the ISR 1, 2.
fn decided_run() -> TestRun {
    let mut run = TestRun::with_voters();
    run.place(&[1, 2, 3], &[], &[]).decide(1, &[1, 2]);
    run
}

/// Like [`decided_run`], after both members have left the ISR and entered the ELR.
fn leaderless_run() -> TestRun {
    let mut run = decided_run();
    run.store_eligible(&[2], &[]).decide(1, &[1]).store_eligible(&[1, 2], &[1]).decide(-1, &[]);
    run
}

#[test]
fn new_leader_in_the_same_leader_epoch_is_reported() {
    decided_run().decide_as(2, 2, &[1, 2], 2, 1).assert_passes();
    decided_run().decide_as(2, 1, &[1, 2], 2, 1).assert_violations(&["election/same-epoch"]);
}

#[test]
fn leader_must_come_from_the_isr_then_the_elr_then_the_last_known_leader() {
    leaderless_run().store_eligible(&[1], &[]).decide(2, &[2]).assert_passes();
    leaderless_run().store_eligible(&[1, 2], &[]).decide(3, &[3]).assert_violations(&["election/not-eligible"]);
    let without_last_leader = |run: &mut TestRun| {
        run.crash(1).store_eligible(&[2], &[1]).register_again(1, false).decide(-1, &[]);
    };
    let mut run = leaderless_run();
    without_last_leader(&mut run);
    run.store_eligible(&[2], &[]).decide(1, &[1]).assert_violations(&["election/not-eligible"]);
    let mut run = leaderless_run();
    without_last_leader(&mut run);
    run.crash(2).register_again(2, false).decide(1, &[1]).assert_passes();
}

#[test]
fn change_after_an_unreported_one_is_not_judged() {
    decided_run().decide_as(3, 5, &[3], 3, 1).assert_passes();
}

#[test]
fn replica_joins_the_isr_only_as_proposed_and_in_the_same_broker_epoch() {
    decided_run().propose(1, &[1, 2, 3]).decide(1, &[1, 2, 3]).assert_passes();
    decided_run()
        .propose(1, &[1, 2, 3])
        .decide(1, &[1, 2])
        .decide(1, &[1, 2, 3])
        .assert_violations(&["isr/not-proposed"]);
    let mut run = decided_run();
    run.propose(1, &[1, 2, 3]).crash(3).register_again(3, false).decide(1, &[1, 2, 3]);
    run.assert_violations(&["isr/stale-broker-epoch"]);
}

#[test]
fn broker_in_controlled_shutdown_neither_joins_nor_leads_until_it_registers_again() {
    let stopping_run = |broker| {
        let mut run = decided_run();
        run.begin_controlled_shutdown(broker);
        run
    };
    stopping_run(2).decide(2, &[1, 2]).assert_violations(&["shutting-down-replica"]);
    stopping_run(3).propose(1, &[1, 2, 3]).decide(1, &[1, 2, 3]).assert_violations(&["shutting-down-replica"]);
    stopping_run(3).exit(3).register_again(3, false).propose(1, &[1, 2, 3]).decide(1, &[1, 2, 3]).assert_passes();
}

#[test]
fn elr_has_exactly_the_replicas_that_left_an_isr_below_the_minimum() {
    let shrunk_run = || {
        let mut run = decided_run();
        run.store_eligible(&[2], &[]).decide(1, &[1]);
        run
    };
    shrunk_run().propose(1, &[1, 3]).decide(1, &[1, 3]).assert_passes();
    shrunk_run().propose(1, &[1, 3]).store_eligible(&[2], &[]).decide(1, &[1, 3]).assert_violations(&["elr/kept"]);
    shrunk_run().store_eligible(&[2, 3], &[]).decide(1, &[1]).assert_violations(&["elr/not-from-isr"]);
    shrunk_run().store_eligible(&[2], &[1]).decide(-1, &[]).assert_violations(&["elr/dropped"]);
}

#[test]
fn broker_that_stays_eligible_after_an_unclean_shutdown_is_reported() {
    leaderless_run().become_follower(2).crash(2).register_again(2, false).assert_passes();
    leaderless_run().become_follower(2).close_logs(2).exit(2).register_again(2, true).assert_passes();
    leaderless_run().become_follower(2).crash(2).register_again(2, true).assert_violations(&["elr/unclean-shutdown"]);
}

#[test]
fn reassignment_completes_only_with_its_targets_in_the_isr() {
    let moving_run = || {
        let mut run = decided_run();
        run.place(&[1, 4, 2, 3], &[4], &[2, 3]).decide(1, &[1, 2]);
        run
    };
    moving_run().propose(1, &[1, 2, 4]).place(&[1, 4], &[], &[]).decide(1, &[1, 4]).assert_passes();
    moving_run().place(&[1, 2, 3], &[], &[]).decide(1, &[1, 2]).assert_passes();
    moving_run().place(&[1, 4], &[], &[]).decide(1, &[1]).assert_violations(&["reassignment/not-in-sync"]);
}
