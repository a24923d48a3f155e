//! The framing of a port that serves both AMQP 0-9-1 and AMQP 1.0.
//!
//! The first byte of a frame identifies its version, so no state is needed: 0-9-1 begins with a frame type from 1 to 8, and 1.0 with
//! the high byte of a size below 16 MiB, which is 0.

pub use crate::v091::MAX_FRAME_LENGTH;
use crate::{v10, v091};

/// Whether a connection that begins with these bytes requests AMQP 1.0, with or without SASL or TLS.
pub fn is_v10_header(header: &[u8]) -> bool {
    matches!(header, [b'A', b'M', b'Q', b'P', 0 | 2 | 3, 1, 0, 0, ..])
}

/// Returns the length of the frame of either version at the start of `buffered`, or `None` if too few bytes are buffered to know.
pub fn frame_length(buffered: &[u8]) -> Option<usize> {
    if buffered.first() == Some(&0) { v10::frame_length(buffered) } else { v091::frame_length(buffered) }
}

/// Returns the name in traces of a complete frame of either version.
pub fn frame_label(frame: &[u8]) -> &'static str {
    if frame.first() == Some(&0) { v10::frame_label(frame) } else { v091::frame_label(frame) }
}
