//! Tests of controlled shutdown.

use std::rc::Rc;

use tokio::sync::Notify;
use trace::EventKind;

use crate::support::*;

const SETTINGS: &[(&str, &str)] = &[("zookeeper.session.timeout.ms", "6000")];

#[test]
fn a_controlled_shutdown_moves_leaderships_and_skips_recovery() {
    simulate(30, async |world| {
        let stop = Rc::new(Notify::new());
        let stop_signal = stop.clone();
        let boot = move |host| {
            let stop_signal = stop_signal.clone();
            let stop = async move {
                stop_signal.notified().await;
                ROOT
            };
            broker::run_broker(
                host,
                broker_config(4, SETTINGS, broker::Flaws::NONE),
                broker::Users::default(),
                Box::pin(stop),
            )
        };
        let mut cluster = Cluster::start(world, 3, SETTINGS).await;
        add_node(&cluster.world, "broker-4", boot);
        cluster.world.start("broker-4", ROOT);
        cluster
            .wait_until("broker 4 is known", async |cluster| {
                let metadata = cluster.metadata(1, &[]).await.unwrap();
                metadata.brokers.len() == 4
            })
            .await;
        cluster.create_topic_on(&[4, 1]).await;
        cluster.await_partition(1, Some(4), &[1, 4]).await;
        cluster.produce(4, -1, &["a"]).await.unwrap();

        stop.notify_one();
        cluster.wait_until("broker 4 has exited", async |cluster| !cluster.world.is_up("broker-4")).await;
        let is_session_closed = |kind: &EventKind| matches!(kind, EventKind::SessionEnded { expired: false, .. });
        cluster
            .wait_until("the session is closed, not left to expire", async |cluster| {
                cluster.event_kinds("zk-1").iter().any(is_session_closed)
            })
            .await;
        let (values, _) = cluster.fetch(1, 0).await.expect("broker 1 leads already");
        assert_eq!(values.len(), 1);
        cluster.await_partition(1, Some(1), &[1]).await;

        cluster.world.start("broker-4", ROOT);
        cluster.await_partition(1, Some(1), &[1, 4]).await;
        let clean =
            |kind: &EventKind| matches!(kind, EventKind::LogLoaded { clean: true, log_end: 1, high_watermark: 1, .. });
        assert!(cluster.event_kinds("broker-4").iter().any(clean));
    });
}
