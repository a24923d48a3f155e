//! Tests the guarantees of the client API.

use bytes::Bytes;
use trace::EventKind;
use zookeeper::{ClientEvent, CreateMode, ErrorCode, Op, OpResult, WatchKind, ZkError};

use crate::setup::{NO_CAUSE, create, create_op, wait_for_connection, wait_for_event, with_ensemble};

#[test]
fn a_standalone_member_serves_reads_and_writes() {
    with_ensemble(1, 1, |ensemble| async move {
        let client = ensemble.client("app").await;
        let path = create(&client, "/a", CreateMode::Persistent).await;
        assert_eq!(path, "/a");
        let stat = client.set_data(NO_CAUSE, "/a", Bytes::from_static(b"two"), 0).await.unwrap().value;
        assert_eq!((stat.version, stat.data_length), (1, 3));
        let (data, _) = client.get_data(NO_CAUSE, "/a", false).await.unwrap().value;
        assert_eq!(&data[..], b"two");
        assert_eq!(client.set_data(NO_CAUSE, "/a", Bytes::new(), 0).await, Err(ZkError::BadVersion));
        assert_eq!(client.get_data(NO_CAUSE, "/b", false).await, Err(ZkError::NoNode));
        assert_eq!(client.exists(NO_CAUSE, "/b", false).await.unwrap().value, None);
        assert_eq!(client.get_children(NO_CAUSE, "/", false).await.unwrap().value.0, ["a", "zookeeper"]);
        client.delete(NO_CAUSE, "/a", 1).await.unwrap();
        client.sync(NO_CAUSE, "/").await.unwrap();
        assert!(client.exists(NO_CAUSE, "/a", false).await.unwrap().value.is_none());
    });
}

#[test]
fn a_write_is_visible_to_another_client_after_sync() {
    with_ensemble(3, 2, |ensemble| async move {
        let writer = ensemble.client("writer").await;
        let reader = ensemble.client("reader").await;
        create(&writer, "/n", CreateMode::Persistent).await;
        for round in 0..20u8 {
            writer.set_data(NO_CAUSE, "/n", Bytes::from(vec![round]), -1).await.unwrap();
            reader.sync(NO_CAUSE, "/n").await.unwrap();
            assert_eq!(reader.get_data(NO_CAUSE, "/n", false).await.unwrap().value.0[..], [round]);
        }
    });
}

#[test]
fn a_read_after_a_watch_event_sees_the_change() {
    let events = with_ensemble(3, 3, |ensemble| async move {
        let writer = ensemble.client("writer").await;
        let watcher = ensemble.client("watcher").await;
        create(&writer, "/n", CreateMode::Persistent).await;
        watcher.sync(NO_CAUSE, "/n").await.unwrap();
        for _ in 0..20 {
            let seen = watcher.get_data(NO_CAUSE, "/n", true).await.unwrap().value.1.version;
            writer.set_data(NO_CAUSE, "/n", Bytes::new(), seen).await.unwrap();
            let read = watcher.get_data(NO_CAUSE, "/n", false);
            let notified = wait_for_event(&watcher, |event| match event {
                ClientEvent::Watch { path, kind, .. } => Some((path.clone(), *kind)),
                _ => None,
            });
            assert_eq!(notified.await, ("/n".into(), WatchKind::DataChanged));
            assert!(read.await.unwrap().value.1.version > seen, "a read after the watch event must see the change");
        }
    });
    // Each of the 20 writes fires the watch exactly once.
    let fired = events.iter().filter(|event| matches!(event.kind, EventKind::WatchFired { .. })).count();
    assert_eq!(fired, 20);
}

#[test]
fn watches_fire_on_creation_deletion_and_child_changes() {
    with_ensemble(3, 4, |ensemble| async move {
        let client = ensemble.client("app").await;
        wait_for_connection(&client).await;
        assert!(client.exists(NO_CAUSE, "/n", true).await.unwrap().value.is_none());
        client.get_children(NO_CAUSE, "/", true).await.unwrap();
        create(&client, "/n", CreateMode::Persistent).await;
        client.get_children(NO_CAUSE, "/n", true).await.unwrap();
        client.delete(NO_CAUSE, "/n", -1).await.unwrap();
        let mut notified = Vec::new();
        for _ in 0..3 {
            let event = |event: &ClientEvent| match event {
                ClientEvent::Watch { path, kind, .. } => Some((path.clone(), *kind)),
                _ => None,
            };
            notified.push(wait_for_event(&client, event).await);
        }
        let expected = [("/n", WatchKind::Created), ("/", WatchKind::ChildrenChanged), ("/n", WatchKind::Deleted)];
        assert_eq!(notified, expected.map(|(path, kind)| (path.to_owned(), kind)));
    });
}

#[test]
fn a_multi_is_atomic_and_reports_the_failed_operation() {
    with_ensemble(3, 5, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/epoch", CreateMode::Persistent).await;
        let check = |version| Op::Check { path: "/epoch".into(), version };
        let ops =
            vec![check(0), create_op("/a", CreateMode::Ephemeral), create_op("/s-", CreateMode::PersistentSequential)];
        let results = client.multi(NO_CAUSE, ops).await.unwrap().value;
        let OpResult::Created(created) = &results[2] else { panic!("{results:?}") };
        assert_eq!((results[0].clone(), created.path.as_str()), (OpResult::Checked, "/s-0000000002"));
        let ops = vec![create_op("/b", CreateMode::Persistent), check(1), create_op("/c", CreateMode::Persistent)];
        let refused = client.multi(NO_CAUSE, ops).await;
        assert_eq!(refused, Err(ZkError::Multi { index: 1, error: ErrorCode::BadVersion }));
        assert!(client.exists(NO_CAUSE, "/b", false).await.unwrap().value.is_none());
    });
}

#[test]
fn sequential_names_are_unique_across_clients_and_leader_changes() {
    with_ensemble(3, 6, |ensemble| async move {
        let clients = [ensemble.client("one").await, ensemble.client("two").await];
        create(&clients[0], "/q", CreateMode::Persistent).await;
        clients[1].sync(NO_CAUSE, "/q").await.unwrap();
        let mut names = Vec::new();
        for round in 0..10 {
            if round == 5 {
                ensemble.world.kill(ensemble.leader().await, NO_CAUSE);
            }
            for client in &clients {
                let created = client.create(NO_CAUSE, "/q/n-", Bytes::new(), CreateMode::PersistentSequential).await;
                names.extend(created.ok().map(|created| created.value.path));
            }
        }
        let mut unique = names.clone();
        unique.sort_unstable();
        unique.dedup();
        assert_eq!(unique.len(), names.len());
        assert!(names.len() >= 17, "at most a few were lost with the leader: {names:?}");
    });
}
