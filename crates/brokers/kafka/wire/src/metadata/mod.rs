//! Encodes and decodes the records of KRaft's metadata log, as Kafka 4 writes them
//! (metadata/src/main/resources/common/metadata). kafka-protocol has none of them.

mod broker;
mod partition;
mod tagged_fields;

use bytes::Bytes;
use uuid::Uuid;

pub use broker::RegisterBroker;
pub use partition::{LOST, Partition, PartitionChange, UNASSIGNED};
use tagged_fields::{TaggedFieldsWriter, read_tagged_fields};

use crate::codec::{Malformed, Reader, Writer};

/// The version of the frame around each record.
const FRAME_VERSION: u32 = 1;

/// One record of the metadata log.
#[derive(Debug, Clone, PartialEq)]
pub enum MetadataRecord {
    /// A broker has registered.
    RegisterBroker(RegisterBroker),
    /// A topic was created.
    Topic {
        /// The topic's name.
        name: String,
        /// The topic's id, by which later records refer to it.
        id: Uuid,
    },
    /// A partition was created.
    Partition(Partition),
    /// A setting was changed or deleted.
    Config {
        /// The type of the configured resource: 2 for a topic, 4 for a broker.
        resource_type: i8,
        /// The name of the configured resource.
        resource_name: String,
        /// The setting's name.
        name: String,
        /// The new value, or `None` if the setting was deleted.
        value: Option<String>,
    },
    /// A partition's leader, ISR or replicas changed.
    PartitionChange(PartitionChange),
    /// A topic was deleted, with its partitions.
    RemoveTopic {
        /// The deleted topic's id.
        id: Uuid,
    },
    /// The level of a cluster feature was set.
    FeatureLevel {
        /// The feature's name, such as `metadata.version`.
        name: String,
        /// The finalized level.
        level: i16,
    },
    /// A client quota was changed or removed.
    ClientQuota {
        /// The quota's entity, as pairs of type (such as `client-id`) and name. A name of `None` is the default entity.
        entity: Vec<(String, Option<String>)>,
        /// The quota, such as `producer_byte_rate`.
        name: String,
        /// The new value, or `None` if the quota was removed.
        value: Option<f64>,
    },
    /// A block of producer ids was allocated to a broker.
    ProducerIds {
        /// Id of the broker that received the block.
        broker: i32,
        /// That broker's epoch.
        broker_epoch: i64,
        /// The first unallocated producer id.
        next: i64,
    },
    /// A broker was fenced or unfenced, or began a controlled shutdown.
    BrokerRegistrationChange {
        /// The broker id.
        broker: i32,
        /// The epoch of the registration that changed.
        broker_epoch: i64,
        /// Whether the broker is now fenced, or `None` if unchanged.
        fenced: Option<bool>,
        /// Whether the broker has begun a controlled shutdown.
        stopping: bool,
    },
    /// Changes nothing. Shows that the leader can commit.
    NoOp,
    /// A record of any other type, which is not decoded.
    Other {
        /// The record type (Kafka's `apiKey`).
        key: i16,
    },
}

impl MetadataRecord {
    const fn key(&self) -> i16 {
        match self {
            Self::RegisterBroker(_) => 0,
            Self::Topic { .. } => 2,
            Self::Partition(_) => 3,
            Self::Config { .. } => 4,
            Self::PartitionChange(_) => 5,
            Self::RemoveTopic { .. } => 9,
            Self::FeatureLevel { .. } => 12,
            Self::ClientQuota { .. } => 14,
            Self::ProducerIds { .. } => 15,
            Self::BrokerRegistrationChange { .. } => 17,
            Self::NoOp => 20,
            Self::Other { key } => *key,
        }
    }

    const fn version(&self) -> u32 {
        match self {
            Self::RegisterBroker(_) => 3,
            Self::Partition(_) | Self::PartitionChange(_) | Self::BrokerRegistrationChange { .. } => 2,
            _ => 0,
        }
    }

    /// Encodes the metadata record as the value of a log record.
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Writer::with_capacity(64);
        writer.unsigned_varint(FRAME_VERSION);
        writer.unsigned_varint(self.key() as u32);
        writer.unsigned_varint(self.version());
        let mut tagged = TaggedFieldsWriter::default();
        match self {
            Self::RegisterBroker(it) => it.put(&mut writer),
            Self::Topic { name, id } => {
                writer.compact_string(name);
                writer.uuid(*id);
            }
            Self::Partition(it) => it.put(&mut writer, &mut tagged),
            Self::Config { resource_type, resource_name, name, value } => {
                writer.i8(*resource_type);
                writer.compact_string(resource_name);
                writer.compact_string(name);
                writer.compact_nullable_string(value.as_deref());
            }
            Self::PartitionChange(it) => it.put(&mut writer, &mut tagged),
            Self::RemoveTopic { id } => writer.uuid(*id),
            Self::FeatureLevel { name, level } => {
                writer.compact_string(name);
                writer.i16(*level);
            }
            Self::ClientQuota { entity, name, value } => {
                writer.compact_array(entity, |writer, (kind, name)| {
                    writer.compact_string(kind);
                    writer.compact_nullable_string(name.as_deref());
                    writer.tagged_fields();
                });
                writer.compact_string(name);
                writer.i64(value.unwrap_or_default().to_bits() as i64);
                writer.bool(value.is_none());
            }
            Self::ProducerIds { broker, broker_epoch, next } => {
                writer.i32(*broker);
                writer.i64(*broker_epoch);
                writer.i64(*next);
            }
            Self::BrokerRegistrationChange { broker, broker_epoch, fenced, stopping } => {
                writer.i32(*broker);
                writer.i64(*broker_epoch);
                if let Some(fenced) = fenced {
                    tagged.field(0, |writer| writer.i8(if *fenced { 1 } else { -1 }));
                }
                if *stopping {
                    tagged.field(1, |writer| writer.i8(1));
                }
            }
            Self::NoOp | Self::Other { .. } => {}
        }
        tagged.finish(&mut writer);
        writer.bytes
    }

    /// Decodes the value of a log record.
    ///
    /// # Errors
    /// If the value is malformed, or has a frame version that Kafka 4 does not write.
    pub fn decode(value: Bytes) -> Result<Self, Malformed> {
        let mut reader = Reader::new(value);
        if reader.unsigned_varint()? != FRAME_VERSION {
            return Err(Malformed("unknown metadata record frame version"));
        }
        let key =
            i16::try_from(reader.unsigned_varint()?).map_err(|_| Malformed("metadata record type out of range"))?;
        let version = reader.unsigned_varint()?;
        let reader = &mut reader;
        Ok(match key {
            0 => Self::RegisterBroker(RegisterBroker::get(reader, version)?),
            2 => Self::Topic { name: reader.compact_string()?.to_string(), id: reader.uuid()? },
            3 => Self::Partition(Partition::get(reader, version)?),
            4 => Self::Config {
                resource_type: reader.i8()?,
                resource_name: reader.compact_string()?.to_string(),
                name: reader.compact_string()?.to_string(),
                value: reader.compact_nullable_string()?.map(|value| value.to_string()),
            },
            5 => Self::PartitionChange(PartitionChange::get(reader)?),
            9 => Self::RemoveTopic { id: reader.uuid()? },
            12 => Self::FeatureLevel { name: reader.compact_string()?.to_string(), level: reader.i16()? },
            14 => {
                let entity = reader.compact_array(|reader| {
                    let kind = reader.compact_string()?.to_string();
                    let name = reader.compact_nullable_string()?.map(|name| name.to_string());
                    reader.tagged_fields()?;
                    Ok((kind, name))
                })?;
                let (name, value) = (reader.compact_string()?.to_string(), f64::from_bits(reader.i64()? as u64));
                Self::ClientQuota { entity, name, value: (!reader.bool()?).then_some(value) }
            }
            15 => Self::ProducerIds { broker: reader.i32()?, broker_epoch: reader.i64()?, next: reader.i64()? },
            17 => {
                let (broker, broker_epoch) = (reader.i32()?, reader.i64()?);
                let (mut fenced, mut stopping) = (None, false);
                read_tagged_fields(reader, |tag, field| {
                    match tag {
                        0 => fenced = Some(field.i8()?).filter(|change| *change != 0).map(|change| change > 0),
                        1 => stopping = field.i8()? == 1,
                        _ => {}
                    }
                    Ok(())
                })?;
                Self::BrokerRegistrationChange { broker, broker_epoch, fenced, stopping }
            }
            20 => Self::NoOp,
            key => Self::Other { key },
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn samples() -> Vec<MetadataRecord> {
        let (topic, id) = (Uuid::from_u128(9), Uuid::from_u128(u128::MAX));
        let broker = RegisterBroker {
            broker: 2,
            incarnation: id,
            broker_epoch: 17,
            host: "broker-2".into(),
            port: 50_092,
            rack: Some("a".into()),
            fenced: true,
            stopping: false,
        };
        let partition =
            Partition { index: 1, topic, replicas: vec![1, 2, 3], isr: vec![2, 3], leader: 2, ..Partition::default() };
        let reassigning = Partition { removing: vec![3], adding: vec![1], ..partition.clone() };
        let recovering = Partition { recovering: true, eligible: vec![1], last_known: vec![3], ..partition.clone() };
        let lost = Partition { directories: vec![LOST, UNASSIGNED, id], ..partition.clone() };
        let change = PartitionChange { index: 1, topic, ..PartitionChange::default() };
        let directory_lost = PartitionChange { directories: Some(vec![LOST]), ..change.clone() };
        let directories_unassigned = PartitionChange { directories: Some(vec![UNASSIGNED; 2]), ..change.clone() };
        let full = PartitionChange {
            isr: Some(vec![]),
            leader: Some(-1),
            replicas: Some(vec![4, 2, 3]),
            removing: Some(vec![3]),
            adding: Some(vec![]),
            recovering: Some(true),
            eligible: Some(vec![2, 3]),
            last_known: Some(vec![3]),
            ..change.clone()
        };
        let quota = |value| MetadataRecord::ClientQuota {
            entity: vec![("user".into(), Some("alice".into())), ("client-id".into(), None)],
            name: "producer_byte_rate".into(),
            value,
        };
        let registration_change = |fenced, stopping| MetadataRecord::BrokerRegistrationChange {
            broker: 2,
            broker_epoch: 17,
            fenced,
            stopping,
        };
        vec![
            MetadataRecord::RegisterBroker(broker.clone()),
            MetadataRecord::RegisterBroker(RegisterBroker { rack: None, fenced: false, stopping: true, ..broker }),
            MetadataRecord::Topic { name: "orders".into(), id: topic },
            MetadataRecord::Partition(partition),
            MetadataRecord::Partition(reassigning),
            MetadataRecord::Partition(recovering),
            MetadataRecord::Partition(lost),
            MetadataRecord::Config {
                resource_type: 2,
                resource_name: "orders".into(),
                name: "min.insync.replicas".into(),
                value: Some("2".into()),
            },
            MetadataRecord::Config {
                resource_type: 2,
                resource_name: "orders".into(),
                name: "retention.ms".into(),
                value: None,
            },
            MetadataRecord::PartitionChange(change),
            MetadataRecord::PartitionChange(full),
            MetadataRecord::PartitionChange(directory_lost),
            MetadataRecord::PartitionChange(directories_unassigned),
            MetadataRecord::RemoveTopic { id: topic },
            MetadataRecord::FeatureLevel { name: "metadata.version".into(), level: 30 },
            quota(Some(1_048_576.5)),
            quota(None),
            MetadataRecord::ProducerIds { broker: 2, broker_epoch: 17, next: 1_000 },
            registration_change(Some(true), false),
            registration_change(Some(false), false),
            registration_change(None, true),
            MetadataRecord::NoOp,
        ]
    }

    #[test]
    fn every_record_round_trips() {
        for record in samples() {
            assert_eq!(MetadataRecord::decode(record.encode().into()), Ok(record));
        }
    }

    #[test]
    fn a_partition_with_only_lost_directories_decodes_as_unassigned() {
        let partition = Partition { index: 1, replicas: vec![1, 2], isr: vec![1], ..Partition::default() };
        let old = MetadataRecord::Partition(Partition { directories: vec![LOST; 2], ..partition.clone() });
        assert_eq!(MetadataRecord::decode(old.encode().into()), Ok(MetadataRecord::Partition(partition)));
    }

    /// The expected bytes follow Kafka's schema: frame 1, type 17, version 2, broker 1, epoch 5, one tagged field:
    /// fenced = 1.
    #[test]
    fn a_fenced_broker_is_written_as_kafka_writes_it() {
        let record = MetadataRecord::BrokerRegistrationChange {
            broker: 1,
            broker_epoch: 5,
            fenced: Some(true),
            stopping: false,
        };
        assert_eq!(record.encode(), [1, 17, 2, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 5, 1, 0, 1, 1]);
    }

    #[test]
    fn truncated_records_do_not_panic_and_unknown_types_decode_as_other() {
        for record in samples() {
            let encoded = Bytes::from(record.encode());
            for length in 0..encoded.len() {
                // Decoding may succeed if only trailing tagged fields are missing, so check only that it does not
                // panic.
                let _ = MetadataRecord::decode(encoded.slice(..length));
            }
        }
        assert_eq!(MetadataRecord::decode(vec![1, 27, 0, 7].into()), Ok(MetadataRecord::Other { key: 27 }));
        assert!(MetadataRecord::decode(vec![0, 2, 0].into()).is_err());
    }
}
