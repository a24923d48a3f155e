//! Fuzzes the decoders of AMQP 0-9-1's frames. The seeds are frames that pika encoded, shared with the tests of crate `amqp`.

use amqp::v091::{Frame, MAX_FRAME_LENGTH, Payload, Properties, frame_label, frame_length};
use bytes::{Bytes, BytesMut};

/// Decodes the input as a frame, and a content header's properties.
///
/// # Panics
/// If the network would split the input elsewhere than the decoder does, or a second encoding differs from the first.
pub fn amqp_frames(input: &[u8]) {
    let (length, _) = (frame_length(input), frame_label(input));
    let mut rest = BytesMut::from(input);
    let Some(frame) = take(&mut rest) else { return };
    assert_eq!(length, Some(input.len() - rest.len()));
    // Tables are sorted when they are decoded, so only the encoded form is stable.
    let encoded = frame.encode();
    assert_eq!(take(&mut BytesMut::from(&encoded[..])).map(|again| again.encode()), Some(encoded));
    if let Payload::Header { properties, .. } = frame.payload
        && let Some(encoded) = Properties::decode(&properties).map(|properties| properties.encode())
    {
        assert_eq!(Properties::decode(&encoded).map(|again| again.encode()), Some(encoded));
    }
}

fn take(buffer: &mut BytesMut) -> Option<Frame> {
    Frame::take(buffer, MAX_FRAME_LENGTH as u32).ok().flatten()
}

/// One frame for each method and one with all properties, with their file names.
pub fn seeds() -> Vec<(String, Bytes)> {
    let methods = include_str!("../../brokers/amqp/tests/data/methods.txt").lines();
    let seed = |(index, line): (usize, &str)| {
        let hex = line.split(' ').next().unwrap_or_default();
        let byte = |start| u8::from_str_radix(&hex[start..start + 2], 16).expect("a sample is not hexadecimal");
        let frame: Bytes = (0..hex.len()).step_by(2).map(byte).collect();
        (format!("{index:03}-{}", frame_label(&frame)), frame)
    };
    methods.chain(include_str!("../../brokers/amqp/tests/data/properties.txt").lines()).enumerate().map(seed).collect()
}
