//! Encodes and decodes Jute primitives, with unsigned integers for zxids and session ids. Values are non-null by
//! default.

use bytes::Bytes;
use wire::jute;

/// A decoding error: the input is truncated or holds an invalid value.
pub type Malformed = jute::JuteError;

/// The decoding error for an invalid value.
pub const MALFORMED: Malformed = jute::JuteError("no such value");

/// Writes values to a buffer.
pub struct Encoder(jute::Encoder);

impl Encoder {
    /// Starts a message without a length prefix.
    pub fn new() -> Encoder {
        Encoder(jute::Encoder::new())
    }

    /// Starts a frame. [`Encoder::finish`] fills in the length prefix.
    pub fn frame() -> Encoder {
        Encoder(jute::Encoder::frame())
    }

    /// Writes one byte.
    pub fn u8(&mut self, value: u8) -> &mut Self {
        self.0.byte(value);
        self
    }

    /// Writes a big-endian `u32`.
    pub fn u32(&mut self, value: u32) -> &mut Self {
        self.0.int(value as i32);
        self
    }

    /// Writes a big-endian `i32`.
    pub fn i32(&mut self, value: i32) -> &mut Self {
        self.0.int(value);
        self
    }

    /// Writes a big-endian `u64`.
    pub fn u64(&mut self, value: u64) -> &mut Self {
        self.0.long(value as i64);
        self
    }

    /// Writes a big-endian `i64`.
    pub fn i64(&mut self, value: i64) -> &mut Self {
        self.0.long(value);
        self
    }

    /// Writes length-prefixed bytes.
    pub fn bytes(&mut self, value: &[u8]) -> &mut Self {
        self.0.buffer(Some(value));
        self
    }

    /// Writes length-prefixed bytes, or the length -1 for `None`.
    pub fn nullable_bytes(&mut self, value: Option<&[u8]>) -> &mut Self {
        self.0.buffer(value);
        self
    }

    /// Writes a length-prefixed string.
    pub fn text(&mut self, value: &str) -> &mut Self {
        self.0.ustring(value);
        self
    }

    /// Writes the element count, then each element.
    pub fn list<T>(&mut self, values: &[T], mut element: impl FnMut(&mut Self, &T)) -> &mut Self {
        self.u32(values.len() as u32);
        values.iter().for_each(|value| element(self, value));
        self
    }

    /// Returns the encoded bytes.
    pub fn finish(self) -> Bytes {
        self.0.finish()
    }
}

impl Default for Encoder {
    fn default() -> Encoder {
        Encoder::new()
    }
}

/// Reads values in the order they were written.
pub struct Decoder(jute::Decoder);

impl Decoder {
    /// Starts reading a message that has no length prefix.
    pub fn new(bytes: Bytes) -> Decoder {
        Decoder(jute::Decoder::new(bytes))
    }

    /// Starts reading a frame after its length prefix.
    ///
    /// # Errors
    /// If the frame is too short.
    pub fn from_frame(frame: Bytes) -> Result<Decoder, Malformed> {
        jute::Decoder::from_frame(frame).map(Decoder)
    }

    /// Reads one byte.
    pub fn u8(&mut self) -> Result<u8, Malformed> {
        self.0.byte()
    }

    /// Reads a big-endian `u32`.
    pub fn u32(&mut self) -> Result<u32, Malformed> {
        self.0.int().map(|value| value as u32)
    }

    /// Reads a big-endian `i32`.
    pub fn i32(&mut self) -> Result<i32, Malformed> {
        self.0.int()
    }

    /// Reads a big-endian `u64`.
    pub fn u64(&mut self) -> Result<u64, Malformed> {
        self.0.long().map(|value| value as u64)
    }

    /// Reads a big-endian `i64`.
    pub fn i64(&mut self) -> Result<i64, Malformed> {
        self.0.long()
    }

    /// Reads length-prefixed bytes. Null is an error.
    pub fn bytes(&mut self) -> Result<Bytes, Malformed> {
        self.0.buffer()?.ok_or(MALFORMED)
    }

    /// Reads length-prefixed bytes, or `None` for null.
    pub fn nullable_bytes(&mut self) -> Result<Option<Bytes>, Malformed> {
        self.0.buffer()
    }

    /// Whether all input has been read.
    pub fn is_empty(&self) -> bool {
        self.0.remaining() == 0
    }

    /// Reads a length-prefixed string.
    pub fn text(&mut self) -> Result<String, Malformed> {
        self.0.ustring()
    }

    /// Reads a count-prefixed list. A count above the number of remaining bytes is rejected, so that a corrupt count
    /// cannot cause a large allocation.
    pub fn list<T>(&mut self, mut element: impl FnMut(&mut Self) -> Result<T, Malformed>) -> Result<Vec<T>, Malformed> {
        let count = self.u32()? as usize;
        if count > self.0.remaining() {
            return Err(MALFORMED);
        }
        (0..count).map(|_| element(self)).collect()
    }
}
