//! Finds the end and the name of a frame without decoding it, for a network that carries whole frames.

use crate::command::name_of_type;

/// The largest frame, in bytes with its prefix. It exceeds [`crate::MAX_FRAME_SIZE`], so that a message that is too
/// large can get an exception, and so that the largest message of AMQP can be dispatched.
pub const MAX_FRAME_LENGTH: usize = 256 << 20;

/// Returns the length of the frame at the start of `buffered`, or `None` if too few bytes are buffered to know.
pub fn frame_length(buffered: &[u8]) -> Option<usize> {
    Some((u32::from_be_bytes(*buffered.first_chunk()?) as usize).saturating_add(4))
}

/// Returns a complete frame's name in traces: that of its command, such as `MessageAck`, or `invalid`.
pub fn frame_label(frame: &[u8]) -> &'static str {
    frame.get(4).and_then(|code| name_of_type(*code)).unwrap_or("invalid")
}
