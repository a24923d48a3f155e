use amqp::v10::{self, Accepted, Begin, DeliveryState, Disposition, Handle, Performative, Role, Target, Transfer};
use amqp::v091::{self, Method};
use bytes::Bytes;
use host::Entropy;
use steps::{Step, StepReader};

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
