//! Writes and reads the origin header, which holds the sending client's name and its sequence number for the record.
//! The header lets every record be traced from its send to its last read.

use std::cell::RefCell;
use std::rc::Rc;

use trace::{Name, Partition};
use wire::batch::RecordView;

/// The record header that carries a record's origin as `CLIENT/SEQUENCE`.
pub const ORIGIN_HEADER: &str = "odradek";

/// Finds the client and sequence number of a record that another client library sent, given the record's partition and the
/// leader epoch of its batch. The result overrides the origin header, which a service may have copied from its input.
pub type OriginLookup = Rc<dyn Fn(Partition, i32, &RecordView<'_>) -> Option<(Name, u64)>>;

thread_local! {
    static LOOKUP: RefCell<Option<OriginLookup>> = const { RefCell::new(None) };
}

/// Sets the lookup of all consumers that this thread creates from now on. A run has a thread of its own, so this reaches the
/// built-in services, the final read and the consumers in a user's code alike.
pub fn set_origin_lookup(lookup: OriginLookup) {
    LOOKUP.set(Some(lookup));
}

/// The lookup from [`set_origin_lookup`], if there is one.
pub(crate) fn origin_lookup() -> Option<OriginLookup> {
    LOOKUP.with_borrow(Clone::clone)
}

/// Formats origin header values for one client.
pub(crate) struct OriginWriter {
    /// `CLIENT/` followed by the digits of `last`.
    text: Vec<u8>,
    prefix_length: usize,
    last: u64,
}

impl OriginWriter {
    pub(crate) fn new(client: Name) -> OriginWriter {
        OriginWriter { text: format!("{client}/0").into_bytes(), prefix_length: client.as_str().len() + 1, last: 0 }
    }

    /// The length of the client's name.
    pub(crate) fn client_length(&self) -> usize {
        self.prefix_length - 1
    }

    /// Returns the header value for a record. Sequence numbers are usually consecutive, so often only the last digit
    /// changes.
    #[inline]
    pub(crate) fn write(&mut self, sequence: u64) -> &[u8] {
        let is_next = std::mem::replace(&mut self.last, sequence).checked_add(1) == Some(sequence);
        match self.text.last_mut() {
            Some(digit @ ..b'9') if is_next => *digit += 1,
            _ => {
                self.text.truncate(self.prefix_length);
                self.text.extend_from_slice(itoa::Buffer::new().format(sequence).as_bytes());
            }
        }
        &self.text
    }
}

/// Parses origin header values. Caches client names, since interning is slow and consecutive records usually share a
/// client.
#[derive(Default)]
pub(crate) struct OriginReader {
    last: Option<Client>,
    /// The first [`MAX_KNOWN_CLIENTS`] clients seen.
    known_clients: Vec<Client>,
}

type Client = (&'static [u8], Name);

/// Comparing this many names takes about as long as interning one.
const MAX_KNOWN_CLIENTS: usize = 16;

impl OriginReader {
    /// Returns the client and sequence number, or `None` if the value is not in [`OriginWriter`]'s format.
    #[inline]
    pub(crate) fn read(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        self.last.and_then(|last| parse_origin(value, last)).or_else(|| self.read_other_client(value))
    }

    #[inline(never)]
    fn read_other_client(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        let (name, sequence) = self.read_known(value).or_else(|| self.read_new(value))?;
        self.last = Some((name.as_str().as_bytes(), name));
        Some((name, sequence))
    }

    fn read_known(&self, value: &[u8]) -> Option<(Name, u64)> {
        // Clients of one service differ at the end of their names.
        let same_last_byte = |(text, _): &&Client| text.last() == value.get(text.len().wrapping_sub(1));
        self.known_clients.iter().filter(same_last_byte).find_map(|client| parse_origin(value, *client))
    }

    fn read_new(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        let (client, sequence) = std::str::from_utf8(value).ok()?.rsplit_once('/')?;
        let (sequence, name) = (sequence.parse().ok()?, Name::new(client));
        if self.known_clients.len() < MAX_KNOWN_CLIENTS {
            self.known_clients.push((name.as_str().as_bytes(), name));
        }
        Some((name, sequence))
    }
}

/// Parses `value` if it names this client.
#[inline(always)]
fn parse_origin(value: &[u8], (text, name): Client) -> Option<(Name, u64)> {
    Some((name, parse_number(value.strip_prefix(text)?.strip_prefix(b"/")?)?))
}

/// Parses a number of at most 19 digits, which cannot overflow.
#[inline]
fn parse_number(digits: &[u8]) -> Option<u64> {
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
    fn origin_headers_round_trip() {
        let client = Name::new("order-service-0");
        let (mut writer, mut reader) = (OriginWriter::new(client), OriginReader::default());
        for sequence in (0..120).chain([17, 17, 18, u64::MAX, 0, 2]) {
            let value = writer.write(sequence);
            assert_eq!(value, format!("order-service-0/{sequence}").as_bytes());
            assert_eq!(reader.read(value), Some((client, sequence)));
        }
    }

    #[test]
    fn a_malformed_header_yields_no_origin() {
        for value in [&b""[..], b"order-service-0", b"order-service-0/x", b"/", b"a/18446744073709551616", b"\xff/1"] {
            assert_eq!(OriginReader::default().read(value), None);
        }
    }

    #[test]
    fn cached_clients_do_not_change_the_parsed_origin() {
        for value in ["a/0", "a/", "a/1/2", "ab/3", "a/1x", "a/18446744073709551615", "a/18446744073709551616"] {
            for before in [["a/1", "b/1"], ["b/1", "a/1"]] {
                let mut reader = OriginReader::default();
                before.iter().for_each(|value| _ = reader.read(value.as_bytes()));
                assert_eq!(reader.read(value.as_bytes()), OriginReader::default().read(value.as_bytes()), "{value}");
            }
        }
    }
}
