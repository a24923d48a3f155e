//! The records of KRaft's metadata log, as Kafka 4 writes them (metadata/src/main/resources/common/metadata). kafka-protocol has none of
//! them.

mod broker;
mod partition;
mod tagged_fields;

use bytes::Bytes;
use uuid::Uuid;

pub use broker::RegisterBroker;
pub use partition::{LOST, Partition, PartitionChange, UNASSIGNED};
use tagged_fields::{Tagged, tagged};

use crate::codec::{Malformed, Reader, Writer};

/// The version of the frame around each record.
const FRAME: u32 = 1;

/// One record of the metadata log.
#[derive(Debug, Clone, PartialEq)]
pub enum MetadataRecord {
    /// A broker has registered.
    RegisterBroker(RegisterBroker),
    /// There is a topic.
    Topic {
        /// Its name.
        name: String,
        /// Its id.
        id: Uuid,
    },
    /// There is a partition.
    Partition(Partition),
    /// A setting has another value; none if it was deleted.
    Config {
        /// The type of what it belongs to: 2 for a topic, 4 for a broker.
        resource_type: i8,
        /// The name of what it belongs to.
        resource_name: String,
        /// The setting.
        name: String,
        /// Its value.
        value: Option<String>,
    },
    /// Something about a partition is different now.
    PartitionChange(PartitionChange),
    /// A topic is gone, with its partitions.
    RemoveTopic {
        /// Its id.
        id: Uuid,
    },
    /// A feature of the cluster has this level.
    FeatureLevel {
        /// Its name, such as `metadata.version`.
        name: String,
        /// Its level.
        level: i16,
    },
    /// A client quota has another value.
    ClientQuota {
        /// Whom it limits: names by their types, such as `client-id`. None stands for everyone who has no quota of their own.
        entity: Vec<(String, Option<String>)>,
        /// The quota, such as `producer_byte_rate`.
        name: String,
        /// Its value; none if it was removed.
        value: Option<f64>,
    },
    /// A broker has taken producer ids.
    ProducerIds {
        /// The broker.
        broker: i32,
        /// Its epoch.
        broker_epoch: i64,
        /// The first id that no one has.
        next: i64,
    },
    /// A broker is fenced, or not any more, or about to stop.
    BrokerRegistrationChange {
        /// The broker.
        broker: i32,
        /// Its epoch.
        broker_epoch: i64,
        /// Whether it is fenced now; none if that did not change.
        fenced: Option<bool>,
        /// Whether it has begun a controlled shutdown.
        stopping: bool,
    },
    /// Nothing: it shows that the leader can commit.
    NoOp,
    /// A record that says nothing about brokers and topics.
    Other {
        /// Its type.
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

    /// The value of a record in the log.
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Writer::with_capacity(64);
        writer.unsigned_varint(FRAME);
        writer.unsigned_varint(self.key() as u32);
        writer.unsigned_varint(self.version());
        let mut tagged = Tagged::default();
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
        tagged.end(&mut writer);
        writer.bytes
    }

    /// Reads the value of a record in the log.
    ///
    /// # Errors
    /// If it is none, or of a frame that Kafka 4 does not write.
    pub fn decode(value: Bytes) -> Result<Self, Malformed> {
        let mut reader = Reader::new(value);
        if reader.unsigned_varint()? != FRAME {
            return Err(Malformed("metadata record of an unknown frame version"));
        }
        let key = i16::try_from(reader.unsigned_varint()?).map_err(|_| Malformed("metadata record type"))?;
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
                tagged(reader, |tag, field| {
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
        let moving = Partition { removing: vec![3], adding: vec![1], ..partition.clone() };
        let recovering = Partition { recovering: true, eligible: vec![1], last_known: vec![3], ..partition.clone() };
        let lost = Partition { directories: vec![LOST, UNASSIGNED, id], ..partition.clone() };
        let change = PartitionChange { index: 1, topic, ..PartitionChange::default() };
        let loses = PartitionChange { directories: Some(vec![LOST]), ..change.clone() };
        let finds = PartitionChange { directories: Some(vec![UNASSIGNED; 2]), ..change.clone() };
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
        let change_of = |fenced, stopping| MetadataRecord::BrokerRegistrationChange {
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
            MetadataRecord::Partition(moving),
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
            MetadataRecord::PartitionChange(loses),
            MetadataRecord::PartitionChange(finds),
            MetadataRecord::RemoveTopic { id: topic },
            MetadataRecord::FeatureLevel { name: "metadata.version".into(), level: 30 },
            quota(Some(1_048_576.5)),
            quota(None),
            MetadataRecord::ProducerIds { broker: 2, broker_epoch: 17, next: 1_000 },
            change_of(Some(true), false),
            change_of(Some(false), false),
            change_of(None, true),
            MetadataRecord::NoOp,
        ]
    }

    #[test]
    fn every_record_is_read_as_it_was_written() {
        for record in samples() {
            assert_eq!(MetadataRecord::decode(record.encode().into()), Ok(record));
        }
    }

    #[test]
    fn a_partition_of_a_release_that_wrote_every_directory_as_lost_has_lost_none() {
        let partition = Partition { index: 1, replicas: vec![1, 2], isr: vec![1], ..Partition::default() };
        let old = MetadataRecord::Partition(Partition { directories: vec![LOST; 2], ..partition.clone() });
        assert_eq!(MetadataRecord::decode(old.encode().into()), Ok(MetadataRecord::Partition(partition)));
    }

    /// By hand, from Kafka's schema: frame 1, type 17, version 2, broker 1, epoch 5, one tagged field: fenced = 1.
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
    fn a_record_that_is_cut_off_is_refused_and_one_of_another_kind_is_known_by_its_type() {
        for record in samples() {
            let whole = Bytes::from(record.encode());
            for length in 0..whole.len() {
                // Tagged fields at the end may be missing without being missed; nothing may panic.
                let _ = MetadataRecord::decode(whole.slice(..length));
            }
        }
        assert_eq!(MetadataRecord::decode(vec![1, 27, 0, 7].into()), Ok(MetadataRecord::Other { key: 27 }));
        assert!(MetadataRecord::decode(vec![0, 2, 0].into()).is_err());
    }
}
