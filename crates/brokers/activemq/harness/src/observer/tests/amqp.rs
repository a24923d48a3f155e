use amqp::v10::{
    Accepted, Body, Control, DeliveryState, Detach, Disposition, DistributionMode, Frame, Handle, Message,
    PROTOCOL_HEADER, Payload, Performative, Rejected, Role, Sections, Source, Target, Transactional, Transfer,
    attach_request, attach_response,
};
use bytes::{Bytes, BytesMut};
use queue_harness::observer::{Decoder, Observation, Peers, describe};
use trace::Name;

use crate::observer::new_decoder;

/// A connection with one link, which has handle 0 at the program and handle 5 at the broker.
struct Connection {
    decoder: Box<dyn Decoder>,
    observed: Vec<Observation>,
}

fn frame(performative: Performative, bytes: Bytes) -> Bytes {
    Frame { channel: 0, payload: Payload::Amqp(Box::new(performative), bytes) }.encode()
}

/// The two frames of a message.
fn transfers(handle: u32, id: u32, settled: bool, body: &'static str) -> [Bytes; 2] {
    frames_of(handle, id, settled, &Message::new(Sections { body: Body::Data(body.into()), ..Sections::default() }))
}

fn frames_of(handle: u32, id: u32, settled: bool, message: &Message) -> [Bytes; 2] {
    let transfer = |more: bool| {
        let (delivery_tag, message_format, rcv_settle_mode, state, resume, aborted, batchable) = Default::default();
        let (handle, delivery_id, settled) = (Handle(handle), more.then_some(id), more.then_some(settled));
        Performative::Transfer(Transfer {
            handle,
            delivery_id,
            delivery_tag,
            message_format,
            settled,
            more,
            rcv_settle_mode,
            state,
            resume,
            aborted,
            batchable,
        })
    };
    [frame(transfer(true), message.bytes().slice(..3)), frame(transfer(false), message.bytes().slice(3..))]
}

fn disposition(first: u32, last: u32, state: DeliveryState) -> Bytes {
    outcome(first, last, state, true)
}

fn outcome(first: u32, last: u32, state: DeliveryState, settled: bool) -> Bytes {
    let (role, last, state) = (Role::Receiver, Some(last), Some(state));
    frame(Performative::Disposition(Disposition { role, first, last, settled, state, batchable: false }), Bytes::new())
}

impl Connection {
    fn new(role: Role, address: &str) -> Connection {
        let decoder =
            new_decoder(Peers { node: Name::new("mailer-0"), broker: Name::new("broker-1") }, PROTOCOL_HEADER);
        let mut connection = Connection { decoder, observed: Vec::new() };
        let request = attach_request("link", role, Some(Source::from(address)), Some(Target::from(address)));
        let mut response = attach_response(&request);
        response.handle = Handle(5);
        connection.send(&[frame(Performative::Attach(request), Bytes::new())]);
        connection.receive(&[frame(Performative::Attach(response), Bytes::new())]);
        connection
    }

    fn send(&mut self, frames: &[Bytes]) -> &mut Connection {
        frames.iter().for_each(|frame| self.decoder.on_sent(frame, &mut self.observed));
        self
    }

    fn receive(&mut self, frames: &[Bytes]) -> &mut Connection {
        frames.iter().for_each(|frame| self.decoder.on_received(frame, &mut self.observed));
        self
    }

    fn detach(&mut self) -> &mut Connection {
        self.receive(&[frame(
            Performative::Detach(Detach { handle: Handle(5), closed: true, error: None }),
            Bytes::new(),
        )])
    }

    fn take(&mut self) -> Vec<String> {
        describe(&mut self.observed, &["one", "two", "three"])
    }
}

#[test]
fn outcomes_cover_ranges_of_delivery_ids_that_wrap_and_a_detach_fails_the_rest() {
    let mut connection = Connection::new(Role::Sender, "queue://mail");
    assert_eq!(connection.send(&transfers(0, u32::MAX, false, "one")).take(), ["published one to /mail"]);
    connection.send(&transfers(0, 0, false, "two")).send(&transfers(0, 1, false, "three")).take();
    connection.receive(&[disposition(u32::MAX, 0, DeliveryState::Accepted(Accepted {}))]);
    assert_eq!(connection.detach().take(), ["confirmed two", "confirmed one", "connection-lost three"]);
}

#[test]
fn a_settled_transfer_to_a_topic_is_sent_without_a_confirm() {
    let observed = Connection::new(Role::Sender, "topic://news").send(&transfers(0, 0, true, "one")).take();
    assert_eq!(observed, ["published one to news/", "unconfirmed one"]);
}

#[test]
fn deliveries_are_settled_by_the_program_or_on_arrival() {
    let mut connection = Connection::new(Role::Receiver, "orders");
    connection.receive(&transfers(5, 0, false, "one")).receive(&transfers(5, 1, true, "two"));
    assert_eq!(
        connection.take(),
        ["subscribed to orders", "received one from orders", "received two from orders", "ack two"]
    );
    connection.send(&[disposition(0, 1, DeliveryState::Rejected(Rejected { error: None }))]);
    assert_eq!(connection.detach().take(), ["reject one", "orders cancelled"]);
}

#[test]
fn damaged_frames_never_panic_and_the_next_message_is_read() {
    let mut connection = Connection::new(Role::Sender, "mail");
    let [first, last] = transfers(0, 0, false, "one");
    for frame in [first, disposition(0, 0, DeliveryState::Accepted(Accepted {})), last.clone()] {
        for (index, byte) in (0..frame.len()).flat_map(|index| [0, 0xff].map(|byte| (index, byte))) {
            let damaged = [[&frame[..index], &[byte], &frame[index + 1..]].concat().into(), frame.slice(..index)];
            connection.send(&damaged).receive(&damaged);
        }
    }
    assert_eq!(connection.send(&[last]).send(&transfers(0, 9, true, "two")).take().last().unwrap(), "unconfirmed two");
}

fn with_part(frame: &Bytes, part: &Transactional) -> Bytes {
    Frame::take(&mut BytesMut::from(&frame[..]), 1 << 16).unwrap().unwrap().encode_transactional(part)
}

/// A connection whose transaction accepts `one` and sends `two`. The link with handle 2 has declared it, and
/// the one with handle 3 is another link to the coordinator.
fn in_transaction(settles: bool) -> Connection {
    let (mut connection, enlisted) = (Connection::new(Role::Receiver, "orders"), Transactional::Enlisted(vec![7]));
    let attach = |handle| {
        let mut request = attach_request(&format!("{handle}"), Role::Sender, None, Some(Target::from("mail")));
        request.handle = Handle(handle);
        frame(Performative::Attach(request), Bytes::new())
    };
    connection.send(&[attach(1)]).send(&[2, 3].map(|handle| with_part(&attach(handle), &Transactional::Coordinator)));
    connection.send(&frames_of(2, 9, false, &Control::Declare { is_global: false }.to_message()));
    let declared = Transactional::Declared(vec![7]);
    connection.receive(&[with_part(&disposition(9, 9, DeliveryState::Accepted(Accepted {})), &declared)]);
    connection.receive(&transfers(5, 0, false, "one")).take();
    let ([first, last], accepted) =
        (transfers(1, 0, false, "two"), outcome(0, 0, DeliveryState::Accepted(Accepted {}), settles));
    connection.send(&[with_part(&first, &enlisted), last, with_part(&accepted, &enlisted)]);
    assert_eq!(connection.receive(&[with_part(&accepted, &enlisted)]).take(), [""; 0]);
    connection
}

/// A connection whose transaction is discharged by delivery 1.
fn discharged(fail: bool, settles: bool) -> Connection {
    let mut connection = in_transaction(settles);
    connection.send(&frames_of(2, 1, false, &Control::Discharge { id: vec![7], fail }.to_message()));
    connection
}

#[test]
fn a_transaction_takes_effect_at_its_commit_unless_the_broker_refuses_that() {
    let responded = |fail, state| discharged(fail, true).receive(&[disposition(1, 1, state)]).take().join(", ");
    let (accepted, rejected) =
        (DeliveryState::Accepted(Accepted {}), DeliveryState::Rejected(Rejected { error: None }));
    assert_eq!(responded(false, accepted.clone()), "published two to /mail, ack one, confirmed two");
    assert_eq!(responded(false, rejected), "published two to /mail, ack one, nacked two, requeue one");
    assert_eq!(responded(true, accepted), "");
    let mut connection = discharged(false, true);
    connection.decoder.on_closed(&mut connection.observed);
    assert_eq!(connection.take()[2..], ["connection-lost two", "orders connection-lost"]);
}

#[test]
fn an_unsettled_delivery_takes_another_outcome_only_after_its_transaction_has_failed() {
    let (accepted, rejected) =
        (DeliveryState::Accepted(Accepted {}), DeliveryState::Rejected(Rejected { error: None }));
    let rejection = |fail, settles, response: &DeliveryState| {
        let mut connection = discharged(fail, settles);
        connection.receive(&[disposition(1, 1, response.clone())]).take();
        connection.send(&[disposition(0, 0, rejected.clone())]).take().join(", ")
    };
    assert_eq!(rejection(true, false, &accepted), "reject one");
    assert_eq!(rejection(false, false, &rejected), "reject one");
    assert_eq!(rejection(false, false, &accepted), "");
    assert_eq!(rejection(true, true, &accepted), "");
}

#[test]
fn an_unsettled_delivery_takes_another_outcome_after_the_link_that_declared_its_transaction_is_detached() {
    let rejection_after_detach = |handle| {
        let mut attach = attach_request(&format!("{handle}"), Role::Receiver, None, None);
        attach.handle = Handle(handle);
        let detach = Detach { handle: Handle(handle), closed: true, error: None };
        let frames = [Performative::Attach(attach), Performative::Detach(detach)].map(|it| frame(it, Bytes::new()));
        let rejection = disposition(0, 0, DeliveryState::Rejected(Rejected { error: None }));
        in_transaction(false).receive(&frames).send(&[rejection]).take().join(", ")
    };
    assert_eq!(rejection_after_detach(2), "reject one");
    assert_eq!(rejection_after_detach(3), "");
}

#[test]
fn a_rejection_in_a_transaction_settles_nothing() {
    let mut connection = Connection::new(Role::Receiver, "orders");
    connection.receive(&transfers(5, 0, false, "one")).take();
    let rejection = disposition(0, 0, DeliveryState::Rejected(Rejected { error: None }));
    connection.send(&[with_part(&rejection, &Transactional::Enlisted(vec![7]))]);
    assert_eq!(connection.send(&[disposition(0, 0, DeliveryState::Accepted(Accepted {}))]).take(), ["ack one"]);
}

#[test]
fn a_copying_link_is_a_browser_only_on_a_queue() {
    for (address, count) in [("orders", 0), ("topic://news", 3)] {
        let mut connection = Connection::new(Role::Sender, "mail");
        let source = Source { distribution_mode: Some(DistributionMode::Copy), ..Source::from(address) };
        let mut response = attach_request("copies", Role::Sender, Some(source), None);
        response.handle = Handle(6);
        connection
            .receive(&[frame(Performative::Attach(response), Bytes::new())])
            .receive(&transfers(6, 0, true, "one"));
        assert_eq!(connection.take().len(), count, "{address}");
    }
}
