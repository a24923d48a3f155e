//! Replays Proton's conversations with ActiveMQ 6.3.3 and RabbitMQ 4.2.5, and requires the same fields in the same frames.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use odradek_amqp::v10::*;

use super::support::*;

/// The decisions that a broker takes above the core.
struct Broker {
    credit: u32,
    respond: fn(&Attach) -> Attach,
    /// Adds the header and the annotations, given the number of failed deliveries.
    prepare: fn(&Message, u32) -> Message,
    /// RabbitMQ uses new credit before it reads the disposition that follows; ActiveMQ reads both first.
    dispatches_at_once: bool,
}

/// The properties in the recorded open, which name the broker's build.
fn properties(conversation: &str) -> Fields {
    let Some(Performative::Open(open)) = performative(&recorded(conversation, 'S')[4]) else { panic!("no open") };
    open.properties.unwrap()
}

/// A frame with its message decoded, since brokers differ in whether they write the defaults of a header.
fn normalised(bytes: &[u8]) -> (Option<Frame>, Option<Message>) {
    match decode(bytes) {
        Some(Frame { channel, payload: Payload::Amqp(performative, message) }) if !message.is_empty() => {
            let message = Message::decode(message).unwrap();
            let frame = Frame { channel, payload: Payload::Amqp(performative, Bytes::new()) };
            (Some(frame), Some(message.with_header(message.header().clone())))
        }
        other => (other, None),
    }
}

fn assert_replays(conversation: &str, config: Config, broker: &Broker) {
    let mut server = Peer::server(Config { properties: properties(conversation), ..config });
    let (mut queue, mut unsettled, mut consumer) = (VecDeque::new(), BTreeMap::new(), None);
    let frames = recorded(conversation, 'C');
    for (index, frame) in frames.iter().enumerate() {
        server.receive(frame);
        for event in server.take_events() {
            match event {
                Output::AttachRequested(link, attach) => {
                    server.core.accept_link(link, (broker.respond)(&attach));
                    match attach.role {
                        Role::Sender => server.core.set_credit(link, broker.credit, false),
                        Role::Receiver => consumer = Some(link),
                    }
                }
                Output::Delivery(link, delivery) => {
                    queue.push_back((Message::decode(delivery.payload).unwrap(), 0));
                    server.core.settle(link, delivery.id, ACCEPTED);
                }
                Output::Settled { number, outcome: Some(Outcome::Modified(_)), .. } => {
                    queue.push_front((unsettled.remove(&number).unwrap(), 1));
                }
                _ => {}
            }
        }
        let precedes_disposition = frames.get(index + 1).is_some_and(|it| frame_label(it) == "disposition");
        let Some(link) = consumer.filter(|_| broker.dispatches_at_once || !precedes_disposition) else { continue };
        while server.core.credit(link) > 0
            && let Some((message, failures)) = queue.pop_front()
        {
            let number = server.core.send(link, (broker.prepare)(&message, failures).bytes().clone(), false);
            unsettled.insert(number.unwrap(), message);
        }
        server.core.finish_drain(link);
    }
    let (actual, expected) = (server.take_frames(), recorded(conversation, 'S'));
    for (actual, expected) in actual.iter().zip(&expected) {
        assert_eq!(frame_label(actual), frame_label(expected));
        assert_eq!(normalised(actual), normalised(expected));
    }
    assert_eq!(actual.len(), expected.len());
}

#[test]
fn with_activemqs_settings_the_server_sends_activemqs_frames() {
    let config = Config {
        container_id: "lab".into(),
        idle_timeout: Some(Duration::from_secs(30)),
        offered_capabilities: vec!["ANONYMOUS-RELAY".into(), "DELAYED_DELIVERY".into()],
        next_outgoing_id: 1,
        incoming_window: 16_383,
        delivery_tags: DeliveryTags::Reused,
        restores_window_in_every_flow: true,
        always_sends_last: true,
        ..Config::default()
    };
    let broker = Broker {
        credit: 1000,
        respond: attach_response,
        prepare: |message, delivery_count| message.with_header(Header { delivery_count, ..message.header().clone() }),
        dispatches_at_once: false,
    };
    assert_replays(ACTIVEMQ, config, &broker);
}

#[test]
fn with_rabbitmqs_settings_the_server_sends_rabbitmqs_frames() {
    let config = Config {
        container_id: "rabbit@localhost".into(),
        mechanisms: vec!["PLAIN".into(), "AMQPLAIN".into(), "ANONYMOUS".into()],
        channel_max: 63,
        idle_timeout: Some(Duration::from_secs(60)),
        offered_capabilities: vec!["LINK_PAIR_V1_0".into(), "ANONYMOUS-RELAY".into()],
        incoming_window: 400,
        outgoing_window: u32::MAX,
        handle_max: 255,
        reports_available: true,
        ..Config::default()
    };
    let respond = |request: &Attach| {
        let mut response = attach_response(request);
        if request.role == Role::Sender {
            return Attach { max_message_size: Some(16 << 20), ..response };
        }
        let source = response.source.as_mut().unwrap();
        let outcomes = ["accepted", "rejected", "released", "modified"].map(|it| Symbol(format!("amqp:{it}:list")));
        (source.default_outcome, source.outcomes) = (Some(Released {}.into()), Some(Array(outcomes.into())));
        Attach { snd_settle_mode: SenderSettleMode::Unsettled, target: None, max_message_size: Some(0), ..response }
    };
    let prepare = |message: &Message, delivery_count| {
        let mut annotations = Annotations::new();
        annotations.insert("x-exchange".into(), "".into());
        annotations.insert("x-routing-key".into(), "qca2b".into());
        if delivery_count > 0 {
            annotations.insert("x-delivery-count".into(), Value::Long(1));
        }
        let header = Header { first_acquirer: delivery_count == 0, delivery_count, ..message.header().clone() };
        message.with_head(header, annotations)
    };
    assert_replays(RABBITMQ, config, &Broker { credit: 170, respond, prepare, dispatches_at_once: true });
}

#[test]
fn the_client_gets_its_outcomes_messages_and_drain_from_both_brokers_frames() {
    for (conversation, expected) in [(ACTIVEMQ, ["m1", "m1", "m2"]), (RABBITMQ, ["m1", "m2", "m1"])] {
        let (mut client, mut links) = (Peer::client(Config::default()), Vec::new());
        for line in conversation.lines() {
            let bytes = crate::support::from_hex(line.split(' ').nth(1).unwrap());
            let core = &mut client.core;
            match performative(&bytes) {
                _ if line.starts_with('S') => client.receive(&bytes),
                Some(Performative::Begin(_)) => assert_eq!(core.begin_session(), Some(0)),
                Some(Performative::Attach(attach)) => links.push(core.attach(0, attach).unwrap()),
                Some(Performative::Transfer(_)) => assert!(core.send(links[0], "m".into(), false).is_ok()),
                Some(Performative::Flow(flow)) => core.set_credit(links[1], flow.link_credit.unwrap(), flow.drain),
                Some(Performative::Detach(detach)) => core.detach(links[detach.handle.0 as usize], true, None),
                Some(Performative::Close(_)) => core.close(None, START),
                _ => {}
            }
        }
        let events = client.take_events();
        for number in [0, 1] {
            assert!(events.contains(&Output::Settled { link: links[0], number, outcome: Some(ACCEPTED) }));
        }
        assert!(events.contains(&Output::Drained(links[1])));
        assert_eq!(events.last(), Some(&Output::Disconnect(Disconnect::Local(None))));
        let bodies = deliveries(events).into_iter().map(|it| Message::decode(it.payload).unwrap().body_bytes());
        assert_eq!(bodies.collect::<Vec<_>>(), expected);
    }
}
