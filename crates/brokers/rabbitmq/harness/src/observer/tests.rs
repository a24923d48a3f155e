use amqp::v091::{Frame, Method, PROTOCOL_HEADER, Payload, Properties};
use bytes::Bytes;
use queue_harness::observer::{Decoder, Observation, Peers, describe};
use trace::Name;

use super::new_decoder;

/// A connection with channel 1 open.
struct Connection {
    decoder: Box<dyn Decoder>,
    observed: Vec<Observation>,
}

/// The frames of a method, with one frame for each byte of its body if it has one.
fn frames(method: Method, body: &'static str) -> Vec<Bytes> {
    let header =
        Payload::Header { class: 60, body_size: body.len() as u64, properties: Properties::default().encode() };
    let content = [header].into_iter().chain(body.as_bytes().chunks(1).map(|part| Payload::Body(part.into())));
    let content = content.filter(|_| !body.is_empty());
    [Payload::Method(method)].into_iter().chain(content).map(|payload| Frame { channel: 1, payload }.encode()).collect()
}

fn publish() -> Method {
    Method::BasicPublish {
        ticket: 0,
        exchange: "".into(),
        routing_key: "mail".into(),
        mandatory: true,
        immediate: false,
    }
}

impl Connection {
    fn new() -> Connection {
        let decoder =
            new_decoder(Peers { node: Name::new("mailer-0"), broker: Name::new("broker-1") }, PROTOCOL_HEADER);
        let mut connection = Connection { decoder, observed: Vec::new() };
        connection.send(Method::ChannelOpen { out_of_band: "".into() }, "");
        connection
    }

    fn send(&mut self, method: Method, body: &'static str) -> &mut Connection {
        frames(method, body).iter().for_each(|frame| self.decoder.on_sent(frame, &mut self.observed));
        self
    }

    fn receive(&mut self, method: Method, body: &'static str) -> &mut Connection {
        frames(method, body).iter().for_each(|frame| self.decoder.on_received(frame, &mut self.observed));
        self
    }

    fn consume(&mut self, no_ack: bool) -> &mut Connection {
        let (ticket, no_local, exclusive, nowait, arguments) = Default::default();
        let (queue, consumer_tag) = ("orders".into(), "".into());
        self.send(
            Method::BasicConsume { ticket, queue, consumer_tag, no_local, no_ack, exclusive, nowait, arguments },
            "",
        );
        self.receive(Method::BasicConsumeOk { consumer_tag: "tag".into() }, "")
    }

    fn deliver(&mut self, delivery_tag: u64, body: &'static str) -> &mut Connection {
        let (consumer_tag, exchange, routing_key) = ("tag".into(), "".into(), "orders".into());
        self.receive(
            Method::BasicDeliver { consumer_tag, delivery_tag, redelivered: false, exchange, routing_key },
            body,
        )
    }

    fn close(&mut self) -> &mut Connection {
        self.decoder.on_closed(&mut self.observed);
        self
    }

    fn take(&mut self) -> Vec<String> {
        describe(&mut self.observed, &["one", "two", "three", "four"])
    }
}

#[test]
fn confirms_count_from_confirm_select_and_cover_returns_nacks_and_a_lost_connection() {
    let mut connection = Connection::new();
    assert_eq!(connection.send(publish(), "one").take(), ["published one to /mail", "unconfirmed one"]);
    connection.send(Method::ConfirmSelect { nowait: false }, "");
    ["one", "two", "three", "four"].into_iter().for_each(|body| _ = connection.send(publish(), body).take());
    let (reply_text, exchange, routing_key) = ("NO_ROUTE".into(), "".into(), "mail".into());
    connection.receive(Method::BasicReturn { reply_code: 312, reply_text, exchange, routing_key }, "two");
    connection.receive(Method::BasicAck { delivery_tag: 2, multiple: true }, "");
    connection.receive(Method::BasicNack { delivery_tag: 4, multiple: false, requeue: false }, "");
    assert_eq!(connection.close().take(), ["confirmed one", "returned two", "nacked four", "connection-lost three"]);
}

#[test]
fn settlements_name_the_messages_of_their_tags() {
    let mut connection = Connection::new();
    assert_eq!(
        connection.consume(false).deliver(1, "one").take(),
        ["subscribed to orders", "received one from orders"]
    );
    connection
        .deliver(2, "two")
        .deliver(3, "three")
        .receive(Method::BasicCancel { consumer_tag: "tag".into(), nowait: true }, "");
    assert_eq!(connection.take()[2], "orders cancelled");
    connection.send(Method::BasicReject { delivery_tag: 2, requeue: false }, "");
    connection.send(Method::BasicAck { delivery_tag: 0, multiple: true }, "");
    assert_eq!(connection.close().take(), ["reject two", "ack one", "ack three"]);
}

#[test]
fn a_delivery_with_no_ack_is_acknowledged_at_once() {
    let observed = Connection::new().consume(true).deliver(1, "one").close().take();
    assert_eq!(observed[1..], ["received one from orders", "ack one", "orders connection-lost"]);
}

#[test]
fn a_transaction_takes_effect_at_its_commit_and_not_after_a_rollback() {
    let mut connection = Connection::new();
    connection.send(Method::TxSelect, "").consume(false).deliver(1, "one").take();
    connection.send(publish(), "two").send(Method::TxRollback, "");
    connection.send(publish(), "three").send(Method::BasicAck { delivery_tag: 1, multiple: false }, "");
    assert!(connection.take().is_empty());
    connection.send(Method::TxCommit, "").receive(Method::TxCommitOk, "");
    assert_eq!(connection.take(), ["published three to /mail", "ack one", "confirmed three"]);
}

#[test]
fn damaged_frames_never_panic_and_the_next_message_is_read() {
    let mut connection = Connection::new();
    for frame in frames(publish(), "one") {
        for (index, byte) in (0..frame.len()).flat_map(|index| [0, 0xff].map(|byte| (index, byte))) {
            let damaged: Bytes = [&frame[..index], &[byte], &frame[index + 1..]].concat().into();
            for frame in [damaged, frame.slice(..index)] {
                connection.decoder.on_sent(&frame, &mut connection.observed);
                connection.decoder.on_received(&frame, &mut connection.observed);
            }
        }
    }
    assert_eq!(connection.send(publish(), "two").take().last().unwrap(), "unconfirmed two");
}
