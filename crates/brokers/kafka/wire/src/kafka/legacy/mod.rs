//! Supports the API versions that Kafka 4.0 removed (KIP-896), which kafka-protocol lacks.
//!
//! The codec converts such a message from and to the oldest remaining version of its API, so handlers need not know
//! these versions. Those of Produce and Fetch carry the message formats 0 and 1, and are not supported.

mod convert;
mod schemas;

use bytes::Bytes;

use self::convert::{Field, convert};
pub(super) use self::schemas::Schema;
use super::{Api, EncodeError};
use crate::codec::{Malformed, Writer};

/// Whether Kafka 4.0 removed this version, and the codec supports it.
#[inline]
pub fn is_supported(api: Api, version: i16) -> bool {
    Schema::of(api, version).is_some()
}

/// Whether this version keeps offsets in ZooKeeper, so that no KRaft cluster serves it.
pub fn needs_zookeeper(api: Api, version: i16) -> bool {
    version == 0 && matches!(api, Api::OffsetCommit | Api::OffsetFetch)
}

/// Reads a body with `read`, which gets it at a remaining version. `fields` is `None` if `version` is one.
#[inline]
pub(super) fn read<T>(
    fields: Option<&[Field]>,
    (api, version): (Api, i16),
    body: Bytes,
    read: impl FnOnce(Api, Bytes, i16) -> Result<T, Malformed>,
) -> Result<T, Malformed> {
    let Some(fields) = fields else { return read(api, body, version) };
    let (oldest, mut converted) = (api.range().served_minimum, Writer::with_capacity(body.len()));
    convert(fields, (version, oldest), body, &mut converted)?;
    read(api, converted.bytes.into(), oldest)
}

/// Appends a body that `write` encodes at a remaining version. `fields` is `None` if `version` is one.
#[inline]
pub(super) fn write(
    fields: Option<&[Field]>,
    (api, version): (Api, i16),
    writer: &mut Writer,
    write: impl FnOnce(&mut Writer, i16) -> Result<(), EncodeError>,
) -> Result<(), EncodeError> {
    let Some(fields) = fields else { return write(writer, version) };
    let (oldest, mut body) = (api.range().served_minimum, Writer::with_capacity(0));
    write(&mut body, oldest)?;
    convert(fields, (oldest, version), body.bytes.into(), writer).map_err(|it| EncodeError::Field(it.to_string()))
}
