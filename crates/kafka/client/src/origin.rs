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
    last: Option<Client>,
    /// The first few clients of all.
    known: Vec<Client>,
}

type Client = (&'static [u8], Name);

/// Comparing so many names takes about as long as interning one.
const KNOWN: usize = 16;

impl OriginReader {
    /// Client and sequence; none if the value is not what an [`OriginWriter`] writes.
    #[inline]
    pub(crate) fn read(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        self.last.and_then(|last| origin(value, last)).or_else(|| self.read_another(value))
    }

    #[inline(never)]
    fn read_another(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        let (name, sequence) = self.read_known(value).or_else(|| self.read_new(value))?;
        self.last = Some((name.as_str().as_bytes(), name));
        Some((name, sequence))
    }

    fn read_known(&self, value: &[u8]) -> Option<(Name, u64)> {
        // Clients of one service differ at the end of their names.
        let ends_alike = |(text, _): &&Client| text.last() == value.get(text.len().wrapping_sub(1));
        self.known.iter().filter(ends_alike).find_map(|client| origin(value, *client))
    }

    fn read_new(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        let (client, sequence) = std::str::from_utf8(value).ok()?.rsplit_once('/')?;
        let (sequence, name) = (sequence.parse().ok()?, Name::new(client));
        if self.known.len() < KNOWN {
            self.known.push((name.as_str().as_bytes(), name));
        }
        Some((name, sequence))
    }
}

/// The origin, if it is of this client.
#[inline(always)]
fn origin(value: &[u8], (text, name): Client) -> Option<(Name, u64)> {
    Some((name, number(value.strip_prefix(text)?.strip_prefix(b"/")?)?))
}

/// A number of at most 19 digits, which cannot overflow.
#[inline]
fn number(digits: &[u8]) -> Option<u64> {
    let (mut sum, mut highest) = (0_u64, 0);
    for digit in digits.iter().map(|digit| digit.wrapping_sub(b'0')) {
        (sum, highest) = (sum.wrapping_mul(10).wrapping_add(u64::from(digit)), highest.max(digit));
    }
    (highest <= 9 && (1..20).contains(&digits.len())).then_some(sum)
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
    fn the_clients_before_have_no_influence() {
        for value in ["a/0", "a/", "a/1/2", "ab/3", "a/1x", "a/18446744073709551615", "a/18446744073709551616"] {
            for before in [["a/1", "b/1"], ["b/1", "a/1"]] {
                let mut reader = OriginReader::default();
                before.iter().for_each(|value| _ = reader.read(value.as_bytes()));
                assert_eq!(reader.read(value.as_bytes()), OriginReader::default().read(value.as_bytes()), "{value}");
            }
        }
    }
}
