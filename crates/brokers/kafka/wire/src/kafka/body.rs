//! Defines the common interface of message bodies, for kafka-protocol's messages and this crate's own.

use bytes::Bytes;
use kafka_protocol::protocol::buf::ByteBuf;
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Message};

use super::codec::EncodeError;
use crate::codec::{Malformed, Writer};

/// The body of one request or response, at any of its versions.
pub(crate) trait Body: Sized {
    /// The lowest and highest version that can be encoded and decoded.
    const VERSIONS: (i16, i16);

    /// The header version for this version of the body.
    fn header_version(version: i16) -> i16;

    /// Appends the body.
    fn write(&self, writer: &mut Writer, version: i16) -> Result<(), EncodeError>;

    /// Reads the body and ignores trailing bytes.
    fn read(bytes: Bytes, version: i16) -> Result<Self, Malformed>;
}

impl<T: Encodable + Decodable + HeaderVersion + Message> Body for T {
    const VERSIONS: (i16, i16) = (T::VERSIONS.min, T::VERSIONS.max);

    fn header_version(version: i16) -> i16 {
        <T as HeaderVersion>::header_version(version)
    }

    fn write(&self, writer: &mut Writer, version: i16) -> Result<(), EncodeError> {
        self.encode(&mut writer.bytes, version).map_err(|error| EncodeError::Field(error.to_string()))
    }

    fn read(bytes: Bytes, version: i16) -> Result<Self, Malformed> {
        decode(bytes, version)
    }
}

/// Decodes one of kafka-protocol's messages, and ignores trailing bytes.
pub(super) fn decode<T: Decodable>(mut bytes: impl ByteBuf, version: i16) -> Result<T, Malformed> {
    T::decode(&mut bytes, version).map_err(|_| Malformed("the body does not match its schema"))
}
