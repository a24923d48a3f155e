//! Lost nodes, alarms, silent clients and shutdowns.

use host::sim::DiskFault;
use trace::{Name, broker_name};

use super::*;
use crate::support::{classic, numbers, on_one_node, on_three_nodes, quorum};

#[test]
fn links_on_other_nodes_get_each_message_once_when_a_quorum_queues_leader_dies() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "q", quorum()).await;
        let (sender, receiver) = (sender(cluster, 2, "/queues/q").await, receiver(cluster, 3, "/queues/q").await);
        assert_accepted(cluster, &sender, 1..=20).await;
        for number in 21..=30 {
            sender.send(ROOT, &Message::new(numbered(number))).await.unwrap();
        }
        receiver.set_credit(ROOT, 25);
        let mut deliveries = vec![take(cluster, &receiver).await];
        cluster.kill(1);
        for _ in 21..=30 {
            assert_eq!(next_outcome(cluster, &sender).await, "accepted");
        }
        assert_accepted(cluster, &sender, 31..=40).await;
        while deliveries.len() < 25 {
            deliveries.push(take(cluster, &receiver).await);
        }
        deliveries.extend(drain(cluster, &receiver, 100).await);
        assert_eq!(numbers_of(&deliveries), numbers(1..=40));
        deliveries.iter().for_each(|delivery| receiver.accept(ROOT, delivery.id));
        receiver.close(ROOT).await.unwrap();
        assert_eq!(cluster.drain(2, "q").await, [0; 0]);
    });
}

#[test]
fn a_link_gets_its_message_again_after_its_node_was_cut_off() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "q", quorum()).await;
        let receiver = receiver(cluster, 3, "/queues/q").await;
        receiver.set_credit(ROOT, 1);
        cluster.sleep(0.1).await;
        let fault = cluster.isolate(3);
        assert_accepted(cluster, &sender(cluster, 1, "/queues/q").await, 1..=1).await;
        cluster.sleep(90.0).await;
        cluster.world.heal(fault);
        let delivery = take(cluster, &receiver).await;
        assert_eq!((number_of(&delivery), delivery.message.header().delivery_count), (1, 1));
    });
}

#[test]
fn losing_a_classic_queues_node_detaches_its_consumer_and_rejects_its_messages() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "q", classic()).await;
        let (sender, receiver) = (sender(cluster, 2, "/queues/q").await, receiver(cluster, 2, "/queues/q").await);
        cluster.kill(1);
        let error = cluster.assert_takes(0.0..=1.0, receiver.next()).await.unwrap_err();
        assert_eq!(error.condition().unwrap(), "amqp:illegal-state");
        assert_eq!(send(cluster, &sender, numbered(1)).await, "rejected");
    });
}

#[test]
fn an_alarm_holds_back_messages_but_not_a_consumer_of_the_same_session() {
    on_three_nodes(async |cluster| {
        cluster.declare(2, "q", classic()).await;
        let connection = open(cluster, 2).await;
        let sender = connection.sender("out", target("/queues/q"), ROOT).await.unwrap();
        assert_accepted(cluster, &sender, 1..=1).await;
        let fault = cluster.fault();
        cluster.world.disk_fault(fault, broker_name(1), DiskFault::Full);
        cluster.sleep(1.1).await;
        sender.send(ROOT, &Message::new(numbered(2))).await.unwrap();
        cluster.sleep(100.0).await;
        let receiver = connection.receiver("in", source("/queues/q"), ROOT).await.unwrap();
        assert_eq!(numbers_of(&drain(cluster, &receiver, 10).await), [1]);
        cluster.world.heal(fault);
        assert_eq!(next_outcome(cluster, &sender).await, "accepted");
    });
}

#[test]
fn a_silent_client_is_closed_after_60_seconds() {
    on_one_node(async |cluster| {
        let _connection = open(cluster, 1).await;
        cluster.world.cut(cluster.fault(), &[(Name::new("client"), broker_name(1))]);
        let errors = || cluster.events(|kind| kind.name() == "AmqpError");
        cluster.sleep(59.0).await;
        assert!(errors().is_empty());
        cluster.sleep(2.0).await;
        assert!(format!("{:?}", errors()).contains("amqp:resource-limit-exceeded"), "{}", cluster.describe());
    });
}

#[test]
fn a_clean_shutdown_closes_connections_with_its_reason() {
    on_one_node(async |cluster| {
        let connection = open(cluster, 1).await;
        cluster.stop(1).await;
        let error = connection.closed().await;
        assert_eq!(error.condition().unwrap(), "amqp:internal-error");
        assert!(error.to_string().contains("broker forced connection closure with reason 'shutdown'"), "{error}");
    });
}
