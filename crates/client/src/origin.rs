//! Who sent a record: its client and the client's own number for it, in a record header, so that every value can be followed
//! from its send to its last read.

use trace::Name;

/// The record header that carries a record's origin as `CLIENT/SEQUENCE`.
pub const ORIGIN_HEADER: &str = "odradek";

/// Writes the header's values for one client.
pub(crate) struct OriginWriter {
    /// `CLIENT/`, and the digits of the last number.
    text: Vec<u8>,
    prefix: usize,
    last: u64,
}

impl OriginWriter {
    pub(crate) fn new(client: Name) -> OriginWriter {
        OriginWriter { text: format!("{client}/0").into_bytes(), prefix: client.as_str().len() + 1, last: 0 }
    }

    /// The length of the client's name.
    pub(crate) fn client_length(&self) -> usize {
        self.prefix - 1
    }

    /// The value for a record. Most have the next number, of which mostly the last digit alone differs.
    #[inline]
    pub(crate) fn write(&mut self, sequence: u64) -> &[u8] {
        let is_next = std::mem::replace(&mut self.last, sequence).checked_add(1) == Some(sequence);
        match self.text.last_mut() {
            Some(digit @ ..b'9') if is_next => *digit += 1,
            _ => {
                self.text.truncate(self.prefix);
                self.text.extend_from_slice(itoa::Buffer::new().format(sequence).as_bytes());
            }
        }
        &self.text
    }
}

/// Reads origins; remembers the last client, since interning takes longer and clients come in runs.
#[derive(Default)]
pub(crate) struct OriginReader {
    last: Option<(&'static [u8], Name)>,
}

impl OriginReader {
    /// Client and sequence; none if the value is not what an [`OriginWriter`] writes.
    #[inline]
    pub(crate) fn read(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        let of_last =
            |(text, name): (&[u8], Name)| Some((name, number(value.strip_prefix(text)?.strip_prefix(b"/")?)?));
        self.last.and_then(of_last).or_else(|| self.read_another(value))
    }

    #[inline(never)]
    fn read_another(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        let (client, sequence) = std::str::from_utf8(value).ok()?.rsplit_once('/')?;
        let (sequence, name) = (sequence.parse().ok()?, Name::new(client));
        self.last = Some((name.as_str().as_bytes(), name));
        Some((name, sequence))
    }
}

/// A number of at most 19 digits, which cannot overflow.
#[inline]
fn number(digits: &[u8]) -> Option<u64> {
    let append =
        |sum: u64, digit: &u8| digit.is_ascii_digit().then(|| sum.wrapping_mul(10).wrapping_add(u64::from(digit & 15)));
    digits.iter().try_fold(0, append).filter(|_| (1..20).contains(&digits.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read_back() {
        let client = Name::new("order-service-0");
        let (mut writer, mut reader) = (OriginWriter::new(client), OriginReader::default());
        for sequence in (0..120).chain([17, 17, 18, u64::MAX, 0, 2]) {
            let value = writer.write(sequence);
            assert_eq!(value, format!("order-service-0/{sequence}").as_bytes());
            assert_eq!(reader.read(value), Some((client, sequence)));
        }
    }

    #[test]
    fn a_foreign_header_is_no_origin() {
        for value in [&b""[..], b"order-service-0", b"order-service-0/x", b"/", b"a/18446744073709551616", b"\xff/1"] {
            assert_eq!(OriginReader::default().read(value), None);
        }
    }

    #[test]
    fn the_client_before_has_no_influence() {
        for value in ["a/0", "a/", "a/1/2", "ab/3", "a/1x", "a/18446744073709551615", "a/18446744073709551616"] {
            let mut reader = OriginReader { last: Some((b"a", Name::new("a"))) };
            assert_eq!(reader.read(value.as_bytes()), OriginReader::default().read(value.as_bytes()), "{value}");
        }
    }
}
