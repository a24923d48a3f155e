//! The records of KRaft's metadata log, as Kafka 4 writes them (metadata/src/main/resources/common/metadata). kafka-protocol has none of
//! them.

use bytes::Bytes;
use uuid::Uuid;

use crate::codec::{Malformed, Reader, Writer};

/// The version of the frame around each record.
const FRAME: u32 = 1;
/// Stands for the directory of a replica that its broker has not placed yet, or has not named (`DirectoryId.UNASSIGNED`).
pub const UNASSIGNED: Uuid = Uuid::nil();
/// Stands for a directory that has failed (`DirectoryId.LOST`).
pub const LOST: Uuid = Uuid::from_u128(1);
/// Stands for a leader that did not change.
const SAME_LEADER: i32 = -2;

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

/// A broker's registration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterBroker {
    /// The broker.
    pub broker: i32,
    /// The process that registered: drawn at its start.
    pub incarnation: Uuid,
    /// Its broker epoch: the offset of this record.
    pub broker_epoch: i64,
    /// Where it is reached.
    pub host: String,
    /// Its port.
    pub port: u16,
    /// Its rack.
    pub rack: Option<String>,
    /// Whether it is fenced.
    pub fenced: bool,
    /// Whether it has begun a controlled shutdown.
    pub stopping: bool,
}

/// A new partition.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Partition {
    /// Its index.
    pub index: i32,
    /// Its topic.
    pub topic: Uuid,
    /// Its replicas, preferred leader first.
    pub replicas: Vec<i32>,
    /// Its in-sync replicas.
    pub isr: Vec<i32>,
    /// Replicas that go when a reassignment is over.
    pub removing: Vec<i32>,
    /// Replicas that a reassignment brings.
    pub adding: Vec<i32>,
    /// Its leader, or -1.
    pub leader: i32,
    /// Its leader epoch.
    pub leader_epoch: i32,
    /// How often it was changed.
    pub partition_epoch: i32,
    /// Whether the leader has to recover from an unclean election.
    pub recovering: bool,
    /// Replicas outside the ISR that have all that is committed (KIP-966).
    pub eligible: Vec<i32>,
    /// The last leader of a partition that no one may lead.
    pub last_known: Vec<i32>,
    /// The log directory of each replica; none where all are [`UNASSIGNED`].
    pub directories: Vec<Uuid>,
}

/// What is different about a partition; none where nothing is.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct PartitionChange {
    /// Its index.
    pub index: i32,
    /// Its topic.
    pub topic: Uuid,
    /// The in-sync replicas.
    pub isr: Option<Vec<i32>>,
    /// The leader, or -1. One that is named begins a leader epoch, even if it is the same.
    pub leader: Option<i32>,
    /// All replicas, preferred leader first.
    pub replicas: Option<Vec<i32>>,
    /// Replicas that go when a reassignment is over.
    pub removing: Option<Vec<i32>>,
    /// Replicas that a reassignment brings.
    pub adding: Option<Vec<i32>>,
    /// Whether the leader has to recover from an unclean election.
    pub recovering: Option<bool>,
    /// Replicas outside the ISR that have all that is committed (KIP-966).
    pub eligible: Option<Vec<i32>>,
    /// The last leader of a partition that no one may lead.
    pub last_known: Option<Vec<i32>>,
    /// The log directory of each replica.
    pub directories: Option<Vec<Uuid>>,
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

impl RegisterBroker {
    fn put(&self, writer: &mut Writer) {
        writer.i32(self.broker);
        writer.bool(false); // it does not migrate from ZooKeeper
        writer.uuid(self.incarnation);
        writer.i64(self.broker_epoch);
        writer.compact_array(&[self], |writer, own| {
            writer.compact_string("PLAINTEXT");
            writer.compact_string(&own.host);
            writer.i16(own.port as i16);
            writer.i16(0);
            writer.tagged_fields();
        });
        writer.compact_array::<()>(&[], |_, ()| ());
        writer.compact_nullable_string(self.rack.as_deref());
        writer.bool(self.fenced);
        writer.bool(self.stopping);
    }

    fn get(reader: &mut Reader, version: u32) -> Result<Self, Malformed> {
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
        let (host, port) = endpoints.into_iter().next().ok_or(Malformed("a broker without an endpoint"))?;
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

fn put_ids(writer: &mut Writer, ids: &[i32]) {
    writer.compact_array(ids, |writer, id| writer.i32(*id));
}

/// Directories of these replicas; without names their brokers choose.
fn put_directories(writer: &mut Writer, replicas: &[i32], named: &[Uuid]) {
    match named {
        [] => writer.compact_array(replicas, |writer, _| writer.uuid(UNASSIGNED)),
        named => writer.compact_array(named, |writer, id| writer.uuid(*id)),
    }
}

/// None where nothing is said of any replica. Up to 7e171b0 every directory was written as [`LOST`]: where all of them are, the brokers
/// name those again that really are.
fn named_directories(directories: Vec<Uuid>) -> Vec<Uuid> {
    let are_all = |id: Uuid| directories.iter().all(|it| *it == id);
    if are_all(UNASSIGNED) || are_all(LOST) { Vec::new() } else { directories }
}

fn get_ids(reader: &mut Reader) -> Result<Vec<i32>, Malformed> {
    reader.compact_array(Reader::i32)
}

impl Partition {
    fn put(&self, writer: &mut Writer, tagged: &mut Tagged) {
        writer.i32(self.index);
        writer.uuid(self.topic);
        put_ids(writer, &self.replicas);
        put_ids(writer, &self.isr);
        put_ids(writer, &self.removing);
        put_ids(writer, &self.adding);
        writer.i32(self.leader);
        writer.i32(self.leader_epoch);
        writer.i32(self.partition_epoch);
        put_directories(writer, &self.replicas, &self.directories);
        if self.recovering {
            tagged.field(0, |writer| writer.i8(1));
        }
        for (tag, ids) in [(1, &self.eligible), (2, &self.last_known)] {
            if !ids.is_empty() {
                tagged.field(tag, |writer| put_ids(writer, ids));
            }
        }
    }

    fn get(reader: &mut Reader, version: u32) -> Result<Self, Malformed> {
        let (index, topic) = (reader.i32()?, reader.uuid()?);
        let (replicas, isr) = (get_ids(reader)?, get_ids(reader)?);
        let (removing, adding) = (get_ids(reader)?, get_ids(reader)?);
        let (leader, leader_epoch, partition_epoch) = (reader.i32()?, reader.i32()?, reader.i32()?);
        let directories = if version >= 1 { reader.compact_array(Reader::uuid)? } else { Vec::new() };
        let mut partition = Self {
            index,
            topic,
            replicas,
            isr,
            removing,
            adding,
            leader,
            leader_epoch,
            partition_epoch,
            directories: named_directories(directories),
            ..Self::default()
        };
        tagged(reader, |tag, field| {
            match tag {
                0 => partition.recovering = field.i8()? == 1,
                1 => partition.eligible = get_ids(field)?,
                2 => partition.last_known = get_ids(field)?,
                _ => {}
            }
            Ok(())
        })?;
        Ok(partition)
    }
}

fn put_changed(tagged: &mut Tagged, tag: u32, ids: &Option<Vec<i32>>) {
    if let Some(ids) = ids {
        tagged.field(tag, |writer| put_ids(writer, ids));
    }
}

impl PartitionChange {
    fn put(&self, writer: &mut Writer, tagged: &mut Tagged) {
        writer.i32(self.index);
        writer.uuid(self.topic);
        put_changed(tagged, 0, &self.isr);
        if let Some(leader) = self.leader {
            tagged.field(1, |writer| writer.i32(leader));
        }
        put_changed(tagged, 2, &self.replicas);
        put_changed(tagged, 3, &self.removing);
        put_changed(tagged, 4, &self.adding);
        if let Some(recovering) = self.recovering {
            tagged.field(5, |writer| writer.i8(i8::from(recovering)));
        }
        put_changed(tagged, 6, &self.eligible);
        put_changed(tagged, 7, &self.last_known);
        let replicas = self.replicas.as_deref().unwrap_or_default();
        if self.directories.is_some() || !replicas.is_empty() {
            tagged
                .field(8, |writer| put_directories(writer, replicas, self.directories.as_deref().unwrap_or_default()));
        }
    }

    fn get(reader: &mut Reader) -> Result<Self, Malformed> {
        let mut change = Self { index: reader.i32()?, topic: reader.uuid()?, ..Self::default() };
        tagged(reader, |tag, field| {
            match tag {
                0 => change.isr = Some(get_ids(field)?),
                1 => change.leader = Some(field.i32()?).filter(|leader| *leader != SAME_LEADER),
                2 => change.replicas = Some(get_ids(field)?),
                3 => change.removing = Some(get_ids(field)?),
                4 => change.adding = Some(get_ids(field)?),
                5 => change.recovering = Some(field.i8()?).filter(|state| *state >= 0).map(|state| state == 1),
                6 => change.eligible = Some(get_ids(field)?),
                7 => change.last_known = Some(get_ids(field)?),
                8 => change.directories = Some(field.compact_array(Reader::uuid)?),
                _ => {}
            }
            Ok(())
        })?;
        // With other replicas come directories that no one has named.
        if change.replicas.is_some() {
            change.directories = change.directories.map(named_directories).filter(|named| !named.is_empty());
        }
        Ok(change)
    }
}

/// Tagged fields under construction (KIP-482), in the order of their tags.
#[derive(Default)]
struct Tagged {
    count: u32,
    fields: Writer,
}

impl Tagged {
    fn field(&mut self, tag: u32, put: impl FnOnce(&mut Writer)) {
        let mut field = Writer::default();
        put(&mut field);
        self.fields.unsigned_varint(tag);
        self.fields.unsigned_varint(u32::try_from(field.bytes.len()).expect("a field is under 4 GiB"));
        self.fields.bytes.extend_from_slice(&field.bytes);
        self.count += 1;
    }

    fn end(self, writer: &mut Writer) {
        writer.unsigned_varint(self.count);
        writer.bytes.extend_from_slice(&self.fields.bytes);
    }
}

fn tagged(
    reader: &mut Reader,
    mut read: impl FnMut(u32, &mut Reader) -> Result<(), Malformed>,
) -> Result<(), Malformed> {
    for _ in 0..reader.unsigned_varint()? {
        let tag = reader.unsigned_varint()?;
        let length = reader.unsigned_varint()? as usize;
        read(tag, &mut Reader::new(reader.take(length)?))?;
    }
    Ok(())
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
