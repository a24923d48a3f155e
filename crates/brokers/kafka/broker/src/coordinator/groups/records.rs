//! Encodes and decodes the records of `__consumer_offsets` in Kafka's format. A record without a value is a tombstone.

use bytes::Bytes;
use wire::codec::{Malformed, Reader, Writer};
use wire::kafka::StrBytes;

/// A record's key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Key {
    /// A committed offset (OffsetCommitKey).
    Offset { group: String, topic: String, partition: i32 },
    /// A group and its members (GroupMetadataKey).
    Group { group: String },
}

/// A committed offset (OffsetCommitValue).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct OffsetValue {
    /// The offset of the next record to be read.
    pub offset: i64,
    /// The leader epoch of the last record read, -1 if unknown.
    pub leader_epoch: i32,
    /// The client's metadata string.
    pub metadata: String,
    /// The time of the commit in ms since 1970.
    pub commit_timestamp: i64,
    /// An explicit expiry time, which old clients can request (value version 1).
    pub expire_timestamp: Option<i64>,
}

/// A group (GroupMetadataValue).
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct GroupValue {
    /// The members' protocol type, such as `consumer`. Empty for a group that only commits offsets.
    pub protocol_type: String,
    pub generation: i32,
    /// The selected protocol.
    pub protocol: Option<String>,
    /// The leader's member id.
    pub leader: Option<String>,
    /// The time of the last state change in ms since 1970, or -1.
    pub state_since: i64,
    pub members: Vec<MemberValue>,
}

/// A member of a group.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MemberValue {
    pub id: String,
    /// The `group.instance.id`.
    pub instance: Option<String>,
    pub client_id: String,
    pub client_host: String,
    pub rebalance_timeout_ms: i32,
    pub session_timeout_ms: i32,
    /// The member's metadata for the selected protocol.
    pub subscription: Bytes,
    pub assignment: Bytes,
}

/// The maximum length in bytes of a string in a record, whose length field is an `i16`.
pub const MAX_STRING_BYTES: usize = 32_000;

/// The versions written, which are those of Kafka 3.
const OFFSET_KEY_VERSION: i16 = 1;
const GROUP_KEY_VERSION: i16 = 2;
const OFFSET_VALUE_VERSION: i16 = 3;
/// An offset with an explicit expiry time is written as version 1, because later versions lack the field.
const EXPIRING_OFFSET_VALUE_VERSION: i16 = 1;
const GROUP_VALUE_VERSION: i16 = 3;

impl Key {
    pub fn encode(&self) -> Bytes {
        let mut writer = Writer::default();
        match self {
            Key::Offset { group, topic, partition } => {
                writer.i16(OFFSET_KEY_VERSION);
                write_string(&mut writer, group);
                write_string(&mut writer, topic);
                writer.i32(*partition);
            }
            Key::Group { group } => {
                writer.i16(GROUP_KEY_VERSION);
                write_string(&mut writer, group);
            }
        }
        writer.bytes.into()
    }

    /// Decodes a key. `None` for an unknown type, which Kafka also skips.
    ///
    /// # Errors
    /// If the bytes are malformed.
    pub fn decode(bytes: Bytes) -> Result<Option<Key>, Malformed> {
        let mut reader = Reader::new(bytes);
        match reader.i16()? {
            0 | OFFSET_KEY_VERSION => {
                let (group, topic) = (read_string(&mut reader)?, read_string(&mut reader)?);
                Ok(Some(Key::Offset { group, topic, partition: reader.i32()? }))
            }
            GROUP_KEY_VERSION => Ok(Some(Key::Group { group: read_string(&mut reader)? })),
            _ => Ok(None),
        }
    }
}

impl OffsetValue {
    pub fn encode(&self) -> Bytes {
        let mut writer = Writer::default();
        let version =
            if self.expire_timestamp.is_some() { EXPIRING_OFFSET_VALUE_VERSION } else { OFFSET_VALUE_VERSION };
        writer.i16(version);
        writer.i64(self.offset);
        if version >= 3 {
            writer.i32(self.leader_epoch);
        }
        write_string(&mut writer, &self.metadata);
        writer.i64(self.commit_timestamp);
        if let Some(at) = self.expire_timestamp {
            writer.i64(at);
        }
        writer.bytes.into()
    }

    /// Decodes a value of versions 0 to 3.
    ///
    /// # Errors
    /// If the bytes are malformed or have an unknown version.
    pub fn decode(bytes: Bytes) -> Result<OffsetValue, Malformed> {
        let mut reader = Reader::new(bytes);
        let version = version(&mut reader, OFFSET_VALUE_VERSION)?;
        let offset = reader.i64()?;
        let leader_epoch = if version >= 3 { reader.i32()? } else { -1 };
        let metadata = read_string(&mut reader)?;
        let commit_timestamp = reader.i64()?;
        let expires = if version == EXPIRING_OFFSET_VALUE_VERSION { Some(reader.i64()?) } else { None };
        let expire_timestamp = expires.filter(|at| *at != -1);
        Ok(OffsetValue { offset, leader_epoch, metadata, commit_timestamp, expire_timestamp })
    }
}

impl GroupValue {
    pub fn encode(&self) -> Bytes {
        let mut writer = Writer::default();
        writer.i16(GROUP_VALUE_VERSION);
        write_string(&mut writer, &self.protocol_type);
        writer.i32(self.generation);
        writer.nullable_string(self.protocol.as_deref());
        writer.nullable_string(self.leader.as_deref());
        writer.i64(self.state_since);
        writer.i32(i32::try_from(self.members.len()).expect("fewer than 2^31 members"));
        for member in &self.members {
            write_string(&mut writer, &member.id);
            writer.nullable_string(member.instance.as_deref());
            write_string(&mut writer, &member.client_id);
            write_string(&mut writer, &member.client_host);
            writer.i32(member.rebalance_timeout_ms);
            writer.i32(member.session_timeout_ms);
            write_bytes(&mut writer, &member.subscription);
            write_bytes(&mut writer, &member.assignment);
        }
        writer.bytes.into()
    }

    /// Decodes a value of versions 0 to 3.
    ///
    /// # Errors
    /// If the bytes are malformed or have an unknown version.
    pub fn decode(bytes: Bytes) -> Result<GroupValue, Malformed> {
        let mut reader = Reader::new(bytes);
        let version = version(&mut reader, GROUP_VALUE_VERSION)?;
        let mut value = GroupValue {
            protocol_type: read_string(&mut reader)?,
            generation: reader.i32()?,
            protocol: read_nullable(&mut reader)?,
            leader: read_nullable(&mut reader)?,
            state_since: if version >= 2 { reader.i64()? } else { -1 },
            members: Vec::new(),
        };
        for _ in 0..reader.i32()? {
            value.members.push(MemberValue::decode(&mut reader, version)?);
        }
        Ok(value)
    }
}

impl MemberValue {
    fn decode(reader: &mut Reader, version: i16) -> Result<MemberValue, Malformed> {
        let id = read_string(reader)?;
        let instance = if version >= 3 { read_nullable(reader)? } else { None };
        let (client_id, client_host) = (read_string(reader)?, read_string(reader)?);
        let rebalance_timeout_ms = if version >= 1 { Some(reader.i32()?) } else { None };
        let session_timeout_ms = reader.i32()?;
        let (subscription, assignment) = (read_bytes(reader)?, read_bytes(reader)?);
        let rebalance_timeout_ms = rebalance_timeout_ms.unwrap_or(session_timeout_ms);
        Ok(MemberValue {
            id,
            instance,
            client_id,
            client_host,
            rebalance_timeout_ms,
            session_timeout_ms,
            subscription,
            assignment,
        })
    }
}

fn version(reader: &mut Reader, newest: i16) -> Result<i16, Malformed> {
    match reader.i16()? {
        version if (0..=newest).contains(&version) => Ok(version),
        _ => Err(Malformed("unknown version")),
    }
}

fn write_string(writer: &mut Writer, text: &str) {
    writer.nullable_string(Some(text));
}

fn write_bytes(writer: &mut Writer, bytes: &Bytes) {
    writer.i32(i32::try_from(bytes.len()).expect("a record is under 2 GiB"));
    writer.bytes.extend_from_slice(bytes);
}

fn read_nullable(reader: &mut Reader) -> Result<Option<String>, Malformed> {
    Ok(reader.nullable_string()?.map(|text: StrBytes| text.to_string()))
}

fn read_string(reader: &mut Reader) -> Result<String, Malformed> {
    read_nullable(reader)?.ok_or(Malformed("null where a string is required"))
}

fn read_bytes(reader: &mut Reader) -> Result<Bytes, Malformed> {
    let length = usize::try_from(reader.i32()?).map_err(|_| Malformed("negative length"))?;
    reader.take(length)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member() -> MemberValue {
        MemberValue {
            id: "m".to_owned(),
            instance: Some("i".to_owned()),
            client_id: "c".to_owned(),
            client_host: "h".to_owned(),
            rebalance_timeout_ms: 2,
            session_timeout_ms: 3,
            subscription: Bytes::from_static(&[7]),
            assignment: Bytes::from_static(&[8, 9]),
        }
    }

    fn group() -> GroupValue {
        GroupValue {
            protocol_type: "consumer".to_owned(),
            generation: 4,
            protocol: Some("range".to_owned()),
            leader: Some("m".to_owned()),
            state_since: 5,
            members: vec![member()],
        }
    }

    fn offset(expire_timestamp: Option<i64>) -> OffsetValue {
        let leader_epoch = if expire_timestamp.is_some() { -1 } else { 6 };
        OffsetValue { offset: 258, leader_epoch, metadata: "x".to_owned(), commit_timestamp: 1, expire_timestamp }
    }

    #[test]
    fn keys_and_values_round_trip() {
        for key in [
            Key::Offset { group: "g".to_owned(), topic: "t".to_owned(), partition: 3 },
            Key::Group { group: "mail".to_owned() },
        ] {
            assert_eq!(Key::decode(key.encode()), Ok(Some(key)));
        }
        for value in [offset(None), offset(Some(77))] {
            assert_eq!(OffsetValue::decode(value.encode()), Ok(value));
        }
        for value in [group(), GroupValue::default()] {
            assert_eq!(GroupValue::decode(value.encode()), Ok(value));
        }
    }

    #[test]
    fn the_encoding_matches_kafka() {
        let key = Key::Offset { group: "g".to_owned(), topic: "tt".to_owned(), partition: 3 };
        assert_eq!(&key.encode()[..], b"\0\x01\0\x01g\0\x02tt\0\0\0\x03");
        assert_eq!(&Key::Group { group: "g".to_owned() }.encode()[..], b"\0\x02\0\x01g");
        assert_eq!(
            &offset(None).encode()[..],
            b"\0\x03\0\0\0\0\0\0\x01\x02\0\0\0\x06\0\x01x\0\0\0\0\0\0\0\x01",
            "version, offset, leader epoch, metadata, commit timestamp"
        );
        assert_eq!(
            &group().encode()[..],
            b"\0\x03\0\x08consumer\0\0\0\x04\0\x05range\0\x01m\0\0\0\0\0\0\0\x05\0\0\0\x01\
              \0\x01m\0\x01i\0\x01c\0\x01h\0\0\0\x02\0\0\0\x03\0\0\0\x01\x07\0\0\0\x02\x08\x09",
        );
    }

    #[test]
    fn older_versions_are_read() {
        let version_1 = b"\0\x01\0\0\0\0\0\0\0\x09\0\0\0\0\0\0\0\0\0\x01\0\0\0\0\0\0\0\x02";
        let read = OffsetValue::decode(Bytes::from_static(version_1)).unwrap();
        assert_eq!((read.offset, read.leader_epoch, read.commit_timestamp), (9, -1, 1));
        assert_eq!(read.expire_timestamp, Some(2));
        let version_0 =
            b"\0\0\0\x01p\0\0\0\x04\xff\xff\xff\xff\0\0\0\x01\0\x01m\0\x01c\0\x01h\0\0\0\x03\0\0\0\0\0\0\0\0";
        let read = GroupValue::decode(Bytes::from_static(version_0)).unwrap();
        assert_eq!((read.generation, read.protocol, read.state_since), (4, None, -1));
        assert_eq!((read.members[0].rebalance_timeout_ms, read.members[0].session_timeout_ms), (3, 3));
    }

    #[test]
    fn unknown_keys_are_skipped_and_malformed_records_rejected() {
        assert_eq!(Key::decode(Bytes::from_static(b"\0\x03\0\x01g")), Ok(None), "KIP-848's group metadata");
        assert!(Key::decode(Bytes::from_static(b"\0\x02\0\x09g")).is_err());
        assert!(OffsetValue::decode(Bytes::from_static(b"\0\x09")).is_err());
        let huge_member_count = b"\0\x03\0\0\0\0\0\0\xff\xff\xff\xff\0\0\0\0\0\0\0\0\x7f\xff\xff\xff";
        assert!(GroupValue::decode(Bytes::from_static(huge_member_count)).is_err());
    }
}
