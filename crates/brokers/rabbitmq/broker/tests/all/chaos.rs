//! Random faults while clients publish and consume.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use host::sim::Keep;
use host::{Entropy, Host};
use rabbitmq_client::{AMQPValue, Channel, Error, Event, FieldTable, request};
use trace::broker_name;

use crate::support::*;

#[derive(Default)]
struct Progress {
    last_published: Cell<u32>,
    is_done: Cell<bool>,
    /// The number of publishers that wait for a confirm.
    waiting: Cell<u32>,
    confirmed: RefCell<BTreeSet<u32>>,
    received: RefCell<BTreeSet<u32>>,
}

async fn open(host: &Host, node: i32) -> Result<Channel, Error> {
    host.sleep(Duration::from_millis(300)).await;
    try_connect(host, node).await?.open_channel(ROOT).await
}

async fn publish_batch(channel: &mut Channel, queue: &str, progress: &Progress) -> Result<(), Error> {
    let first = progress.last_published.replace(progress.last_published.get() + 3) + 1;
    let mut open: BTreeMap<_, _> =
        (first..first + 3).map(|it| (channel.publish(ROOT, "", queue, true, &message(it)), it)).collect();
    while !open.is_empty() {
        if let (Event::Confirm { delivery_tag, multiple, is_ack }, _) = channel.next().await? {
            let settled = open.extract_if(if multiple { 0 } else { delivery_tag }..=delivery_tag, |_, _| true);
            progress.confirmed.borrow_mut().extend(settled.filter(|_| is_ack).map(|(_, number)| number));
        }
    }
    Ok(())
}

async fn run_publisher(host: &Host, node: i32, queue: &str, progress: &Progress) -> Result<(), Error> {
    let mut channel = open(host, node).await?;
    channel.call(ROOT, request::select_confirms()).await?;
    while !progress.is_done.get() {
        progress.waiting.update(|count| count + 1);
        let result = publish_batch(&mut channel, queue, progress).await;
        progress.waiting.update(|count| count - 1);
        result?;
        host.sleep(Duration::from_millis(900)).await;
    }
    std::future::pending().await
}

async fn run_consumer(host: &Host, node: i32, queue: &str, progress: &Progress) -> Result<(), Error> {
    let mut channel = open(host, node).await?;
    channel.call(ROOT, request::prefetch(3)).await?;
    channel.call(ROOT, request::consume(queue, false, FieldTable::default())).await?;
    while let (Event::Delivery(delivery), _) = channel.next().await? {
        host.sleep(Duration::from_millis(50)).await;
        progress.received.borrow_mut().insert(number(&delivery));
        channel.send(ROOT, request::ack(delivery.delivery_tag));
    }
    Ok(())
}

/// Applies one fault to a random node, and heals it after a random time.
async fn apply_fault(cluster: &Cluster, entropy: &mut Entropy, allows_power_loss: bool) {
    let node = 1 + entropy.below(3) as i32;
    let (name, duration) = (broker_name(node), [0.05, 1.0, 9.0, 25.0][entropy.below(4) as usize]);
    let mut cut = None;
    match entropy.below(6) {
        0 => cluster.stop(node).await,
        1 if allows_power_loss => _ = cluster.world.power_loss(name, ROOT, Keep::Random),
        1 | 2 => cluster.kill(node),
        3 => _ = cluster.world.pause(name, ROOT),
        4 => cut = Some(cluster.isolate(node)),
        _ => _ = cluster.world.reset_connections(cluster.fault(), &[name], &[broker_name(node % 3 + 1)]),
    }
    cluster.sleep(duration).await;
    cut.into_iter().for_each(|fault| cluster.world.heal(fault));
    cluster.world.resume(name, ROOT);
    if !cluster.world.is_up(name) {
        cluster.restart(node);
    }
    cluster.sleep(entropy.below(2000) as f64 / 1000.0).await;
}

#[test]
#[ignore = "slow"]
fn every_confirmed_message_is_delivered_after_random_faults() {
    let seeds = std::env::var("ODRADEK_ALL_SEEDS").map_or(4, |_| 16);
    for seed in 0..seeds {
        let settings = &[("net_ticktime", "12"), ("heartbeat", "5")];
        Setup { seed, settings, ..Setup::default() }.run(async move |cluster| {
            let is_quorum = seed % 4 != 0;
            let arguments =
                if is_quorum { with(quorum(), [("x-delivery-limit", AMQPValue::LongInt(-1))]) } else { classic() };
            cluster.declare(1, "q", arguments).await;
            let progress = Rc::new(Progress::default());
            for (node, publishes) in (1..=3).flat_map(|node| [(node, true), (node, false)]) {
                let (host, progress) = (cluster.client.clone(), progress.clone());
                cluster.client.spawn("client", async move {
                    loop {
                        let _ = match publishes {
                            true => run_publisher(&host, node, "q", &progress).await,
                            false => run_consumer(&host, node, "q", &progress).await,
                        };
                    }
                });
            }
            let mut entropy = cluster.client.entropy("faults");
            for _ in 0..8 {
                apply_fault(cluster, &mut entropy, is_quorum).await;
            }
            progress.is_done.set(true);
            cluster.sleep(30.0).await;
            let (confirmed, received) = (progress.confirmed.borrow().clone(), progress.received.borrow().clone());
            let lost: Vec<_> = confirmed.difference(&received).collect();
            assert!(confirmed.len() > 10 && lost.is_empty(), "seed {seed}: lost {lost:?}\n{}", cluster.describe());
            assert_eq!(progress.waiting.get(), 0, "seed {seed}: a publisher still waits\n{}", cluster.describe());
        });
    }
}
