//! Fuzzes OpenWire's codec. The seeds are the recorded frames in the tests of crate `activemq-openwire`.

use activemq_openwire::{Command, Kind, MessageDispatch, frame_label, frame_length};
use bytes::Bytes;

/// Decodes the input as a frame, and a message's body and properties. The frame's length is corrected first.
///
/// # Panics
/// If a second encoding differs from the first.
pub fn openwire_frames(input: &[u8]) {
    let _ = (frame_length(input), frame_label(input));
    let command = input.get(4..).unwrap_or_default();
    let frame = [&(command.len() as u32).to_be_bytes(), command].concat().into();
    let Ok(command) = Command::decode(&frame) else { return };
    // Flags and strings have several encodings, so only the encoded form is stable.
    let encoded = command.encode();
    assert_eq!(Command::decode(&encoded).map(|again| again.encode()), Ok(encoded));
    if let Kind::Message(mut message) | Kind::MessageDispatch(MessageDispatch { message: Some(mut message), .. }) =
        command.kind
        && let (Ok(body), Ok(properties)) = (message.body(), message.properties())
    {
        message.set_body(body);
        message.set_properties(&properties);
        assert!(message.body().is_ok() && message.properties().is_ok());
    }
}

/// The frames of the Java client and of ActiveMQ, with their file names.
pub fn seeds() -> Vec<(String, Bytes)> {
    let seed = |(index, line): (usize, &str)| {
        let (_, hex) = line.split_once(' ').expect("a line has a sender and a frame");
        let byte = |start| u8::from_str_radix(&hex[start..start + 2], 16).expect("a sample is not hexadecimal");
        let frame: Bytes = (0..hex.len()).step_by(2).map(byte).collect();
        (format!("{index:02}-{}", frame_label(&frame)), frame)
    };
    include_str!("../../../brokers/activemq/openwire/tests/data/frames.txt").lines().enumerate().map(seed).collect()
}
