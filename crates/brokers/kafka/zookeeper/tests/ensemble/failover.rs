//! Tests leader failover, and how members rejoin.

use bytes::Bytes;
use trace::{EventKind, ZabRole};
use zookeeper::{ClientEvent, CreateMode, ZkError};

use crate::setup::{NO_CAUSE, create, wait_for_connection, wait_for_event, with_ensemble, with_snapshots};

#[test]
fn a_crashed_leader_is_replaced_within_seconds_and_sessions_survive() {
    for seed in 0..5 {
        let events = with_ensemble(3, seed, |ensemble| async move {
            let client = ensemble.client("app").await;
            create(&client, "/e", CreateMode::Ephemeral).await;
            let leader = ensemble.leader().await;
            ensemble.world.kill(leader, NO_CAUSE);
            let before = ensemble.now();
            ensemble.sleep(0.01).await;
            let second = ensemble.leader().await;
            assert_ne!(second, leader);
            assert!(ensemble.now() - before < 3.0, "took {} s", ensemble.now() - before);
            while client.set_data(NO_CAUSE, "/e", Bytes::new(), -1).await.is_err() {}
            assert!(ensemble.now() - before < 5.0, "took {} s", ensemble.now() - before);
            ensemble.world.start(leader, NO_CAUSE);
            ensemble.sleep(20.0).await;
            assert_eq!(ensemble.roles()[&leader].0, ZabRole::Following);
            assert_eq!(ensemble.leader().await, second, "the restarted member must not force an election");
            assert!(client.exists(NO_CAUSE, "/e", false).await.unwrap().value.is_some());
        });
        assert!(!events.iter().any(|event| matches!(event.kind, EventKind::SessionEnded { .. })), "no session may end");
    }
}

#[test]
fn a_minority_makes_no_progress_and_drops_its_clients() {
    with_ensemble(3, 3, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/n", CreateMode::Persistent).await;
        let leader = ensemble.leader().await;
        let others = ensemble.others(leader);
        // Make the client connect to the leader, then isolate the leader from the other members.
        ensemble.cut("client", &["app".into()], &others);
        wait_for_event(&client, |event| matches!(event, ClientEvent::Connected { .. }).then_some(())).await;
        ensemble.cut("leader", &[leader], &others);
        ensemble.sleep(15.0).await;
        let roles = ensemble.roles();
        assert_eq!(roles[&leader].0, ZabRole::Looking, "the isolated leader must step down");
        assert!(others.iter().any(|other| roles[other].0 == ZabRole::Leading), "the majority must elect a leader");
        let events = ensemble.events();
        let (step_down_index, _) = events
            .iter()
            .enumerate()
            .rfind(|(_, event)| event.node == leader && matches!(event.kind, EventKind::ZabRoleChanged { .. }))
            .expect("the old leader never changed its role");
        ensemble.sleep(20.0).await;
        let after = &ensemble.events()[step_down_index..];
        assert!(
            !after.iter().any(|event| event.node == leader && matches!(event.kind, EventKind::ZabDelivered { .. }))
        );
        let is_reconnect = |kind: &EventKind| matches!(kind, EventKind::SessionEstablished { .. });
        assert!(!after.iter().any(|event| is_reconnect(&event.kind)), "the minority must not serve the client");
    });
}

#[test]
fn a_deposed_leaders_uncommitted_write_is_discarded_and_acknowledged_writes_survive() {
    for seed in 0..4 {
        with_ensemble(3, seed, |ensemble| async move {
            let client = ensemble.client("app").await;
            create(&client, "/n", CreateMode::Persistent).await;
            let leader = ensemble.leader().await;
            let others = ensemble.others(leader);
            ensemble.cut("client", &["app".into()], &others);
            while ensemble.events().iter().rev().find_map(|event| match event.kind {
                EventKind::SessionEstablished { member, .. } => Some(member),
                _ => None,
            }) != Some(leader)
            {
                ensemble.sleep(0.1).await;
            }
            client.set_data(NO_CAUSE, "/n", Bytes::from_static(b"kept"), -1).await.unwrap();
            let cut = ensemble.cut("leader", &[leader], &others);
            let uncommitted_write = client.set_data(NO_CAUSE, "/n", Bytes::from_static(b"doomed"), -1).await;
            assert_eq!(uncommitted_write, Err(ZkError::ConnectionLoss));
            ensemble.sleep(15.0).await;
            let other = ensemble.client("other").await;
            ensemble.world.heal(cut);
            let new_write = other.set_data(NO_CAUSE, "/n", Bytes::from_static(b"new"), 1).await;
            assert!(new_write.is_ok(), "version 1 is the one that was acknowledged: {new_write:?}");
            ensemble.sleep(15.0).await;
            assert_ne!(ensemble.roles()[&leader].0, ZabRole::Looking, "the old leader must rejoin");
        });
    }
}

#[test]
fn a_leader_that_can_receive_but_not_send_is_replaced() {
    with_ensemble(3, 4, |ensemble| async move {
        let leader = ensemble.leader().await;
        let links: Vec<_> = ensemble.others(leader).into_iter().map(|other| (leader, other)).collect();
        ensemble.cut_links("outbound", &links);
        ensemble.sleep(40.0).await;
        let second = ensemble.leader().await;
        assert_ne!(second, leader);
    });
}

#[test]
fn five_members_accept_writes_after_two_crashes() {
    with_ensemble(5, 5, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/n", CreateMode::Persistent).await;
        for _ in 0..2 {
            ensemble.world.kill(ensemble.leader().await, NO_CAUSE);
            ensemble.sleep(0.1).await;
        }
        while client.set_data(NO_CAUSE, "/n", Bytes::new(), -1).await.is_err() {}
    });
}

#[test]
fn a_lagging_member_catches_up_from_a_snapshot_and_serves_the_missed_writes() {
    let events = with_snapshots(3, 6, 10, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/n", CreateMode::Persistent).await;
        let leader = ensemble.leader().await;
        let lagging = ensemble.others(leader)[0];
        ensemble.world.kill(lagging, NO_CAUSE);
        let mut acknowledged = 0;
        while acknowledged < 60 {
            acknowledged += u32::from(client.set_data(NO_CAUSE, "/n", Bytes::new(), -1).await.is_ok());
        }
        ensemble.world.start(lagging, NO_CAUSE);
        ensemble.sleep(5.0).await;
        assert_eq!(ensemble.roles()[&lagging].0, ZabRole::Following);
        for other in ensemble.others(lagging) {
            ensemble.world.kill(other, NO_CAUSE);
        }
        ensemble.world.start(ensemble.others(lagging)[0], NO_CAUSE);
        let (data, stat) = loop {
            if let Ok(reply) = client.get_data(NO_CAUSE, "/n", false).await {
                break reply.value;
            }
        };
        assert!(data.is_empty() && stat.version >= 60);
    });
    let is_snap_frame = |kind: &EventKind| matches!(kind, EventKind::FrameSent(frame) if frame.api.as_str() == "SNAP");
    assert!(events.iter().any(|event| is_snap_frame(&event.kind)), "no snapshot was sent");
}

#[test]
fn the_first_connection_is_a_new_session() {
    with_ensemble(3, 7, |ensemble| async move {
        let client = ensemble.client("app").await;
        assert_eq!(client.session_id(), 0);
        let (session, new) = wait_for_connection(&client).await;
        assert!(new && session != 0 && client.session_id() == session);
    });
}
