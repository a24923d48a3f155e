//! Tests of the `liveness` oracle.

use trace::GroupState;

use crate::testing::TestRun;

fn new_run() -> TestRun {
    TestRun::new("liveness")
}

#[test]
fn cluster_that_recovers_and_catches_up_passes() {
    let mut run = new_run();
    run.crash(1).elect(2, &[2, 3]).restart(1, 0).settle().wait(5).become_follower(1).sent(0).produce(2, 1);
    run.replicate(2, 1)
        .replicate(2, 3)
        .hw(2, 1)
        .acked(0, 0)
        .isr(2, &[1, 2, 3])
        .polled(0, 0)
        .wait(60)
        .verify()
        .assert_passes();
}

#[test]
fn partition_without_a_leader_is_reported() {
    new_run().decide(-1, &[1]).settle().wait(31).verify().assert_violations(&["leaderless"]);
    new_run().crash(1).settle().wait(31).verify().assert_violations(&["leaderless"]);
}

#[test]
fn elected_leader_that_never_starts_leading_is_reported() {
    new_run().decide(2, &[1, 2, 3]).settle().wait(31).verify().assert_violations(&["leader-unaware"]);
}

#[test]
fn leader_may_apply_a_decision_that_its_controller_never_reported() {
    new_run()
        .become_leader_unreported(2, (1, 1), &[1, 2, 3])
        .become_follower(1)
        .settle()
        .wait(31)
        .verify()
        .assert_passes();
    let mut late = new_run();
    late.decide_as(3, 2, &[1, 2, 3], 2, 1).become_leader_unreported(2, (1, 1), &[1, 2, 3]).settle().wait(31).verify();
    late.assert_violations(&["leader-unaware"]);
}

#[test]
fn live_replica_outside_the_isr_is_reported_but_not_a_dead_one() {
    new_run().isr(1, &[1, 2]).settle().wait(31).verify().assert_violations(&["isr-incomplete"]);
    new_run().crash(3).isr(1, &[1, 2]).settle().wait(31).verify().assert_passes();
}

#[test]
fn an_originals_exit_is_reported_only_if_it_is_down_at_the_end() {
    new_run().use_original().settle().exit(3).wait(31).verify().assert_violations(&["halted"]);
    new_run().use_original().settle().exit(3).restart(3, 0).become_follower(3).wait(31).verify().assert_passes();
}

#[test]
fn an_originals_incomplete_isr_is_reported() {
    new_run().use_original().isr(1, &[1, 2]).settle().wait(31).verify().assert_violations(&["isr-incomplete"]);
}

#[test]
fn broker_exit_is_reported_after_healing_but_not_before() {
    new_run().settle().exit(3).wait(31).verify().assert_violations(&["halted"]);
    new_run().exit(3).isr(1, &[1, 2]).settle().wait(31).verify().assert_passes();
}

#[test]
fn requested_shutdown_may_finish_after_healing() {
    let mut run = new_run();
    run.fault("shutdown", "broker-3").settle().exit_on_request(3).isr(1, &[1, 2]).wait(31).verify().assert_passes();
}

#[test]
fn recovery_after_the_deadline_is_reported() {
    new_run().isr(1, &[1, 2]).settle().wait(31).isr(1, &[1, 2, 3]).verify().assert_violations(&["isr-incomplete"]);
    new_run().isr(1, &[1, 2]).settle().wait(29).isr(1, &[1, 2, 3]).wait(9).verify().assert_passes();
}

#[test]
fn partition_that_recovered_once_may_be_unhealthy_at_the_deadline() {
    let mut run = new_run();
    run.settle().wait(29).isr(1, &[1, 2]).wait(2).isr(1, &[1, 2, 3]).verify().assert_passes();
}

#[test]
fn rebalance_that_waits_too_long_for_sync_group_is_reported() {
    let after_waiting = |seconds| {
        let mut run = TestRun::with_group("liveness");
        run.group_state(GroupState::CompletingRebalance, 2).wait(seconds);
        run
    };
    after_waiting(20).group_state(GroupState::Stable, 2).assert_violations(&["rebalance-stuck"]);
    after_waiting(20).assert_violations(&["rebalance-stuck"]);
    after_waiting(12).group_state(GroupState::Stable, 2).assert_passes();
    let mut dead = after_waiting(2);
    dead.crash(1).wait(20).elect_coordinator(2).group_state(GroupState::Stable, 2).assert_passes();
}

#[test]
fn member_kept_too_long_without_sync_group_is_reported() {
    let after_waiting = |member: &str, seconds| {
        let mut run = TestRun::with_group("liveness");
        run.join_group("a", "").join_group("b", "").group_state(GroupState::CompletingRebalance, 2).sync_group("a");
        run.group_state(GroupState::Stable, 2).wait(seconds).leave_group(member, "session-timeout");
        run
    };
    after_waiting("b", 20).assert_violations(&["member-unsynced"]);
    after_waiting("b", 12).assert_passes();
    after_waiting("a", 20).assert_passes();
    let mut late = after_waiting("a", 20);
    late.sync_group("b").assert_violations(&["member-unsynced"]);
    let mut replaced = after_waiting("a", 20);
    replaced.leave_group("b", "replaced").join_group("c", "").leave_group("c", "session-timeout").assert_passes();
}

#[test]
fn lag_is_excused_if_the_static_owner_restarted_before_revoking() {
    let with_restart_of = |replaced: &str| {
        let mut run = TestRun::with_group("liveness");
        run.commit(1).join_group("a", "a").join_group("b", "b").generation(1, &[("a", &[0])]).acquire("a", 1, &[0]);
        run.generation(2, &[("a", &[]), ("b", &[])]).leave_group(replaced, "replaced").join_group("c", "c").settle();
        run
    };
    with_restart_of("a").verify().assert_passes();
    with_restart_of("b").verify().assert_violations(&["lag"]);
    with_restart_of("a").generation(3, &[("b", &[0])]).verify().assert_violations(&["lag"]);
    with_restart_of("a").expect("liveness").verify().assert_violations(&["lag"]);
}

#[test]
fn broker_that_cannot_reach_a_controller_outside_the_live_core_is_excused() {
    let mut run = new_run();
    run.kraft().set_live_core(&["broker-1", "broker-3"]).restart_and_elect_controller(3).fault("isolate", "broker-3");
    run.isr(1, &[1, 2]).settle().wait(31).verify().assert_passes();
    let mut reachable = new_run();
    reachable.kraft().set_live_core(&["broker-1", "broker-3"]).restart_and_elect_controller(3);
    reachable.isr(1, &[1, 2]).settle().wait(31).verify().assert_violations(&["isr-incomplete"]);
}

#[test]
fn only_the_live_core_must_recover() {
    let mut run = new_run();
    run.set_live_core(&["broker-1", "broker-2"]).isr(1, &[1, 2]).settle().wait(31).verify().assert_passes();
    run = new_run();
    run.set_live_core(&["broker-1", "broker-3"])
        .isr(1, &[1, 2])
        .settle()
        .wait(31)
        .verify()
        .assert_violations(&["isr-incomplete"]);
}

#[test]
fn partition_in_a_live_core_is_excused_only_with_a_proof() {
    // Broker 1 is outside the core, keeps its ZooKeeper session, and is leader or controller, so it is never
    // deposed.
    let mut run = new_run();
    run.set_live_core(&["broker-2", "broker-3"]).fault("partition", "broker-1 <-> broker-2, broker-3");
    run.isr(1, &[1]).settle().wait(31).verify().assert_passes();
    // Without a fault it must work like a broker of the core.
    run = new_run();
    run.set_live_core(&["broker-2", "broker-3"]).isr(1, &[1]).settle().wait(31).verify();
    run.assert_violations(&["isr-incomplete"]);
    // Without a session it is deposed, so nothing blocks the core.
    run = new_run();
    run.set_live_core(&["broker-2", "broker-3"]).isr(2, &[2, 3]).elect_controller(2, 2).elect(2, &[2]).crash(1);
    run.settle().wait(31).verify().assert_violations(&["isr-incomplete"]);
}

#[test]
fn partition_that_is_unhealthy_again_at_verify_is_reported() {
    new_run().settle().wait(31).isr(1, &[1, 2]).verify().assert_violations(&["relapsed/isr-incomplete"]);
    new_run().settle().wait(31).isr(1, &[1, 2]).isr(1, &[1, 2, 3]).verify().assert_passes();
}

#[test]
fn send_numbered_for_a_deleted_topic_may_stay_pending() {
    new_run().recreate_kraft().sent(0).delete_replica(1).become_follower(1).settle().verify().assert_passes();
    new_run().sent(0).recreate_kraft().delete_replica(1).become_follower(1).settle().verify().assert_passes();
    new_run()
        .recreate_kraft()
        .delete_replica(1)
        .become_follower(1)
        .sent(0)
        .settle()
        .wait(5)
        .verify()
        .assert_violations(&["unresolved-sends"]);
    // The producer's later records for the partition are blocked too.
    new_run().sent(0).recreate_kraft().delete_replica(1).become_follower(1).sent(1).settle().verify().assert_passes();
}

#[test]
fn send_numbered_for_a_deleted_topic_must_end_at_its_delivery_timeout() {
    let mut run = new_run();
    run.use_timing().sent(0).recreate_kraft().delete_replica(1).become_follower(1).settle().wait(125).verify();
    assert!(run.findings().iter().any(|it| it.signature == "liveness/unresolved-sends"));
}

#[test]
fn send_without_an_outcome_is_reported_unless_its_producer_died() {
    new_run().sent(0).settle().wait(5).verify().assert_violations(&["unresolved-sends"]);
    new_run().sent(0).settle().verify().assert_violations(&["unresolved-sends/still-sending"]);
    new_run().sent(0).kill_client("order-service-0").settle().verify().assert_passes();
    new_run().sent(0).outcome_unknown(0).settle().verify().assert_passes();
}

#[test]
fn summary_distinguishes_a_recent_pending_send_from_a_stuck_one() {
    let summary_after = |seconds| {
        let findings = new_run().sent(0).settle().wait(seconds).verify().findings();
        let open = findings.into_iter().find(|finding| finding.signature.starts_with("liveness/unresolved-sends"));
        open.expect("a send without an outcome").summary
    };
    assert!(summary_after(0).contains("still at work"), "{}", summary_after(0));
    assert!(summary_after(5).contains("never learned"), "{}", summary_after(5));
}

#[test]
fn consumer_lag_at_verify_is_reported() {
    new_run().commit(2).settle().polled(0, 0).verify().assert_violations(&["lag"]);
    new_run().commit(2).settle().polled(0, 0).polled(1, 1).verify().assert_passes();
}

#[test]
fn lag_of_a_reader_that_still_gets_new_records_has_its_own_signature() {
    let lagging = || {
        let mut run = new_run();
        run.sent(0).sent(1).commit(2).acked(0, 0).acked(1, 1).settle().polled(0, 0);
        run
    };
    lagging().verify().assert_violations(&["lag/still-reading"]);
    lagging().wait(3).verify().assert_violations(&["lag"]);
    // A reader that polls the same record again and again is stuck.
    lagging().wait(3).polled(0, 0).verify().assert_violations(&["lag"]);
}

#[test]
fn recreated_topic_must_be_healthy_and_read_but_a_deleted_one_need_not() {
    let with_deleted_topic = || {
        let mut run = new_run();
        run.commit(4).start_by_reset("mail-service-0", 0).polled(0, 0).polled(1, 1).polled(2, 2).polled(3, 3);
        run.delete_topic();
        run
    };
    with_deleted_topic()
        .delete_replica(1)
        .delete_replica(2)
        .delete_replica(3)
        .sent(4)
        .settle()
        .wait(31)
        .verify()
        .fail_final_read("no leader")
        .assert_passes();
    with_deleted_topic().recreate().settle().wait(31).verify().assert_passes();
    with_deleted_topic().recreate().isr(1, &[1, 2]).settle().wait(31).verify().assert_violations(&["isr-incomplete"]);
    // The consumer's position is from the deleted topic, and beyond the end of the new one.
    with_deleted_topic().recreate().commit(1).settle().wait(31).verify().assert_violations(&["lag"]);
}

#[test]
fn recreated_topic_is_checked_even_if_its_creation_is_unreported() {
    let recreated = || {
        let mut run = new_run();
        run.commit(1).polled(0, 0).recreate_unreported(2).settle().wait(31).verify();
        run
    };
    recreated().assert_passes();
    recreated().fail_final_read("no leader").assert_violations(&["unreadable"]);
}

#[test]
fn a_topic_that_an_operator_failed_to_delete_must_be_healthy() {
    let mut run = new_run();
    run.fault("delete-topic", "email")
        .isr(1, &[1, 2])
        .settle()
        .wait(31)
        .verify()
        .assert_violations(&["isr-incomplete"]);
}

#[test]
fn unreadable_partition_is_reported() {
    new_run().settle().verify().fail_final_read("no leader").assert_violations(&["unreadable"]);
}
