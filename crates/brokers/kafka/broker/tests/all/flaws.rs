//! Tests that each flaw loses data or diverges when it is on, and not when it is off. They follow the catalogue's
//! scenarios step by step.

use broker::{Flaw, Flaws};
use host::sim::Keep;
use trace::EventKind;
use wire::control::UpdateMetadataRequest;
use wire::kafka::{Api, ErrorCode, Response};

use crate::support::*;

/// KIP-101: returns how many of two acknowledged records the last leader has.
fn records_after_two_failovers(flaws: Flaws) -> usize {
    simulate(20, async move |world| {
        let (mut cluster, [old, next, last]) = start_with_separate_controller(world, flaws).await;
        assert_eq!(cluster.produce(old, -1, &["acked"]).await, Ok(1));
        // Crash before the followers learn the high watermark. `last` will follow `next`, but cannot reach it.
        let crash = cluster.world.power_loss(name(old), ROOT, Keep::All);
        let cut = fault(&cluster, "last - next");
        cluster.world.cut(cut, &links(last, &[name(next)]));
        let is_following_next =
            |kind: &EventKind| matches!(kind, EventKind::BecameFollower { leader, .. } if *leader == next);
        cluster
            .wait_until("the last follows the next", async |cluster| {
                cluster.world.sleep(SECOND).await;
                cluster.event_kinds(name(last)).iter().filter(|kind| is_following_next(kind)).count() == 1
            })
            .await;
        cluster.world.power_loss(name(next), crash, Keep::All);
        cluster.world.heal(cut);
        cluster
            .wait_until("the last leads", async |cluster| {
                cluster.partition(last).await.is_some_and(|(it, _, _)| it == last)
            })
            .await;
        cluster.fetch(last, 0).await.map_or(0, |(values, _)| values.len())
    })
}

#[test]
fn truncating_to_the_high_watermark_loses_an_acked_record() {
    assert_eq!(records_after_two_failovers(Flaws::NONE), 2);
    assert_eq!(records_after_two_failovers(Flaws::NONE.with(Flaw::HwTruncationLoss)), 1);
}

/// KIP-279: returns whether the second epoch's leader, after it returns, has the same log as the third epoch's leader.
fn logs_agree_after_fast_failovers(flaws: Flaws) -> bool {
    simulate(21, async move |world| {
        let (mut cluster, [a, b, c]) = start_with_separate_controller(world, flaws).await;
        let cut = fault(&cluster, "b");
        cluster.world.cut(cut, &links(b, &[name(a), name(c)]));
        assert_eq!(cluster.produce(a, 1, &["by a"]).await, Ok(1));
        cluster.wait_until("c has a's record", async |cluster| log_of(cluster, c).len() == 2).await;
        cluster.world.power_loss(name(a), cut, Keep::All);
        let is_became_leader = |kind: &EventKind| matches!(kind, EventKind::BecameLeader { .. });
        cluster.wait_until("b leads", async |cluster| cluster.event_kinds(name(b)).iter().any(is_became_leader)).await;
        let offset_from_b = cluster.produce(b, 1, &["by b"]).await;
        let power_loss_event = cluster.world.power_loss(name(b), cut, Keep::All);
        cluster.world.heal(cut);
        cluster
            .wait_until("c leads", async |cluster| cluster.partition(c).await.is_some_and(|(it, _, _)| it == c))
            .await;
        let offset_from_c = cluster.produce(c, 1, &["by c"]).await;
        assert_eq!((offset_from_b, offset_from_c), (Ok(1), Ok(2)));
        cluster.world.start(name(b), power_loss_event);
        cluster
            .wait_until("b has c's record", async |cluster| {
                log_of(cluster, b).last().is_some_and(|(base, _)| *base == 2)
            })
            .await;
        log_of(&mut cluster, b) == log_of(&mut cluster, c)
    })
}

#[test]
fn an_epoch_end_without_its_epoch_lets_logs_diverge() {
    assert!(logs_agree_after_fast_failovers(Flaws::NONE));
    assert!(!logs_agree_after_fast_failovers(Flaws::NONE.with(Flaw::FastFailoverDivergence)));
}

/// A leader that the controller cannot reach removes a dead follower from the ISR, after the controller already has.
/// Returns whether the leader's write was (refused, stored).
fn conflicting_isr_write_outcome(flaws: Flaws) -> (bool, bool) {
    simulate(22, async move |world| {
        let (mut cluster, [leader, _, dead]) = start_with_separate_controller(world, flaws).await;
        let controller =
            (1..=4).find(|id| cluster.event_kinds(name(*id)).iter().any(is_election)).expect("a controller is elected");
        let cut = fault(&cluster, "controller - leader");
        cluster.world.cut(cut, &links(leader, &[name(controller)]));
        cluster.world.power_loss(name(dead), cut, Keep::All);
        // A follower at the log end never counts as lagging.
        assert_eq!(cluster.produce(leader, 1, &["second"]).await, Ok(1));
        let is_isr_decision = |kind: &EventKind| matches!(kind, EventKind::LeadershipDecided { leader_epoch: 1, .. });
        cluster
            .wait_until("the controller changes the ISR", async |cluster| {
                cluster.event_kinds(name(controller)).iter().any(is_isr_decision)
            })
            .await;
        cluster.world.sleep(40 * SECOND).await;
        let event_kinds = cluster.event_kinds(name(leader));
        let refused = event_kinds.iter().any(|kind| matches!(kind, EventKind::IsrRefused { leader_epoch: 0, .. }));
        let stored = event_kinds.iter().any(|kind| matches!(kind, EventKind::IsrChanged { leader_epoch: 0, .. }));
        (refused, stored)
    })
}

fn is_election(kind: &EventKind) -> bool {
    matches!(kind, EventKind::ControllerElected { .. })
}

#[test]
fn a_blind_isr_write_overrules_the_controller() {
    assert_eq!(conflicting_isr_write_outcome(Flaws::NONE), (true, false));
    assert_eq!(conflicting_isr_write_outcome(Flaws::NONE.with(Flaw::IsrBlindWrite)), (false, true));
}

/// A broker restarts within its session timeout, is not registered again yet, and gets a control request for its
/// previous incarnation. Returns the response's error code.
fn error_for_a_request_to_the_previous_incarnation(flaws: Flaws) -> i16 {
    simulate(23, async move |world| {
        let (mut cluster, [bounced, ..]) = start_with_separate_controller(world, flaws).await;
        let epoch = |kind: &EventKind| match kind {
            EventKind::BrokerRegistered { broker_epoch, .. } => Some(*broker_epoch),
            _ => None,
        };
        let previous_epoch =
            cluster.event_kinds(name(bounced)).iter().find_map(epoch).expect("the broker was registered");
        let crash = cluster.world.power_loss(name(bounced), ROOT, Keep::All);
        cluster.world.start(name(bounced), crash);
        cluster
            .wait_until("the broker serves requests", async |cluster| cluster.metadata(bounced, &[]).await.is_some())
            .await;
        let request = UpdateMetadataRequest { controller_epoch: 1, broker_epoch: previous_epoch, ..Default::default() };
        match cluster.call(bounced, Api::UpdateMetadata.range().maximum, request).await {
            Some(Response::UpdateMetadata(response)) => response.error_code,
            other => panic!("{other:?}"),
        }
    })
}

#[test]
fn a_restarted_broker_rejects_control_requests_for_its_previous_incarnation() {
    let stale = ErrorCode::StaleBrokerEpoch.code();
    assert_eq!(error_for_a_request_to_the_previous_incarnation(Flaws::NONE), stale);
    let flawed = Flaws::NONE.with(Flaw::BouncedBrokerControlRequest);
    assert_eq!(error_for_a_request_to_the_previous_incarnation(flawed), ErrorCode::None.code());
}
