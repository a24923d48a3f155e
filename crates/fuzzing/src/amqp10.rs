//! Fuzzes AMQP 1.0's codec and connection. The seeds are the recorded conversations in the tests of crate `amqp`.

use std::rc::Rc;
use std::sync::LazyLock;
use std::time::Duration;

use amqp::v10::{
    Accepted, Config, Connection, Frame, MAX_FRAME_LENGTH, Message, Output, Payload, Role, attach_response,
    frame_label, frame_length,
};
use bytes::{Bytes, BytesMut};

const NOW: Duration = Duration::ZERO;

/// Proton's frames up to the first credit of its receiver, which leave a link in each direction and an unsettled delivery.
static OPENING: LazyLock<Vec<Bytes>> =
    LazyLock::new(|| recorded().filter(|(sender, _)| *sender == "C").map(|(_, frame)| frame).take(10).collect());

/// Decodes the input as a frame and its message, and passes it to a server during the handshake and after it.
///
/// # Panics
/// If the network would split the input elsewhere than the decoder does, encoding changes a frame or a message, or the server sends an
/// invalid frame.
pub fn amqp10_frames(input: &[u8]) {
    // Most mutations break the frame's size, so the input is also tried with the right one.
    let mut resized = input.to_vec();
    if let Some(size) = resized.first_chunk_mut() {
        *size = (input.len() as u32).to_be_bytes();
    }
    for input in [input, &resized] {
        check_codec(input);
    }
    let mut server = Connection::server(Rc::new(Config::default()), NOW);
    if !input.len().is_multiple_of(3) {
        server.allow_transactions();
    }
    // One input in four arrives at some step of the handshake.
    let steps = if input.len().is_multiple_of(4) { input.len() / 4 % OPENING.len() } else { OPENING.len() };
    for bytes in OPENING[..steps].iter().map(|it| &it[..]).chain([&resized[..], input]) {
        server.on_bytes(bytes, NOW);
        respond(&mut server);
    }
}

fn check_codec(input: &[u8]) {
    let (length, _) = (frame_length(input), frame_label(input));
    let mut rest = BytesMut::from(input);
    let Ok(Some(frame)) = Frame::take(&mut rest, MAX_FRAME_LENGTH) else { return };
    assert_eq!(length, Some(input.len() - rest.len()));
    assert_eq!(Frame::take(&mut BytesMut::from(frame.encode()), usize::MAX), Ok(Some(frame.clone())));
    if let Payload::Amqp(_, payload) = frame.payload
        && let Ok(message) = Message::decode(payload)
    {
        let again =
            Message::decode(message.with_header(message.header().clone()).bytes().clone()).expect("a valid message");
        assert_eq!((again.header(), again.annotations()), (message.header(), message.annotations()));
        assert_eq!((again.bare(), again.id_bytes()), (message.bare(), message.id_bytes()));
    }
}

/// Accepts everything, and sends one message for each flow.
fn respond(server: &mut Connection) {
    while let outputs = server.take_outputs()
        && !outputs.is_empty()
    {
        for output in outputs {
            match output {
                Output::Send(frame) => {
                    assert!(frame_length(&frame) == Some(frame.len()) && frame_label(&frame) != "invalid")
                }
                Output::Login(_) => server.accept_login(NOW),
                Output::Open(_) => server.accept_open(NOW),
                Output::AttachRequested(link, attach) => {
                    server.accept_link(link, attach_response(&attach));
                    if attach.role == Role::Sender {
                        server.set_credit(link, 3, false);
                    }
                }
                Output::Delivery(link, delivery) => server.settle(link, delivery.id, Accepted {}.into()),
                Output::Credit { link, .. } => {
                    // The flow may have given no credit.
                    let _ = server.send(link, Bytes::from_static(b"\0\x53\x77\x40"), false);
                    server.finish_drain(link);
                }
                _ => {}
            }
        }
    }
}

/// The frames of the conversation with RabbitMQ, each with its sender: `C` or `S`.
fn recorded() -> impl Iterator<Item = (&'static str, Bytes)> {
    include_str!("../../brokers/amqp/tests/data/v10/rabbitmq.txt").lines().map(|line| {
        let hex = line.split(' ').nth(1).unwrap_or_default();
        let byte = |start| u8::from_str_radix(&hex[start..start + 2], 16).expect("a sample is not hexadecimal");
        (&line[..1], (0..hex.len()).step_by(2).map(byte).collect())
    })
}

/// The recorded frames, with their file names.
pub fn seeds() -> Vec<(String, Bytes)> {
    recorded().enumerate().map(|(index, (_, frame))| (format!("{index:02}-{}", frame_label(&frame)), frame)).collect()
}
