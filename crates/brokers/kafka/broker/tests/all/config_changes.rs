//! Tests that changed settings and quotas reach a broker whose ZooKeeper server lags or cannot be reached.

use host::sim::Latency;
use trace::{EventId, Name};
use wire::kafka::ErrorCode;

use crate::quotas::{produce, set_quota};
use crate::support::*;

/// Starts a fault on broker 2, changes a quota and a topic's setting through broker 1, and ends the fault 40 s later.
/// The effects are checked without describe requests, which would make the broker reload.
fn assert_changes_survive(fault: impl AsyncFnOnce(&mut Cluster, EventId) + Send + 'static) {
    simulate(86, async move |world| {
        let mut cluster = Cluster::start_with_ensemble(world).await;
        cluster.create_topic_on(&[2]).await;
        cluster.await_partition(1, Some(2), &[2]).await;
        fault(&mut cluster, ROOT).await;
        assert_eq!(set_quota(&cluster, 1, "producer_byte_rate", Some(1_000.0)).await, ErrorCode::None);
        assert_eq!(cluster.set_topic_config(1, "min.insync.replicas", Some("2"), false).await, ErrorCode::None);
        cluster.world.sleep(40 * SECOND).await;
        cluster.world.heal(ROOT);
        cluster.world.sleep(60 * SECOND).await;
        assert_eq!(cluster.produce(2, -1, &["a"]).await, Err(ErrorCode::NotEnoughReplicas));
        assert!(!produce(&cluster, 2, 20_000).await.is_zero(), "the quota applies");
    });
}

fn cut_from_zookeeper(cluster: &Cluster, fault: EventId) {
    cluster.world.cut(fault, &links(2, &[Name::new("zk-2")]));
}

#[test]
fn a_broker_whose_zookeeper_server_lags_applies_changes() {
    assert_changes_survive(async |cluster, fault| {
        let inbound = ["zk-1", "zk-3"].map(|peer| (Name::new(peer), Name::new("zk-2")));
        cluster.world.slow(fault, &inbound, Latency { p50_ns: SECOND / 2, p99_ns: SECOND / 2 });
    });
}

#[test]
fn a_broker_that_cannot_read_zookeeper_applies_changes_later() {
    assert_changes_survive(async |cluster, fault| cut_from_zookeeper(cluster, fault));
}

#[test]
fn a_broker_whose_session_has_expired_applies_changes_when_it_returns() {
    assert_changes_survive(async |cluster, fault| {
        cut_from_zookeeper(cluster, fault);
        let is_gone =
            async |cluster: &mut Cluster| cluster.metadata(1, &[]).await.is_some_and(|it| it.brokers.len() == 2);
        cluster.wait_until("the session expires", is_gone).await;
    });
}
