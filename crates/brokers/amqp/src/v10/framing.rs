//! Finds the end and the name of a frame without decoding it, for a network that carries whole frames.

use super::composite::identify;
use super::decode::Reader;
use super::frame::{HEADER_LENGTH, layout};

/// The largest result of [`frame_length`], in bytes, and so the largest frame that a connection sends or accepts.
pub const MAX_FRAME_LENGTH: usize = crate::v091::MAX_FRAME_LENGTH;

/// Returns the length of the frame at the start of `buffered`, or `None` if too few bytes are buffered to know. A
/// protocol header counts as a frame.
///
/// Bytes that cannot begin a frame count as one frame, so that the connection's core gets them at once and responds with an error.
pub fn frame_length(buffered: &[u8]) -> Option<usize> {
    if *buffered.first()? == b'A' {
        return Some(HEADER_LENGTH);
    }
    match layout(*buffered.first_chunk()?) {
        Some((size, _)) if size <= MAX_FRAME_LENGTH => Some(size),
        _ => Some(buffered.len().min(MAX_FRAME_LENGTH)),
    }
}

/// Returns a complete frame's name in traces: a performative such as `transfer`, a SASL frame such as `sasl-init`, or
/// `heartbeat`, `protocol-header` or `invalid`.
pub fn frame_label(frame: &[u8]) -> &'static str {
    if frame.starts_with(b"AMQP") {
        return "protocol-header";
    }
    let body = frame.first_chunk().and_then(|start| layout(*start)).and_then(|(_, offset)| frame.get(offset..));
    let Some(body) = body else { return "invalid" };
    match Reader::new(body).descriptor().ok().as_ref().and_then(identify) {
        Some((0x10..=0x18 | 0x40..=0x44, name)) => name,
        _ if body.is_empty() => "heartbeat",
        _ => "invalid",
    }
}
