//! Random faults of the brokers, the store and the links between them.

use activemq_store::STORE_NODE;
use host::sim::{DiskFault, Keep};
use trace::EventKind;

use crate::load::Load;
use crate::support::{Cluster, ROOT, Setup};

const NODES: [&str; 3] = ["broker-1", "broker-2", STORE_NODE];

async fn inject_faults(cluster: &Cluster) {
    let (world, mut entropy) = (&cluster.world, cluster.world.entropy("faults"));
    for _ in 0..6 {
        let (node, mut fault) = (NODES[entropy.below(3) as usize], cluster.fault());
        match entropy.below(7) {
            0 => _ = world.kill(node, ROOT),
            1 => _ = world.power_loss(node, ROOT, Keep::Random),
            2 => _ = world.pause(node, ROOT),
            3 => fault = cluster.cut(NODES[entropy.below(2) as usize], STORE_NODE),
            4 => world.disk_fault(fault, STORE_NODE, DiskFault::Full),
            5 => _ = world.reset_connections(fault, &[node.into()], &[STORE_NODE.into(), "client".into()]),
            _ => {
                // A write is in the page cache, but not durable, when the power fails.
                world.disk_fault(fault, STORE_NODE, DiskFault::Stalled);
                cluster.sleep(2.5).await;
                world.power_loss(STORE_NODE, ROOT, Keep::Random);
                world.kill(node, ROOT);
            }
        }
        cluster.sleep([0.5, 3.0, 15.0, 110.0][entropy.below(4) as usize]).await;
        world.heal(fault);
        world.resume(node, ROOT);
        NODES.into_iter().filter(|node| !world.is_up(*node)).for_each(|node| _ = world.start(node, ROOT));
        cluster.sleep(entropy.below(8000) as f64 / 1000.0).await;
    }
}

#[test]
#[ignore = "slow"]
fn random_faults_lose_no_accepted_message_and_only_the_holder_writes() {
    for seed in 0..12 {
        Setup { seed, settings: &[("journalMaxFileLength", "2048")], ..Setup::default() }.run(async |cluster| {
            let load = Load::start(cluster, 2.0, Some(30)).await;
            inject_faults(cluster).await;
            load.assert_nothing_lost(cluster, 130.0).await;
            assert_eq!(cluster.writes_without_lock(), 0);
            assert_eq!(cluster.events(|it| matches!(it, EventKind::FatalError { .. })), []);
        });
    }
}
