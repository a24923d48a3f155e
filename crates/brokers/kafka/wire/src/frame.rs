//! Parses the framing that Kafka and ZooKeeper share: a big-endian 32-bit length before each message.

use thiserror::Error;

/// Length of the prefix that both protocols put before each message, in bytes.
pub const PREFIX: usize = 4;

/// An invalid length prefix. The connection must be closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
pub enum FrameError {
    /// The declared length is negative.
    #[error("frame length {0} is negative")]
    Negative(i32),
    /// The declared length is over the protocol's maximum.
    #[error("frame length {length} is over the maximum of {maximum} bytes")]
    TooLarge {
        /// Declared length in bytes, without the prefix.
        length: usize,
        /// The largest length allowed, in bytes, without the prefix.
        maximum: usize,
    },
}

/// The API and correlation id of a frame, for traces and the simulated network.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Hash, PartialOrd, Ord)]
pub struct Label {
    /// API key (Kafka) or operation code (ZooKeeper), if the frame contains one.
    pub api: Option<i16>,
    /// Correlation id (Kafka) or xid (ZooKeeper); 0 if the frame contains none.
    pub correlation: i32,
}

/// Total length (prefix included) of the first frame in `buffered`, or `None` if the prefix is incomplete.
#[inline]
pub(crate) fn total_length(buffered: &[u8], maximum: usize) -> Result<Option<usize>, FrameError> {
    let Some(length) = read_i32(buffered, 0) else { return Ok(None) };
    let body_length = usize::try_from(length).map_err(|_| FrameError::Negative(length))?;
    if body_length > maximum {
        return Err(FrameError::TooLarge { length: body_length, maximum });
    }
    Ok(Some(PREFIX + body_length))
}

/// The big-endian `i16` at `position`, if there is one.
#[inline]
pub(crate) fn read_i16(bytes: &[u8], position: usize) -> Option<i16> {
    Some(i16::from_be_bytes(bytes.get(position..position + 2)?.try_into().ok()?))
}

/// The big-endian `i32` at `position`, if there is one.
#[inline]
pub(crate) fn read_i32(bytes: &[u8], position: usize) -> Option<i32> {
    Some(i32::from_be_bytes(bytes.get(position..position + 4)?.try_into().ok()?))
}
