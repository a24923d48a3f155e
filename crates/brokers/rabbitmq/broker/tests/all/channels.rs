//! The features of channels and connections that do not depend on the type of a queue.

use rabbitmq_client::{AMQPValue, Event, FieldTable, Method, Properties, request};

use crate::support::*;

#[test]
fn an_unroutable_mandatory_message_is_returned_before_its_confirm() {
    on_one_node(async |cluster| {
        let mut publisher = cluster.publisher(1).await;
        publisher.publish(ROOT, "amq.direct", "nowhere", true, &message(1));
        assert_eq!(next(&mut publisher).await, Event::Return { code: 312, content: message(1) });
        assert_eq!(next(&mut publisher).await, Event::Confirm { delivery_tag: 1, multiple: false, is_ack: true });
    });
}

#[test]
fn transient_messages_that_arrive_together_share_one_confirm() {
    on_one_node(async |cluster| {
        cluster.declare(1, "q", classic()).await;
        let mut publisher = cluster.publisher(1).await;
        cluster.world.pause(trace::broker_name(1), ROOT);
        for number in 1..=5 {
            publisher.publish(ROOT, "", "q", true, &message_with(number, Properties::default()));
        }
        cluster.sleep(0.1).await;
        cluster.world.resume(trace::broker_name(1), ROOT);
        assert_eq!(next(&mut publisher).await, Event::Confirm { delivery_tag: 5, multiple: true, is_ack: true });
    });
}

#[test]
fn a_message_follows_exchange_bindings_and_its_cc_and_bcc_keys() {
    on_three_nodes(async |cluster| {
        let mut channel = cluster.channel(1).await;
        call(&mut channel, request::bind_exchange("amq.direct", "amq.fanout", "", FieldTable::default())).await;
        for (queue, arguments) in [("to", classic()), ("cc", quorum()), ("bcc", classic()), ("other", classic())] {
            call(&mut channel, declare(queue, "durable", arguments)).await;
            call(&mut channel, request::bind_queue("", "amq.direct", "", FieldTable::default())).await;
        }
        let keys = |key| AMQPValue::FieldArray(vec![text(key)].into());
        let headers = Some(table([("CC", keys("cc")), ("BCC", keys("bcc"))]));
        channel.publish(
            ROOT,
            "amq.fanout",
            "to",
            false,
            &message_with(1, Properties { headers, ..Properties::default() }),
        );
        for queue in ["to", "cc", "bcc"] {
            let headers = get(&mut channel, queue, true).await.unwrap().properties().unwrap().headers;
            assert_eq!(headers, Some(table([("CC", keys("cc"))])));
        }
        assert_eq!(get(&mut channel, "other", true).await, None);
    });
}

#[test]
fn a_transaction_publishes_at_its_commit_and_not_after_a_rollback() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "q", quorum()).await;
        let mut channel = cluster.channel(2).await;
        call(&mut channel, Method::TxSelect).await;
        for (number, end) in [(1, Method::TxRollback), (2, Method::TxCommit)] {
            channel.publish(ROOT, "", "q", false, &message(number));
            assert_eq!(cluster.drain(1, "q").await, [0; 0]);
            call(&mut channel, end).await;
        }
        assert_eq!(cluster.drain(1, "q").await, [2]);
    });
}

#[test]
fn a_global_prefetch_limits_the_consumers_of_queues_on_different_nodes_together() {
    on_three_nodes(async |cluster| {
        let mut channel = cluster.channel(3).await;
        call(&mut channel, Method::BasicQos { prefetch_size: 0, prefetch_count: 3, global_qos: true }).await;
        for (node, queue) in [(1, "a"), (3, "b")] {
            cluster.declare(node, queue, classic()).await;
            assert_confirmed(&mut cluster.publisher(1).await, queue, 1..=6).await;
            call(&mut channel, request::consume(queue, false, FieldTable::default())).await;
        }
        for round in 1..=4 {
            cluster.sleep(0.1).await;
            assert_eq!(std::iter::from_fn(|| channel.try_next()).count(), 3);
            channel.send(ROOT, Method::BasicAck { delivery_tag: 3 * round, multiple: true });
        }
    });
}

#[test]
fn a_consumer_without_acknowledgements_waits_while_the_global_prefetch_is_used_up() {
    on_one_node(async |cluster| {
        let mut channel = cluster.channel(1).await;
        call(&mut channel, Method::BasicQos { prefetch_size: 0, prefetch_count: 1, global_qos: true }).await;
        for (queue, no_ack, messages) in [("a", false, 1..=1), ("b", true, 2..=4)] {
            cluster.declare(1, queue, classic()).await;
            call(&mut channel, request::consume(queue, no_ack, FieldTable::default())).await;
            assert_confirmed(&mut cluster.publisher(1).await, queue, messages).await;
        }
        for expected in [1, 3] {
            cluster.sleep(0.1).await;
            assert_eq!(std::iter::from_fn(|| channel.try_next()).count(), expected);
            channel.send(ROOT, Method::BasicAck { delivery_tag: 0, multiple: true });
        }
    });
}

#[test]
fn a_direct_reply_reaches_the_requester_through_another_node() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "q", classic()).await;
        let (mut requester, mut responder) = (cluster.channel(2).await, cluster.consumer(3, "q", 1).await);
        call(&mut requester, request::consume("amq.rabbitmq.reply-to", true, FieldTable::default())).await;
        let properties = Properties { reply_to: Some("amq.rabbitmq.reply-to".into()), ..Properties::default() };
        requester.publish(ROOT, "", "q", false, &message_with(1, properties));
        let reply_to = next_delivery(&mut responder).await.properties().unwrap().reply_to.unwrap();
        responder.publish(ROOT, "", reply_to.as_str(), true, &message(2));
        assert_eq!(number(&next_delivery(&mut requester).await), 2);
    });
}

#[test]
fn exclusive_and_auto_delete_queues_end_with_their_connection_and_last_consumer() {
    on_three_nodes(async |cluster| {
        let mut channel = cluster.channel(1).await;
        let Method::QueueDeclareOk { queue, .. } = call(&mut channel, declare("", "exclusive", classic())).await else {
            panic!()
        };
        assert!(queue.as_str().starts_with("amq.gen-") && queue.as_str().len() == 30, "{queue}");
        call(&mut channel, declare("auto", "auto-delete", classic())).await;
        call(&mut channel, request::consume("auto", false, FieldTable::default())).await;
        call(&mut channel, request::cancel("auto")).await;
        channel.connection().close(ROOT).await;
        for queue in ["auto", queue.as_str()] {
            let error = error_of(&mut cluster.channel(2).await, request::inspect_queue(queue)).await;
            assert_eq!(error, format!("404 NOT_FOUND - no queue '{queue}' in vhost '/'"));
        }
    });
}

#[test]
fn commands_behind_a_nowait_declaration_run_before_the_connection_closes() {
    on_three_nodes(async |cluster| {
        let mut channel = cluster.channel(1).await;
        let mut method = declare("q", "durable", quorum());
        if let Method::QueueDeclare { nowait, .. } = &mut method {
            *nowait = true;
        }
        channel.send(ROOT, method);
        (1..=3).for_each(|number| _ = channel.publish(ROOT, "", "q", false, &message(number)));
        channel.connection().close(ROOT).await;
        assert_eq!(cluster.drain(2, "q").await, [1, 2, 3]);
    });
}

#[test]
fn a_queue_that_is_declared_between_a_publish_and_its_commit_stays_empty() {
    on_one_node(async |cluster| {
        cluster.declare(1, "deleted", quorum()).await;
        let mut channel = cluster.channel(1).await;
        call(&mut channel, Method::TxSelect).await;
        channel.publish(ROOT, "", "late", false, &message(1));
        channel.publish(ROOT, "", "deleted", false, &message(2));
        call(&mut channel, declare("late", "durable", classic())).await;
        call(&mut channel, delete("deleted", false, false)).await;
        call(&mut channel, Method::TxCommit).await;
        assert_eq!(cluster.drain(1, "late").await, [0; 0]);
    });
}

#[test]
fn a_message_with_a_time_to_live_of_0_is_delivered_only_while_the_global_prefetch_has_room() {
    on_three_nodes(async |cluster| {
        cluster.declare(1, "q", table([("x-message-ttl", AMQPValue::LongInt(0))])).await;
        let (mut channel, mut publisher) = (cluster.channel(2).await, cluster.publisher(1).await);
        call(&mut channel, Method::BasicQos { prefetch_size: 0, prefetch_count: 2, global_qos: true }).await;
        call(&mut channel, request::consume("q", false, FieldTable::default())).await;
        for first in [1, 5] {
            assert_confirmed(&mut publisher, "q", first..=first + 3).await;
            cluster.sleep(0.1).await;
            assert_eq!(receive(&mut channel, 2).await, [first, first + 1]);
            cluster.sleep(0.1).await;
            assert!(channel.try_next().is_none());
        }
    });
}

#[test]
fn a_multiple_nack_requeues_in_the_order_of_the_consumer_tags() {
    on_one_node(async |cluster| {
        cluster.declare(1, "q", classic()).await;
        let mut channel = cluster.channel(1).await;
        for tag in ["b", "a"] {
            let mut consume = request::consume("q", false, FieldTable::default());
            if let Method::BasicConsume { consumer_tag, .. } = &mut consume {
                *consumer_tag = tag.into();
            }
            call(&mut channel, consume).await;
        }
        assert_confirmed(&mut cluster.publisher(1).await, "q", 1..=2).await;
        for expected in [[1, 2], [2, 1]] {
            assert_eq!(
                [next_delivery(&mut channel).await, next_delivery(&mut channel).await].map(|it| number(&it)),
                expected
            );
            channel.send(ROOT, Method::BasicNack { delivery_tag: 0, multiple: true, requeue: true });
        }
    });
}
