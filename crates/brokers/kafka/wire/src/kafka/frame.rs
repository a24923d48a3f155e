//! Finds frame boundaries in Kafka's protocol, and identifies a frame from its first bytes.

use crate::frame::{FrameError, Label, PREFIX, read_i16, read_i32, total_length};

/// The longest message accepted, without its prefix: the default of `socket.request.max.bytes`, 100 MiB.
pub const MAXIMUM_FRAME: usize = 100 * 1024 * 1024;

/// Total length (prefix included) of the first frame in `buffered`, or `None` if the prefix is incomplete.
///
/// # Errors
/// If the declared length is negative or over [`MAXIMUM_FRAME`].
#[inline]
pub fn frame_length(buffered: &[u8]) -> Result<Option<usize>, FrameError> {
    total_length(buffered, MAXIMUM_FRAME)
}

/// API key and correlation id of a request frame (prefix included). Missing fields are `None` and 0. A raw SASL
/// token has the key -1 and no id, so that no part of a password is taken for one.
#[inline]
pub fn describe_request(frame: &[u8]) -> Label {
    if is_raw_token(frame) {
        return Label { api: Some(-1), correlation: 0 };
    }
    Label { api: read_i16(frame, PREFIX), correlation: read_i32(frame, PREFIX + 4).unwrap_or(0) }
}

/// Whether a frame has text in place of an API key or version, as a SASL token has after SaslHandshake version 0.
#[inline]
pub fn is_raw_token(frame: &[u8]) -> bool {
    let (Some(key), Some(version)) = (read_i16(frame, PREFIX), read_i16(frame, PREFIX + 2)) else { return false };
    // Names and passwords have no control characters, so each of their bytes is at least that of a space.
    let is_text = |number: i16| number.cast_unsigned() >= 0x20;
    let begins_with_text = |number: i16| number.cast_unsigned() >= 0x2000;
    begins_with_text(key) || (is_text(key) && is_text(version)) || (key == 0 && begins_with_text(version))
}

/// Correlation id of a response frame (prefix included). A response has no API key.
#[inline]
pub fn describe_response(frame: &[u8]) -> Label {
    Label { api: None, correlation: read_i32(frame, PREFIX).unwrap_or(0) }
}
