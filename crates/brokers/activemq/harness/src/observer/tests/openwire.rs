use activemq_openwire::{
    AckType, Body, Command, ConsumerId, ConsumerInfo, Destination, Exception, ExceptionResponse, Kind,
    LocalTransactionId, Message, MessageAck, MessageDispatch, MessageId, ObjectId, Primitive, ProducerId, RemoveInfo,
    Response, SessionId, TransactionId, TransactionInfo, TransactionOperation,
};

use super::*;
use crate::observer::openwire::OpenWire;

const REQUEST: i32 = 7;
const DELIVERED: [&str; 3] = ["one", "two", "three"];

fn frame(kind: Kind, needs_response: bool) -> Bytes {
    Command { id: REQUEST, needs_response, kind }.encode()
}

fn consumer_id() -> ConsumerId {
    ConsumerId { connection_id: "c".into(), session_id: 1, value: 1 }
}

fn message_id(number: i64) -> MessageId {
    let producer_id = ProducerId { connection_id: "p".into(), session_id: 1, value: 1 };
    MessageId { producer_id, producer_sequence_id: number, ..MessageId::default() }
}

fn transaction(is_transacted: bool) -> Option<TransactionId> {
    is_transacted.then(|| TransactionId::Local(LocalTransactionId::default()))
}

fn subscribe(browser: bool) -> Bytes {
    let destination = Destination::parse("orders");
    frame(
        Kind::ConsumerInfo(ConsumerInfo { consumer_id: consumer_id(), destination, browser, ..Default::default() }),
        true,
    )
}

/// Delivers the message that a producer of AMQP has sent with the id `DELIVERED[index]`.
fn dispatch(index: usize) -> Bytes {
    let message_id = MessageId { text_view: Some(DELIVERED[index].into()), ..message_id(index as i64) };
    let message =
        Some(Box::new(Message { message_id, destination: Destination::parse("orders"), ..Message::default() }));
    frame(Kind::MessageDispatch(MessageDispatch { consumer_id: consumer_id(), message, ..Default::default() }), false)
}

fn ack(ack_type: AckType, first: Option<i64>, last: i64, is_transacted: bool) -> Bytes {
    let ack = MessageAck {
        consumer_id: consumer_id(),
        ack_type,
        first_message_id: first.map(message_id),
        last_message_id: Some(message_id(last)),
        transaction_id: transaction(is_transacted),
        ..MessageAck::default()
    };
    frame(Kind::MessageAck(ack), false)
}

fn sent(number: i64, is_transacted: bool) -> Message {
    let (message_id, destination) = (message_id(number), Destination::parse("mail"));
    Message { message_id, destination, transaction_id: transaction(is_transacted), ..Message::default() }
}

fn send(number: i64, is_transacted: bool, needs_response: bool) -> Bytes {
    frame(Kind::Message(Box::new(sent(number, is_transacted))), needs_response)
}

fn end(operation: TransactionOperation) -> Bytes {
    let info = TransactionInfo { transaction_id: transaction(true), operation, ..Default::default() };
    frame(Kind::TransactionInfo(info), true)
}

fn response() -> Bytes {
    frame(Kind::Response(Response { correlation_id: REQUEST }), false)
}

fn exception() -> Bytes {
    let exception = Exception { class: "jakarta.jms.JMSException".into(), message: None };
    frame(Kind::ExceptionResponse(ExceptionResponse { correlation_id: REQUEST, exception }), false)
}

fn open(client: &Rc<Client>) -> Observed {
    Observed::new(|| Box::<OpenWire>::default(), client.clone())
}

/// A connection whose consumer has got `count` messages.
fn holding(count: usize, client: &Rc<Client>) -> Observed {
    let mut connection = open(client);
    connection.send(subscribe(false)).receive(response());
    (0..count).fold(&mut connection, |connection, index| connection.receive(dispatch(index))).take();
    connection
}

/// A connection whose transaction takes `one` and sends a message.
fn in_transaction() -> Observed {
    let mut connection = holding(1, &Rc::default());
    connection.send(send(1, true, false)).send(ack(AckType::Standard, Some(0), 0, true));
    assert_eq!(connection.take(), [""; 0]);
    connection
}

#[test]
fn an_acknowledgement_settles_the_copy_of_the_queue_that_it_names() {
    let (mut connection, consumer_id) = (open(&Rc::default()), consumer_id());
    let destination = Destination::parse("a,b");
    let info = ConsumerInfo { consumer_id: consumer_id.clone(), destination, ..Default::default() };
    connection.send(frame(Kind::ConsumerInfo(info), true)).receive(response());
    for queue in ["a", "b"] {
        let message = Some(Box::new(Message { destination: Destination::parse(queue), ..sent(1, false) }));
        let dispatch = MessageDispatch { consumer_id: consumer_id.clone(), message, ..Default::default() };
        connection.receive(frame(Kind::MessageDispatch(dispatch), false)).take();
    }
    let (destination, last_message_id) = (Some(Destination::parse("b")), Some(message_id(1)));
    let ack =
        MessageAck { consumer_id, destination, last_message_id, ack_type: AckType::Standard, ..Default::default() };
    assert_eq!(connection.send(frame(Kind::MessageAck(ack), false)).take(), ["ack p:1:1:1"; 2]);
}

#[test]
fn a_send_ends_with_its_response_its_connection_or_at_once() {
    let outcome = |needs_response, end: &dyn Fn(&mut Observed) -> &mut Observed| {
        end(open(&Rc::default()).send(send(1, false, needs_response))).take().join(", ")
    };
    assert_eq!(outcome(true, &|it| it.receive(response())), "published p:1:1:1 to /mail, confirmed p:1:1:1");
    assert_eq!(outcome(true, &|it| it.receive(exception())), "published p:1:1:1 to /mail, nacked p:1:1:1");
    assert_eq!(outcome(true, &Observed::close), "published p:1:1:1 to /mail, connection-lost p:1:1:1");
    assert_eq!(outcome(false, &Observed::close), "published p:1:1:1 to /mail, unconfirmed p:1:1:1");
}

#[test]
fn each_type_of_acknowledgement_settles_its_range() {
    let settled = |ack_type, first, last| holding(3, &Rc::default()).send(ack(ack_type, first, last, false)).take();
    assert_eq!(settled(AckType::Standard, None, 1), ["ack one", "ack two"]);
    assert_eq!(settled(AckType::Standard, Some(1), 2), ["ack two", "ack three"]);
    assert_eq!(settled(AckType::Individual, None, 1), ["ack two"]);
    assert_eq!(settled(AckType::Poison, Some(2), 2), ["reject three"]);
    assert_eq!(settled(AckType::Expired, Some(0), 0), ["requeue one"]);
    assert_eq!([settled(AckType::Delivered, None, 2), settled(AckType::Standard, None, 9)], [[""; 0]; 2]);
}

#[test]
fn a_transaction_takes_effect_at_its_commit() {
    let mut connection = in_transaction();
    assert_eq!(
        connection.send(end(TransactionOperation::CommitOnePhase)).take(),
        ["published p:1:1:1 to /mail", "ack one"]
    );
    assert_eq!(connection.receive(response()).take(), ["confirmed p:1:1:1"]);
    let steps = [
        "subscribe to orders",
        "response to subscribe to orders [0]",
        "dispatch from orders",
        "send to mail (in a transaction)",
        "acknowledge (in a transaction) [2]",
        "commit [3, 4]",
        "response to commit [5]",
    ];
    assert_eq!(connection.describe_steps(), steps);
}

#[test]
fn a_commit_without_a_response_has_an_unknown_outcome() {
    let observed = in_transaction().send(end(TransactionOperation::CommitOnePhase)).close().take();
    assert_eq!(observed[1..], ["ack one", "connection-lost p:1:1:1", "orders connection-lost"]);
    assert_eq!(in_transaction().close().take(), ["orders connection-lost"]);
}

#[test]
fn after_a_rollback_or_a_refused_commit_the_delivery_is_unsettled() {
    let poison = || ack(AckType::Poison, Some(0), 0, false);
    assert_eq!(in_transaction().send(end(TransactionOperation::Rollback)).send(poison()).take(), ["reject one"]);
    let observed =
        in_transaction().send(end(TransactionOperation::CommitOnePhase)).receive(exception()).send(poison()).take();
    assert_eq!(observed[1..], ["ack one", "nacked p:1:1:1", "requeue one", "reject one"]);
}

#[test]
fn a_refused_send_is_no_part_of_its_transaction() {
    let mut connection = open(&Rc::default());
    connection.send(send(1, true, true)).receive(exception()).send(send(2, true, true)).receive(response());
    assert_eq!(connection.send(end(TransactionOperation::CommitOnePhase)).take(), ["published p:1:1:2 to /mail"]);
}

#[test]
fn a_browser_consumes_nothing() {
    let mut connection = open(&Rc::default());
    connection.send(subscribe(true)).receive(response()).receive(dispatch(0)).send(ack(
        AckType::Standard,
        None,
        0,
        false,
    ));
    assert_eq!((connection.close().take(), connection.describe_steps()), (vec![], vec![]));
}

#[test]
fn an_acknowledgement_after_a_failover_may_be_that_of_a_delivery_before_it() {
    let client = Rc::default();
    holding(2, &client).close();
    let mut connection = holding(0, &client);
    connection.send(ack(AckType::Standard, Some(0), 0, false)).receive(dispatch(0));
    let observed = connection.send(ack(AckType::Poison, Some(0), 0, false)).take();
    assert_eq!(observed, ["ack one", "received one from orders", "reject one"]);
}

#[test]
fn closing_a_session_ends_only_its_consumers() {
    let close = |value| {
        let object_id = ObjectId::Session(SessionId { connection_id: "c".into(), value });
        frame(Kind::RemoveInfo(RemoveInfo { object_id, last_delivered_sequence_id: -1 }), false)
    };
    let mut connection = holding(1, &Rc::default());
    assert_eq!(connection.send(close(11)).take(), [""; 0]);
    assert_eq!(connection.send(close(1)).take(), ["orders closed"]);
}

#[test]
fn flows_get_the_properties_and_a_map_as_json() {
    let mut message = sent(1, false);
    message.set_body(Body::Map(vec![("id".into(), Primitive::Int(17))]));
    message.set_properties(&vec![("region".into(), Primitive::String("eu".into()))]);
    let mut connection = open(&Rc::default());
    connection.send(frame(Kind::Message(Box::new(message)), true));
    let Some(Observation::Published { content, .. }) = connection.observations.pop() else { panic!("no publish") };
    assert_eq!((content.body, content.headers), (r#"{"id":"17"}"#.into(), vec![("region".into(), "eu".into())]));
}

#[test]
fn damaged_frames_never_panic_and_are_reported() {
    let frames =
        [subscribe(false), dispatch(0), ack(AckType::Standard, None, 0, true), send(1, true, true), response()];
    let observed = holding(1, &Rc::default()).damage(&frames).close().take();
    assert!(observed.iter().any(|it| it == "a frame of OpenWire that cannot be decoded"));
}
