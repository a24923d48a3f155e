//! Frames: a size, a data offset, a type, a channel and a body (sections 2.3 and 5.3).

use bytes::{Bytes, BytesMut};

use super::composite::{code_of, compose, fields_of};
use super::decode::Reader;
use super::error::{DecodeError, error, invalid};
use super::field::Field;
use super::{Array, Binary, ConnectionError, Error, Login, Performative, Symbol, Transactional, Value, encode_value};

/// The first bytes of a connection without SASL, and the first bytes after SASL.
pub const PROTOCOL_HEADER: &[u8; 8] = b"AMQP\0\x01\0\0";
/// The first bytes of a connection with SASL.
pub const SASL_HEADER: &[u8; 8] = b"AMQP\x03\x01\0\0";

/// The length of a frame's fixed header, and of a protocol header.
pub(super) const HEADER_LENGTH: usize = 8;
const AMQP: u8 = 0;
const SASL: u8 = 1;

/// Removes the transactional part from a performative before it is decoded.
type Extract = fn(&mut Value) -> Result<Option<Transactional>, DecodeError>;

/// A decoded frame.
#[derive(Clone, Debug, PartialEq)]
pub struct Frame {
    /// The sender's number for the session.
    pub channel: u16,
    /// The contents.
    pub payload: Payload,
}

/// The contents of a frame.
#[derive(Clone, Debug, PartialEq)]
pub enum Payload {
    /// A sign that the peer is alive.
    Empty,
    /// A step of the login.
    Sasl(Sasl),
    /// A performative, and after a transfer a part of the message.
    Amqp(Box<Performative>, Bytes),
}

/// The SASL frames of mechanisms without challenges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sasl {
    /// The server's mechanisms.
    Mechanisms(Vec<String>),
    /// The client's choice and credentials.
    Init(Login),
    /// The result: 0 for success, 1 for wrong credentials, and 2 to 4 for errors of the server.
    Outcome(u8),
}

/// The size of the frame that begins with these bytes and the offset of its body, or `None` if no frame can begin so.
pub(super) fn layout([a, b, c, d, words, frame_type]: [u8; 6]) -> Option<(usize, usize)> {
    let (size, offset) = (u32::from_be_bytes([a, b, c, d]) as usize, 4 * usize::from(words));
    ((HEADER_LENGTH..=size).contains(&offset) && matches!(frame_type, AMQP | SASL)).then_some((size, offset))
}

impl Frame {
    /// Removes the first frame from `buffer`, or returns `None` if it is incomplete.
    ///
    /// # Errors
    /// The error with which to close the connection. A frame that is too large is refused as soon as its size is known.
    pub fn take(buffer: &mut BytesMut, max_frame_size: usize) -> Result<Option<Frame>, Error> {
        Ok(Frame::take_with(buffer, max_frame_size, |_| Ok(None))?.map(|(frame, _)| frame))
    }

    pub(super) fn take_with(
        buffer: &mut BytesMut,
        max_frame_size: usize,
        extract: Extract,
    ) -> Result<Option<(Frame, Option<Transactional>)>, Error> {
        let Some(start) = buffer.first_chunk() else { return Ok(None) };
        let framing_error = |text: &str| error(ConnectionError::FramingError, text);
        let (size, offset) = layout(*start).ok_or_else(|| framing_error("invalid frame header"))?;
        if size > max_frame_size {
            return Err(framing_error(&format!("frame too large: {size} bytes, the limit is {max_frame_size}")));
        }
        if buffer.len() < size {
            return Ok(None);
        }
        let frame = buffer.split_to(size).freeze();
        let (payload, part) = Payload::decode(frame[5], &frame.slice(offset..), extract)?;
        Ok(Some((Frame { channel: u16::from_be_bytes([frame[6], frame[7]]), payload }, part)))
    }

    /// The frame's bytes on the wire.
    ///
    /// # Panics
    /// As [`encode_value`] does.
    pub fn encode(&self) -> Bytes {
        match &self.payload {
            Payload::Empty => encode_frame(AMQP, self.channel, None, &[]),
            Payload::Sasl(sasl) => encode_frame(SASL, self.channel, Some(sasl.to_value()), &[]),
            Payload::Amqp(performative, message) => encode_performative(self.channel, performative, message),
        }
    }
}

pub(super) fn encode_performative(channel: u16, performative: &Performative, message: &[u8]) -> Bytes {
    encode_performative_value(channel, performative.to_value(), message)
}

pub(super) fn encode_performative_value(channel: u16, performative: Value, message: &[u8]) -> Bytes {
    encode_frame(AMQP, channel, Some(performative), message)
}

fn encode_frame(frame_type: u8, channel: u16, body: Option<Value>, message: &[u8]) -> Bytes {
    let mut out = vec![0, 0, 0, 0, 2, frame_type];
    out.extend(channel.to_be_bytes());
    if let Some(body) = body {
        encode_value(&body, &mut out);
    }
    out.extend_from_slice(message);
    let size = u32::try_from(out.len()).expect("a frame is shorter than 4 GiB");
    out[..4].copy_from_slice(&size.to_be_bytes());
    out.into()
}

impl Payload {
    fn decode(frame_type: u8, body: &Bytes, extract: Extract) -> Result<(Payload, Option<Transactional>), DecodeError> {
        if frame_type == AMQP && body.is_empty() {
            return Ok((Payload::Empty, None));
        }
        let mut reader = Reader::new(body);
        let mut value = reader.value()?;
        let part = extract(&mut value)?;
        if !reader.rest.is_empty() && code_of(&value)? != 0x14 {
            return Err(invalid("bytes after a performative that is not a transfer"));
        }
        let payload = match frame_type {
            SASL => Payload::Sasl(Sasl::from_value(value)?),
            _ => Payload::Amqp(Field::from_value(value)?, body.slice_ref(reader.rest)),
        };
        Ok((payload, part))
    }
}

impl Field for Sasl {
    fn from_value(value: Value) -> Result<Sasl, DecodeError> {
        let code = code_of(&value)?;
        let mut next = fields_of(value, code)?;
        match code {
            0x40 => Ok(Sasl::Mechanisms(Array::<Symbol>::from_value(next())?.into_iter().map(|it| it.0).collect())),
            0x41 => Ok(Sasl::Init(Login {
                mechanism: Symbol::from_value(next())?.0,
                response: Option::<Binary>::from_value(next())?.unwrap_or_default().into_vec(),
            })),
            0x44 => u8::from_value(next()).map(Sasl::Outcome),
            _ => Err(invalid("expected sasl-mechanisms, sasl-init or sasl-outcome")),
        }
    }

    fn to_value(&self) -> Value {
        let symbol = |name: &String| Value::Symbol(name.as_str().into());
        match self {
            Sasl::Mechanisms(names) => compose(0x40, vec![Value::Array(names.iter().map(symbol).collect())]),
            Sasl::Init(login) => {
                compose(0x41, vec![symbol(&login.mechanism), Value::Binary(login.response.clone().into())])
            }
            Sasl::Outcome(code) => compose(0x44, vec![code.to_value()]),
        }
    }
}
