//! Messages between OpenWire and AMQP clients.

use amqp_client::v10::{self, Value};
use odradek_activemq_broker::openwire_message_id;

use super::*;
use crate::support::{on_pair, openwire, persistent, rejection, with_sequence, with_settings};

/// The ids in the events of all enqueued messages.
fn enqueued(cluster: &Cluster) -> Vec<u64> {
    let id = |event: trace::Event| match event.kind {
        EventKind::MessageEnqueued { message, .. } => Some(message),
        _ => None,
    };
    cluster.events(|_| true).into_iter().filter_map(id).collect()
}

/// Each type of JMS body, and the same in AMQP.
fn bodies() -> Vec<(Body, v10::Body)> {
    let map = [(Value::String("a".into()), Value::Long(1))].into_iter().collect();
    vec![
        (Body::Text("ä\0😀".into()), v10::Body::Value(Value::String("ä\0😀".into()))),
        (Body::Bytes("raw".into()), v10::Body::Data("raw".into())),
        (Body::Map(vec![("a".into(), Primitive::Long(1))]), v10::Body::Value(Value::Map(map))),
        (Body::Stream(vec![Primitive::Bool(true)]), v10::Body::Value(Value::List(vec![Value::Bool(true)]))),
    ]
}

#[test]
fn an_amqp_consumer_gets_the_body_ids_and_properties_of_a_jms_message() {
    on_pair(async |cluster| {
        let mut jms = Jms::connect(cluster, 1, "a").await;
        for (number, (body, _)) in (1..).zip(bodies()) {
            let (correlation_id, reply_to) = (Some("AMQP_ULONG:7".into()), Some(Destination::parse("topic://replies")));
            let mut message =
                Message { correlation_id, reply_to, jms_type: Some("order".into()), ..jms.text("q", number) };
            message.set_body(body);
            message.set_properties(&vec![("size".into(), Primitive::Short(3))]);
            jms.send(message).await.unwrap();
        }
        let taken = cluster.take("q").await;
        assert_eq!(taken.iter().map(|it| trace::message_id(&it.id_bytes())).collect::<Vec<_>>(), enqueued(cluster));
        assert!(taken.iter().map(|it| it.body().unwrap()).eq(bodies().into_iter().map(|it| it.1)));
        let expected = v10::Properties {
            message_id: Some(v10::MessageId::String("a:1:1:1".into())),
            to: Some("queue://q".into()),
            subject: Some("order".into()),
            reply_to: Some("topic://replies".into()),
            correlation_id: Some(v10::MessageId::Ulong(7)),
            ..v10::Properties::default()
        };
        assert_eq!((taken[0].properties(), taken[0].header().durable), (&expected, true));
        assert_eq!(taken[0].application_properties().get("size"), Some(&Value::Short(3)));
    });
}

#[test]
fn by_default_an_amqp_message_is_a_bytes_message_unless_its_producer_stands_for_a_jms_client() {
    on_pair(async |cluster| {
        cluster.put("q", [1]).await;
        let sender = cluster.connect_with(openwire()).await.sender("out", "q".into(), ROOT).await.unwrap();
        let properties = v10::Properties { message_id: Some(v10::MessageId::Ulong(2)), ..v10::Properties::default() };
        assert_eq!(rejection(&sender, v10::Sections { properties, ..with_sequence(2) }).await, None);
        let messages = Jms::connect(cluster, 1, "a").await.consume(1, "q", 10).await;
        assert_eq!(messages[0].body(), Ok(Body::Bytes(v10::Message::new(persistent(1)).bytes().clone())));
        assert_eq!(property(&messages[0], "JMS_AMQP_NATIVE"), Some(Primitive::Bool(true)));
        assert_eq!(property(&messages[0], "n"), Some(Primitive::Int(1)));
        assert_eq!(messages[1].body(), Ok(Body::Bytes("2".into())));
        assert_eq!(messages.iter().map(openwire_message_id).collect::<Vec<_>>(), enqueued(cluster));
    });
}

#[test]
fn with_the_transformer_jms_an_amqp_body_decides_the_type_and_ids_keep_theirs() {
    with_settings(&[("transport.transformer", "jms")], async |cluster| {
        let ids = [
            (v10::MessageId::String("m-1".into()), "ID:m-1"),
            (v10::MessageId::Ulong(5), "ID:AMQP_ULONG:5"),
            (v10::MessageId::Binary(vec![0xab, 1].into()), "ID:AMQP_BINARY:AB01"),
            (v10::MessageId::Uuid([0x1f; 16].into()), "ID:AMQP_UUID:1f1f1f1f-1f1f-1f1f-1f1f-1f1f1f1f1f1f"),
        ];
        let sections = bodies().into_iter().zip(&ids).map(|((_, body), (id, _))| {
            let properties = v10::Properties { message_id: Some(id.clone()), ..v10::Properties::default() };
            v10::Sections { body, properties, ..persistent(1) }
        });
        cluster.put_all("q", sections).await;
        let messages = Jms::connect(cluster, 1, "a").await.consume(1, "q", 10).await;
        assert!(messages.iter().map(|it| it.body().unwrap()).eq(bodies().into_iter().map(|it| it.0)));
        assert!(messages.iter().map(|it| it.message_id.to_string()).eq(ids.iter().map(|it| it.1)));
        assert_eq!(messages.iter().map(openwire_message_id).collect::<Vec<_>>(), enqueued(cluster));
    });
}
