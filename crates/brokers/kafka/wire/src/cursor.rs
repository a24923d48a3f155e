//! Reads varints and varint-prefixed bytes from a borrowed slice. Records consist of these types.

use crate::codec::{Malformed, TRUNCATED};

/// The unread bytes.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Cursor<'a>(pub &'a [u8]);

impl<'a> Cursor<'a> {
    #[inline]
    pub fn take(&mut self, length: usize) -> Result<&'a [u8], Malformed> {
        let (taken, rest) = self.0.split_at_checked(length).ok_or(TRUNCATED)?;
        self.0 = rest;
        Ok(taken)
    }

    #[inline(always)]
    pub fn unsigned_varint(&mut self) -> Result<u32, Malformed> {
        u32::try_from(self.base128(5)?).map_err(|_| Malformed("varint over 32 bits"))
    }

    #[inline(always)]
    pub fn varint(&mut self) -> Result<i32, Malformed> {
        self.unsigned_varint().map(|value| (value >> 1) as i32 ^ -((value & 1) as i32))
    }

    #[inline(always)]
    pub fn varlong(&mut self) -> Result<i64, Malformed> {
        self.base128(10).map(|value| (value >> 1) as i64 ^ -((value & 1) as i64))
    }

    /// Reads bytes prefixed by a varint length; -1 is null.
    #[inline(always)]
    pub fn varint_bytes(&mut self) -> Result<Option<&'a [u8]>, Malformed> {
        if let Some(length) = self.short_length() {
            return self.take(length).map(Some);
        }
        match self.varint()? {
            -1 => Ok(None),
            length => self.take(usize::try_from(length).map_err(|_| Malformed("negative length"))?).map(Some),
        }
    }

    /// Reads a zigzag varint if it is from 0 to 8191, as nearly all lengths and counts are. Otherwise it reads nothing.
    #[inline(always)]
    pub fn short_length(&mut self) -> Option<usize> {
        let (length, rest) = match self.0 {
            [only, rest @ ..] if only & 0x81 == 0 => (usize::from(*only) >> 1, rest),
            [low, high @ ..0x80, rest @ ..] if low & 1 == 0 => {
                (usize::from(low & 0x7f) >> 1 | usize::from(*high) << 6, rest)
            }
            _ => return None,
        };
        self.0 = rest;
        Some(length)
    }

    #[inline(always)]
    fn base128(&mut self, maximum: usize) -> Result<u64, Malformed> {
        let (value, rest) = match self.0 {
            [only @ ..0x80, rest @ ..] => (u64::from(*only), rest),
            [low, high @ ..0x80, rest @ ..] => (u64::from(low & 0x7f) | u64::from(*high) << 7, rest),
            longer => long_base128(longer, maximum).ok_or(Malformed("unterminated varint"))?,
        };
        self.0 = rest;
        Ok(value)
    }
}

/// Decodes a varint of at most `maximum` bytes, and returns it with the remaining bytes.
#[cold]
fn long_base128(bytes: &[u8], maximum: usize) -> Option<(u64, &[u8])> {
    let last = bytes.iter().take(maximum).position(|byte| *byte < 0x80)?;
    let (varint, rest) = bytes.split_at(last + 1);
    Some((varint.iter().rfold(0, |value, byte| value << 7 | u64::from(byte & 0x7f)), rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_length_matches_varint_or_consumes_nothing() {
        for bytes in (0..=u16::MAX).map(u16::to_le_bytes) {
            let (mut short, mut any) = (Cursor(&bytes), Cursor(&bytes));
            let length = any.varint().ok().and_then(|value| usize::try_from(value).ok());
            assert_eq!(short.short_length(), length);
            assert_eq!(short.0, if length.is_some() { any.0 } else { &bytes });
        }
    }
}
