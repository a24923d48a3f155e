//! Java's modified UTF-8, which writes each UTF-16 unit by itself, and NUL in two bytes.

use crate::DecodeError;

/// Also accepts standard UTF-8. A surrogate without its partner becomes U+FFFD.
pub fn decode(bytes: &[u8]) -> Result<String, DecodeError> {
    if let Ok(text) = str::from_utf8(bytes) {
        return Ok(text.to_owned());
    }
    let (mut units, mut rest) = (Vec::new(), bytes);
    let low = |byte: u8| u16::from(byte & 0x3f);
    while !rest.is_empty() {
        let (unit, length) = match *rest {
            [a @ ..0x80, ..] => (a.into(), 1),
            [a @ 0xc0..0xe0, b @ 0x80..0xc0, ..] => (low(a) << 6 | low(b), 2),
            [a @ 0xe0..0xf0, b @ 0x80..0xc0, c @ 0x80..0xc0, ..] => (low(a & 0x0f) << 12 | low(b) << 6 | low(c), 3),
            _ => return Err(DecodeError::Invalid("a string is not in modified UTF-8")),
        };
        units.push(unit);
        rest = &rest[length..];
    }
    Ok(String::from_utf16_lossy(&units))
}

/// Encodes as many whole characters as fit into `limit` bytes.
pub fn encode(text: &str, limit: usize) -> Vec<u8> {
    let mut out = Vec::with_capacity(text.len().min(limit));
    for character in text.chars() {
        let start = out.len();
        for &mut unit in character.encode_utf16(&mut [0; 2]) {
            let tail = |shift: u16| 0x80 | (unit >> shift & 0x3f) as u8;
            match unit {
                1..0x80 => out.push(unit as u8),
                0 | 0x80..0x800 => out.extend([0xc0 | (unit >> 6) as u8, tail(0)]),
                _ => out.extend([0xe0 | (unit >> 12) as u8, tail(6), tail(0)]),
            }
        }
        if out.len() > limit {
            out.truncate(start);
            break;
        }
    }
    out
}
