use amqp::v10::{self, Accepted, Begin, DeliveryState, Disposition, Handle, Performative, Role, Target, Transfer};
use amqp::v091::{self, Method};
use bytes::Bytes;
use host::Entropy;
use steps::{Deliveries, ProtocolError, Step, StepReader};

use super::AmqpSteps;

/// Each frame with whether the program sends it.
type Frames = Vec<(bool, Bytes)>;

fn read(frames: &Frames) -> Vec<String> {
    let mut reader = AmqpSteps::default();
    let steps =
        frames.iter().flat_map(|(is_sent, it)| if *is_sent { reader.on_sent(it) } else { reader.on_received(it) });
    let describe = |step: Step| {
        let covers: String = step.covers.iter().map(|cover| format!(" {:?}", cover.indexes)).collect();
        format!("{:?} {}{covers}", step.role, step.name)
    };
    steps.map(describe).collect()
}

fn returned_publish() -> Frames {
    let (exchange, routing_key) = (v091::ShortString::from(""), v091::ShortString::from("amq.gen-abc"));
    let publish = Method::BasicPublish {
        ticket: 0,
        exchange: exchange.clone(),
        routing_key: routing_key.clone(),
        mandatory: true,
        immediate: false,
    };
    let methods = [
        (true, Method::ChannelOpen { out_of_band: "".into() }),
        (true, Method::ConfirmSelect { nowait: true }),
        (true, publish.clone()),
        (true, publish),
        (false, Method::BasicReturn { reply_code: 312, reply_text: "".into(), exchange, routing_key }),
        (false, Method::BasicAck { delivery_tag: 2, multiple: true }),
    ];
    on_channel_1(methods)
}

/// The frames of these methods, each with whether the program sends it.
fn on_channel_1(methods: impl IntoIterator<Item = (bool, Method)>) -> Frames {
    let mut frames = vec![(true, Bytes::from_static(v091::PROTOCOL_HEADER))];
    for (is_sent, method) in methods {
        let header = v091::Payload::Header { class: 60, body_size: 0, properties: Bytes::from_static(&[0, 0]) };
        let header = method.has_content().then_some(header);
        let payloads = [v091::Payload::Method(method)].into_iter().chain(header);
        frames.extend(payloads.map(|payload| (is_sent, v091::Frame { channel: 1, payload }.encode())));
    }
    frames
}

#[test]
fn a_returned_publish_has_the_return_as_its_only_response() {
    let expected = [
        "Write basic.publish to amq.gen-*",
        "Write basic.publish to amq.gen-*",
        "Error response to basic.publish to amq.gen-* 1..=1",
        "Response response to basic.publish to amq.gen-* 2..=2",
    ];
    assert_eq!(read(&returned_publish()), expected);
}

fn accepted_transfer() -> Frames {
    let begin = |remote_channel| {
        Performative::Begin(Begin {
            remote_channel,
            next_outgoing_id: 0,
            incoming_window: 9,
            outgoing_window: 9,
            handle_max: Handle(9),
            offered_capabilities: None,
            desired_capabilities: None,
            properties: None,
        })
    };
    let attach = |role| {
        Performative::Attach(v10::Attach {
            name: "link".into(),
            handle: Handle(0),
            role,
            snd_settle_mode: Default::default(),
            rcv_settle_mode: Default::default(),
            source: None,
            target: Some(Box::new(Target { address: Some("orders".into()), ..Target::default() }.into())),
            unsettled: None,
            incomplete_unsettled: false,
            initial_delivery_count: Some(0),
            max_message_size: None,
            offered_capabilities: None,
            desired_capabilities: None,
            properties: None,
        })
    };
    let transfer = |more| {
        Performative::Transfer(Transfer {
            handle: Handle(0),
            delivery_id: Some(4),
            delivery_tag: None,
            message_format: None,
            settled: None,
            more,
            rcv_settle_mode: None,
            state: None,
            resume: false,
            aborted: false,
            batchable: false,
        })
    };
    let state = Some(DeliveryState::Accepted(Accepted {}));
    let accept = Disposition { role: Role::Receiver, first: 4, last: None, settled: true, state, batchable: false };
    let performatives = [
        (true, begin(None)),
        (false, begin(Some(0))),
        (true, attach(Role::Sender)),
        (false, attach(Role::Receiver)),
        (true, transfer(true)),
        (true, transfer(false)),
        (false, Performative::Disposition(accept)),
    ];
    let frames = performatives.map(|(is_sent, it)| {
        let payload = v10::Payload::Amqp(Box::new(it), Bytes::new());
        (is_sent, v10::Frame { channel: if is_sent { 0 } else { 5 }, payload }.encode())
    });
    [(true, Bytes::from_static(v10::PROTOCOL_HEADER))].into_iter().chain(frames).collect()
}

#[test]
fn a_transfer_of_several_frames_is_one_step_with_its_disposition_as_the_response() {
    let expected = [
        "Control attach orders",
        "Response response to attach orders 1..=1",
        "Write transfer to orders",
        "Response response to transfer to orders 4..=4",
    ];
    assert_eq!(read(&accepted_transfer()), expected);
}

#[test]
fn mutated_frames_give_printable_names_and_never_panic() {
    let mut entropy = Entropy::new(1, &["mutations"]);
    for frames in [returned_publish(), accepted_transfer()] {
        for round in 0..300 {
            let ppm = if round % 10 == 0 { 1_000_000 } else { 10_000 };
            let mut mutate = |byte: &u8| if entropy.chance(ppm) { entropy.below(256) as u8 } else { *byte };
            let mutated = frames.iter().map(|(is_sent, frame)| (*is_sent, frame.iter().map(&mut mutate).collect()));
            assert!(read(&mutated.collect()).iter().all(|step| !step.contains(char::is_control)));
        }
    }
}

/// The protocol errors of a process that has only this connection.
fn errors(frames: &Frames) -> Vec<ProtocolError> {
    let (mut reader, mut deliveries) = (AmqpSteps::default(), Deliveries::default());
    let steps =
        frames.iter().flat_map(|(is_sent, it)| if *is_sent { reader.on_sent(it) } else { reader.on_received(it) });
    steps.filter_map(|step| Some(deliveries.add(&step, || ())?.0)).collect()
}

/// Opens the channel, and gets the deliveries 1 and 2.
fn two_deliveries(no_ack: bool) -> Vec<(bool, Method)> {
    let consume = Method::BasicConsume {
        ticket: 0,
        queue: "orders".into(),
        consumer_tag: "a".into(),
        no_local: false,
        no_ack,
        exclusive: false,
        nowait: true,
        arguments: Default::default(),
    };
    let deliver = |delivery_tag| Method::BasicDeliver {
        consumer_tag: "a".into(),
        delivery_tag,
        redelivered: false,
        exchange: "".into(),
        routing_key: "orders".into(),
    };
    vec![
        (true, Method::ChannelOpen { out_of_band: "".into() }),
        (true, consume),
        (false, deliver(1)),
        (false, deliver(2)),
    ]
}

fn errors_after(earlier: Vec<(bool, Method)>, sent: &[Method]) -> Vec<ProtocolError> {
    errors(&on_channel_1(earlier.into_iter().chain(sent.iter().map(|method| (true, method.clone())))))
}

fn ack(delivery_tag: u64, multiple: bool) -> Method {
    Method::BasicAck { delivery_tag, multiple }
}

#[test]
fn settling_a_delivery_that_is_settled_already_is_a_protocol_error() {
    let reject = Method::BasicReject { delivery_tag: 1, requeue: true };
    for sent in [[ack(1, false), ack(1, false)], [reject, ack(1, false)], [ack(2, true), ack(1, false)]] {
        assert_eq!(errors_after(two_deliveries(false), &sent), [ProtocolError::SettledTwice], "{sent:?}");
    }
    assert_eq!(errors_after(two_deliveries(true), &[ack(1, false)]), [ProtocolError::SettledAutomatic]);
}

#[test]
fn an_acknowledgement_that_is_in_order_or_may_be_late_is_no_protocol_error() {
    let recover = Method::BasicRecover { requeue: true };
    let legal: [&[Method]; 5] = [
        &[ack(2, false), ack(1, true)],
        &[ack(7, false), ack(7, false)],
        &[ack(0, true), ack(2, false)],
        &[recover, ack(1, false)],
        &[Method::TxSelect, ack(1, false), Method::TxRollback, ack(1, false)],
    ];
    for sent in legal {
        assert_eq!(errors_after(two_deliveries(false), sent), [], "{sent:?}");
    }
    // The first acknowledgement is that of the old channel's delivery.
    let reopened = [two_deliveries(false), two_deliveries(false)].concat();
    assert_eq!(errors_after(reopened, &[ack(1, false), ack(1, false)]), []);
}

#[test]
fn selecting_both_modes_is_a_protocol_error_and_repeating_one_is_not() {
    let (confirms, transactions) = (Method::ConfirmSelect { nowait: true }, Method::TxSelect);
    let of = |first: &Method, second: &Method| errors_after(two_deliveries(false), &[first.clone(), second.clone()]);
    assert_eq!([of(&confirms, &transactions), of(&transactions, &confirms)], [[ProtocolError::MixedModes]; 2]);
    assert_eq!([of(&confirms, &confirms), of(&transactions, &transactions)], [[]; 2]);
}

#[test]
fn a_publish_before_the_content_of_another_is_a_protocol_error() {
    let mut frames = returned_publish();
    assert_eq!(errors(&frames), []);
    // The header of the first publish follows the method of the second.
    frames.swap(4, 5);
    assert_eq!(errors(&frames), [ProtocolError::InterleavedPublishes]);
}

#[test]
fn attaching_with_the_handle_of_an_attached_link_is_a_protocol_error_until_that_is_detached() {
    let frames = accepted_transfer();
    let attach = frames[3].clone();
    let detach = Performative::Detach(v10::Detach { handle: Handle(0), closed: true, error: None });
    let detach = v10::Frame { channel: 0, payload: v10::Payload::Amqp(Box::new(detach), Bytes::new()) }.encode();
    assert_eq!(errors(&[frames.clone(), vec![attach.clone()]].concat()), [ProtocolError::HandleInUse]);
    assert_eq!(errors(&[frames, vec![(true, detach), attach]].concat()), []);
}
