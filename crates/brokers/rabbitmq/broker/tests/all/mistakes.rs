//! The errors for a client's mistakes, as RabbitMQ 4.2.5 words them. The crate `amqp` tests those of frames and handshakes.

use rabbitmq_client::{AMQPValue, Channel, FieldTable, Method, Properties, request};

use crate::support::*;

/// Waits for the channel's end, and returns whether it took the connection with it, the code and the text.
async fn closing_error(cluster: &Cluster, channel: &mut Channel) -> String {
    loop {
        if let Err(error) = cluster.assert_takes(0.0..=1.0, channel.next()).await {
            return format!(
                "{} {}",
                if error.is_channel_error() { "channel" } else { "connection" },
                error.reply().unwrap()
            );
        }
    }
}

fn consume(queue: &str, no_ack: bool, exclusive: bool) -> Method {
    let (queue, arguments) = (queue.into(), FieldTable::default());
    Method::BasicConsume {
        ticket: 0,
        queue,
        consumer_tag: "same".into(),
        no_local: false,
        no_ack,
        exclusive,
        nowait: false,
        arguments,
    }
}

fn exchange(name: &str, kind: &str) -> Method {
    request::declare_exchange(name, kind, FieldTable::default())
}

fn bind(queue: &str, exchange: &str) -> Method {
    request::bind_queue(queue, exchange, "", FieldTable::default())
}

fn delete_exchange(name: &str, if_unused: bool) -> Method {
    Method::ExchangeDelete { ticket: 0, exchange: name.into(), if_unused, nowait: false }
}

/// Each mistake: the methods, of which the last fails, and the error.
#[rustfmt::skip] // one row per line
fn wrong_methods() -> Vec<(Vec<Method>, &'static str)> {
    let new = |arguments| vec![declare("new", "durable", arguments)];
    let (ttl, number) = ("x-message-ttl", AMQPValue::LongInt(1000));
    let qos = |prefetch_size, global_qos| Method::BasicQos { prefetch_size, prefetch_count: 1, global_qos };
    vec![
        (vec![declare("c", "", classic())], "channel 406 PRECONDITION_FAILED - inequivalent arg 'durable' for queue 'c' in vhost '/': received 'false' but current is 'true'"),
        (vec![declare("c", "durable", quorum())], "channel 406 PRECONDITION_FAILED - inequivalent arg 'x-queue-type' for queue 'c' in vhost '/': received 'quorum' but current is 'classic'"),
        (vec![declare("q", "durable", classic())], "channel 406 PRECONDITION_FAILED - inequivalent arg 'x-queue-type' for queue 'q' in vhost '/': received 'classic' but current is 'quorum'"),
        (vec![declare("c", "durable", table([(ttl, number.clone())]))], "channel 406 PRECONDITION_FAILED - inequivalent arg 'x-message-ttl' for queue 'c' in vhost '/': received the value '1000' of type 'signedint' but current is none"),
        (vec![exchange("x", "topic")], "channel 406 PRECONDITION_FAILED - inequivalent arg 'type' for exchange 'x' in vhost '/': received 'topic' but current is 'direct'"),
        (vec![exchange("y", "x-delayed-message")], "channel 406 PRECONDITION_FAILED - unknown exchange type 'x-delayed-message'"),
        (new(table([(ttl, text("1"))])), "channel 406 PRECONDITION_FAILED - invalid arg 'x-message-ttl' for queue 'new' in vhost '/': \"expected integer, got longstr\""),
        (new(table([("x-queue-type", text("mirrored"))])), "channel 406 PRECONDITION_FAILED - invalid arg 'x-queue-type' for queue 'new' in vhost '/': \"unsupported queue type 'mirrored'\""),
        (new(table([("x-dead-letter-routing-key", text("k"))])), "channel 406 PRECONDITION_FAILED - invalid arg 'x-dead-letter-routing-key' for queue 'new' in vhost '/': routing_key_but_no_dlx_defined"),
        (vec![declare("new", "", quorum())], "channel 406 PRECONDITION_FAILED - invalid property 'non-durable' for queue 'new' in vhost '/'"),
        (vec![declare("new", "durable exclusive", quorum())], "channel 406 PRECONDITION_FAILED - invalid property 'exclusive-owner' for queue 'new' in vhost '/'"),
        (vec![declare("", "durable", quorum())], "channel 406 PRECONDITION_FAILED - Cannot declare a server-named queue for type rabbit_quorum_queue"),
        (new(with(quorum(), [("x-max-priority", AMQPValue::LongInt(5))])), "channel 406 PRECONDITION_FAILED - invalid arg 'x-max-priority' for queue 'new' in vhost '/' of queue type rabbit_quorum_queue"),
        (new(table([("x-delivery-limit", number)])), "channel 406 PRECONDITION_FAILED - invalid arg 'x-delivery-limit' for queue 'new' in vhost '/' of queue type rabbit_classic_queue"),
        (vec![qos(0, true), consume("q", false, false)], "connection 540 NOT_IMPLEMENTED - queue 'q' in vhost '/' does not support global qos"),
        (vec![declare("amq.mine", "", classic())], "channel 403 ACCESS_REFUSED - queue name 'amq.mine' contains reserved prefix 'amq.*'"),
        (vec![exchange("amq.mine", "direct")], "channel 403 ACCESS_REFUSED - exchange name 'amq.mine' contains reserved prefix 'amq.*'"),
        (vec![delete_exchange("amq.direct", false)], "channel 403 ACCESS_REFUSED - deletion of system exchange 'amq.direct' in vhost '/' not allowed"),
        (vec![bind("c", "")], "channel 403 ACCESS_REFUSED - operation not permitted on the default exchange"),
        (vec![bind("c", "missing")], "channel 404 NOT_FOUND - no exchange 'missing' in vhost '/'"),
        (vec![bind("missing", "x")], "channel 404 NOT_FOUND - no queue 'missing' in vhost '/'"),
        (vec![consume("missing", false, false)], "channel 404 NOT_FOUND - no queue 'missing' in vhost '/'"),
        (vec![request::inspect_queue("missing")], "channel 404 NOT_FOUND - no queue 'missing' in vhost '/'"),
        (vec![request::get("", true)], "channel 404 NOT_FOUND - no previously declared queue"),
        (vec![consume("private", false, false)], "channel 405 RESOURCE_LOCKED - cannot obtain exclusive access to locked queue 'private' in vhost '/'. It could be originally declared on another connection or the exclusive property value does not match that of the original declaration."),
        (vec![consume("taken", false, false)], "channel 403 ACCESS_REFUSED - queue 'taken' in vhost '/' in exclusive use"),
        (vec![request::ack(7)], "channel 406 PRECONDITION_FAILED - unknown delivery tag 7"),
        (vec![request::get("c", true), request::ack(1)], "channel 406 PRECONDITION_FAILED - unknown delivery tag 1"),
        (vec![delete("c", false, true)], "channel 406 PRECONDITION_FAILED - queue 'c' in vhost '/' not empty"),
        (vec![delete("taken", true, false)], "channel 406 PRECONDITION_FAILED - queue 'taken' in vhost '/' in use"),
        (vec![delete("q", false, true)], "connection 540 NOT_IMPLEMENTED - cannot delete queue 'q' in vhost '/'. queue.delete operations with if-empty flag set are not supported by quorum queues"),
        (vec![bind("c", "x"), delete_exchange("x", true)], "channel 406 PRECONDITION_FAILED - exchange 'x' in vhost '/' in use"),
        (vec![request::select_confirms(), Method::TxSelect], "channel 406 PRECONDITION_FAILED - cannot switch from confirm to tx mode"),
        (vec![Method::TxCommit], "channel 406 PRECONDITION_FAILED - channel is not transactional"),
        (vec![qos(1000, false)], "connection 540 NOT_IMPLEMENTED - prefetch_size!=0 (1000)"),
        (vec![Method::BasicRecover { requeue: false }], "connection 540 NOT_IMPLEMENTED - requeue=false"),
        (vec![Method::ChannelFlow { active: false }], "connection 540 NOT_IMPLEMENTED - active=false"),
        (vec![consume("q", false, false), consume("q", false, false)], "connection 530 NOT_ALLOWED - attempt to reuse consumer tag 'same'"),
    ]
}

#[test]
fn each_wrong_method_gets_rabbitmqs_error() {
    on_one_node(async |cluster| {
        let mut owner = cluster.publisher(1).await;
        let queues = [
            ("c", "durable", classic()),
            ("q", "durable", quorum()),
            ("private", "exclusive", classic()),
            ("taken", "", classic()),
        ];
        for (queue, flags, arguments) in queues {
            call(&mut owner, declare(queue, flags, arguments)).await;
        }
        call(&mut owner, exchange("x", "direct")).await;
        call(&mut owner, consume("taken", false, true)).await;
        assert_confirmed(&mut owner, "c", 1..=2).await;
        for (mut methods, expected) in wrong_methods() {
            let (mut channel, last) = (cluster.channel(1).await, methods.pop().unwrap());
            for method in methods {
                call(&mut channel, method).await;
            }
            channel.send(ROOT, last);
            assert_eq!(closing_error(cluster, &mut channel).await, expected);
        }
        let recorded = cluster.events(|kind| kind.name() == "AmqpException");
        assert_eq!(recorded.iter().filter(|event| event.node.as_str() == "broker-1").count(), wrong_methods().len());
    });
}

#[test]
fn each_wrong_message_gets_rabbitmqs_error() {
    Setup { nodes: 1, settings: &[("max_message_size", "3")], ..Setup::default() }.run(async |cluster| {
        let plain = Properties::default;
        for (exchange, number, properties, expected) in [
            ("missing", 1, plain(), "404 NOT_FOUND - no exchange 'missing' in vhost '/'"),
            (
                "amq.rabbitmq.trace",
                1,
                plain(),
                "403 ACCESS_REFUSED - cannot publish to internal exchange 'amq.rabbitmq.trace' in vhost '/'",
            ),
            ("", 1000, plain(), "406 PRECONDITION_FAILED - message size 4 is larger than configured max size 3"),
            (
                "",
                1,
                Properties { expiration: Some("soon".into()), ..plain() },
                "406 PRECONDITION_FAILED - invalid expiration 'soon': no_integer",
            ),
            (
                "",
                1,
                Properties { user_id: Some("bob".into()), ..plain() },
                "406 PRECONDITION_FAILED - user_id property set to 'bob' but authenticated user was 'guest'",
            ),
            (
                "",
                1,
                Properties { reply_to: Some("amq.rabbitmq.reply-to".into()), ..plain() },
                "406 PRECONDITION_FAILED - fast reply consumer does not exist",
            ),
        ] {
            let mut channel = cluster.channel(1).await;
            channel.publish(ROOT, exchange, "key", false, &message_with(number, properties));
            assert_eq!(closing_error(cluster, &mut channel).await, format!("channel {expected}"));
        }
    });
}

#[test]
fn deleting_a_missing_queue_or_binding_is_no_error() {
    on_one_node(async |cluster| {
        let mut channel = cluster.channel(1).await;
        assert_eq!(
            call(&mut channel, delete("missing", false, false)).await,
            Method::QueueDeleteOk { message_count: 0 }
        );
        let (queue, exchange, routing_key) = ("missing".into(), "amq.direct".into(), "key".into());
        let unbind = Method::QueueUnbind { ticket: 0, queue, exchange, routing_key, arguments: FieldTable::default() };
        assert_eq!(call(&mut channel, unbind).await, Method::QueueUnbindOk);
    });
}

#[test]
fn the_log_adds_the_setting_of_a_limit_and_the_remedy_for_a_plugin_whatever_a_name_contains() {
    Setup { nodes: 1, settings: &[("max_message_size", "3")], ..Setup::default() }.run(async |cluster| {
        let misleading = bind("is larger than configured max size", "unknown exchange type 'x-");
        for method in [misleading, exchange("y", "odd"), exchange("y", "x-delayed-message")] {
            error_of(&mut cluster.channel(1).await, method).await;
        }
        let count = |part: &'static str| cluster.events(move |kind| format!("{kind:?}").contains(part)).len();
        assert_eq!((count("plugins need --original"), count("max_message_size")), (1, 0));
        let mut channel = cluster.channel(1).await;
        channel.publish(ROOT, "", "q", false, &message(1000));
        closing_error(cluster, &mut channel).await;
        assert_eq!(count("max_message_size"), 1);
    });
}
