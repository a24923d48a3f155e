//! Encodes and decodes a consumer group's records in `__consumer_offsets`, in the format of Kafka 4.3.

use std::time::Duration;

use bytes::Bytes;
use sorted::{Map, Set};
use wire::codec::{Malformed, Reader, Writer};

use super::group::{ConsumerGroup, ResolvedRegex};
use super::member::{AssignedPartitions, ClassicMetadata, CurrentAssignment, MemberMetadata, MemberState, by_topic};

/// The type of a record, which is the first field of its key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RecordType {
    Group = 3,
    Member = 5,
    TargetEpoch = 6,
    MemberTarget = 7,
    MemberAssignment = 8,
    Regex = 16,
}

/// A record's type, and its member id or regular expression, which is empty in the group's own records.
pub type RecordKey = (RecordType, String);

/// The values of one group's records.
pub type GroupRecords = Map<RecordKey, Bytes>;

impl RecordType {
    fn has_subject(self) -> bool {
        !matches!(self, RecordType::Group | RecordType::TargetEpoch)
    }
}

pub fn encode_key(group: &str, (record_type, subject): &RecordKey) -> Bytes {
    let mut writer = Writer::default();
    writer.i16(*record_type as i16);
    writer.nullable_string(Some(group));
    if record_type.has_subject() {
        writer.nullable_string(Some(subject));
    }
    writer.bytes.into()
}

/// Decodes a key into the group id and the rest. `None` if it is malformed or not a consumer group's.
pub fn decode_key(bytes: Bytes) -> Option<(String, RecordKey)> {
    use RecordType::{Group, Member, MemberAssignment, MemberTarget, Regex, TargetEpoch};
    let mut reader = Reader::new(bytes);
    let number = reader.i16().ok()?;
    let types = [Group, Member, TargetEpoch, MemberTarget, MemberAssignment, Regex];
    let record_type = types.into_iter().find(|it| *it as i16 == number)?;
    let mut string = || Some(reader.nullable_string().ok()??.to_string());
    let group = string()?;
    Some((group, (record_type, if record_type.has_subject() { string()? } else { String::new() })))
}

/// The records that turn `old` into `new`. Tombstones come first and in reverse order, because Kafka removes a member
/// only after its assignments, and a group only after its members.
pub fn changes(old: &GroupRecords, new: &GroupRecords) -> Vec<(RecordKey, Option<Bytes>)> {
    let removed = old.keys().rev().filter(|key| !new.contains_key(*key)).map(|key| (key.clone(), None));
    let changed = new.iter().filter(|(key, value)| old.get(*key) != Some(*value));
    removed.chain(changed.map(|(key, value)| (key.clone(), Some(value.clone())))).collect()
}

impl ConsumerGroup {
    /// All records of the group.
    pub fn to_records(&self) -> GroupRecords {
        let mut records = Vec::new();
        let mut add = |record_type, subject: &str, write: &dyn Fn(&mut Writer)| {
            let mut writer = Writer::default();
            // Every value has version 0.
            writer.i16(0);
            write(&mut writer);
            records.push(((record_type, subject.to_owned()), Bytes::from(writer.bytes)));
        };
        add(RecordType::Group, "", &|it| write_epoch(it, self.epoch, self.metadata_hash));
        add(RecordType::TargetEpoch, "", &|it| write_epoch(it, self.assignment_epoch, self.assignment_timestamp));
        for (id, member) in &self.members {
            add(RecordType::Member, id, &|it| write_metadata(it, &member.metadata));
            add(RecordType::MemberAssignment, id, &|it| write_assignment(it, &member.current));
            if let Some(target) = &member.target {
                add(RecordType::MemberTarget, id, &|writer| {
                    writer.compact_array(&by_topic(target), |writer, (topic, indexes)| {
                        writer.uuid(*topic);
                        write_integers(writer, indexes);
                        writer.tagged_fields();
                    });
                    writer.tagged_fields();
                });
            }
        }
        for (regex, resolved) in &self.regexes {
            add(RecordType::Regex, regex, &|writer| {
                write_strings(writer, &resolved.topics);
                writer.i64(resolved.version);
                writer.i64(resolved.timestamp);
                writer.tagged_fields();
            });
        }
        records.into_iter().collect()
    }

    /// Applies one record. Records must come in the order of their keys, which has members before their assignments.
    ///
    /// # Errors
    /// If the value is malformed or has an unknown version.
    pub fn replay(&mut self, (record_type, subject): &RecordKey, value: Bytes) -> Result<(), Malformed> {
        let reader = &mut Reader::new(value);
        if reader.i16()? != 0 {
            return Err(Malformed("unknown version"));
        }
        match (record_type, self.members.get_mut(subject)) {
            (RecordType::Group, _) => (self.epoch, self.metadata_hash) = read_epoch(reader)?,
            (RecordType::TargetEpoch, _) => (self.assignment_epoch, self.assignment_timestamp) = read_epoch(reader)?,
            (RecordType::Member, _) => {
                self.members.entry(subject.clone()).or_default().metadata = read_metadata(reader)?
            }
            (RecordType::MemberTarget, Some(member)) => {
                member.target = Some(read_partitions(reader, 0)?.into_keys().collect());
            }
            (RecordType::MemberAssignment, Some(member)) => member.current = read_assignment(reader)?,
            (RecordType::MemberTarget | RecordType::MemberAssignment, None) => {}
            (RecordType::Regex, _) => {
                let (topics, version, timestamp) = (read_strings(reader)?, reader.i64()?, reader.i64()?);
                self.regexes.insert(subject.clone(), ResolvedRegex { topics, version, timestamp });
            }
        }
        Ok(())
    }
}

/// Ends a structure whose only tagged field has tag 0.
fn write_tagged<T>(writer: &mut Writer, value: Option<T>, write: impl FnOnce(&mut Writer, T)) {
    let Some(value) = value else { return writer.tagged_fields() };
    let mut field = Writer::default();
    write(&mut field, value);
    for number in [1, 0, u32::try_from(field.bytes.len()).expect("a field is under 4 GiB")] {
        writer.unsigned_varint(number);
    }
    writer.bytes.extend_from_slice(&field.bytes);
}

/// Reads a structure's tagged fields, and returns the one with tag 0.
fn read_tagged(reader: &mut Reader) -> Result<Option<Reader>, Malformed> {
    let mut found = None;
    for _ in 0..reader.unsigned_varint()? {
        let (tag, length) = (reader.unsigned_varint()?, reader.unsigned_varint()?);
        let field = reader.take(length as usize)?;
        if tag == 0 {
            found = Some(Reader::new(field));
        }
    }
    Ok(found)
}

/// Writes an epoch with its hash or timestamp, which is a tagged field with the default 0.
fn write_epoch(writer: &mut Writer, epoch: i32, detail: i64) {
    writer.i32(epoch);
    write_tagged(writer, Some(detail).filter(|it| *it != 0), Writer::i64);
}

fn read_epoch(reader: &mut Reader) -> Result<(i32, i64), Malformed> {
    Ok((reader.i32()?, read_tagged(reader)?.map_or(Ok(0), |mut it| it.i64())?))
}

fn write_metadata(writer: &mut Writer, metadata: &MemberMetadata) {
    writer.compact_nullable_string(metadata.instance.as_deref());
    writer.compact_nullable_string(metadata.rack.as_deref());
    writer.compact_string(&metadata.client_id);
    writer.compact_string(&metadata.client_host);
    write_strings(writer, &metadata.topics);
    writer.compact_string(&metadata.regex);
    write_duration(writer, metadata.rebalance_timeout);
    writer.compact_nullable_string(metadata.assignor.as_deref());
    write_tagged(writer, metadata.classic.as_ref(), |writer, classic| {
        // A nullable structure begins with 1 if it is present.
        writer.i8(1);
        write_duration(writer, classic.session_timeout);
        writer.compact_array(&classic.protocols, |writer, (name, subscription)| {
            writer.compact_string(name);
            writer.unsigned_varint(u32::try_from(subscription.len() + 1).expect("a subscription is under 4 GiB"));
            writer.bytes.extend_from_slice(subscription);
            writer.tagged_fields();
        });
        writer.tagged_fields();
    });
}

fn read_metadata(reader: &mut Reader) -> Result<MemberMetadata, Malformed> {
    let nullable = |reader: &mut Reader| reader.compact_nullable_string().map(|it| it.map(|it| it.to_string()));
    Ok(MemberMetadata {
        instance: nullable(reader)?,
        rack: nullable(reader)?,
        client_id: reader.compact_string()?.to_string(),
        client_host: reader.compact_string()?.to_string(),
        topics: read_strings(reader)?,
        regex: nullable(reader)?.unwrap_or_default(),
        rebalance_timeout: read_duration(reader)?,
        assignor: nullable(reader)?,
        classic: read_tagged(reader)?.map_or(Ok(None), read_classic_metadata)?,
    })
}

fn read_classic_metadata(mut reader: Reader) -> Result<Option<ClassicMetadata>, Malformed> {
    if reader.i8()? <= 0 {
        return Ok(None);
    }
    let session_timeout = read_duration(&mut reader)?;
    let protocols = reader.compact_array(|reader| {
        let name = reader.compact_string()?.to_string();
        let length = reader.unsigned_varint()?.saturating_sub(1);
        let subscription = reader.take(length as usize)?;
        reader.tagged_fields().map(|()| (name, subscription))
    })?;
    Ok(Some(ClassicMetadata { session_timeout, protocols }))
}

fn write_assignment(writer: &mut Writer, current: &CurrentAssignment) {
    writer.i32(current.epoch);
    writer.i32(current.previous_epoch);
    writer.i8(current.state as i8);
    for partitions in [&current.assigned, &current.revoking] {
        writer.compact_array(&by_topic(partitions.keys()), |writer, (topic, indexes)| {
            writer.uuid(*topic);
            write_integers(writer, indexes);
            let epochs: Vec<i32> = indexes.iter().map(|index| partitions[&(*topic, *index)]).collect();
            write_tagged(writer, Some(&epochs[..]), write_integers);
        });
    }
    writer.tagged_fields();
}

fn read_assignment(reader: &mut Reader) -> Result<CurrentAssignment, Malformed> {
    let (epoch, previous_epoch) = (reader.i32()?, reader.i32()?);
    let state = match reader.i8()? {
        0 => MemberState::Stable,
        1 => MemberState::UnrevokedPartitions,
        2 => MemberState::UnreleasedPartitions,
        _ => return Err(Malformed("unknown member state")),
    };
    let (assigned, revoking) = (read_partitions(reader, epoch.max(0))?, read_partitions(reader, epoch.max(0))?);
    Ok(CurrentAssignment { epoch, previous_epoch, state, assigned, revoking })
}

/// Reads partitions by topic. Those without a stored assignment epoch get `default_epoch`.
fn read_partitions(reader: &mut Reader, default_epoch: i32) -> Result<AssignedPartitions, Malformed> {
    let topics = reader.compact_array(|reader| {
        let (topic, indexes) = (reader.uuid()?, reader.compact_array(Reader::i32)?);
        let epochs = read_tagged(reader)?.and_then(|mut it| it.compact_array(Reader::i32).ok()).unwrap_or_default();
        let epochs = epochs.into_iter().chain(std::iter::repeat(default_epoch));
        Ok(indexes.into_iter().map(move |index| (topic, index)).zip(epochs))
    })?;
    Ok(topics.into_iter().flatten().collect())
}

fn write_integers(writer: &mut Writer, integers: &[i32]) {
    writer.compact_array(integers, |writer, it| writer.i32(*it));
}

fn write_strings(writer: &mut Writer, strings: &Set<String>) {
    writer.compact_array(strings.iter().as_slice(), |writer, it| writer.compact_string(it));
}

fn read_strings(reader: &mut Reader) -> Result<Set<String>, Malformed> {
    Ok(reader.compact_array(Reader::compact_string)?.iter().map(ToString::to_string).collect())
}

fn write_duration(writer: &mut Writer, duration: Duration) {
    writer.i32(i32::try_from(duration.as_millis()).unwrap_or(i32::MAX));
}

fn read_duration(reader: &mut Reader) -> Result<Duration, Malformed> {
    Ok(Duration::from_millis(u64::try_from(reader.i32()?).unwrap_or(0)))
}
