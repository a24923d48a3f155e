//! Tests an ensemble under a seeded mix of crashes, power losses, partitions and pauses.

use bytes::Bytes;
use host::sim::Keep;
use trace::{Event, EventKind, Name};
use zookeeper::{Client, CreateMode, ZkError};

use crate::setup::{Ensemble, NO_CAUSE, create, with_snapshots};

/// The results of one client's compare-and-set increments.
#[derive(Default)]
struct Tally {
    acknowledged: Vec<i32>,
    unknown: u32,
}

/// Increments `/counter` by compare-and-set on possibly stale reads, and keeps an ephemeral alive, until `stop`
/// (seconds).
async fn increment_counter(ensemble: Ensemble, client: Client, name: String, stop: f64) -> Tally {
    let mut tally = Tally::default();
    while ensemble.now() < stop {
        let ephemeral = client.create(NO_CAUSE, &format!("/live-{name}"), Bytes::new(), CreateMode::Ephemeral).await;
        assert!(
            !matches!(ephemeral, Err(ZkError::Refused(_))) || ephemeral == Err(ZkError::NodeExists),
            "{ephemeral:?}"
        );
        let Ok(reply) = client.get_data(NO_CAUSE, "/counter", false).await else { continue };
        let version = reply.value.1.version;
        match client.set_data(NO_CAUSE, "/counter", Bytes::new(), version).await {
            Ok(reply) => {
                assert_eq!(reply.value.version, version + 1);
                tally.acknowledged.push(version + 1);
            }
            Err(ZkError::BadVersion | ZkError::SessionExpired) => {}
            Err(ZkError::ConnectionLoss) => tally.unknown += 1,
            Err(error) => panic!("{error}"),
        }
        ensemble.sleep(0.02).await;
    }
    tally
}

/// Injects random faults until `stop` (seconds). Faults overlap, so several members may be down at once.
async fn inject_faults(ensemble: Ensemble, stop: f64) {
    let mut random = ensemble.world.entropy("test-faults");
    let world = &ensemble.world;
    let all_nodes: Vec<Name> = world.nodes();
    while ensemble.now() < stop {
        ensemble.sleep(random.below(4000) as f64 / 1000.0).await;
        let member = ensemble.members[random.below(ensemble.members.len() as u64) as usize];
        let seconds = random.below(14_000) as f64 / 1000.0;
        let kind = random.below(6);
        let handle = ensemble.clone();
        let other = all_nodes[random.below(all_nodes.len() as u64) as usize];
        match kind {
            0 => _ = world.kill(member, NO_CAUSE),
            1 => _ = world.power_loss(member, NO_CAUSE, Keep::Random),
            2 => _ = world.power_loss(member, NO_CAUSE, Keep::None),
            5 if world.is_up(other) && !world.is_paused(other) => _ = world.pause(other, NO_CAUSE),
            _ => {}
        }
        let fault = match kind {
            3 => Some(ensemble.cut("both", &[member], &all_nodes)),
            4 => Some(ensemble.cut_links("one way", &[(member, other)])),
            _ => None,
        };
        let task = async move {
            handle.sleep(seconds).await;
            match (kind, fault) {
                (0..3, _) if !handle.world.is_up(member) => _ = handle.world.start(member, NO_CAUSE),
                (_, Some(fault)) => handle.world.heal(fault),
                (5, _) if handle.world.is_paused(other) => _ = handle.world.resume(other, NO_CAUSE),
                _ => {}
            }
        };
        world.spawn(task);
    }
}

fn run(seed: u64, members: u32) -> Vec<Event> {
    let events = with_snapshots(members, seed, 20, move |ensemble| async move {
        let first = ensemble.client("app-0").await;
        create(&first, "/counter", CreateMode::Persistent).await;
        let mut tallies = Vec::new();
        let (sender, mut done) = tokio::sync::mpsc::unbounded_channel();
        for index in 0..3 {
            let name = format!("app-{index}");
            let client = if index == 0 { first.clone() } else { ensemble.client(&name).await };
            let (incrementing, sender) = (increment_counter(ensemble.clone(), client, name, 90.0), sender.clone());
            ensemble.world.spawn(async move {
                let _ = sender.send(incrementing.await);
            });
        }
        inject_faults(ensemble.clone(), 60.0).await;
        for _ in 0..3 {
            tallies.push(done.recv().await.expect("a client task ended without a tally"));
        }
        let reader = ensemble.client("reader").await;
        while reader.sync(NO_CAUSE, "/counter").await.is_err() {}
        let version = reader
            .get_data(NO_CAUSE, "/counter", false)
            .await
            .expect("the read failed after all faults were healed")
            .value
            .1
            .version;
        let mut acknowledged: Vec<i32> = tallies.iter().flat_map(|tally| tally.acknowledged.clone()).collect();
        let unknown: u32 = tallies.iter().map(|tally| tally.unknown).sum();
        acknowledged.sort_unstable();
        let increments = acknowledged.len();
        acknowledged.dedup();
        assert_eq!(acknowledged.len(), increments, "a version was acknowledged twice");
        assert!(acknowledged.last().is_some_and(|last| *last <= version), "an acknowledged write was lost");
        assert!(
            version as u32 <= increments as u32 + unknown,
            "{version} versions, {increments} acknowledged, {unknown} unknown"
        );
        assert!(increments > 100, "only {increments} writes got through");
    });
    let leaders = events
        .iter()
        .filter(|event| matches!(event.kind, EventKind::ZabRoleChanged { role: trace::ZabRole::Leading, .. }));
    assert!(leaders.count() > 1, "no leader was ever lost");
    events
}

#[test]
#[ignore = "slow"]
fn three_members_keep_acknowledged_writes_under_random_faults() {
    (0..12).for_each(|seed| drop(run(seed, 3)));
}

#[test]
#[ignore = "slow"]
fn five_members_keep_acknowledged_writes_under_random_faults() {
    (100..104).for_each(|seed| drop(run(seed, 5)));
}

#[test]
#[ignore = "slow"]
fn equal_seeds_give_equal_runs() {
    assert!(run(7, 3) == run(7, 3), "two runs with the same seed have different events");
}

#[test]
#[ignore = "slow"]
fn every_decision_of_a_member_has_a_cause() {
    let events = run(3, 3);
    let lacks_cause = |event: &&Event| {
        let needs_cause = match event.kind {
            EventKind::FrameSent(frame) => frame.protocol == trace::Protocol::Quorum,
            EventKind::ZabRoleChanged { .. }
            | EventKind::ZabProposed { .. }
            | EventKind::ZabDelivered { .. }
            | EventKind::ZabSynchronized { .. }
            | EventKind::ZnodeChanged { .. }
            | EventKind::SessionOpened { .. }
            | EventKind::SessionEnded { .. }
            | EventKind::SessionEstablished { .. }
            | EventKind::SessionLost { .. }
            | EventKind::SessionView { .. }
            | EventKind::WatchFired { .. } => true,
            _ => false,
        };
        needs_cause && event.cause == NO_CAUSE
    };
    assert_eq!(events.iter().find(lacks_cause), None);
}
