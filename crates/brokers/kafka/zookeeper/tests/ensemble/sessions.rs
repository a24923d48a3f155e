//! Tests how sessions survive reconnects, close and expire.

use bytes::Bytes;
use trace::{Event, EventKind, Name};
use zookeeper::{ClientEvent, CreateMode, ZkError};

use crate::setup::{NO_CAUSE, SECOND, create, wait_for_connection, wait_for_event, with_ensemble};

fn ended_sessions(events: &[Event]) -> Vec<(u64, bool, u64)> {
    let ended = |event: &Event| match event.kind {
        EventKind::SessionEnded { session, expired, .. } => Some((session, expired, event.at)),
        _ => None,
    };
    events.iter().filter_map(ended).collect()
}

#[test]
fn an_ephemeral_is_deleted_when_its_dead_clients_session_expires() {
    for seed in 0..5 {
        let events = with_ensemble(3, seed, |ensemble| async move {
            let client = ensemble.client("app").await;
            let other = ensemble.client("other").await;
            create(&client, "/e", CreateMode::Ephemeral).await;
            ensemble.sleep(20.0).await;
            other.sync(NO_CAUSE, "/").await.unwrap();
            assert!(
                other.exists(NO_CAUSE, "/e", true).await.unwrap().value.is_some(),
                "the ephemeral must exist while its client is alive"
            );
            ensemble.world.power_loss("app", NO_CAUSE, host::sim::Keep::None);
            wait_for_event(&other, |event| matches!(event, ClientEvent::Watch { .. }).then_some(())).await;
        });
        let stopped_at = events
            .iter()
            .find(|event| event.node == Name::new("app") && matches!(event.kind, EventKind::NodeStopped { .. }));
        let stopped_at = stopped_at.expect("the client never stopped").at;
        let (session, expired, at) = ended_sessions(&events)[0];
        assert!(expired);
        // The client's last ping was up to 2 s before it died, and followers report their sessions to the leader once a
        // second.
        assert!(
            (4 * SECOND..9 * SECOND).contains(&(at - stopped_at)),
            "expired {} ms after",
            (at - stopped_at) / 1_000_000
        );
        let is_ephemeral_deletion = |event: &&Event| matches!(event.kind, EventKind::ZnodeChanged { change: trace::ZnodeChange::Deleted, owner, .. } if owner == session);
        assert_eq!(events.iter().filter(is_ephemeral_deletion).count(), 1);
    }
}

#[test]
fn a_closed_session_ends_at_once() {
    let events = with_ensemble(3, 2, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/e", CreateMode::Ephemeral).await;
        client.close();
        ensemble.sleep(0.5).await;
        assert_eq!(client.exists(NO_CAUSE, "/e", false).await, Err(ZkError::Closed));
        let other = ensemble.client("other").await;
        other.sync(NO_CAUSE, "/").await.unwrap();
        assert!(other.exists(NO_CAUSE, "/e", false).await.unwrap().value.is_none());
    });
    assert!(ended_sessions(&events).iter().any(|(_, expired, _)| !expired));
}

#[test]
fn a_paused_client_learns_on_resume_that_its_session_expired_and_opens_a_new_one() {
    with_ensemble(3, 3, |ensemble| async move {
        let client = ensemble.client("app").await;
        let (first, new) = wait_for_connection(&client).await;
        assert!(new);
        create(&client, "/e", CreateMode::Ephemeral).await;
        ensemble.world.pause("app", NO_CAUSE);
        ensemble.sleep(12.0).await;
        ensemble.world.resume("app", NO_CAUSE);
        let expired = wait_for_event(&client, |event| match event {
            ClientEvent::SessionExpired { session, .. } => Some(*session),
            _ => None,
        });
        assert_eq!(expired.await, first);
        let (second, new) = wait_for_connection(&client).await;
        assert!(new && second != first);
        assert!(client.exists(NO_CAUSE, "/e", false).await.unwrap().value.is_none());
        assert_eq!(client.session_id(), second);
    });
}

#[test]
fn a_short_client_pause_does_not_expire_the_session() {
    let events = with_ensemble(3, 4, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/e", CreateMode::Ephemeral).await;
        for _ in 0..5 {
            ensemble.world.pause("app", NO_CAUSE);
            ensemble.sleep(3.0).await;
            ensemble.world.resume("app", NO_CAUSE);
            ensemble.sleep(1.0).await;
        }
        assert!(client.exists(NO_CAUSE, "/e", false).await.unwrap().value.is_some());
    });
    assert_eq!(ended_sessions(&events), []);
}

#[test]
fn a_reconnecting_client_keeps_its_session_and_receives_missed_watch_events() {
    with_ensemble(3, 5, |ensemble| async move {
        let client = ensemble.client("app").await;
        let other = ensemble.client("other").await;
        create(&other, "/n", CreateMode::Persistent).await;
        client.sync(NO_CAUSE, "/n").await.unwrap();
        let (session, _) = wait_for_connection(&client).await;
        client.get_data(NO_CAUSE, "/n", true).await.unwrap();
        client.exists(NO_CAUSE, "/later", true).await.unwrap();
        let app = [Name::new("app")];
        let cut = ensemble.cut("cut", &app, &ensemble.members);
        other.set_data(NO_CAUSE, "/n", Bytes::from_static(b"missed"), -1).await.unwrap();
        wait_for_event(&client, |event| matches!(event, ClientEvent::Disconnected { .. }).then_some(())).await;
        ensemble.world.heal(cut);
        assert_eq!(wait_for_connection(&client).await, (session, false));
        let path = |event: &ClientEvent| match event {
            ClientEvent::Watch { path, .. } => Some(path.clone()),
            _ => None,
        };
        assert_eq!(wait_for_event(&client, path).await, "/n", "the watch must fire for the missed change");
        create(&other, "/later", CreateMode::Persistent).await;
        assert_eq!(wait_for_event(&client, path).await, "/later", "the other watch must be restored on the new member");
    });
}

#[test]
fn on_disconnect_in_flight_calls_fail_and_new_calls_wait() {
    with_ensemble(3, 6, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/n", CreateMode::Persistent).await;
        let app = [Name::new("app")];
        let cut = ensemble.cut("cut", &app, &ensemble.members);
        let in_flight = client.set_data(NO_CAUSE, "/n", Bytes::new(), -1).await;
        assert_eq!(in_flight, Err(ZkError::ConnectionLoss));
        let world = ensemble.world.clone();
        ensemble.world.spawn(async move {
            world.sleep(SECOND / 2).await;
            world.heal(cut);
        });
        let queued_write = client.set_data(NO_CAUSE, "/n", Bytes::new(), -1).await;
        assert!(queued_write.is_ok() || queued_write == Err(ZkError::SessionExpired), "{queued_write:?}");
    });
}
