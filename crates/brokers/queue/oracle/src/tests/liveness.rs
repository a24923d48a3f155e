//! Tests `liveness` and its exemptions.

use super::*;

fn settling(queue: &str) -> TestRun {
    let mut run = TestRun::with(queue, "", "");
    run.phase(Phase::Settle);
    run
}

#[test]
fn a_queue_must_have_a_leader_and_be_readable() {
    settling("").store(0).consume(0, false).drain(&[]).assert_passes("liveness");
    settling("").drain_with(&[], DrainOutcome::Unavailable).assert_fires("liveness/unreadable");
    let stopped = K::QueueLeaderStopped { queue: Name::new("mail") };
    settling("").emit("broker-1", stopped).drain(&[]).assert_fires("liveness/leaderless");
}

#[test]
fn only_a_queue_without_enough_members_in_the_live_core_is_excused() {
    for (queue, exemptions, lost) in [("type = \"classic\"", 1, 0), ("", 0, 1)] {
        let mut run = settling(queue);
        run.context.core = Some(["broker-2", "broker-3"].map(Name::new).into());
        run.store(0).crash("broker-1").emit("broker-2", K::QueueLeaderStarted { queue: Name::new("dead"), term: 2 });
        let (mut judge, findings) = run.drain_with(&[], DrainOutcome::Unavailable).judge(&["lost-write", "liveness"]);
        assert_eq!((judge.exemptions().len(), findings.len()), (exemptions, 1 - exemptions), "{findings:#?}");
        let total = judge.take_tally().summary().total;
        assert_eq!((total.unreadable, total.lost), (1, lost));
    }
}

#[test]
fn a_failure_while_brokers_of_version_3_are_partitioned_names_the_partition() {
    let removal =
        |peer| K::PeerStatusChanged { peer: Name::new(peer), detector: trace::Detector::NetTick, reachable: false };
    let mut run = settling("");
    run.publish(0).emit("broker-1", removal("broker-2")).emit("broker-2", removal("broker-1"));
    run.drain(&[]).assert_fires("liveness/unconfirmed").use_version_3().assert_fires("liveness/partitioned");
}

#[test]
fn a_message_needs_an_outcome_unless_its_publisher_stopped() {
    settling("").publish(0).drain(&[]).assert_fires("liveness/unconfirmed");
    let blocked = K::PublisherBlocked { blocked: true };
    settling("").publish(0).emit("shop-0", blocked).drain(&[]).assert_fires("liveness/blocked-by-alarm");
    let restart = K::NodeStarted { incarnation: 1 };
    settling("").publish(0).crash("shop-0").emit("shop-0", restart).drain(&[]).assert_passes("liveness");
}

#[test]
fn nacks_after_healing_are_legal_only_from_a_full_queue() {
    settling("").publish(0).fail(0, PublishFailure::Nacked, false).drain(&[]).assert_fires("liveness/no-confirms");
    let mut run = settling("arguments = { x-max-length = 1, x-overflow = \"reject-publish\" }");
    let refused =
        K::MessageRefused { queue: run.queue, message: 0, reason: Name::new("queue-full"), is_dead_letter: false };
    run.publish(0).emit("broker-1", refused).fail(0, PublishFailure::Nacked, true).drain(&[]).assert_passes("liveness");
}

#[test]
fn without_the_brokers_events_a_consumer_is_forgotten_if_it_has_outlived_its_own_broker() {
    let crashed = |broker: &str| {
        let mut run = settling("");
        run.emit("mailer-0", K::ConnectionOpened { connection: 1, peer: Name::new("broker-2") });
        run.crash(broker).store(0).drain(&[("mail", 0)]);
        run.events.retain(|event| !matches!(event.kind, K::ConsumerAdded { .. }));
        run.context = Context::for_queues(&run.plan, Visibility::Clients);
        run
    };
    crashed("broker-2").assert_fires("liveness/consumer-forgotten");
    crashed("broker-3").assert_fires("liveness/no-deliveries");
}

#[test]
fn a_running_consumer_must_be_subscribed_and_get_messages_unless_it_is_busy() {
    let queue = Name::new("mail");
    let ended = K::SubscriptionEnded { queue, reason: Name::new("cancelled") };
    settling("").emit("mailer-0", ended).drain(&[]).assert_fires("liveness/unsubscribed");
    let deleted = K::QueueDeleted { queue, reason: Name::new("node-down"), index: 9 };
    settling("")
        .emit("broker-1", deleted)
        .drain_with(&[], DrainOutcome::Missing)
        .assert_fires("liveness/consumer-forgotten");
    settling("").store(0).drain(&[("mail", 0)]).assert_fires("liveness/no-deliveries");
    settling("").store(0).store(1).deliver(0, false).drain(&[("mail", 1)]).assert_passes("liveness");
}

#[test]
fn a_held_dead_letter_must_be_released_or_refused_if_settle_outlasts_its_retries() {
    let (queue, reason) = (Name::new("mail"), Name::new("queue-full"));
    let held = |settle_seconds: u64| {
        let mut run = settling(&format!("arguments = {{ {TO_DEAD} }}"));
        run.context.bounds.settle_ns = settle_seconds * 1_000_000_000;
        run.store(0).deliver(0, false).settle(0, Settlement::Reject);
        run.remove(0, RemovalReason::Rejected, DeadLetter::AtLeastOnce).wait(400);
        run
    };
    held(800).drain(&[]).assert_fires("liveness/dead-letter-held");
    held(500).drain(&[]).assert_passes("liveness");
    let refused = K::MessageRefused { queue: Name::new("dead"), message: 0, reason, is_dead_letter: true };
    held(800).emit("broker-1", refused).drain(&[]).assert_passes("liveness");
    let released = K::DeadLetterReleased { queue, entry: 0, message: 0, change: 0 };
    held(800).emit("broker-1", released).wait(400).drain(&[]).assert_passes("liveness");
}

#[test]
fn only_a_client_whose_broker_has_a_fault_outside_the_live_core_may_wait_to_the_end() {
    for (broker, stalled, exemptions, violations) in
        [("broker-3", "broker-3", 2, 0), ("broker-2", "broker-3", 0, 3), ("broker-3", "broker-1", 0, 3)]
    {
        let mut run = settling("");
        run.fault("stall-disk", stalled);
        run.context.core = Some(["broker-1", "broker-2"].map(Name::new).into());
        for client in ["shop-0", "mailer-0"] {
            run.emit(client, K::ConnectionOpened { connection: 1, peer: Name::new(broker) });
        }
        let (judge, findings) = run.store(0).publish(1).drain(&[("mail", 0)]).judge(&["liveness", "unseen"]);
        assert_eq!((judge.exemptions().len(), findings.len()), (exemptions, violations), "{findings:#?}");
    }
}
