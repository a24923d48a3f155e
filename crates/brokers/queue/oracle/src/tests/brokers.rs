//! Tests the oracles of the brokers' own events.

use trace::QuorumRole;

use super::*;

#[test]
fn a_message_is_assigned_again_only_after_it_is_requeued_or_recovered() {
    TestRun::new().store(0).assign(0, 1).assign(0, 2).assert_fires("one-holder/two-consumers");
    TestRun::new().store(0).consume(0, false).assign(0, 1).assert_fires("one-holder/not-in-queue");
    TestRun::new().store(0).assign(0, 1).requeue(0).assign(0, 2).assert_passes("one-holder");
    let recovered = K::QueueRecovered { queue: Name::new("mail"), entries: [(0, 0)].into() };
    TestRun::new().store(0).consume(0, false).emit("broker-1", recovered).assign(0, 1).assert_passes("one-holder");
}

#[test]
fn a_change_that_a_new_leader_reports_again_is_not_checked_again() {
    let (mut run, queue) = (TestRun::new(), Name::new("mail"));
    run.emit("broker-1", K::MessageEnqueued { queue, entry: 0, message: 0, change: 1 });
    for leader in ["broker-1", "broker-2"] {
        run.emit(leader, K::MessageAssigned { queue, entry: 0, message: 0, consumer: 1, change: 2 });
    }
    run.assert_passes("one-holder");
}

#[test]
fn two_clients_that_hold_one_message_are_a_violation_only_on_request() {
    let mut run = TestRun::new();
    run.subscribe("mailer-1", 2).store(0).deliver(0, false).requeue(0).assign(0, 2).receive("mailer-1", 0, true);
    run.assert_passes("one-holder").request("one-holder").assert_fires("one-holder/clients");
}

#[test]
fn a_consumer_gets_no_more_than_its_prefetch_count() {
    let mut run = TestRun::with("", "", "prefetch = 2");
    run.store(0).store(1).store(2).store(3).assign(0, 1).assign(1, 1).assign(2, 0).assert_passes("prefetch");
    run.assign(3, 1).assert_fires("prefetch/exceeded");
}

#[test]
fn each_message_that_a_queue_has_taken_back_permits_one_receipt_beyond_the_prefetch_count() {
    let mut run = TestRun::with("", "", "prefetch = 2");
    run.store(0).store(1).store(2).store(3).deliver(0, false).requeue(0).deliver(1, false).deliver(2, false);
    run.assert_passes("prefetch").receive("mailer-0", 3, false).assert_fires("prefetch/received");
}

#[test]
fn a_receipt_beyond_the_prefetch_count_is_reported_after_a_healed_fault() {
    let mut run = TestRun::with("", "", "prefetch = 2");
    let fault = Name::new("cut");
    run.emit(
        "world",
        K::FaultBegan { fault, kind: Name::new("isolate"), target: trace::FaultTarget::node(Name::new("broker-2")) },
    );
    for reachable in [false, true] {
        let detector = trace::Detector::NetTick;
        run.emit("broker-1", K::PeerStatusChanged { peer: Name::new("broker-2"), detector, reachable });
    }
    run.emit("world", K::FaultEnded { fault });
    run.store(0).store(1).store(2).deliver(0, false).deliver(1, false).assert_passes("prefetch");
    run.receive("mailer-0", 2, false).assert_fires("prefetch/received");
}

#[test]
fn a_redelivery_from_a_quorum_queue_with_the_same_delivery_count_is_reported() {
    let mut run = TestRun::with("", "", "");
    let queue = run.queue;
    let again =
        K::MessageReceived { queue, message: 0, delivery_tag: 0, redelivered: true, delivery_count: 0, deaths: 0 };
    run.store(0).deliver(0, false).requeue(0).assign(0, 1).emit("mailer-0", again);
    run.drain(&[]).assert_fires("delivery/miscounted");
}

#[test]
fn a_delivery_count_above_the_limit_is_permitted_only_for_a_dead_letter() {
    let receive = |deaths| {
        let mut run = TestRun::with("arguments = { x-delivery-limit = 1 }", "", "");
        let received = K::MessageReceived {
            queue: run.queue,
            message: 0,
            delivery_tag: 0,
            redelivered: true,
            delivery_count: 2,
            deaths,
        };
        run.store(0).assign(0, 1).emit("mailer-0", received).drain(&[]);
        run
    };
    receive(0).assert_fires("delivery/over-limit");
    receive(1).assert_passes("delivery");
}

#[test]
fn another_consumer_becomes_active_only_when_the_first_is_gone_or_cut_off() {
    let busy = || {
        let mut run = TestRun::with("arguments = { x-single-active-consumer = true }", "", "");
        run.subscribe("mailer-1", 2).store(0).store(1).assign(0, 1);
        run
    };
    busy().assign(1, 2).assert_fires("single-active-consumer/two-active");
    let rejected = K::MessageRequeued { queue: Name::new("mail"), entry: 0, message: 0, by_consumer: true, change: 0 };
    busy().emit("broker-1", rejected).assign(0, 2).assert_fires("single-active-consumer/two-active");
    busy().fault("isolate", "broker-2").requeue(0).assign(0, 2).assert_passes("single-active-consumer");
    let lost =
        K::PeerStatusChanged { peer: Name::new("broker-2"), detector: trace::Detector::NetTick, reachable: false };
    busy().emit("broker-1", lost).requeue(0).assign(0, 2).assert_passes("single-active-consumer");
    let cancelled = K::ConsumerRemoved { queue: Name::new("mail"), consumer: 1 };
    busy().emit("broker-2", cancelled).assign(1, 2).assert_passes("single-active-consumer");
}

impl TestRun {
    fn enter(&mut self, node: &str, role: QuorumRole, term: u64, (last_index, last_term): (u64, u64)) -> &mut TestRun {
        self.emit(node, K::RaftRoleChanged { name: self.queue, group: 2, role, term, last_index, last_term })
    }

    /// Elects the node with the vote of `broker-4`, whose log is empty.
    fn lead(&mut self, node: &str, term: u64, log_end: (u64, u64)) -> &mut TestRun {
        self.crash("broker-4").enter("broker-4", QuorumRole::Follower, term, (0, 0));
        self.enter(node, QuorumRole::Leader, term, log_end)
    }

    fn apply(&mut self, node: &str, index: u64, term: u64, hash: u64) -> &mut TestRun {
        self.emit(node, K::RaftApplied { name: self.queue, group: 2, index, term, hash })
    }
}

#[test]
fn each_of_rafts_safety_properties_is_checked() {
    let led = || {
        let mut run = TestRun::new();
        run.lead("broker-1", 2, (0, 0)).apply("broker-1", 1, 2, 7);
        run
    };
    led().lead("broker-2", 2, (1, 2)).assert_fires("raft/two-leaders");
    led().lead("broker-2", 3, (5, 1)).assert_fires("raft/leader-lacks-entry");
    led()
        .fault("replace-disk", "broker-2")
        .lead("broker-2", 3, (0, 0))
        .assert_fires("raft/leader-lacks-entry/disk-lost");
    led().apply("broker-2", 1, 2, 8).assert_fires("raft/different-entries");
    let mut run = led();
    run.lead("broker-2", 3, (1, 2)).apply("broker-2", 1, 2, 7);
    run.crash("broker-1").apply("broker-1", 1, 2, 7).assert_passes("raft");
    led().lead("broker-3", 1, (0, 0)).assert_passes("raft");
}

#[test]
fn a_member_that_breaks_a_rule_of_raft_is_reported_before_any_harm() {
    use QuorumRole::{Candidate, Follower, Leader};
    let led = || {
        let mut run = TestRun::new();
        run.lead("broker-1", 2, (0, 0)).apply("broker-1", 1, 2, 7);
        run
    };
    led().crash("broker-1").enter("broker-1", Follower, 1, (1, 2)).assert_fires("raft/term-regressed");
    led().enter("broker-1", Follower, 2, (1, 2)).lead("broker-1", 2, (1, 2)).assert_fires("raft/term-led-twice");
    let elect = |role, log_end| {
        let mut run = led();
        run.enter("broker-3", role, 3, log_end).enter("broker-2", Leader, 3, (2, 2));
        run
    };
    elect(Follower, (3, 2)).assert_fires("raft/no-majority");
    elect(Candidate, (2, 2)).assert_fires("raft/no-majority");
    led().apply("broker-2", 2, 2, 8).assert_fires("raft/uncommitted-entry");
    led().apply("broker-1", 1, 2, 7).assert_fires("raft/applied-out-of-order");
    let inherit = || {
        let mut run = elect(Follower, (2, 2));
        run.apply("broker-2", 2, 2, 8);
        run
    };
    inherit().apply("broker-3", 2, 2, 8).assert_fires("raft/old-term-committed");
    inherit().apply("broker-2", 3, 3, 0).apply("broker-3", 2, 2, 8).assert_passes("raft");
}

#[test]
fn a_served_cluster_keeps_only_the_recent_entries_of_existing_queues() {
    let mut run = TestRun::new();
    run.lead("broker-1", 1, (0, 0));
    (1..=20_000).for_each(|index| _ = run.apply("broker-1", index, 1, 7));
    run.apply("broker-2", 1, 1, 8).assert_fires("raft/different-entries");
    run.context = Context::for_queues(&run.plan, Visibility::Brokers);
    run.assert_passes("raft").apply("broker-2", 19_000, 1, 8).assert_fires("raft/different-entries");
    run.events.pop();
    run.emit("broker-1", K::QueueDeleted { queue: run.queue, reason: Name::new("client"), index: 9 });
    run.apply("broker-2", 19_000, 1, 8).assert_passes("raft");
}

#[test]
fn the_judge_runs_only_the_oracles_for_which_it_gets_the_events() {
    let plan = TestRun::with("", "", "prefetch = 2").plan;
    let slugs = |visibility| {
        let judge = QueueJudge::new(Context::for_queues(&plan, visibility), &plan.oracles());
        judge.report().iter().map(|report| report.slug).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(slugs(Visibility::Brokers), "one-holder prefetch raft");
    assert_eq!(slugs(Visibility::Clients), "liveness lost-write delivery duplicate unseen unprocessed out-of-order");
}
