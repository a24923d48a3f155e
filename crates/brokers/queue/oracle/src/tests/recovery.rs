//! Tests the deadlines of `liveness` on RabbitMQ and on ActiveMQ.

use trace::{CloseReason, QuorumRole};

use super::*;

const NO_LEADER: &str = "liveness/recovery/no-leader";

impl TestRun {
    /// A run in chaos in which broker-1 leads all Raft groups, and both clients are connected to broker-2.
    fn in_chaos(consumer: &str) -> TestRun {
        let mut run = TestRun::with("", "", consumer);
        // The subscription must follow its connection.
        run.events.truncate(run.events.len() - 2);
        run.connect("shop-0", "broker-2", 1).connect("mailer-0", "broker-2", 2).subscribe("mailer-0", 1);
        run.elect("broker-1", 1).wait(5).phase(Phase::Chaos);
        run.store(0).consume(0, false);
        run
    }

    fn connect(&mut self, client: &str, broker: &str, connection: u32) -> &mut TestRun {
        self.emit(broker, K::ConnectionOpened { connection, peer: Name::new(client) });
        self.emit(client, K::ConnectionOpened { connection, peer: Name::new(broker) })
    }

    fn elect(&mut self, node: &str, term: u64) -> &mut TestRun {
        for (name, group) in ["khepri", "dead", "mail"].into_iter().map(Name::new).zip(0..) {
            let role = QuorumRole::Leader;
            self.emit(node, K::RaftRoleChanged { name, group, role, term, last_index: 0, last_term: 0 });
        }
        self
    }

    /// Lets time pass with an irrelevant event in each second.
    fn pass(&mut self, seconds: u64) -> &mut TestRun {
        let idle = K::ConnectionClosed { connection: 0, peer: Name::new("nobody"), reason: CloseReason::Reset };
        (0..seconds).for_each(|_| _ = self.wait(1).emit("world", idle.clone()));
        self
    }

    fn heal(&mut self, fault: &str) -> &mut TestRun {
        self.emit("world", K::FaultEnded { fault: Name::new(fault) })
    }

    /// Asserts the missed deadlines so far. The checks at the end of a run are left out.
    #[track_caller]
    fn assert_overdue(&mut self, expected: &[&str]) -> &mut TestRun {
        let context = self.context.queues.as_ref().expect("a queue broker");
        let mut ledger = super::super::ledger::Ledger::new(context);
        let mut recovery = super::super::recovery::Recovery::new(context.recovery.clone().expect("fast links"), true);
        for event in &self.events {
            recovery.observe(event, &ledger);
            ledger.observe(event);
        }
        let signatures: Vec<String> = recovery.drafts().map(|draft| format!("liveness/{}", draft.kind)).collect();
        assert_eq!(signatures, expected);
        self
    }
}

#[test]
fn a_connected_majority_must_elect_a_leader_after_the_detector_and_three_rounds() {
    let isolated = || {
        let mut run = TestRun::in_chaos("");
        run.fault("isolate", "broker-1");
        run
    };
    isolated().pass(35).assert_overdue(&[]).pass(10).assert_overdue(&[NO_LEADER]);
    isolated().pass(10).elect("broker-2", 2).pass(200).assert_overdue(&[]);
    isolated().crash("broker-3").pass(200).assert_overdue(&[]);
}

#[test]
fn a_missed_deadline_is_reported_only_if_the_cluster_has_recovered_in_the_end() {
    let mut run = TestRun::in_chaos("");
    run.fault("isolate", "broker-1").pass(60).heal("isolate");
    let events = run.events.len();
    run.drain(&[]).assert_fires(NO_LEADER).events.truncate(events);
    run.drain_with(&[], DrainOutcome::Unavailable).assert_fires("liveness/unreadable");
}

#[test]
fn no_election_is_due_in_a_partial_partition_or_behind_a_one_way_cut() {
    for (kind, target) in [
        ("partition", "broker-1 <-> broker-2"),
        ("partition", "broker-1 -> broker-2, broker-3"),
        ("flap", "broker-1 <-> broker-2, broker-3"),
        ("stall-disk", "broker-1"),
    ] {
        TestRun::in_chaos("").fault(kind, target).publish(1).pass(200).assert_overdue(&[]);
    }
}

#[test]
fn after_irregular_heartbeats_a_silent_leader_may_stay_until_the_net_tick() {
    let mut run = TestRun::in_chaos("");
    run.emit("broker-1", K::NodePaused).pass(3).emit("broker-1", K::NodeResumed).pass(3);
    run.emit("broker-1", K::NodePaused).pass(100).assert_overdue(&[]).pass(15).assert_overdue(&[NO_LEADER]);
}

#[test]
fn a_publisher_on_a_healthy_path_must_get_confirms() {
    let unconfirmed = ["liveness/recovery/unconfirmed"];
    TestRun::in_chaos("").crash("broker-3").publish(1).pass(15).assert_overdue(&unconfirmed);
    TestRun::in_chaos("").fault("isolate", "broker-2").publish(1).pass(200).assert_overdue(&[]);
    let alarm = K::AlarmChanged { resource: Name::new("disk"), active: true };
    TestRun::in_chaos("").emit("broker-3", alarm).publish(1).pass(200).assert_overdue(&[]);
    // After a cut, TCP may wait as long again.
    let mut run = TestRun::in_chaos("");
    run.fault("partition", "shop-0 <-> broker-2").publish(1).pass(40).heal("partition");
    run.pass(50).assert_overdue(&[]).pass(10).assert_overdue(&unconfirmed);
}

#[test]
fn the_messages_of_a_silent_consumer_must_return_after_its_heartbeats() {
    let frozen = |consumer| {
        let mut run = TestRun::in_chaos(consumer);
        run.store(1).deliver(1, false).emit("mailer-0", K::NodePaused);
        run
    };
    frozen("heartbeat = \"10s\"")
        .pass(38)
        .assert_overdue(&[])
        .pass(7)
        .assert_overdue(&["liveness/recovery/not-requeued"]);
    frozen("heartbeat = \"10s\"").pass(30).requeue(1).pass(100).assert_overdue(&[]);
    frozen("heartbeat = \"0s\"").pass(300).assert_overdue(&[]);
}

#[test]
fn the_messages_of_a_consumer_on_a_silent_broker_must_return_after_the_net_tick() {
    let mut run = TestRun::in_chaos("");
    run.store(1).deliver(1, false).fault("isolate", "broker-2");
    run.pass(80).assert_overdue(&[]).pass(10).assert_overdue(&["liveness/recovery/not-requeued"]);
}

#[test]
fn a_consumer_on_a_healthy_path_must_get_messages_unless_it_is_busy() {
    let starved = ["liveness/recovery/no-deliveries"];
    TestRun::in_chaos("").store(1).pass(15).assert_overdue(&starved);
    TestRun::in_chaos("").store(1).assign(1, 1).pass(15).assert_overdue(&starved);
    TestRun::in_chaos("").store(1).store(2).deliver(1, false).pass(100).assert_overdue(&[]);
}

#[test]
fn a_connected_consumer_must_agree_with_its_broker_on_its_subscription() {
    let queue = Name::new("mail");
    let mut run = TestRun::in_chaos("");
    run.emit("broker-2", K::ConsumerRemoved { queue, consumer: 1 });
    run.pass(15).assert_overdue(&["liveness/recovery/consumer-forgotten"]);
    let mut run = TestRun::in_chaos("");
    run.emit("mailer-0", K::SubscriptionEnded { queue, reason: Name::new("cancelled") });
    run.pass(15).assert_overdue(&["liveness/recovery/unsubscribed"]);
}

/// A run of ActiveMQ in chaos, in which broker-1 is the primary.
fn with_primary() -> TestRun {
    with_primary_and("")
}

fn with_primary_and(tables: &str) -> TestRun {
    let text =
        "schema = 1\nname = 'a'\nintent = 'A.'\n[cluster]\nsystem = 'activemq'\nbrokers = 2\n[[queue]]\nname = 'mail'";
    let plan = Scenario::parse("a.toml", &format!("{text}\n{tables}"), &Default::default())
        .expect("a valid scenario")
        .resolve(1, None)
        .expect("a plan");
    let context = Context::for_queues(&plan, Visibility::All);
    let mut run = TestRun { plan, context, events: Vec::new(), now: 0, queue: Name::new("mail") };
    for node in ["store-1", "broker-1", "broker-2"] {
        run.emit(node, K::NodeStarted { incarnation: 0 });
    }
    let (holder, reason) = (Name::new("broker-1"), Name::new("acquired"));
    run.emit("store-1", K::StoreLockChanged { holder, held: true, reason });
    run.emit("broker-1", K::PrimaryChanged { is_primary: true }).wait(5).phase(Phase::Chaos);
    run
}

#[test]
fn a_standby_must_take_over_after_a_crash_and_after_the_lease_but_not_from_a_frozen_primary() {
    let overdue = ["liveness/recovery/no-takeover"];
    with_primary().crash("broker-1").pass(30).assert_overdue(&[]).pass(15).assert_overdue(&overdue);
    with_primary().fault("isolate", "broker-1").pass(125).assert_overdue(&[]).pass(15).assert_overdue(&overdue);
    with_primary().emit("broker-1", K::NodePaused).pass(300).assert_overdue(&[]);
    with_primary().crash("broker-1").fault("stall-disk", "store-1").pass(300).assert_overdue(&[]);
}

#[test]
fn a_broker_that_takes_the_lock_again_and_again_must_become_the_primary() {
    let (holder, reason) = (Name::new("broker-2"), Name::new("acquired"));
    let mut run = with_primary();
    run.crash("broker-1");
    for held in [true, false].repeat(6) {
        run.pass(5).emit("store-1", K::StoreLockChanged { holder, held, reason });
    }
    run.assert_overdue(&["liveness/recovery/no-takeover"]);
}

#[test]
fn slow_confirms_of_a_backlog_are_overdue_but_not_those_of_recent_messages() {
    let mut run = TestRun::in_chaos("");
    (1..9).fold(&mut run, |run, message| run.publish(message));
    (1..9).fold(&mut run, |run, message| run.pass(5).confirm(message));
    run.assert_overdue(&["liveness/recovery/unconfirmed"]);
    let mut run = TestRun::in_chaos("");
    (1..9).fold(run.publish(1), |run, message| run.pass(5).publish(message + 1).confirm(message)).assert_overdue(&[]);
}

#[test]
fn slow_deliveries_of_a_backlog_to_an_idle_consumer_are_overdue() {
    let mut run = TestRun::in_chaos("");
    (1..9).fold(&mut run, |run, message| run.store(message));
    (1..9).fold(&mut run, |run, message| run.pass(5).consume(message, false));
    run.assert_overdue(&["liveness/recovery/no-deliveries"]);
}

#[test]
fn an_allowed_violation_at_the_end_does_not_cover_an_earlier_missed_deadline() {
    let mut run = TestRun::in_chaos("");
    run.context.allow.insert("liveness/unreadable".into());
    run.fault("isolate", "broker-1").pass(60).elect("broker-2", 2).pass(2).heal("isolate");
    run.drain_with(&[], DrainOutcome::Unavailable).assert_fires(NO_LEADER);
}

#[test]
fn a_message_of_a_program_may_wait_for_its_group_only_while_another_consumer_is_busy() {
    let with_ready_message = |producer: &str| {
        let mut run = with_primary_and(&format!(
            "[[producer]]\nname = 'shop'\nqueue = 'mail'\n{producer}\n\
             [[consumer]]\nname = 'mailer'\nqueues = ['mail']\ncount = 2"
        ));
        let (queue, queue_type, members) = (run.queue, QueueType::Shared, BrokerList::new([1, 2]));
        run.emit("broker-1", K::QueueDeclared { queue, queue_type, durable: true, members, index: 0 });
        run.emit("broker-1", K::QueueLeaderStarted { queue, term: 0 });
        for (client, id) in [("mailer-0", 1), ("mailer-1", 2)] {
            run.emit(client, K::NodeStarted { incarnation: 0 }).connect(client, "broker-1", id);
            let (client, consumer) = (Name::new(client), id.into());
            run.emit("broker-1", K::ConsumerAdded { queue, consumer, client, prefetch: 0, auto_ack: false });
            run.emit(client.as_str(), K::SubscriptionStarted { queue, broker: Name::new("broker-1") });
        }
        run.store(0).store(1);
        run
    };
    let starved = ["liveness/recovery/no-deliveries"];
    with_ready_message("command = ['shop']").deliver(0, false).pass(30).assert_overdue(&[]);
    with_ready_message("command = ['shop']").pass(30).assert_overdue(&starved);
    with_ready_message("rate = '1/h'").deliver(0, false).pass(30).assert_overdue(&starved);
    let beside_program = || with_ready_message("rate = '1/h'\n[[service]]\nname = 'app'\ncommand = ['app']");
    beside_program().deliver(0, false).pass(30).assert_overdue(&starved);
    for (queue, expected) in [("mail", &[][..]), ("other", &starved)] {
        let subscribed = K::SubscriptionStarted { queue: Name::new(queue), broker: Name::new("broker-1") };
        beside_program().emit("app-0", subscribed).deliver(0, false).pass(30).assert_overdue(expected);
    }
}
