//! Encodes and decodes the ZooKeeper-era control requests: LeaderAndIsr, StopReplica, UpdateMetadata and
//! ControlledShutdown. Kafka 4 and kafka-protocol dropped them together with ZooKeeper. Field names, order and versions
//! follow Kafka 3.9, the last release that had them.

mod controlled_shutdown;
mod leader_and_isr;
mod stop_replica;
mod update_metadata;

pub use controlled_shutdown::{ControlledShutdownRequest, ControlledShutdownResponse, RemainingPartition};
pub use leader_and_isr::{
    LeaderAndIsrLiveLeader, LeaderAndIsrPartitionError, LeaderAndIsrPartitionState, LeaderAndIsrRequest,
    LeaderAndIsrResponse, LeaderAndIsrTopicError, LeaderAndIsrTopicState,
};
pub use stop_replica::{
    StopReplicaPartitionError, StopReplicaPartitionState, StopReplicaRequest, StopReplicaResponse,
    StopReplicaTopicState,
};
pub use update_metadata::{
    UpdateMetadataBroker, UpdateMetadataEndpoint, UpdateMetadataPartitionState, UpdateMetadataRequest,
    UpdateMetadataResponse, UpdateMetadataTopicState,
};

use crate::codec::{Malformed, Reader, Writer};

/// A structure with a single, flexible version: its fields, followed by an empty section of tagged fields.
trait Structure: Sized {
    /// Appends the fields.
    fn put(&self, writer: &mut Writer);

    /// Reads the fields.
    fn get(reader: &mut Reader) -> Result<Self, Malformed>;
}

fn put<T: Structure>(writer: &mut Writer, value: &T) {
    value.put(writer);
    writer.tagged_fields();
}

fn get<T: Structure>(reader: &mut Reader) -> Result<T, Malformed> {
    let value = T::get(reader)?;
    reader.tagged_fields()?;
    Ok(value)
}

fn put_integers(writer: &mut Writer, values: &[i32]) {
    writer.compact_array(values, |writer, value| writer.i32(*value));
}

fn get_integers(reader: &mut Reader) -> Result<Vec<i32>, Malformed> {
    reader.compact_array(Reader::i32)
}

/// Implements `Body` for a request or response. Flexible messages use header version 2 for requests and 1 for
/// responses.
macro_rules! body {
    ($name:ty, version $version:literal, header $header:literal) => {
        impl crate::kafka::Body for $name {
            const VERSIONS: (i16, i16) = ($version, $version);

            fn header_version(_version: i16) -> i16 {
                $header
            }

            fn write(&self, writer: &mut Writer, _version: i16) -> Result<(), crate::kafka::EncodeError> {
                crate::control::put(writer, self);
                Ok(())
            }

            fn read(bytes: bytes::Bytes, _version: i16, _flexible: bool) -> Result<Self, Malformed> {
                crate::control::get(&mut Reader::new(bytes))
            }
        }
    };
}
use body;
