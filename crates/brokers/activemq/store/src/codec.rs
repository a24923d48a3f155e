//! Big-endian numbers and length-prefixed bytes, for the store's frames and the files in it.

use bytes::Bytes;

/// Builds an encoding.
#[derive(Default)]
pub struct Writer(pub Vec<u8>);

impl Writer {
    /// Appends a byte.
    pub fn u8(&mut self, value: u8) -> &mut Writer {
        self.0.push(value);
        self
    }

    /// Appends a number.
    pub fn u64(&mut self, value: u64) -> &mut Writer {
        self.0.extend(value.to_be_bytes());
        self
    }

    /// Appends bytes or a text, after their length.
    pub fn bytes(&mut self, value: impl AsRef<[u8]>) -> &mut Writer {
        self.u64(value.as_ref().len() as u64).0.extend_from_slice(value.as_ref());
        self
    }
}

/// The unread part of an encoding. Each method returns `None` if the bytes are malformed or too few.
pub struct Reader<'a>(pub &'a [u8]);

impl<'a> Reader<'a> {
    /// Reads a byte.
    pub fn u8(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    /// Reads a number.
    pub fn u64(&mut self) -> Option<u64> {
        self.0.split_off(..8)?.try_into().ok().map(u64::from_be_bytes)
    }

    /// Reads bytes without copying them.
    pub fn slice(&mut self) -> Option<&'a [u8]> {
        let length = usize::try_from(self.u64()?).ok()?;
        self.0.split_off(..length)
    }

    /// Reads bytes.
    pub fn bytes(&mut self) -> Option<Bytes> {
        self.slice().map(Bytes::copy_from_slice)
    }

    /// Reads a text in UTF-8.
    pub fn text(&mut self) -> Option<String> {
        str::from_utf8(self.slice()?).ok().map(str::to_owned)
    }
}
