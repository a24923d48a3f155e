//! Prevents kafka-protocol from allocating memory for a length that a peer only declares.
//!
//! Its array decoder reserves `declared length * size of element` before it reads the first element, so 5 bytes can
//! reserve 400 GB. Kafka's generated Java code avoids this by allowing no more elements than remaining bytes. The
//! decoder is generic over its buffer, so this module enforces the same rule in the buffer:
//!
//! - An *unsigned varint* is a length, a tag or a count. One that exceeds the remaining bytes is rejected.
//! - A *32-bit integer* may be a length or a plain number. A first pass replaces each one that exceeds the remaining
//!   bytes with -2, which is invalid as a length and harmless as a number (no number affects how the rest is decoded).
//!   If that pass succeeds, a second one reads the real values. Flexible versions have no 32-bit lengths and skip the
//!   first pass.

use bytes::{Buf, Bytes, TryGetError};
use kafka_protocol::protocol::Decodable;
use kafka_protocol::protocol::buf::ByteBuf;

use crate::codec::Malformed;

/// Decodes a body with allocations proportional to the input's size. Trailing bytes are ignored.
pub(crate) fn decode<T: Decodable>(bytes: Bytes, version: i16, flexible: bool) -> Result<T, Malformed> {
    const UNREADABLE: Malformed = Malformed("the body does not match its schema");
    if !flexible {
        let mut probe = GuardedBuf { input: &bytes, bytes: &bytes, probing: true };
        T::decode(&mut probe, version).map_err(|_| UNREADABLE)?;
    }
    T::decode(&mut GuardedBuf { input: &bytes, bytes: &bytes, probing: false }, version).map_err(|_| UNREADABLE)
}

/// Slack for tags, which may exceed the remaining bytes: `[100, 0]` is an empty field with tag 100. All tags in use are
/// below this.
const MAX_TAG: usize = 128;

struct GuardedBuf<'a> {
    input: &'a Bytes,
    /// The unread part of `input`.
    bytes: &'a [u8],
    probing: bool,
}

impl GuardedBuf<'_> {
    /// Decodes the next unsigned varint without consuming it, or returns `None` if it is incomplete.
    #[inline(never)]
    fn peek_varint(&self) -> Option<u64> {
        let mut value = 0u64;
        for (index, byte) in self.bytes.iter().take(5).enumerate() {
            value |= u64::from(byte & 0x7f) << (index * 7);
            if byte & 0x80 == 0 {
                return Some(value);
            }
        }
        None
    }
}

impl Buf for GuardedBuf<'_> {
    #[inline]
    fn remaining(&self) -> usize {
        self.bytes.len()
    }

    #[inline]
    fn chunk(&self) -> &[u8] {
        self.bytes
    }

    #[inline]
    fn advance(&mut self, count: usize) {
        self.bytes.advance(count);
    }

    // A varint is read byte by byte through this method. Checking at each byte is safe, because a later byte starts a
    // smaller number. Booleans are read here too, but no encoder sets their high bit.
    #[inline]
    fn try_get_u8(&mut self) -> Result<u8, TryGetError> {
        let available = self.bytes.len();
        let first = *self.bytes.first().ok_or(TryGetError { requested: 1, available })?;
        if first >= 0x80 {
            let value = self.peek_varint().ok_or(TryGetError { requested: 5, available })?;
            let requested = usize::try_from(value).unwrap_or(usize::MAX);
            if requested > available + MAX_TAG {
                return Err(TryGetError { requested, available });
            }
        }
        self.bytes.advance(1);
        Ok(first)
    }

    #[inline]
    fn try_get_i32(&mut self) -> Result<i32, TryGetError> {
        let available = self.bytes.len();
        let Some(bytes) = self.bytes.first_chunk::<4>() else {
            return Err(TryGetError { requested: 4, available });
        };
        let value = i32::from_be_bytes(*bytes);
        self.bytes.advance(4);
        let exceeds_input = usize::try_from(value).is_ok_and(|length| length > self.bytes.len());
        Ok(if self.probing && exceeds_input { -2 } else { value })
    }
}

impl ByteBuf for GuardedBuf<'_> {
    #[inline]
    fn peek_bytes(&mut self, range: std::ops::Range<usize>) -> Bytes {
        self.input.slice_ref(&self.bytes[range])
    }

    #[inline]
    fn get_bytes(&mut self, size: usize) -> Bytes {
        let taken = self.peek_bytes(0..size);
        self.advance(size);
        taken
    }
}
