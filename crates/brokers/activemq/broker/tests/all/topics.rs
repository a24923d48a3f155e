//! Topics, durable subscriptions and virtual topics.

use amqp_client::v10::{Role, attach_request};
use amqp_client::{Source, Target};

use crate::support::*;

/// Takes the messages of the durable subscription `me:s`, and leaves it in place.
async fn visit(cluster: &Cluster, source: Source) -> Vec<u32> {
    let connection = cluster.connect_with(named("me")).await;
    let receiver = connection.receiver("s", source, ROOT).await.unwrap();
    let messages = drain(&receiver).await;
    connection.close(ROOT).await;
    numbers(messages)
}

#[test]
fn a_durable_subscription_gets_later_messages_and_keeps_the_persistent_ones_across_a_failover() {
    on_pair(async |cluster| {
        cluster.put("topic://t", [1]).await;
        assert_eq!(visit(cluster, durable("topic://t")).await, [0; 0]);
        cluster.put_all("topic://t", [persistent(2), transient(3)]).await;
        assert_eq!(visit(cluster, durable("topic://t")).await, [2, 3]);
        cluster.put_all("topic://t", [persistent(4), transient(5)]).await;
        cluster.fail_over().await;
        cluster.put("topic://t", [6]).await;
        assert_eq!(visit(cluster, durable("topic://t")).await, [4, 6]);
    });
}

#[test]
fn another_selector_empties_a_durable_subscription() {
    on_pair(async |cluster| {
        visit(cluster, durable("topic://t")).await;
        cluster.put("topic://t", [6, 7]).await;
        assert_eq!(visit(cluster, selecting(durable("topic://t"), "n > 5")).await, [0; 0]);
        cluster.fail_over().await;
        cluster.put("topic://t", [5, 8]).await;
        assert_eq!(visit(cluster, selecting(durable("topic://t"), "n > 5")).await, [8]);
    });
}

#[test]
fn closing_the_link_of_a_durable_subscription_deletes_it() {
    on_pair(async |cluster| {
        visit(cluster, durable("topic://t")).await;
        let connection = cluster.connect_with(named("me")).await;
        let look_up =
            || connection.attach_receiver(attach_request("s", Role::Receiver, None, Some(Target::default())), ROOT);
        look_up().await.unwrap().close(ROOT).await.unwrap();
        assert_eq!(look_up().await.err().unwrap().condition().unwrap(), "amqp:not-found");
        cluster.fail_over().await;
        cluster.put("topic://t", [1]).await;
        assert_eq!(visit(cluster, durable("topic://t")).await, [0; 0]);
    });
}

#[test]
fn a_plain_subscriber_that_does_not_read_keeps_its_credit_and_the_last_1000_messages() {
    on_pair(async |cluster| {
        let receiver = cluster.receiver("topic://t", 10).await;
        cluster.put_all("topic://t", (1..=1200).map(transient)).await;
        assert_eq!(numbers(drain(&receiver).await), (1..=10).chain(201..=1200).collect::<Vec<_>>());
    });
}

#[test]
fn a_virtual_topic_copies_to_existing_queues_and_to_subscribers() {
    on_pair(async |cluster| {
        let (topic, a, b) = ("topic://VirtualTopic.V", "Consumer.A.VirtualTopic.V", "Consumer.B.VirtualTopic.V");
        cluster.put(topic, [1, 2]).await;
        cluster.take(b).await;
        let receivers = [cluster.receiver(a, 9).await, cluster.receiver(a, 9).await, cluster.receiver(topic, 9).await];
        cluster.put(topic, 3..=6).await;
        for (receiver, expected) in receivers.iter().zip([&[3, 5][..], &[4, 6], &[3, 4, 5, 6]]) {
            assert_eq!(numbers(drain(receiver).await), expected);
        }
        assert_eq!(numbers(cluster.take(b).await), [3, 4, 5, 6]);
    });
}

#[test]
fn an_empty_consumer_queue_survives_a_failover_after_a_checkpoint() {
    on_pair(async |cluster| {
        let (topic, queue) = ("topic://VirtualTopic.V", "Consumer.A.VirtualTopic.V");
        cluster.take(queue).await;
        cluster.sleep(5.0).await;
        cluster.fail_over().await;
        cluster.put(topic, [1]).await;
        assert_eq!(numbers(cluster.take(queue).await), [1]);
    });
}

#[test]
fn before_a_checkpoint_a_consumer_queue_survives_a_failover_only_if_it_has_held_a_message() {
    on_pair(async |cluster| {
        let (topic, used, unused) =
            ("topic://VirtualTopic.V", "Consumer.A.VirtualTopic.V", "Consumer.B.VirtualTopic.V");
        cluster.take(used).await;
        cluster.put(topic, [1]).await;
        cluster.take(used).await;
        cluster.take(unused).await;
        cluster.fail_over().await;
        cluster.put(topic, [2]).await;
        assert_eq!((numbers(cluster.take(used).await), cluster.take(unused).await.len()), (vec![2], 0));
    });
}
