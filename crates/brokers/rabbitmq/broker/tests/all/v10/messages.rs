//! The content of messages, within AMQP 1.0 and between the two versions.

use amqp_client::v10::{MessageId, Uuid};
use rabbitmq_client::{AMQPValue, Content, Properties};
use trace::EventKind;

use super::*;
use crate::support::{classic, get, on_one_node, quorum, table, text};

const UUID: &str = "urn:uuid:abababab-abab-abab-abab-abababababab";

fn rich_message() -> Sections {
    let mut sections = Sections { body: Body::Value(Value::String("hi".into())), ..numbered(0) };
    sections.properties.message_id = Some(MessageId::Uuid(Uuid::from([0xab; 16])));
    sections.properties.subject = Some("only in 1.0".into());
    sections.properties.reply_to = Some("/queues/my%20replies".into());
    sections.application_properties.insert("size".into(), Value::Ulong(7));
    sections.annotations.insert("x-kind".into(), Value::Symbol("mail".into()));
    sections
}

#[test]
fn the_bare_message_is_unchanged_after_a_restart() {
    for arguments in [classic, quorum] {
        on_one_node(async move |cluster| {
            cluster.declare(1, "q", arguments()).await;
            assert_eq!(send(cluster, &sender(cluster, 1, "/queues/q").await, rich_message()).await, "accepted");
            cluster.kill(1);
            cluster.restart(1);
            cluster.connect(1).await;
            let delivery = drain(cluster, &receiver(cluster, 1, "/queues/q").await, 1).await.remove(0);
            assert_eq!(delivery.message.bare(), Message::new(rich_message()).bare());
            assert_eq!(annotation(&delivery, "x-kind"), Some(&Value::Symbol("mail".into())));
            assert_eq!(annotation(&delivery, "x-routing-key"), Some(&Value::String("q".into())));
            let id = trace::message_id(&delivery.message.id_bytes());
            assert_eq!(
                cluster
                    .events(|kind| matches!(kind, EventKind::MessageAssigned { message, .. } if *message == id))
                    .len(),
                1
            );
        });
    }
}

#[test]
fn a_message_is_converted_for_a_consumer_of_the_other_version() {
    on_one_node(async |cluster| {
        cluster.declare(1, "q", classic()).await;
        assert_eq!(send(cluster, &sender(cluster, 1, "/queues/q").await, rich_message()).await, "accepted");
        let mut channel = cluster.channel(1).await;
        let content = get(&mut channel, "q", true).await.unwrap().content;
        let properties = Properties {
            message_id: Some(UUID.into()),
            reply_to: Some("my replies".into()),
            delivery_mode: Some(2),
            message_type: Some("amqp-1.0".into()),
            headers: Some(table([("size", AMQPValue::LongLongInt(7)), ("x-kind", text("mail"))])),
            ..Properties::default()
        };
        assert_eq!(content, Content { properties: properties.encode(), body: b"\0Sw\xa1\x02hi"[..].into() });

        channel.publish(ROOT, "", "q", false, &content);
        channel.publish(ROOT, "", "q", false, &Content { body: "no sections".into(), ..content });
        let deliveries = drain(cluster, &receiver(cluster, 1, "/queues/q").await, 2).await;
        let mut expected = rich_message();
        expected.properties.subject = None;
        expected.application_properties.insert("size".into(), Value::Long(7));
        assert_eq!(deliveries[0].message.bare(), Message::new(expected).bare());
        assert_eq!(annotation(&deliveries[0], "x-kind"), Some(&Value::String("mail".into())));
        assert_eq!(deliveries[1].message.body(), Ok(Body::Data("no sections".into())));
    });
}

#[test]
fn names_that_0_9_1_cannot_hold_do_not_reach_a_queues_log() {
    on_one_node(async |cluster| {
        cluster.declare(1, "q", quorum()).await;
        let mut sections = numbered(1);
        sections.application_properties.insert("n".repeat(256), Value::Null);
        sections.application_properties.insert("\0".into(), Value::Null);
        sections.properties.message_id = Some(MessageId::String("i".repeat(256)));
        assert_eq!(send(cluster, &sender(cluster, 1, "/queues/q").await, sections.clone()).await, "accepted");
        let long_key = sender(cluster, 1, &format!("/exchanges/amq.fanout/{}", "k".repeat(256))).await;
        assert_eq!(send(cluster, &long_key, sections).await, "released");
        assert_eq!(long_key.next().await.unwrap_err().condition().unwrap(), "amqp:invalid-field");
        assert_eq!(cluster.drain(1, "q").await, [1]);
    });
}
