//! The bodies of the JMS message types, and their compression.

use bytes::Bytes;
use miniz_oxide::inflate::{TINFLStatus, decompress_to_vec_zlib_with_limit};

use crate::field::{Reader, write_bytes};
use crate::primitive::{Primitive, PrimitiveMap, decode_map, decode_stream, encode_map, write_primitive};
use crate::{DecodeError, MAX_FRAME_SIZE, Message, MessageType, text};

/// The most bytes to which a compressed body is inflated. ActiveMQ's `maxInflatedDataSizeRatio` is 10.
pub const MAX_INFLATED_LENGTH: usize = MAX_FRAME_SIZE;

/// The decoded body of a message.
#[derive(Clone, PartialEq, Debug)]
pub enum Body {
    /// The body of a plain message or a `BlobMessage`, and a text that is null.
    None,
    /// The body of a `TextMessage`.
    Text(String),
    /// The body of a `BytesMessage`.
    Bytes(Bytes),
    /// The body of a `MapMessage`.
    Map(PrimitiveMap),
    /// The body of a `StreamMessage`.
    Stream(Vec<Primitive>),
    /// The body of an `ObjectMessage`, in Java's serialization, which is never read.
    Object(Bytes),
}

impl Message {
    /// Decodes the body.
    ///
    /// # Errors
    /// If it is malformed, or inflates to more than [`MAX_INFLATED_LENGTH`].
    pub fn body(&self) -> Result<Body, DecodeError> {
        let content = self.inflated_content()?;
        Ok(match self.message_type {
            MessageType::Plain | MessageType::Blob => Body::None,
            MessageType::Text => match content.filter(|bytes| !bytes.starts_with(&(-1_i32).to_be_bytes())) {
                Some(bytes) => Body::Text(text::decode(&Reader::new(bytes).bytes()?)?),
                None => Body::None,
            },
            MessageType::Bytes => Body::Bytes(content.unwrap_or_default()),
            MessageType::Map => Body::Map(decode_map(content)?),
            MessageType::Stream => Body::Stream(decode_stream(content.unwrap_or_default())?),
            MessageType::Object => Body::Object(content.unwrap_or_default()),
        })
    }

    /// Replaces the body, without compression, and sets the message's type.
    pub fn set_body(&mut self, body: Body) {
        let mut out = Vec::new();
        let (message_type, content) = match body {
            Body::None => (MessageType::Plain, Bytes::new()),
            Body::Text(text) => {
                write_bytes(&text::encode(&text, usize::MAX), &mut out);
                (MessageType::Text, out.into())
            }
            Body::Bytes(bytes) => (MessageType::Bytes, bytes),
            Body::Map(map) => (MessageType::Map, encode_map(&map)),
            Body::Stream(items) => {
                items.iter().for_each(|item| write_primitive(item, &mut out));
                (MessageType::Stream, out.into())
            }
            Body::Object(bytes) => (MessageType::Object, bytes),
        };
        (self.message_type, self.compressed) = (message_type, false);
        self.content = (!content.is_empty()).then_some(content);
    }

    fn inflated_content(&self) -> Result<Option<Bytes>, DecodeError> {
        let content = self.content.clone().filter(|bytes| !bytes.is_empty());
        let Some(deflated) = content.as_ref().filter(|_| self.compressed) else { return Ok(content) };
        // Only a `BytesMessage` has its inflated length in front.
        let start = if self.message_type == MessageType::Bytes { 4 } else { 0 };
        let deflated = deflated.get(start..).ok_or(DecodeError::Truncated)?;
        let mut bytes = match decompress_to_vec_zlib_with_limit(deflated, MAX_INFLATED_LENGTH) {
            Ok(bytes) => bytes,
            Err(error) if error.status == TINFLStatus::HasMoreOutput => {
                return Err(DecodeError::Limit("the inflated body", MAX_INFLATED_LENGTH));
            }
            Err(_) => return Err(DecodeError::Invalid("the compressed body is not in zlib's format")),
        };
        // The Java client compresses its whole buffer, which is longer than the body.
        if let (MessageType::Bytes, Some(length)) =
            (self.message_type, content.as_ref().and_then(|it| it.first_chunk()))
        {
            bytes.truncate(u32::from_be_bytes(*length) as usize);
        }
        Ok(Some(bytes.into()))
    }
}
