//! Finds the end and the name of a frame without decoding it, for a network that carries whole frames.

use super::frame::{BODY, HEADER, HEARTBEAT, METHOD, OVERHEAD, PREFIX, PROTOCOL_HEADER};
use super::method::Method;

/// The largest result of [`frame_length`], in bytes: eight times RabbitMQ's `frame_max`.
pub const MAX_FRAME_LENGTH: usize = 1 << 20;

/// Returns the length of the frame at the start of `buffered`, or `None` if too few bytes are buffered to know. The
/// protocol header counts as a frame.
///
/// Bytes that cannot begin a frame count as one frame, so that the connection's core gets them at once and responds with
/// RabbitMQ's error.
pub fn frame_length(buffered: &[u8]) -> Option<usize> {
    let invalid = buffered.len().min(MAX_FRAME_LENGTH);
    match *buffered.first()? {
        b'A' => Some(PROTOCOL_HEADER.len()),
        METHOD | HEADER | BODY | HEARTBEAT => {
            let size = u32::from_be_bytes(*buffered.get(3..PREFIX)?.first_chunk()?) as usize;
            Some(if size <= MAX_FRAME_LENGTH - OVERHEAD { size + OVERHEAD } else { invalid })
        }
        _ => Some(invalid),
    }
}

/// Returns a complete frame's name in traces: a method's name such as `basic.publish`, or `content-header`,
/// `content-body`, `heartbeat`, `protocol-header` or `invalid`.
pub fn frame_label(frame: &[u8]) -> &'static str {
    match *frame {
        [METHOD, _, _, _, _, _, _, a, b, c, d, ..] => {
            Method::name_of((u16::from_be_bytes([a, b]), u16::from_be_bytes([c, d]))).unwrap_or("invalid")
        }
        [HEADER, ..] => "content-header",
        [BODY, ..] => "content-body",
        [HEARTBEAT, ..] => "heartbeat",
        [b'A', b'M', b'Q', b'P', ..] => "protocol-header",
        _ => "invalid",
    }
}
