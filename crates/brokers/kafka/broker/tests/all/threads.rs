//! Tests how a stalled disk blocks the request handler threads (`num.io.threads`).

use std::time::Duration;

use host::sim::DiskFault;

use crate::support::*;

#[test]
fn a_stalled_disk_blocks_all_requests_once_every_io_thread_waits_for_it() {
    for (producers, expect_blocked) in [(1, false), (2, true)] {
        simulate(130, async move |world| {
            let mut cluster = Cluster::start(world, 1, &[("num.io.threads", "2")]).await;
            cluster.create_topic(1, 1, &[]).await;
            let stall = fault(&cluster, "disk");
            cluster.world.disk_fault(stall, name(1), DiskFault::Stalled);
            let write = async |index: i32| {
                if index < producers {
                    cluster.produce(1, 1, &["value"]).await.unwrap();
                }
            };
            let time_metadata = async {
                cluster.client.sleep(Duration::from_secs(1)).await;
                let before = cluster.client.now();
                cluster.metadata(1, &[TOPIC]).await.expect("a response");
                cluster.client.now() - before
            };
            let heal = async {
                cluster.client.sleep(Duration::from_secs(5)).await;
                cluster.world.heal(stall);
            };
            let (_, (elapsed, ())) = join(join(write(0), write(1)), join(time_metadata, heal)).await;
            assert_eq!(elapsed > Duration::from_secs(3), expect_blocked, "{producers} producers: {elapsed:?}");
        });
    }
}
