//! Recognises a client's protocol by the first bytes of its connection, so that a refusal can name it.

use trace::Protocol;

/// The type and the magic of OpenWire's `WireFormatInfo`, which follow its length.
const OPENWIRE_MAGIC: &[u8] = b"\x01ActiveMQ";

/// The protocol with which a client begins.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Greeting {
    /// A handshake record of TLS.
    Tls,
    /// The protocol header of any version of AMQP.
    Amqp,
    /// OpenWire's `WireFormatInfo`.
    OpenWire,
    /// STOMP's `CONNECT` or `STOMP`.
    Stomp,
    /// MQTT's `CONNECT`.
    Mqtt,
    /// The method of an HTTP/1 request.
    Http,
    /// The connection preface of HTTP/2.
    Http2,
    /// Any other bytes. Kafka's protocol has no signature.
    Unknown,
}

impl Greeting {
    /// Recognises the bytes that have arrived so far. Returns `None` for fewer than four.
    pub fn of(bytes: &[u8]) -> Option<Greeting> {
        let (start, rest) = bytes.split_first_chunk::<4>()?;
        let is_line = |command: &[u8]| bytes.strip_prefix(command).is_some_and(|it| matches!(it, [b'\r' | b'\n', ..]));
        Some(match start {
            [0x16, 0x03, ..] => Greeting::Tls,
            b"AMQP" => Greeting::Amqp,
            b"PRI " => Greeting::Http2,
            _ if rest.starts_with(OPENWIRE_MAGIC) => Greeting::OpenWire,
            _ if is_line(b"CONNECT") || is_line(b"STOMP") => Greeting::Stomp,
            // The protocol's name follows a length of one to four bytes, and its own length.
            [0x10, ..] if bytes.windows(2).take(9).any(|it| it == b"MQ") => Greeting::Mqtt,
            [b'A'..=b'Z', b'A'..=b'Z', b'A'..=b'Z', b'A'..=b'Z' | b' '] => Greeting::Http,
            _ => Greeting::Unknown,
        })
    }

    /// The protocol's name in a sentence.
    pub fn name(self) -> &'static str {
        match self {
            Greeting::Tls => "TLS",
            Greeting::Amqp => "AMQP",
            Greeting::OpenWire => "OpenWire",
            Greeting::Stomp => "STOMP",
            Greeting::Mqtt => "MQTT",
            Greeting::Http => "HTTP",
            Greeting::Http2 => "HTTP/2",
            Greeting::Unknown => "bytes of an unknown protocol",
        }
    }

    /// Whether a client of `protocol` may begin so. A client may write the start of its first frame by itself.
    pub fn fits(self, protocol: Protocol) -> bool {
        match protocol {
            Protocol::Amqp => self == Greeting::Amqp,
            Protocol::Http => self == Greeting::Http,
            Protocol::Kafka => self == Greeting::Unknown,
            Protocol::OpenWire => matches!(self, Greeting::OpenWire | Greeting::Unknown),
            Protocol::Stomp => matches!(self, Greeting::Stomp | Greeting::Http | Greeting::Unknown),
            _ => true,
        }
    }

    /// The name of a listener's protocol in a sentence.
    pub fn expected_by(protocol: Protocol) -> &'static str {
        match protocol {
            Protocol::Kafka => "Kafka's protocol",
            Protocol::Amqp => "AMQP",
            Protocol::OpenWire => "OpenWire",
            Protocol::Stomp => "STOMP",
            Protocol::Http => "HTTP/1.1",
            _ => "a protocol between the cluster's nodes",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_bytes_of_each_protocol_are_recognised() {
        let cases: [(&[u8], _); 10] = [
            (b"\x16\x03\x01\x02", Some(Greeting::Tls)),
            (b"AMQP\0\0\x09\x01", Some(Greeting::Amqp)),
            (b"\0\0\x01\x52\x01ActiveMQ\0", Some(Greeting::OpenWire)),
            (b"CONNECT\r\naccept-version:1.2", Some(Greeting::Stomp)),
            (b"CONNECT example.org:443 HTTP/1.1", Some(Greeting::Http)),
            (b"\x10\x0c\0\x04MQTT\x04", Some(Greeting::Mqtt)),
            (b"GET / HTTP/1.1", Some(Greeting::Http)),
            (b"PRI * HTTP/2.0", Some(Greeting::Http2)),
            (b"\0\0\0\x09\0\x12", Some(Greeting::Unknown)),
            (b"AMQ", None),
        ];
        for (bytes, expected) in cases {
            assert_eq!(Greeting::of(bytes), expected, "{bytes:?}");
        }
    }
}
