//! Classic and quorum queues in a healthy cluster.

use rabbitmq_client::{AMQPValue, Event, FieldTable, Method, request};
use trace::EventKind;

use crate::support::*;

fn for_both_types(test: fn(&Cluster, FieldTable) -> host::BoxFuture<'_, ()>) {
    for arguments in [classic(), quorum()] {
        on_three_nodes(async move |cluster| cluster.assert_takes(0.0..=400.0, test(cluster, arguments)).await);
    }
}

#[test]
#[ignore = "slow"]
fn messages_are_confirmed_and_delivered_in_order_through_other_nodes() {
    for_both_types(|cluster, arguments| {
        Box::pin(async {
            cluster.declare(1, "q", arguments).await;
            let mut consumer = cluster.consumer(3, "q", 10).await;
            assert_confirmed(&mut cluster.publisher(2).await, "q", 1..=1000).await;
            assert_eq!(receive(&mut consumer, 1000).await, numbers(1..=1000));
            cluster.sleep(0.1).await;
            for kind in ["MessageEnqueued", "MessageAssigned", "MessageRemoved"] {
                let events = cluster.events(|event| event.name() == kind);
                assert_eq!(events.len(), 1000, "{kind}");
                assert!(events.iter().all(|event| event.node.as_str() == "broker-1"));
            }
        })
    });
}

#[test]
fn a_closed_channel_requeues_its_messages_at_the_front() {
    for_both_types(|cluster, arguments| {
        Box::pin(async {
            cluster.declare(1, "q", arguments).await;
            assert_confirmed(&mut cluster.publisher(1).await, "q", 1..=5).await;
            let mut consumer = cluster.consumer(2, "q", 3).await;
            cluster.sleep(0.1).await;
            assert_eq!(receive(&mut consumer, 1).await, [1]);
            let _connection = consumer.connection().clone();
            drop(consumer);
            cluster.sleep(0.1).await;
            let first = get(&mut cluster.channel(3).await, "q", true).await.unwrap();
            assert_eq!((number(&first), first.redelivered), (2, true));
            assert_eq!(cluster.drain(3, "q").await, [3, 4, 5]);
        })
    });
}

#[test]
fn declare_purge_and_delete_report_counts_and_deletion_cancels_consumers() {
    for_both_types(|cluster, arguments| {
        Box::pin(async {
            cluster.declare(1, "q", arguments).await;
            let mut channel = cluster.publisher(2).await;
            assert_confirmed(&mut channel, "q", 1..=5).await;
            let mut consumer = cluster.consumer(3, "q", 1).await;
            let counts = Method::QueueDeclareOk { queue: "q".into(), message_count: 4, consumer_count: 1 };
            assert_eq!(call(&mut channel, request::inspect_queue("q")).await, counts);
            let purge = Method::QueuePurge { ticket: 0, queue: "".into(), nowait: false };
            assert_eq!(call(&mut channel, purge).await, Method::QueuePurgeOk { message_count: 4 });
            assert_confirmed(&mut channel, "q", 6..=7).await;
            assert_eq!(call(&mut channel, delete("q", false, false)).await, Method::QueueDeleteOk { message_count: 2 });
            assert_eq!(number(&next_delivery(&mut consumer).await), 1);
            assert_eq!(next(&mut consumer).await, Event::Cancelled("q".into()));
            assert_eq!(
                error_of(&mut channel, request::inspect_queue("q")).await,
                "404 NOT_FOUND - no queue 'q' in vhost '/'"
            );
        })
    });
}

#[test]
fn an_expired_message_is_dead_lettered_to_a_queue_on_another_node() {
    for_both_types(|cluster, arguments| {
        Box::pin(async {
            cluster.declare(2, "dead", arguments.clone()).await;
            let ttl = ("x-message-ttl", AMQPValue::LongInt(1000));
            let target = [ttl, ("x-dead-letter-exchange", text("")), ("x-dead-letter-routing-key", text("dead"))];
            cluster.declare(1, "q", with(arguments, target)).await;
            let mut consumer = cluster.consumer(3, "dead", 1).await;
            assert_confirmed(&mut cluster.publisher(1).await, "q", 1..=1).await;
            assert_eq!(cluster.assert_takes(0.9..=1.1, receive(&mut consumer, 1)).await, [1]);
        })
    });
}

#[test]
fn a_consumer_timeout_closes_the_channel_at_its_tick() {
    for_both_types(|cluster, arguments| {
        Box::pin(async {
            cluster.declare(1, "q", with(arguments, [("x-consumer-timeout", AMQPValue::LongInt(70_000))])).await;
            assert_confirmed(&mut cluster.publisher(1).await, "q", 1..=1).await;
            let mut consumer = cluster.consumer(1, "q", 1).await;
            next_delivery(&mut consumer).await;
            let error = cluster.assert_takes(119.0..=121.0, consumer.next()).await.unwrap_err();
            let expected = "406 PRECONDITION_FAILED - delivery acknowledgement on channel 1 timed out. Timeout value used: 70000 ms.";
            assert!(error.reply().unwrap().to_string().starts_with(expected), "{error}");
            assert_eq!(cluster.drain(1, "q").await, [1]);
        })
    });
}

#[test]
fn a_full_queue_nacks_and_a_quorum_queue_takes_one_more() {
    for (arguments, held) in [(classic(), 5), (quorum(), 6)] {
        on_three_nodes(async move |cluster| {
            let limit = [("x-max-length", AMQPValue::LongInt(5)), ("x-overflow", text("reject-publish"))];
            cluster.declare(1, "q", with(arguments, limit)).await;
            let mut publisher = cluster.publisher(1).await;
            for number in 1..=10 {
                assert_eq!(publish(&mut publisher, "q", number..=number).await.is_empty(), number <= held);
            }
            assert_eq!(cluster.drain(1, "q").await, numbers(1..=held));
        });
    }
}

#[test]
fn an_at_least_once_dead_letter_without_a_target_arrives_at_the_retry() {
    on_three_nodes(async |cluster| {
        let arguments = [
            ("x-dead-letter-exchange", text("")),
            ("x-dead-letter-routing-key", text("dead")),
            ("x-dead-letter-strategy", text("at-least-once")),
            ("x-overflow", text("reject-publish")),
        ];
        cluster.declare(1, "q", with(quorum(), arguments)).await;
        let mut channel = cluster.publisher(1).await;
        assert_confirmed(&mut channel, "q", 1..=1).await;
        let delivery = get(&mut channel, "q", false).await.unwrap();
        channel.send(ROOT, request::nack(delivery.delivery_tag, false));
        cluster.sleep(2.0).await;
        cluster.declare(2, "dead", classic()).await;
        let mut consumer = cluster.consumer(2, "dead", 1).await;
        assert_eq!(cluster.assert_takes(177.0..=179.0, receive(&mut consumer, 1)).await, [1]);
        cluster.sleep(1.0).await;
        assert_eq!(cluster.events(|kind| matches!(kind, EventKind::DeadLetterReleased { .. })).len(), 1);
    });
}

#[test]
fn a_node_without_a_member_uses_a_quorum_queue_across_an_election() {
    Setup { nodes: 5, ..Setup::default() }.run(async |cluster| {
        cluster.declare(1, "q", quorum()).await;
        let (mut publisher, mut consumer) = (cluster.publisher(5).await, cluster.consumer(4, "q", 5).await);
        assert_confirmed(&mut publisher, "q", 1..=10).await;
        cluster.kill(1);
        cluster.assert_takes(0.1..=1.5, assert_confirmed(&mut publisher, "q", 11..=20)).await;
        assert_eq!(cluster.assert_takes(0.0..=1.0, receive(&mut consumer, 20)).await, numbers(1..=20));
        let members = cluster.events(|kind| matches!(kind, EventKind::RaftRoleChanged { group: 1.., .. }));
        assert!(members.iter().all(|event| trace::broker_id(event.node) <= Some(3)));
    });
}
