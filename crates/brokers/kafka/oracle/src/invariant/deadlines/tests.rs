use plan::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use trace::{Name, ZabRole};

use crate::testing::TestRun;

fn kraft() -> TestRun {
    TestRun::with_deadlines(true)
}

fn zookeeper() -> TestRun {
    TestRun::with_deadlines(false)
}

#[test]
fn healthy_cluster_has_no_overdue_recovery() {
    kraft().commit(3).assert_never_overdue();
    zookeeper().commit(3).assert_never_overdue();
}

#[test]
fn connected_majority_of_controllers_must_elect_one() {
    kraft().stop_node("controller-1").assert_overdue_after(25, "no-controller");
    kraft().fault("partition", "controller-1 -> controller-2, controller-3").assert_overdue_after(25, "no-controller");
    kraft().stop_node("controller-1").elapse(20).activate_controller(2, 3).assert_never_overdue();
}

#[test]
fn election_is_not_judged_without_a_majority_or_with_a_degraded_voter() {
    kraft().stop_node("controller-1").stop_node("controller-2").assert_never_overdue();
    kraft().stop_node("controller-1").fault("partition", "controller-2 <-> controller-3").assert_never_overdue();
    kraft().fault("stall-disk", "controller-1").assert_never_overdue();
    kraft().fault("replace-disk", "controller-2").heal().stop_node("controller-1").assert_never_overdue();
}

#[test]
fn controller_must_stay_in_office_while_no_voter_changes() {
    let elected_twice = || {
        let mut run = kraft();
        run.activate_controller(2, 3).elapse(3).activate_controller(1, 4).elapse(3);
        run
    };
    elected_twice().assert_never_overdue();
    elected_twice().activate_controller(2, 5).assert_overdue_after(6, "unstable-controller");
    elected_twice().stop_node("controller-1").activate_controller(2, 5).assert_never_overdue();
}

#[test]
fn deadline_restarts_when_a_fault_ends() {
    let mut run = kraft();
    run.stop_node("controller-1").elapse(20).fault("slow-link", "controller-2 <-> controller-3").heal();
    run.assert_overdue_after(25, "no-controller");
}

#[test]
fn connected_majority_of_the_ensemble_must_follow_one_leader() {
    zookeeper().stop_node("zk-1").assert_overdue_after(25, "no-quorum");
    zookeeper().stop_node("zk-1").elapse(20).set_zab_role(2, ZabRole::Leading).assert_never_overdue();
    zookeeper().fault("partition", "zk-1 <-> zk-2").set_zab_role(1, ZabRole::Looking).assert_never_overdue();
}

#[test]
fn dead_controller_of_a_cluster_with_zookeeper_must_be_replaced() {
    zookeeper().crash(3).assert_overdue_after(15, "no-controller");
    zookeeper().crash(3).elapse(12).elect_controller(2, 3).elect(1, &[1, 2]).assert_never_overdue();
}

#[test]
fn node_that_reaches_the_controller_must_get_its_metadata() {
    let others = ["controller-1", "controller-2", "controller-3", "broker-1", "broker-2"];
    kraft().learn_metadata(&others, 7).assert_overdue_after(6, "stale-metadata");
    kraft().learn_metadata(&others, 7).elapse(4).learn_metadata(&["broker-3"], 7).assert_never_overdue();
    kraft().learn_metadata(&others, 7).fault("hold", "broker-3 -> controller-1").assert_never_overdue();
}

#[test]
fn dead_or_cut_off_leader_must_be_replaced_within_its_session() {
    for new_run in [kraft, zookeeper] {
        new_run().crash(1).assert_overdue_after(15, "dead-leader");
        new_run().fault("isolate", "broker-1").assert_overdue_after(25, "dead-leader");
        new_run().crash(1).elapse(12).elect(2, &[2, 3]).assert_never_overdue();
        new_run().isr(1, &[1]).crash(1).assert_never_overdue();
    }
}

#[test]
fn leader_that_still_reaches_the_controller_may_stay() {
    kraft().fault("partition", "broker-1 <-> broker-2, broker-3").assert_never_overdue();
    let mut run = kraft();
    run.recovery_spec().partial_isolations.insert(Name::new("f"));
    run.fault("isolate", "broker-1").assert_never_overdue();
}

#[test]
fn working_member_of_the_isr_or_elr_must_be_elected() {
    zookeeper().crash(1).decide(-1, &[1, 2]).assert_overdue_after(6, "no-leader");
    zookeeper().crash(1).decide(-1, &[1]).assert_never_overdue();
    kraft().crash(1).keep_eligible(&[1, 2]).assert_overdue_after(6, "no-leader");
    kraft().crash(1).keep_eligible(&[1]).assert_never_overdue();
}

#[test]
fn replicas_must_take_the_roles_that_the_controller_decided() {
    let decided = || {
        let mut run = kraft();
        run.decide(2, &[1, 2, 3]).become_follower(1);
        run
    };
    decided().assert_overdue_after(6, "leader-unaware");
    decided().become_leader(2).assert_overdue_after(6, "follower-unaware");
    decided().become_leader(2).become_follower(3).assert_never_overdue();
    zookeeper().fault("partition", "broker-2 <-> broker-3").decide(2, &[1, 2, 3]).assert_never_overdue();
}

#[test]
fn replica_in_a_failed_directory_must_leave_the_isr() {
    kraft().fault("log-dir-error", "broker-1").take_offline(1).assert_overdue_after(25, "failed-directory");
    kraft().fault("log-dir-error", "broker-2").take_offline(2).assert_overdue_after(25, "failed-directory");
    kraft().fault("log-dir-error", "broker-1").take_offline(1).elect(2, &[2, 3]).assert_never_overdue();
    // The replica is in another directory.
    kraft().fault("log-dir-error", "broker-1").assert_never_overdue();
}

#[test]
fn dead_follower_must_leave_the_isr_of_an_idle_partition() {
    kraft().crash(2).assert_overdue_after(15, "dead-follower");
    zookeeper().crash(2).session_expired(2).assert_overdue_after(15, "dead-follower");
    kraft().crash(2).elapse(12).isr(1, &[1, 3]).assert_never_overdue();
    zookeeper().crash(2).session_expired(2).elect(1, &[1, 3]).isr(1, &[1, 2, 3]).assert_never_overdue();
}

#[test]
fn follower_that_does_not_catch_up_must_leave_the_isr() {
    let lagging = || {
        let mut run = kraft();
        run.fault("stall-disk", "broker-2").produce(1, 1).replicate(1, 3);
        run
    };
    lagging().assert_overdue_after(16, "lagging-follower");
    lagging().elapse(12).isr(1, &[1, 3]).hw(1, 1).assert_never_overdue();
    lagging().stop_node("controller-2").stop_node("controller-3").assert_never_overdue();
}

#[test]
fn follower_that_reaches_its_leader_must_join_the_isr() {
    kraft().isr(1, &[1, 3]).assert_overdue_after(6, "follower-left-out");
    kraft().isr(1, &[1, 3]).fault("partition", "broker-1 <-> broker-2").assert_never_overdue();
    let mut throttled = kraft();
    throttled.recovery_spec().throttles.insert(Name::new("f"), Name::new("email"));
    throttled.fault("reassign", "email/0 to broker-2").isr(1, &[1, 3]).assert_never_overdue();
}

/// Takes 40 steps, with a pause of `seconds` after each `burst` of them.
fn advance_in_bursts(
    run: &mut TestRun,
    (burst, seconds): (i64, u64),
    step: impl Fn(&mut TestRun, i64),
) -> &mut TestRun {
    for offset in 0..40 {
        step(run, offset);
        run.elapse(if (offset + 1) % burst == 0 { seconds } else { 0 });
    }
    run
}

const SLOW: (i64, u64) = (1, 2);
const FAST: (i64, u64) = (10, 1);

fn copy_to_broker_2(run: &mut TestRun, offset: i64) {
    run.append(2, offset, 1, 0, 1);
}

#[test]
fn follower_outside_the_isr_must_fetch_a_batch_in_each_round() {
    for (rate, overdue) in [(SLOW, &["follower-left-out"][..]), ((7, 1), &[])] {
        let mut run = kraft();
        (0..41).fold(run.isr(1, &[1, 3]), |run, _| run.produce(1, 1)).replicate(1, 3).hw(1, 41);
        advance_in_bursts(&mut run, rate, copy_to_broker_2).elapse(2).assert_overdue(overdue);
    }
}

#[test]
fn follower_that_advances_without_catching_up_must_leave_the_isr() {
    let mut run = kraft();
    run.fault("slow-disk", "broker-2").produce(1, 40).replicate(1, 3);
    advance_in_bursts(&mut run, SLOW, copy_to_broker_2).assert_overdue(&["lagging-follower"]);
}

#[test]
fn follower_that_is_always_just_behind_may_stay_in_the_isr() {
    let step = |run: &mut TestRun, offset| _ = run.replicate(1, 2).replicate(1, 3).hw(1, offset).produce(1, 1);
    advance_in_bursts(&mut kraft(), SLOW, step).assert_overdue(&[]);
}

#[test]
fn isr_changes_of_another_follower_do_not_restart_a_deadline() {
    let step = |run: &mut TestRun, _| _ = run.isr(1, &[1, 2]).isr(1, &[1, 2, 3]);
    advance_in_bursts(kraft().crash(2), SLOW, step).assert_overdue(&["dead-follower"]);
}

#[test]
fn slow_high_watermark_is_overdue() {
    for (rate, overdue) in [(SLOW, &["stalled-replication"][..]), (FAST, &[])] {
        let mut run = kraft();
        run.produce(1, 40).replicate(1, 2).replicate(1, 3);
        advance_in_bursts(&mut run, rate, |run, offset| _ = run.hw(1, offset + 1)).assert_overdue(overdue);
    }
}

#[test]
fn slow_metadata_is_overdue() {
    for (rate, overdue) in [(SLOW, &["stale-metadata"][..]), (FAST, &[])] {
        let mut run = kraft();
        run.learn_metadata(&["controller-1", "controller-2", "controller-3", "broker-1", "broker-2"], 40);
        let step = |run: &mut TestRun, offset| _ = run.learn_metadata(&["broker-3"], offset + 1);
        advance_in_bursts(&mut run, rate, step).assert_overdue(overdue);
    }
}

#[test]
fn consumer_that_reads_slowly_or_in_a_loop_is_overdue() {
    let stalled = &["stalled-reads"][..];
    for (rate, period, overdue) in [(SLOW, 40, stalled), (SLOW, 3, stalled), (FAST, 40, &[])] {
        let step = |run: &mut TestRun, offset: i64| _ = run.polled(offset % period, (offset % period) as u64);
        advance_in_bursts(kraft().reset(-1, 0).commit(40), rate, step).assert_overdue(overdue);
    }
}

#[test]
fn leader_that_stays_cut_off_outside_the_live_core_must_be_replaced() {
    let isolated = |core: &[&str]| {
        let mut run = zookeeper();
        run.set_live_core(core).fault("isolate", "broker-1").settle();
        run
    };
    isolated(&["broker-2", "broker-3", "zk-1", "zk-2"]).assert_overdue_after(25, "dead-leader");
    isolated(&["broker-1", "broker-3", "zk-1", "zk-2"]).assert_never_overdue();
}

#[test]
fn high_watermark_must_advance_while_a_large_enough_isr_works() {
    kraft().produce(1, 1).replicate(1, 2).replicate(1, 3).assert_overdue_after(6, "stalled-replication");
    kraft().crash(2).crash(3).isr(1, &[1]).produce(1, 1).assert_never_overdue();
}

#[test]
fn reassignment_must_end_once_its_replicas_are_in_sync() {
    kraft().reassign(&[1, 2, 3], &[3]).assert_overdue_after(6, "unfinished-reassignment");
    kraft().reassign(&[1, 2, 3], &[3]).elapse(4).reassign(&[1, 2], &[]).elect(1, &[1, 2]).assert_never_overdue();
    kraft().crash(2).isr(1, &[1, 3]).reassign(&[1, 2, 3], &[3]).assert_never_overdue();
}

#[test]
fn leader_of_the_offsets_topic_must_load_its_groups() {
    kraft().lead_internal_topic(OFFSETS_TOPIC).assert_overdue_after(6, "no-coordinator");
    kraft().lead_internal_topic(OFFSETS_TOPIC).load_groups_of(OFFSETS_TOPIC).assert_never_overdue();
}

fn with_transaction() -> TestRun {
    let mut run = kraft();
    run.lead_internal_topic(TRANSACTIONS_TOPIC).add_to_transaction(&[0]);
    run
}

#[test]
fn transaction_must_be_aborted_after_its_timeout() {
    with_transaction().assert_overdue_after(16, "transaction-not-aborted");
    with_transaction().elapse(12).prepare_transaction(false).complete_transaction(false).assert_never_overdue();
    with_transaction().fault("clock", "broker-2").heal().assert_never_overdue();
}

#[test]
fn prepared_transaction_must_complete_while_its_partitions_work() {
    with_transaction().prepare_transaction(true).assert_overdue_after(16, "transaction-not-completed");
    with_transaction().prepare_transaction(true).crash(2).crash(3).isr(1, &[1]).assert_never_overdue();
}

#[test]
fn consumer_that_reaches_the_leader_must_read_committed_records() {
    kraft().reset(-1, 0).commit(1).assert_overdue_after(16, "stalled-reads");
    kraft().reset(-1, 0).commit(1).elapse(12).polled(0, 0).assert_never_overdue();
    kraft().reset(-1, 0).commit(1).fault("partition", "mail-service-0 <-> broker-1").assert_never_overdue();
}
