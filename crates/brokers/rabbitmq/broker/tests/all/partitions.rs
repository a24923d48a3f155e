//! Nodes that are cut off or frozen.

use std::time::Duration;

use odradek_rabbitmq_broker::{Flaw, Flaws};
use rabbitmq_client::{Event, FieldTable, request};
use trace::broker_name;

use crate::support::*;

/// Cuts broker-1 off, and heals the partition after `seconds`.
fn isolate_for(cluster: &Cluster, seconds: u64) {
    let (fault, world) = (cluster.isolate(1), cluster.world.clone());
    cluster.world.spawn(async move {
        world.sleep(seconds * 1_000_000_000).await;
        world.heal(fault);
    });
}

#[test]
fn the_majority_elects_a_leader_after_the_failure_detector_suspects_a_frozen_one() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "q", quorum()).await;
        let mut publisher = cluster.publisher(2).await;
        assert_confirmed(&mut publisher, "q", 1..=1).await;
        cluster.sleep(5.0).await;
        cluster.world.pause(broker_name(1), ROOT);
        cluster.assert_takes(5.0..=11.5, assert_confirmed(&mut publisher, "q", 2..=100)).await;
        cluster.sleep(70.0).await;
        cluster.world.resume(broker_name(1), ROOT);
        assert_eq!(cluster.assert_takes(0.0..=5.0, cluster.drain(1, "q")).await, numbers(1..=100));
    });
}

#[test]
fn a_publisher_on_the_minority_is_confirmed_in_order_after_healing() {
    for (seconds, pause) in [(40, 53.0..=55.0), (90, 90.0..=92.5)] {
        on_three_nodes(async move |cluster| {
            cluster.declare(1, "q", quorum()).await;
            let (mut publisher, mut consumer) = (cluster.publisher(1).await, cluster.consumer(1, "q", 10).await);
            assert_confirmed(&mut publisher, "q", 1..=1).await;
            assert_eq!(receive(&mut consumer, 1).await, [1]);
            cluster.sleep(5.0).await;
            isolate_for(cluster, seconds);
            cluster.assert_takes(pause, assert_confirmed(&mut publisher, "q", 2..=200)).await;
            assert_eq!(cluster.assert_takes(0.0..=2.0, receive(&mut consumer, 199)).await, numbers(2..=200));
        });
    }
}

#[test]
#[ignore = "slow"]
fn each_flaw_of_partitions_keeps_a_publisher_on_the_minority_waiting() {
    for flaw in [Flaw::PublishNotResent, Flaw::FlowControlNotReleased, Flaw::NoReconnectAfterPartition] {
        Setup { flaws: Flaws::NONE.with(flaw), ..Setup::default() }.run(async move |cluster| {
            cluster.declare(1, "q", quorum()).await;
            let mut publisher = cluster.publisher(1).await;
            isolate_for(cluster, 90);
            let confirmed =
                cluster.client.timeout(Duration::from_secs(150), publish(&mut publisher, "q", 1..=100)).await;
            assert!(confirmed.is_err(), "{flaw:?}");
        });
    }
}

#[test]
fn a_classic_queue_beyond_a_partition_fails_at_the_net_tick_and_is_back_at_healing() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "q", classic()).await;
        let (mut far, mut consumer) = (cluster.publisher(2).await, cluster.consumer(2, "q", 10).await);
        let fault = cluster.isolate(1);
        assert_eq!(cluster.assert_takes(60.0..=75.0, publish(&mut far, "q", 1..=1)).await, [1]);
        assert_eq!(next(&mut consumer).await, Event::Cancelled("q".into()));
        assert_eq!(cluster.assert_takes(6.9..=7.1, publish(&mut far, "q", 2..=2)).await, [2]);
        let mut near = cluster.publisher(1).await;
        cluster.assert_takes(0.0..=0.1, assert_confirmed(&mut near, "q", 3..=3)).await;
        cluster.world.heal(fault);
        cluster.assert_takes(0.0..=1.1, assert_confirmed(&mut far, "q", 4..=4)).await;
    });
}

#[test]
fn the_minority_repeats_known_declarations_and_times_out_on_new_ones() {
    on_three_nodes(async |cluster| {
        let exchange = |name| request::declare_exchange(name, "direct", FieldTable::default());
        cluster.declare(1, "known", quorum()).await;
        call(&mut cluster.channel(1).await, exchange("known")).await;
        cluster.isolate(1);
        let timed_out = "in vhost '/' on node 'rabbit@broker-1' because the metadata store operation timed out";
        for (method, expected) in [
            (declare("q", "exclusive", classic()), format!("Could not declare queue 'q' {timed_out}")),
            (declare("q", "durable", quorum()), format!("Could not declare quorum queue 'q' {timed_out}")),
            (exchange("x"), "failed to declare exchange 'x' in vhost '/' because the operation timed out".into()),
            (request::bind_queue("known", "known", "", classic()), "Could not add binding due to timeout".into()),
        ] {
            let mut waiting = cluster.channel(1).await;
            let mut other = waiting.connection().open_channel(ROOT).await.unwrap();
            waiting.send(ROOT, method);
            for known in [exchange("known"), declare("known", "durable", quorum())] {
                cluster.assert_takes(0.0..=0.3, call(&mut other, known)).await;
            }
            let error = cluster.assert_takes(29.5..=30.5, other.next()).await.unwrap_err();
            assert_eq!(error.reply().unwrap().to_string(), format!("541 INTERNAL_ERROR - {expected}"));
        }
    });
}

#[test]
fn a_new_quorum_queue_on_the_majority_waits_for_the_silent_member() {
    on_three_nodes(async |cluster| {
        cluster.sleep(5.0).await;
        cluster.isolate(1);
        cluster.sleep(15.0).await;
        cluster.assert_takes(0.0..=0.2, cluster.declare(2, "classic", classic())).await;
        cluster.assert_takes(45.0..=60.0, cluster.declare(2, "before", quorum())).await;
        cluster.assert_takes(7.0..=7.3, cluster.declare(2, "after", quorum())).await;
    });
}

#[test]
fn pause_minority_withholds_confirms_from_the_net_tick_until_healing() {
    Setup { settings: &[("cluster_partition_handling", "pause_minority")], ..Setup::default() }.run(async |cluster| {
        cluster.declare(1, "q", classic()).await;
        let (mut publisher, mut consumer) = (cluster.publisher(1).await, cluster.consumer(1, "q", 10).await);
        isolate_for(cluster, 90);
        cluster.assert_takes(0.0..=0.1, assert_confirmed(&mut publisher, "q", 1..=1)).await;
        cluster.sleep(80.0).await;
        publisher.publish(ROOT, "", "q", false, &message(2));
        assert_eq!(cluster.assert_takes(0.0..=0.1, receive(&mut consumer, 2)).await, [1, 2]);
        let confirm = cluster.assert_takes(9.5..=11.0, next(&mut publisher)).await;
        assert_eq!(confirm, Event::Confirm { delivery_tag: 2, multiple: false, is_ack: true });
    });
}

#[test]
fn an_exclusive_queue_survives_a_partition_unless_the_flaw_is_on() {
    for flaws in [Flaws::NONE, Flaws::NONE.with(Flaw::ExclusiveQueueDeletedInPartition)] {
        Setup { flaws, ..Setup::default() }.run(async move |cluster| {
            let mut consumer = cluster.channel(1).await;
            call(&mut consumer, declare("q", "exclusive", classic())).await;
            call(&mut consumer, request::consume("q", true, FieldTable::default())).await;
            isolate_for(cluster, 120);
            cluster.sleep(125.0).await;
            let mut publisher = cluster.channel(2).await;
            publisher.publish(ROOT, "", "q", false, &message(1));
            cluster.sleep(1.0).await;
            let is_delivered = consumer.try_next().map(|event| matches!(event, Ok((Event::Delivery(_), _))));
            assert_eq!(is_delivered, (flaws == Flaws::NONE).then_some(true));
        });
    }
}

#[test]
fn a_message_for_a_deleted_classic_queue_is_confirmed_only_if_the_channel_had_reached_the_queue() {
    for (has_reached, nacked) in [(true, vec![]), (false, vec![2])] {
        on_three_nodes(async move |cluster| {
            cluster.declare(2, "q", classic()).await;
            cluster.sleep(1.0).await;
            let mut publisher = cluster.publisher(1).await;
            if has_reached {
                assert_confirmed(&mut publisher, "q", 1..=1).await;
            }
            isolate_for(cluster, 20);
            cluster.sleep(12.0).await;
            call(&mut cluster.channel(2).await, delete("q", false, false)).await;
            assert_eq!(publish(&mut publisher, "q", 2..=2).await, nacked);
        });
    }
}
