//! Parses an event from its line in a trace file.
//!
//! About a dozen kinds make up nearly all of a long trace. A specialized parser reads these in the exact form that
//! [`crate::TraceWriter`] writes, several times faster than serde. Any other line falls back to serde, so both paths
//! accept the same files with the same result.

use crate::{Event, EventId, EventKind, FrameInfo, Name, Partition, Protocol, RecordText, Text};

impl Event {
    /// Parses a line of a trace file, with or without its line feed.
    ///
    /// # Errors
    /// If the line is not valid JSON, or not an event.
    pub fn from_line(line: &[u8]) -> Result<Event, serde_json::Error> {
        match parse_fast(line.strip_suffix(b"\n").unwrap_or(line)) {
            Some(event) => Ok(event),
            None => serde_json::from_slice(line),
        }
    }
}

/// Parses a frequent kind in the writer's exact form. Returns `None` for any other line.
fn parse_fast(line: &[u8]) -> Option<Event> {
    let mut cursor = Cursor(line);
    let id = EventId(cursor.field("{\"id\":")?);
    let at = cursor.field(",\"at\":")?;
    let node = cursor.field(",\"node\":")?;
    let cause = EventId(cursor.field(",\"cause\":")?);
    cursor.literal(",\"kind\":{\"")?;
    let kind = kind(&mut cursor)?;
    cursor.literal("}}")?;
    cursor.0.is_empty().then_some(Event { id, at, node, cause, kind })
}

/// The unparsed rest of a line.
struct Cursor<'a>(&'a [u8]);

/// A field type that the fast path can parse.
trait Value: Sized {
    fn read(cursor: &mut Cursor) -> Option<Self>;
}

impl<'a> Cursor<'a> {
    fn literal(&mut self, text: &str) -> Option<()> {
        self.0 = self.0.strip_prefix(text.as_bytes())?;
        Some(())
    }

    fn field<T: Value>(&mut self, name: &str) -> Option<T> {
        self.literal(name)?;
        T::read(self)
    }

    fn until_quote(&mut self) -> Option<&'a str> {
        let needs_escaping = |byte: &u8| matches!(byte, b'"' | b'\\' | 0..0x20);
        let end = self.0.iter().position(needs_escaping)?;
        let text = std::str::from_utf8(&self.0[..end]).ok()?;
        self.0 = self.0[end..].strip_prefix(b"\"")?;
        Some(text)
    }

    /// Parses a string without escapes.
    fn string(&mut self) -> Option<&'a str> {
        self.literal("\"")?;
        self.until_quote()
    }

    /// Parses a string in which quotes and backslashes may be escaped. Record values are often JSON themselves.
    fn text(&mut self) -> Option<String> {
        self.literal("\"")?;
        let mut text = Vec::new();
        loop {
            let needs_escaping = |byte: &u8| matches!(byte, b'"' | b'\\' | 0..0x20);
            let end = self.0.iter().position(needs_escaping)?;
            text.extend_from_slice(&self.0[..end]);
            match self.0[end..] {
                [b'"', ref after @ ..] => {
                    self.0 = after;
                    return String::from_utf8(text).ok();
                }
                [b'\\', escaped @ (b'"' | b'\\'), ref after @ ..] => {
                    text.push(escaped);
                    self.0 = after;
                }
                _ => return None,
            }
        }
    }
}

impl Value for u64 {
    fn read(cursor: &mut Cursor) -> Option<u64> {
        let digits = cursor.0.iter().take_while(|byte| byte.is_ascii_digit()).count();
        // JSON forbids leading zeros, and up to 19 digits cannot overflow.
        if digits == 0 || digits > 19 || (digits > 1 && cursor.0[0] == b'0') {
            return None;
        }
        let (number, after) = cursor.0.split_at(digits);
        cursor.0 = after;
        Some(number.iter().fold(0, |sum, digit| sum * 10 + u64::from(digit - b'0')))
    }
}

impl Value for i64 {
    fn read(cursor: &mut Cursor) -> Option<i64> {
        match cursor.0.strip_prefix(b"-") {
            // serde does not accept `-0` as an integer.
            Some(after) if !after.starts_with(b"0") => {
                cursor.0 = after;
                Some(-i64::try_from(u64::read(cursor)?).ok()?)
            }
            Some(_) => None,
            None => i64::try_from(u64::read(cursor)?).ok(),
        }
    }
}

macro_rules! impl_value_by_narrowing {
    ($($number:ty: $wide:ty),*) => {
        $(impl Value for $number {
            fn read(cursor: &mut Cursor) -> Option<$number> {
                <$number>::try_from(<$wide>::read(cursor)?).ok()
            }
        })*
    };
}

impl_value_by_narrowing!(u32: u64, i32: i64, i16: i64);

impl Value for bool {
    fn read(cursor: &mut Cursor) -> Option<bool> {
        match cursor.literal("true") {
            Some(()) => Some(true),
            None => cursor.literal("false").map(|()| false),
        }
    }
}

impl Value for Name {
    fn read(cursor: &mut Cursor) -> Option<Name> {
        cursor.string().map(Name::new)
    }
}

impl Value for Partition {
    fn read(cursor: &mut Cursor) -> Option<Partition> {
        let (topic, index) = cursor.string()?.rsplit_once('/')?;
        Some(Partition::new(topic, index.parse().ok()?))
    }
}

impl Value for Protocol {
    fn read(cursor: &mut Cursor) -> Option<Protocol> {
        Some(match cursor.string()? {
            "kafka" => Protocol::Kafka,
            "zoo-keeper" => Protocol::ZooKeeper,
            "quorum" => Protocol::Quorum,
            "other" => Protocol::Other,
            "amqp" => Protocol::Amqp,
            "distribution" => Protocol::Distribution,
            "store" => Protocol::Store,
            "http" => Protocol::Http,
            "tcp" => Protocol::Tcp,
            "open-wire" => Protocol::OpenWire,
            "stomp" => Protocol::Stomp,
            _ => return None,
        })
    }
}

impl Value for Text {
    fn read(cursor: &mut Cursor) -> Option<Text> {
        if cursor.literal("null").is_some() {
            return Some(Text(None));
        }
        cursor.literal("{\"key\":")?;
        let key = cursor.text()?;
        cursor.literal(",\"value\":")?;
        let value = cursor.text()?;
        let timestamp = cursor.field(",\"timestamp\":")?;
        cursor.literal("}")?;
        Some(Text(Some(Box::new(RecordText { key, value, timestamp }))))
    }
}

/// Parses the fields of a kind, which must be listed in their serialized order.
macro_rules! parse_fields {
    ($cursor:ident, $path:path, $first:ident $(, $field:ident)*) => {{
        let $first = $cursor.field(concat!("{\"", stringify!($first), "\":"))?;
        $(let $field = $cursor.field(concat!(",\"", stringify!($field), "\":"))?;)*
        $cursor.literal("}")?;
        $path { $first $(, $field)* }
    }};
}

impl Value for FrameInfo {
    fn read(cursor: &mut Cursor) -> Option<FrameInfo> {
        Some(parse_fields!(cursor, FrameInfo, connection, peer, api, correlation, bytes, protocol, response))
    }
}

/// Parses one of the frequent kinds. The most frequent ones are matched first.
fn kind(cursor: &mut Cursor) -> Option<EventKind> {
    use EventKind as K;
    let name = cursor.until_quote()?;
    cursor.literal(":")?;
    Some(match name {
        "FrameSent" => K::FrameSent(FrameInfo::read(cursor)?),
        "FrameDelivered" => K::FrameDelivered(FrameInfo::read(cursor)?),
        "Appended" => parse_fields!(
            cursor,
            K::Appended,
            partition,
            base_offset,
            producer_id,
            records,
            leader_epoch,
            crc,
            sequence,
            producer_epoch,
            leading
        ),
        "RecordPolled" => {
            parse_fields!(cursor, K::RecordPolled, partition, offset, sequence, producer, leader_epoch, key)
        }
        "HighWatermarkMoved" => parse_fields!(cursor, K::HighWatermarkMoved, partition, to, leader_epoch, leading),
        "Served" => {
            parse_fields!(cursor, K::Served, partition, base_offset, high_watermark, records, crc, leader_epoch, client)
        }
        "RecordSent" => parse_fields!(cursor, K::RecordSent, partition, sequence, key, text),
        "RecordAcked" => parse_fields!(cursor, K::RecordAcked, partition, offset, sequence),
        "RecordProcessed" => parse_fields!(cursor, K::RecordProcessed, partition, offset, sequence, producer, key),
        "ProduceAcked" => parse_fields!(cursor, K::ProduceAcked, partition, base_offset, records, leader_epoch, acks),
        "Flushed" => parse_fields!(cursor, K::Flushed, partition, to),
        "SessionView" => parse_fields!(cursor, K::SessionView, session, zxid),
        "ZabDelivered" => parse_fields!(cursor, K::ZabDelivered, zxid, digest, tree),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame() -> FrameInfo {
        FrameInfo {
            connection: 7,
            peer: Name::new("zk-1"),
            api: Name::new("Fetch"),
            correlation: -3,
            bytes: 4096,
            protocol: Protocol::ZooKeeper,
            response: true,
        }
    }

    fn text(key: &str, value: &str) -> Text {
        Text(Some(Box::new(RecordText { key: key.into(), value: value.into(), timestamp: 1_700_000_000_003 })))
    }

    fn frequent_kinds() -> Vec<EventKind> {
        use EventKind as K;
        let partition = Partition::new("orders", 2);
        let sent = |text| K::RecordSent { partition, sequence: 9, key: 4_000_000_000, text };
        vec![
            K::FrameSent(frame()),
            K::FrameDelivered(FrameInfo { protocol: Protocol::Quorum, ..frame() }),
            K::Appended {
                partition,
                base_offset: 11,
                producer_id: -1,
                records: 3,
                leader_epoch: 2,
                crc: u32::MAX,
                sequence: -1,
                producer_epoch: -1,
                leading: false,
            },
            K::RecordPolled {
                partition,
                offset: 11,
                sequence: 9,
                producer: Name::new("order-service-0"),
                leader_epoch: 2,
                key: 5,
            },
            K::HighWatermarkMoved { partition, to: 12, leader_epoch: 2, leading: true },
            K::Served {
                partition,
                base_offset: 11,
                high_watermark: 12,
                records: 1,
                crc: 0,
                leader_epoch: 2,
                client: Name::new("mail"),
            },
            sent(Text(None)),
            sent(text("member-1", "plain")),
            sent(text("회원-1", "{\"name\":\"김\"} \\ end")),
            K::RecordAcked { partition, offset: -1, sequence: 9 },
            K::RecordProcessed { partition, offset: 11, sequence: 9, producer: Name::new("o"), key: 5 },
            K::ProduceAcked { partition, base_offset: 11, records: 1, leader_epoch: 2, acks: -1 },
            K::Flushed { partition, to: 12 },
            K::SessionView { session: 240_093_530_432_396_969, zxid: 4_294_967_298 },
            K::ZabDelivered { zxid: 1, digest: 2, tree: 3 },
        ]
    }

    fn line(kind: EventKind) -> String {
        let event = Event { id: EventId(12), at: 1_003_226_607, node: Name::new("world"), cause: EventId(0), kind };
        serde_json::to_string(&event).unwrap()
    }

    #[test]
    fn fast_path_matches_serde_for_frequent_kinds() {
        for kind in frequent_kinds() {
            let line = line(kind);
            let read = parse_fast(line.as_bytes()).unwrap_or_else(|| panic!("the fast path did not parse {line}"));
            assert_eq!(read, serde_json::from_str(&line).unwrap());
        }
    }

    /// Replaces, removes or truncates at each byte of each line. The fast path must agree with serde or return `None`.
    #[test]
    fn fast_path_never_disagrees_with_serde_on_damaged_lines() {
        for line in frequent_kinds().into_iter().map(|kind| line(kind).into_bytes()) {
            for index in 0..line.len() {
                let mut damaged: Vec<Vec<u8>> = b"\" \\0-9{}x\n\x01\xff,e."
                    .iter()
                    .map(|byte| {
                        let mut damaged = line.clone();
                        damaged[index] = *byte;
                        damaged
                    })
                    .collect();
                damaged.push(line[..index].to_vec());
                damaged.push([&line[..index], &line[index + 1..]].concat());
                for bytes in damaged {
                    if let Some(event) = parse_fast(&bytes) {
                        let text = String::from_utf8_lossy(&bytes);
                        assert_eq!(Some(event), serde_json::from_slice(&bytes).ok(), "{text}");
                    }
                }
            }
        }
    }

    #[test]
    fn unusual_lines_fall_back_to_serde() {
        let usual = line(EventKind::RunEnded);
        let spaced = usual.replace(':', ": ");
        let numbers = line(EventKind::ZabDelivered { zxid: u64::MAX, digest: 0, tree: 0 });
        let escaped = line(EventKind::RecordSent {
            partition: Partition::new("a", 0),
            sequence: 0,
            key: 0,
            text: text("tab\t", "line\n"),
        });
        for line in [usual, spaced, numbers, escaped] {
            let read = Event::from_line(format!("{line}\n").as_bytes()).unwrap();
            assert_eq!(read, serde_json::from_str(&line).unwrap());
        }
    }
}
