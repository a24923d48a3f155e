//! Encodes and decodes Kafka's `RegisterBrokerRecord`.

use uuid::Uuid;

use crate::codec::{Malformed, Reader, Writer};

/// A broker's registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterBroker {
    /// The broker id.
    pub broker: i32,
    /// The incarnation id, which the broker process draws at random when it starts.
    pub incarnation: Uuid,
    /// The broker epoch: the offset of this record.
    pub broker_epoch: i64,
    /// The host name of the broker's first listener.
    pub host: String,
    /// The port of that listener.
    pub port: u16,
    /// The value of `broker.rack`, if set.
    pub rack: Option<String>,
    /// Whether the broker is fenced.
    pub fenced: bool,
    /// Whether the broker has begun a controlled shutdown.
    pub stopping: bool,
}

impl RegisterBroker {
    pub(super) fn put(&self, writer: &mut Writer) {
        writer.i32(self.broker);
        writer.bool(false); // IsMigratingZkBroker
        writer.uuid(self.incarnation);
        writer.i64(self.broker_epoch);
        writer.compact_array(&[self], |writer, registration| {
            writer.compact_string("PLAINTEXT");
            writer.compact_string(&registration.host);
            writer.i16(registration.port as i16);
            writer.i16(0);
            writer.tagged_fields();
        });
        writer.compact_array::<()>(&[], |_, ()| ());
        writer.compact_nullable_string(self.rack.as_deref());
        writer.bool(self.fenced);
        writer.bool(self.stopping);
    }

    pub(super) fn get(reader: &mut Reader, version: u32) -> Result<Self, Malformed> {
        let broker = reader.i32()?;
        if version >= 2 {
            reader.bool()?;
        }
        let (incarnation, broker_epoch) = (reader.uuid()?, reader.i64()?);
        let endpoints = reader.compact_array(|reader| {
            reader.compact_string()?;
            let endpoint = (reader.compact_string()?.to_string(), reader.i16()? as u16);
            reader.i16()?;
            reader.tagged_fields()?;
            Ok(endpoint)
        })?;
        let (host, port) = endpoints.into_iter().next().ok_or(Malformed("broker registration without an endpoint"))?;
        reader.compact_array(|reader| {
            reader.compact_string()?;
            reader.i16()?;
            reader.i16()?;
            reader.tagged_fields()
        })?;
        let rack = reader.compact_nullable_string()?.map(|rack| rack.to_string());
        let fenced = reader.bool()?;
        let stopping = version >= 1 && reader.bool()?;
        Ok(Self { broker, incarnation, broker_epoch, host, port, rack, fenced, stopping })
    }
}
