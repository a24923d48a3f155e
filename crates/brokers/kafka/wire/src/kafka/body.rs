//! Defines the common interface of message bodies, for kafka-protocol's messages and this crate's own.

use bytes::Bytes;
use kafka_protocol::protocol::{Decodable, Encodable, HeaderVersion, Message};

use super::codec::EncodeError;
use super::guard;
use crate::codec::{Malformed, Writer};

/// The body of one request or response, at any of its versions.
pub(crate) trait Body: Sized {
    /// The lowest and highest version that can be encoded and decoded.
    const VERSIONS: (i16, i16);

    /// The header version for this version of the body.
    fn header_version(version: i16) -> i16;

    /// Appends the body.
    fn write(&self, writer: &mut Writer, version: i16) -> Result<(), EncodeError>;

    /// Reads the body and ignores trailing bytes. `flexible` means that the version has only compact lengths (KIP-482).
    fn read(bytes: Bytes, version: i16, flexible: bool) -> Result<Self, Malformed>;
}

impl<T: Encodable + Decodable + HeaderVersion + Message> Body for T {
    const VERSIONS: (i16, i16) = (T::VERSIONS.min, T::VERSIONS.max);

    fn header_version(version: i16) -> i16 {
        <T as HeaderVersion>::header_version(version)
    }

    fn write(&self, writer: &mut Writer, version: i16) -> Result<(), EncodeError> {
        self.encode(&mut writer.bytes, version).map_err(|error| EncodeError::Field(error.to_string()))
    }

    fn read(bytes: Bytes, version: i16, flexible: bool) -> Result<Self, Malformed> {
        guard::decode(bytes, version, flexible)
    }
}
