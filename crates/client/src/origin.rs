//! Who sent a record: its client and the client's own number for it, in a record header, so that every value can be followed
//! from its send to its last read.

use trace::Name;

/// The record header that carries a record's origin as `CLIENT/SEQUENCE`.
pub const ORIGIN_HEADER: &str = "odradek";

/// Writes the header's value into `buffer`, which is reused from record to record.
pub(crate) fn write_origin(buffer: &mut String, client: Name, sequence: u64) {
    buffer.clear();
    buffer.push_str(client.as_str());
    buffer.push('/');
    buffer.push_str(itoa::Buffer::new().format(sequence));
}

/// Reads origins; remembers the last client, since interning takes a lock and clients come in runs.
#[derive(Default)]
pub(crate) struct OriginReader {
    last: Option<Name>,
}

impl OriginReader {
    /// Client and sequence; none if the value is not what [`write_origin`] writes.
    pub(crate) fn read(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        let of_last = self
            .last
            .and_then(|name| Some((name, number(value.strip_prefix(name.as_str().as_bytes())?.strip_prefix(b"/")?)?)));
        of_last.or_else(|| self.read_another(value))
    }

    fn read_another(&mut self, value: &[u8]) -> Option<(Name, u64)> {
        let (client, sequence) = std::str::from_utf8(value).ok()?.rsplit_once('/')?;
        let sequence = sequence.parse().ok()?;
        let name = *self.last.insert(Name::new(client));
        Some((name, sequence))
    }
}

/// A number of at most 19 digits, which cannot overflow.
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
        let mut buffer = String::from("left over");
        write_origin(&mut buffer, Name::new("order-service-0"), 17);
        assert_eq!(buffer, "order-service-0/17");
        assert_eq!(OriginReader::default().read(buffer.as_bytes()), Some((Name::new("order-service-0"), 17)));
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
            let mut reader = OriginReader { last: Some(Name::new("a")) };
            assert_eq!(reader.read(value.as_bytes()), OriginReader::default().read(value.as_bytes()), "{value}");
        }
    }
}
