//! Gathers the bytes that a program writes to one connection into frames, and recognises bytes of another protocol.

use bytes::{Bytes, BytesMut};
use host::{Framing, Greeting};
use trace::Protocol;

/// The description of ActiveMQ's own protocol.
pub const OPENWIRE: &str = "OpenWire";

/// The written bytes that do not form a complete frame yet.
pub struct FrameBuffer {
    framing: Framing,
    bytes: BytesMut,
    is_recognised: bool,
}

impl FrameBuffer {
    /// Creates a buffer whose first bytes must belong to the protocol.
    pub fn new(framing: Framing) -> FrameBuffer {
        FrameBuffer { framing, bytes: BytesMut::new(), is_recognised: framing.protocol == Protocol::Tcp }
    }

    /// A buffer whose first bytes are not checked.
    pub fn unchecked(framing: Framing) -> FrameBuffer {
        FrameBuffer { is_recognised: true, ..FrameBuffer::new(framing) }
    }

    /// Adds written bytes.
    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// Removes the next complete frame.
    ///
    /// # Errors
    /// A description of bytes that the connection cannot carry, such as `TLS`.
    pub fn next_frame(&mut self) -> Result<Option<Bytes>, &'static str> {
        if !self.is_recognised {
            let Some(greeting) = Greeting::of(&self.bytes) else { return Ok(None) };
            if !greeting.fits(self.framing.protocol) {
                return Err(greeting.name());
            }
            self.is_recognised = true;
        }
        match (self.framing.length)(&self.bytes) {
            Ok(None) => Ok(None),
            Ok(Some(length)) if (1..=self.framing.maximum).contains(&length) => {
                Ok((length <= self.bytes.len()).then(|| self.bytes.split_to(length).freeze()))
            }
            Ok(Some(_)) | Err(_) => Err("a malformed or oversized frame"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn buffer(protocol: Protocol, bytes: &[u8]) -> FrameBuffer {
        let length = |bytes: &[u8]| Ok(bytes.get(3).map(|length| 4 + usize::from(*length)));
        let mut buffer = FrameBuffer::new(Framing { protocol, maximum: 100, length, ..http1::framing() });
        buffer.push(bytes);
        buffer
    }

    #[test]
    fn a_frame_is_returned_only_when_it_is_complete() {
        let mut buffer = buffer(Protocol::Kafka, &[0, 0, 0, 2, 7]);
        assert_eq!(buffer.next_frame(), Ok(None));
        buffer.push(&[8, 0, 0, 0, 0, 0, 0, 0, 200]);
        assert_eq!(buffer.next_frame().unwrap().unwrap()[..], [0, 0, 0, 2, 7, 8]);
        assert_eq!(buffer.next_frame().unwrap().unwrap()[..], [0, 0, 0, 0]);
        assert_eq!(buffer.next_frame(), Err("a malformed or oversized frame"));
    }

    #[test]
    fn the_first_bytes_of_another_protocol_are_named() {
        assert_eq!(buffer(Protocol::Http, &[0x16, 3, 1, 2]).next_frame(), Err("TLS"));
        assert_eq!(buffer(Protocol::Amqp, b"GET / HTTP/1.1").next_frame(), Err("HTTP"));
        assert_eq!(buffer(Protocol::Kafka, b"AMQP\0\0\x09\x01").next_frame(), Err("AMQP"));
        assert_eq!(buffer(Protocol::Amqp, &[0, 0, 0, 9]).next_frame(), Err("bytes of an unknown protocol"));
    }
}
