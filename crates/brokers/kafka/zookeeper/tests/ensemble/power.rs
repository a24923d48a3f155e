//! Tests power losses and disk faults, on one member or all.

use bytes::Bytes;
use host::sim::Keep;
use zookeeper::{Client, CreateMode, ZkError};

use crate::setup::{NO_CAUSE, create, with_snapshots};

/// Writes 1, 2, 3... to `/n`, repeating each value until it is acknowledged, and updates `acknowledged`.
async fn write_sequence(client: &Client, acknowledged: &mut u32, rounds: u32) {
    for _ in 0..rounds {
        let next = *acknowledged + 1;
        let written = client.set_data(NO_CAUSE, "/n", Bytes::from(next.to_string()), -1).await;
        match written {
            Ok(_) => *acknowledged = next,
            Err(ZkError::ConnectionLoss | ZkError::SessionExpired) => {}
            Err(error) => panic!("{error}"),
        }
    }
}

async fn read(client: &Client) -> u32 {
    loop {
        if client.sync(NO_CAUSE, "/n").await.is_ok()
            && let Ok(reply) = client.get_data(NO_CAUSE, "/n", false).await
        {
            return std::str::from_utf8(&reply.value.0).unwrap().parse().unwrap();
        }
    }
}

#[test]
fn a_power_loss_of_all_members_loses_nothing_acknowledged() {
    for seed in 0..6 {
        // Take a snapshot every few transactions, so that power also fails while one is being written.
        with_snapshots(3, seed, 7, move |ensemble| async move {
            let client = ensemble.client("app").await;
            create(&client, "/n", CreateMode::Persistent).await;
            let mut acknowledged = 0;
            for round in 0..4 {
                write_sequence(&client, &mut acknowledged, 10 + round * 3).await;
                let keep = [Keep::None, Keep::Random, Keep::All][(seed as usize + round as usize) % 3];
                for member in &ensemble.members {
                    ensemble.world.power_loss(*member, NO_CAUSE, keep);
                }
                ensemble.sleep(0.5).await;
                for member in &ensemble.members {
                    ensemble.world.start(*member, NO_CAUSE);
                }
                let found = read(&client).await;
                assert!(found >= acknowledged, "read {found}, but {acknowledged} was acknowledged");
                acknowledged = found;
            }
        });
    }
}

#[test]
fn members_that_lose_power_in_turn_lose_nothing_acknowledged() {
    for seed in 10..14 {
        with_snapshots(3, seed, 9, move |ensemble| async move {
            let client = ensemble.client("app").await;
            create(&client, "/n", CreateMode::Persistent).await;
            let mut acknowledged = 0;
            for round in 0..8usize {
                let victim = ensemble.members[(seed as usize + round) % 3];
                let world = ensemble.world.clone();
                ensemble.world.spawn(async move {
                    // Cut the power in the middle of the writes.
                    world.sleep(40_000_000).await;
                    world.power_loss(victim, NO_CAUSE, Keep::Random);
                    world.sleep(2_000_000_000).await;
                    world.start(victim, NO_CAUSE);
                });
                write_sequence(&client, &mut acknowledged, 20).await;
                ensemble.sleep(3.0).await;
                let found = read(&client).await;
                assert!(found >= acknowledged, "read {found}, but {acknowledged} was acknowledged");
                acknowledged = found;
            }
        });
    }
}

#[test]
fn a_stalled_follower_disk_does_not_block_writes() {
    with_snapshots(3, 20, 10_000, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/n", CreateMode::Persistent).await;
        let leader = ensemble.leader().await;
        let slow = ensemble.others(leader)[0];
        let fault = ensemble.cut_links("stall", &[]);
        ensemble.world.disk_fault(fault, slow, host::sim::DiskFault::Stalled);
        let before = ensemble.now();
        let mut acknowledged = 0;
        while acknowledged < 20 {
            write_sequence(&client, &mut acknowledged, 1).await;
        }
        assert!(ensemble.now() - before < 10.0, "took {} s", ensemble.now() - before);
        ensemble.world.heal(fault);
        ensemble.sleep(15.0).await;
        assert!(ensemble.roles()[&slow].1 >= 1);
    });
}

#[test]
fn a_member_exits_on_a_full_disk_and_rejoins_after_a_restart() {
    with_snapshots(3, 21, 10_000, |ensemble| async move {
        let client = ensemble.client("app").await;
        create(&client, "/n", CreateMode::Persistent).await;
        let leader = ensemble.leader().await;
        let fault = ensemble.cut_links("full", &[]);
        ensemble.world.disk_fault(fault, leader, host::sim::DiskFault::Full);
        let mut acknowledged = 0;
        while acknowledged < 20 {
            write_sequence(&client, &mut acknowledged, 1).await;
        }
        assert!(!ensemble.world.is_up(leader), "a member that cannot write its log must exit");
        ensemble.world.heal(fault);
        ensemble.world.start(leader, NO_CAUSE);
        ensemble.sleep(3.0).await;
        assert_eq!(ensemble.roles()[&leader].0, trace::ZabRole::Following);
        assert_eq!(read(&client).await, acknowledged);
    });
}
