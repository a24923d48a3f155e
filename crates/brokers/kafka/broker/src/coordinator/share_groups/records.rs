//! The records of share groups in `__consumer_offsets`, in Kafka's format.

use bytes::Bytes;
use host::Time;
use sorted::Map;
use uuid::Uuid;
use wire::batch::Record;
use wire::codec::{Malformed, Reader, Writer};

use super::assignor::Assignment;
use super::group::{Member, MemberMetadata, ShareGroup};
use crate::coordinator::replicated::encode;
use crate::metadata::cache::MetadataCache;

const MEMBER_METADATA: i16 = 10;
const GROUP_METADATA: i16 = 11;
const TARGET_METADATA: i16 = 12;
const TARGET_MEMBER: i16 = 13;
const CURRENT_MEMBER: i16 = 14;
const STATE_PARTITIONS: i16 = 15;

/// A record's type, and its member id if the type has one.
type Key<'a> = (i16, Option<&'a str>);

/// The records that turn the stored group `before` into `after`. `None` is a group that does not exist.
pub fn diff(
    name: &str,
    before: Option<&ShareGroup>,
    after: Option<&ShareGroup>,
    metadata: &MetadataCache,
) -> Vec<(Bytes, Option<Bytes>)> {
    let [before, after] = [before, after].map(|group| group.map(|group| values(group, metadata)).unwrap_or_default());
    let key = |(kind, member): &Key| {
        encode(*kind, |writer| [name].into_iter().chain(*member).for_each(|text| writer.nullable_string(Some(text))))
    };
    // Kafka replays the tombstones of a member only in this order, and a group's own tombstone last.
    let order = [CURRENT_MEMBER, TARGET_MEMBER, MEMBER_METADATA, TARGET_METADATA, STATE_PARTITIONS, GROUP_METADATA];
    let mut removed: Vec<&Key> = before.keys().filter(|it| !after.contains_key(*it)).collect();
    sorted::sort_by_key(&mut removed, |(kind, _)| order.iter().position(|other| other == kind));
    let changed = after.iter().filter(|(it, value)| before.get(*it) != Some(*value));
    removed
        .into_iter()
        .map(|it| (key(it), None))
        .chain(changed.map(|(it, value)| (key(it), Some(value.clone()))))
        .collect()
}

/// The values of all of a group's records.
fn values<'a>(group: &'a ShareGroup, metadata: &MetadataCache) -> Map<Key<'a>, Bytes> {
    let mut values = Map::new();
    let mut put = |key: Key<'a>, fields: &dyn Fn(&mut Writer)| {
        let value = encode(0, |writer| {
            fields(writer);
            writer.tagged_fields();
        });
        values.insert(key, value);
    };
    let topic_name = |writer: &mut Writer, id: Uuid| {
        writer.compact_string(metadata.topic_by_id(id).map_or("", |topic| topic.name.as_str()));
    };
    put((GROUP_METADATA, None), &|writer| {
        writer.i32(group.epoch);
        writer.i64(group.metadata_hash);
    });
    put((TARGET_METADATA, None), &|writer| writer.i32(group.assignment_epoch));
    put((STATE_PARTITIONS, None), &|writer| {
        write_topics(writer, &group.initializing.keys().copied().collect(), topic_name);
        write_topics(writer, &group.initialized, topic_name);
        writer.compact_array(&group.deleting.iter().collect::<Vec<_>>(), |writer, id| {
            writer.uuid(**id);
            topic_name(writer, **id);
            writer.tagged_fields();
        });
    });
    for (id, member) in &group.members {
        put((MEMBER_METADATA, Some(id)), &|writer| {
            let MemberMetadata { rack, client_id, client_host, topics } = &member.metadata;
            writer.compact_nullable_string(rack.as_deref());
            writer.compact_string(client_id);
            writer.compact_string(client_host);
            writer.compact_array(&topics.iter().collect::<Vec<_>>(), |writer, topic| writer.compact_string(topic));
        });
        put((TARGET_MEMBER, Some(id)), &|writer| write_topics(writer, &member.target, |_, _| {}));
        put((CURRENT_MEMBER, Some(id)), &|writer| {
            writer.i32(member.epoch);
            writer.i32(member.previous_epoch);
            // The member's state, which is always `STABLE`.
            writer.i8(0);
            write_topics(writer, &member.assigned, |_, _| {});
        });
    }
    values
}

/// Groups partition indexes by topic id.
pub fn by_topic_id(partitions: &Assignment) -> Vec<(Uuid, Vec<i32>)> {
    let mut topics: Map<Uuid, Vec<i32>> = Map::new();
    partitions.iter().for_each(|(id, index)| topics.entry(*id).or_default().push(*index));
    topics.into_iter().collect()
}

fn write_topics(writer: &mut Writer, partitions: &Assignment, write_name: impl Fn(&mut Writer, Uuid)) {
    writer.compact_array(&by_topic_id(partitions), |writer, (id, indexes)| {
        writer.uuid(*id);
        write_name(writer, *id);
        writer.compact_array(indexes, |writer, index| writer.i32(*index));
        writer.tagged_fields();
    });
}

fn read_topics(reader: &mut Reader, has_names: bool) -> Result<Assignment, Malformed> {
    let topics = reader.compact_array(|reader| {
        let id = reader.uuid()?;
        if has_names {
            reader.compact_string()?;
        }
        let partitions = reader.compact_array(|reader| Ok((id, reader.i32()?)))?;
        reader.tagged_fields().map(|()| partitions)
    })?;
    Ok(topics.into_iter().flatten().collect())
}

/// Applies records of `__consumer_offsets` to the loaded share groups. Skips other and unreadable records.
pub fn replay_all(groups: &mut Map<String, ShareGroup>, records: &[Record]) {
    for record in records {
        let _ = replay(groups, record.key.clone().unwrap_or_default(), record.value.clone());
    }
}

pub(super) fn replay(groups: &mut Map<String, ShareGroup>, key: Bytes, value: Option<Bytes>) -> Result<(), Malformed> {
    let mut key = Reader::new(key);
    let kind = key.i16()?;
    if !(MEMBER_METADATA..=STATE_PARTITIONS).contains(&kind) {
        return Ok(());
    }
    let mut next_id = || key.nullable_string().map(|id| id.unwrap_or_default().to_string());
    let name = next_id()?;
    let Some(mut reader) = value.map(Reader::new) else {
        match (kind, groups.get_mut(&name)) {
            (GROUP_METADATA, _) => drop(groups.remove(&name)),
            (MEMBER_METADATA, Some(group)) => drop(group.members.remove(&next_id()?)),
            _ => {}
        }
        return Ok(());
    };
    let (group, reader) = (groups.entry(name).or_default(), &mut reader);
    let _version = reader.i16()?;
    match kind {
        GROUP_METADATA => (group.epoch, group.metadata_hash) = (reader.i32()?, reader.i64()?),
        TARGET_METADATA => group.assignment_epoch = reader.i32()?,
        STATE_PARTITIONS => {
            group.initializing = read_topics(reader, true)?.iter().map(|it| (*it, Time::ZERO)).collect();
            group.initialized = read_topics(reader, true)?;
            let read_id =
                |reader: &mut Reader| Ok((reader.uuid()?, reader.compact_string()?, reader.tagged_fields()?).0);
            group.deleting = reader.compact_array(read_id)?.into_iter().collect();
        }
        _ => read_member(kind, group.members.entry(next_id()?).or_default(), reader)?,
    }
    Ok(())
}

fn read_member(kind: i16, member: &mut Member, reader: &mut Reader) -> Result<(), Malformed> {
    let string = |reader: &mut Reader| reader.compact_string().map(|text| text.to_string());
    match kind {
        MEMBER_METADATA => {
            member.metadata = MemberMetadata {
                rack: reader.compact_nullable_string()?.map(|rack| rack.to_string()),
                client_id: string(reader)?,
                client_host: string(reader)?,
                topics: reader.compact_array(string)?.into_iter().collect(),
            };
        }
        TARGET_MEMBER => member.target = read_topics(reader, false)?,
        _ => {
            (member.epoch, member.previous_epoch) = (reader.i32()?, reader.i32()?);
            let _state = reader.i8()?;
            member.assigned = read_topics(reader, false)?;
        }
    }
    Ok(())
}
