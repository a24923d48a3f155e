//! Tests with random crashes, pauses and network partitions, one broker at a time: no acks=all write is lost, and the
//! logs agree.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;

use host::sim::World;
use trace::Name;

use crate::support::*;

const SETTINGS: &[(&str, &str)] = &[("zookeeper.session.timeout.ms", "6000"), ("replica.lag.time.max.ms", "6000")];

/// Produces one value after another, trying each broker until one accepts. Returns the acknowledged values.
async fn produce_until_done(cluster: &Cluster, done: &Cell<bool>) -> BTreeSet<String> {
    let mut acked = BTreeSet::new();
    let mut to = 1;
    for number in 0.. {
        if done.get() {
            break;
        }
        let value = format!("{number}");
        match cluster.produce_batch(to, -1, batch(&[&value]), 2_000).await {
            Ok(_) => {
                acked.insert(value);
            }
            Err(_) => to = to % 3 + 1,
        }
        cluster.world.sleep(SECOND / 20).await;
    }
    acked
}

/// Injects faults into one broker at a time for about a simulated minute.
async fn inject_faults(world: World, seed: u64) {
    let mut entropy = world.entropy(&format!("chaos-{seed}"));
    let all = [1, 2, 3].map(name);
    for _ in 0..6 {
        world.sleep(entropy.below(3) * SECOND).await;
        let id = entropy.below(3) as i32 + 1;
        let duration = (1 + entropy.below(12)) * SECOND;
        let (fault, kind, target) = (Name::new("chaos"), Name::new("test"), name(id));
        let target = trace::FaultTarget::parse(kind, target);
        let fault = world.emit(ROOT, trace::EventKind::FaultBegan { fault, kind, target });
        match entropy.below(4) {
            0 => {
                world.kill(name(id), fault);
                world.sleep(duration).await;
                world.start(name(id), fault);
            }
            1 => {
                world.pause(name(id), fault);
                world.sleep(duration).await;
                world.resume(name(id), fault);
            }
            variant => {
                let mut peers: Vec<Name> = all.iter().copied().filter(|other| *other != name(id)).collect();
                if variant == 2 {
                    peers.push(Name::new("zk-1"));
                }
                world.cut(fault, &links(id, &peers));
                world.sleep(duration).await;
                world.heal(fault);
            }
        }
    }
}

fn assert_no_loss(seed: u64) {
    simulate(seed, async move |world| {
        let mut cluster = Cluster::start(world, 3, SETTINGS).await;
        cluster.create_topic(1, 3, &[("min.insync.replicas", "2")]).await;
        let done = Rc::new(Cell::new(false));
        let (world, chaos_done) = (cluster.world.clone(), done.clone());
        let chaos = async move {
            inject_faults(world.clone(), seed).await;
            world.sleep(20 * SECOND).await;
            chaos_done.set(true);
        };
        let (acked, ()) = join(produce_until_done(&cluster, &done), chaos).await;
        assert!(!acked.is_empty());
        cluster.await_partition(1, None, &[1, 2, 3]).await;
        let (leader, _, _) = cluster.partition(1).await.unwrap();
        let read: RefCell<BTreeSet<String>> = RefCell::default();
        let mut from = 0;
        loop {
            let (values, high_watermark) = cluster.fetch(leader, from).await.unwrap();
            from = values.last().map_or(high_watermark, |(offset, _)| offset + 1);
            read.borrow_mut().extend(values.into_iter().map(|(_, value)| value));
            if from >= high_watermark {
                break;
            }
        }
        let lost: Vec<&String> = acked.iter().filter(|value| !read.borrow().contains(*value)).collect();
        assert!(lost.is_empty(), "seed {seed} lost {lost:?} of {}", acked.len());
        let records = log_of(&mut cluster, leader).len();
        assert_equal_logs(&mut cluster, records).await;
        for id in 1..=3 {
            assert!(
                !cluster.event_kinds(name(id)).iter().any(|kind| matches!(kind, trace::EventKind::NodePanicked { .. }))
            );
        }
    });
}

#[test]
#[ignore = "slow"]
fn nothing_acked_is_lost_while_one_broker_at_a_time_fails() {
    let seeds: u64 = std::env::var("SEEDS").ok().and_then(|text| text.parse().ok()).unwrap_or(6);
    (100..100 + seeds).for_each(assert_no_loss);
}
