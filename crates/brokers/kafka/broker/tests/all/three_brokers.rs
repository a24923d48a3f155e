//! Tests of replication, failover and recovery, with three brokers and one ZooKeeper server.

use std::time::Duration;

use broker::Flaws;
use host::sim::{Keep, World};
use trace::{EventKind, Name};
use wire::kafka::messages::DeleteTopicsRequest;
use wire::kafka::{ErrorCode, Response};

use crate::support::*;

const SETTINGS: &[(&str, &str)] = &[("zookeeper.session.timeout.ms", "6000"), ("replica.lag.time.max.ms", "10000")];

/// Starts three brokers with one partition on all of them. Also returns the leader.
async fn start_with_topic(world: World, settings: &[(&str, &str)]) -> (Cluster, i32) {
    let mut cluster = Cluster::start(world, 3, SETTINGS).await;
    cluster.create_topic(1, 3, settings).await;
    let (leader, _) = cluster.await_partition(1, None, &[1, 2, 3]).await;
    (cluster, leader)
}

#[test]
fn an_acked_batch_is_on_every_replica() {
    simulate(10, async |world| {
        let (mut cluster, leader) = start_with_topic(world, &[]).await;
        for (index, value) in ["a", "b", "c"].into_iter().enumerate() {
            assert_eq!(cluster.produce(leader, -1, &[value]).await, Ok(index as i64));
            let logs = [1, 2, 3].map(|id| log_of(&mut cluster, id));
            assert!(logs.iter().all(|log| log.len() == index + 1), "{logs:?}");
        }
        let follower = other_brokers(leader)[0];
        assert_eq!(cluster.produce(follower, -1, &["d"]).await, Err(ErrorCode::NotLeaderOrFollower));
        let (read, high_watermark) = cluster.fetch(follower, 0).await.expect("followers serve consumers too (KIP-392)");
        assert_eq!(read.len() as i64, high_watermark, "a follower serves up to its high watermark");
        cluster.world.sleep(SECOND).await;
        for id in other_brokers(leader) {
            let is_high_watermark_update =
                |kind: &EventKind| matches!(kind, EventKind::HighWatermarkMoved { to: 3, leading: false, .. });
            assert!(
                cluster.event_kinds(name(id)).iter().any(is_high_watermark_update),
                "follower {id} knows the high watermark"
            );
        }
    });
}

#[test]
fn a_crashed_leader_is_replaced_truncated_and_readmitted() {
    simulate(11, async |world| {
        let (mut cluster, old) = start_with_topic(world, &[]).await;
        cluster.produce(old, -1, &["committed"]).await.unwrap();
        // A record that only the leader has is acknowledged with acks=1, and then lost.
        let cut = fault(&cluster, "followers");
        let peers = other_brokers(old).map(name);
        cluster.world.cut(cut, &links(old, &peers));
        assert_eq!(cluster.produce(old, 1, &["unreplicated"]).await, Ok(1));
        let crash = cluster.world.power_loss(name(old), cut, Keep::All);
        cluster.world.heal(cut);
        let observer = other_brokers(old)[0];
        let (new, epoch) = cluster.await_partition(observer, None, &other_brokers(old)).await;
        assert!(new != old && epoch > 0);
        assert_eq!(cluster.produce(new, -1, &["kept"]).await, Ok(1));
        // ListOffsets returns the epoch of the record, not that of the leader.
        assert_eq!(cluster.list_offset(new, -2, 7).await, Ok(0));
        let in_epoch_0 = |kind: &EventKind| matches!(kind, EventKind::OffsetListed { asked: -2, leader_epoch: 0, .. });
        assert!(cluster.event_kinds(name(new)).iter().any(in_epoch_0));

        cluster.world.start(name(old), crash);
        cluster.await_partition(observer, Some(new), &[1, 2, 3]).await;
        let truncated = |kind: &EventKind| matches!(kind, EventKind::Truncated { to: 1, from: 2, .. });
        assert!(cluster.event_kinds(name(old)).iter().any(truncated));
        assert_eq!(cluster.produce(new, -1, &["all"]).await, Ok(2));
        assert_equal_logs(&mut cluster, 3).await;
        let (values, high_watermark) = cluster.fetch(new, 0).await.unwrap();
        let expected = [(0, "committed"), (1, "kept"), (2, "all")].map(|(offset, value)| (offset, value.to_owned()));
        assert_eq!((values.as_slice(), high_watermark), (expected.as_slice(), 3));
    });
}

#[test]
fn a_silent_follower_leaves_the_isr_and_returns() {
    simulate(12, async |world| {
        let (mut cluster, leader) = start_with_topic(world, &[("min.insync.replicas", "3")]).await;
        let [mut slow, mut other] = other_brokers(leader);
        // The leader must reach the controller to change its ISR.
        if cluster.metadata(1, &[]).await.unwrap().controller_id.0 == slow {
            (slow, other) = (other, slow);
        }
        let cut = fault(&cluster, "follower");
        // The follower keeps its ZooKeeper session, so the leader must shrink the ISR, not the controller.
        cluster.world.cut(cut, &links(slow, &[name(leader)]));
        let timed_out = cluster.produce_batch(leader, -1, batch(&["a"]), 1_000).await;
        assert_eq!(timed_out, Err(ErrorCode::RequestTimedOut));
        let mut shrunk_isr = vec![leader, other];
        shrunk_isr.sort_unstable();
        cluster.await_partition(other, Some(leader), &shrunk_isr).await;
        assert_eq!(cluster.produce(leader, -1, &["b"]).await, Err(ErrorCode::NotEnoughReplicas));
        assert_eq!(
            cluster.fetch(leader, 1).await,
            Ok((vec![], 0)),
            "a fetch above the high watermark is empty, not an error"
        );
        assert_eq!(
            cluster.fetch(leader, 0).await.unwrap().1,
            0,
            "the high watermark does not advance under min.insync.replicas"
        );
        cluster.world.heal(cut);
        cluster.await_partition(other, Some(leader), &[1, 2, 3]).await;
        assert_eq!(cluster.produce(leader, -1, &["c"]).await, Ok(1));
        let event_kinds = cluster.event_kinds(name(leader));
        for expected in ["IsrProposed", "IsrChanged"] {
            let count = event_kinds.iter().filter(|kind| format!("{kind:?}").starts_with(expected)).count();
            assert_eq!(count, 2, "{expected}: one shrink and one expansion");
        }
        assert_equal_logs(&mut cluster, 2).await;
    });
}

#[test]
fn an_isolated_leader_commits_nothing_and_truncates_when_it_returns() {
    simulate(13, async |world| {
        let (mut cluster, old) = start_with_topic(world, &[("min.insync.replicas", "2")]).await;
        cluster.produce(old, -1, &["a"]).await.unwrap();
        let cut = fault(&cluster, "leader");
        let [one, two] = other_brokers(old).map(name);
        cluster.world.cut(cut, &links(old, &[one, two, Name::new("zk-1")]));
        let (new, _) = cluster.await_partition(other_brokers(old)[0], None, &other_brokers(old)).await;
        assert_ne!(new, old);
        // The old leader does not know that it was replaced.
        assert_eq!(cluster.produce(old, 1, &["zombie"]).await, Ok(1));
        let stale = cluster.produce_batch(old, -1, batch(&["never"]), 2_000).await;
        assert_eq!(stale, Err(ErrorCode::RequestTimedOut));
        assert_eq!(cluster.produce(new, -1, &["b"]).await, Ok(1));
        cluster.world.heal(cut);
        cluster.await_partition(other_brokers(old)[0], Some(new), &[1, 2, 3]).await;
        assert_equal_logs(&mut cluster, 2).await;
        let refused = cluster.produce(old, 1, &["no"]).await;
        assert_eq!(refused, Err(ErrorCode::NotLeaderOrFollower));
    });
}

#[test]
fn another_broker_takes_over_when_the_controller_dies() {
    simulate(14, async |world| {
        let (mut cluster, leader) = start_with_topic(world, &[]).await;
        let controller = cluster.metadata(1, &[]).await.unwrap().controller_id.0;
        let crash = cluster.world.kill(name(controller), ROOT);
        let observer = other_brokers(controller)[0];
        cluster
            .wait_until("another controller", async |cluster| {
                let metadata = cluster.metadata(observer, &[]).await.unwrap();
                metadata.controller_id.0 != controller && metadata.brokers.len() == 2
            })
            .await;
        cluster.await_partition(observer, None, &other_brokers(controller)).await;
        cluster.world.start(name(controller), crash);
        cluster.await_partition(observer, None, &[1, 2, 3]).await;
        cluster.collect();
        let epochs: Vec<i32> = cluster
            .events
            .iter()
            .filter_map(|event| match event.kind {
                EventKind::ControllerElected { epoch } => Some(epoch),
                _ => None,
            })
            .collect();
        assert_eq!(epochs, [1, 2]);
        let (leader_now, _) = cluster.await_partition(observer, None, &[1, 2, 3]).await;
        assert!(leader == controller || leader_now == leader, "only the controller's own partitions moved");
    });
}

#[test]
fn with_flush_messages_1_nothing_acked_is_lost_when_all_machines_lose_power() {
    simulate(15, async |world| {
        let settings = [("flush.messages", "1"), ("min.insync.replicas", "2")];
        let (mut cluster, leader) = start_with_topic(world, &settings).await;
        for value in ["a", "b", "c", "d"] {
            cluster.produce(leader, -1, &[value]).await.unwrap();
        }
        for id in 1..=3 {
            cluster.world.power_loss(name(id), ROOT, Keep::None);
        }
        cluster.world.sleep(10 * SECOND).await;
        for id in 1..=3 {
            cluster.world.start(name(id), ROOT);
        }
        cluster
            .wait_until("all four records again", async |cluster| {
                for id in 1..=3 {
                    if cluster
                        .fetch(id, 0)
                        .await
                        .is_ok_and(|(all, high_watermark)| all.len() == 4 && high_watermark == 4)
                    {
                        return true;
                    }
                }
                false
            })
            .await;
    });
}

#[test]
fn a_deleted_topic_is_gone_from_metadata_and_disks() {
    simulate(16, async |world| {
        let (mut cluster, leader) = start_with_topic(world, &[]).await;
        cluster.produce(leader, -1, &["a"]).await.unwrap();
        let controller = cluster.metadata(1, &[]).await.unwrap().controller_id.0;
        let request = DeleteTopicsRequest::default().with_topic_names(vec![topic_name(TOPIC)]).with_timeout_ms(20_000);
        let Some(Response::DeleteTopics(response)) = cluster.call(controller, 5, request).await else {
            panic!("no response")
        };
        assert_eq!(response.responses[0].error_code, 0);
        cluster
            .wait_until("no directory is left", async |cluster| {
                (1..=3).all(|id| {
                    cluster.world.disk(name(id)).list("data").unwrap().iter().all(|entry| entry.name != "orders-0")
                })
            })
            .await;
        cluster.world.sleep(SECOND).await;
        cluster.create_topic(1, 3, &[]).await;
        let (leader, _) = cluster.await_partition(1, None, &[1, 2, 3]).await;
        assert_eq!(cluster.produce(leader, -1, &["recreated"]).await, Ok(0));
    });
}

#[test]
fn a_new_leader_hides_its_lagging_high_watermark() {
    simulate(18, async |world| {
        let (mut cluster, [old, new, other]) = start_with_separate_controller(world, Flaws::NONE).await;
        assert_eq!(cluster.produce(old, -1, &["acked"]).await, Ok(1));
        assert_eq!(cluster.list_offset(old, -1, 7).await, Ok(2));
        cluster.world.power_loss(name(old), ROOT, Keep::All);
        let cut = fault(&cluster, "new - other");
        cluster.world.cut(cut, &links(new, &[name(other)]));
        cluster
            .wait_until("the new leader responds with OFFSET_NOT_AVAILABLE", async |cluster| {
                cluster.list_offset(new, -1, 7).await == Err(ErrorCode::OffsetNotAvailable)
            })
            .await;
        assert_eq!(
            cluster.list_offset(new, -1, 4).await,
            Err(ErrorCode::LeaderNotAvailable),
            "version 4 has no OFFSET_NOT_AVAILABLE"
        );
        assert_eq!(cluster.list_offset(new, -2, 7).await, Ok(0));
        cluster.world.heal(cut);
        cluster
            .wait_until("the latest offset is available", async |cluster| {
                cluster.list_offset(new, -1, 7).await == Ok(2)
            })
            .await;
    });
}

#[test]
fn the_same_seed_gives_the_same_run() {
    let run = || {
        simulate(17, async |world| {
            let (mut cluster, leader) = start_with_topic(world, &[]).await;
            cluster.produce(leader, -1, &["a"]).await.unwrap();
            cluster.world.kill(name(leader), ROOT);
            let (new, _) = cluster.await_partition(other_brokers(leader)[0], None, &other_brokers(leader)).await;
            cluster.produce(new, -1, &["b"]).await.unwrap();
            let Cluster { world, client, .. } = cluster;
            drop(client);
            world.finish().fingerprint
        })
    };
    assert_eq!(run(), run());
}

#[test]
fn a_consumer_is_sent_to_the_in_sync_follower_in_its_rack_and_served_there() {
    const RACK_AWARE: &[(&str, &str)] =
        &[("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector")];
    simulate(26, async |world| {
        let mut cluster = Cluster::start(world, 3, RACK_AWARE).await;
        cluster.create_topic(1, 3, &[]).await;
        let (leader, _) = cluster.await_partition(1, None, &[1, 2, 3]).await;
        let [same_rack_follower, _] = other_brokers(leader);
        assert_eq!(cluster.produce(leader, -1, &["a"]).await, Ok(0));
        let fetch = async |to: i32, from: i64, rack: String, wait: i32| {
            let request = fetch_request(from, wait).with_rack_id(text(&rack));
            let Some(Response::Fetch(mut response)) = cluster.call(to, 11, request).await else {
                panic!("no response")
            };
            let data = response.responses.remove(0).partitions.remove(0);
            assert_eq!(data.error_code, 0);
            (data.preferred_read_replica.0, values(data.records.unwrap_or_default()).len())
        };
        assert_eq!(fetch(leader, 0, format!("rack-{same_rack_follower}"), 0).await, (same_rack_follower, 0));
        assert_eq!(fetch(leader, 0, format!("rack-{leader}"), 0).await, (-1, 1));
        assert_eq!(fetch(leader, 0, "elsewhere".to_owned(), 0).await, (-1, 1));
        // The follower learns of the next record's commit while the consumer waits there.
        let next = async {
            cluster.client.sleep(Duration::from_millis(300)).await;
            cluster.produce(leader, -1, &["b"]).await
        };
        let (read, produced) =
            join(fetch(same_rack_follower, 1, format!("rack-{same_rack_follower}"), 5_000), next).await;
        assert_eq!((read, produced), ((-1, 1), Ok(1)));
        let ahead = cluster.call(same_rack_follower, 11, fetch_request(9, 0)).await;
        let Some(Response::Fetch(ahead)) = ahead else { panic!("no response") };
        assert_eq!(ErrorCode::from_code(ahead.responses[0].partitions[0].error_code), ErrorCode::OffsetOutOfRange);
    });
}
