//! Encodes and decodes the records of `__transaction_state` in Kafka's format. The key is a transactional id, and the
//! value its state.

use bytes::Bytes;
use sorted::Set;
use trace::Partition;
use wire::codec::{Malformed, Reader, Writer};

use super::transaction::{LAST_EPOCH, Phase, Transaction};
use crate::util::{by_topic, is_legal_topic};

const KEY_VERSION: i16 = 0;
const VALUE_VERSION: i16 = 0;
/// The value version with tagged fields for the previous producer id, the next producer id and the client's transaction
/// version.
const TAGGED_VALUE_VERSION: i16 = 1;
const CLIENT_TRANSACTION_VERSION: i16 = 2;

impl Phase {
    /// All phases, indexed by Kafka's state code.
    pub const ALL: [Phase; 6] = [
        Phase::Empty,
        Phase::Ongoing,
        Phase::PrepareCommit,
        Phase::PrepareAbort,
        Phase::CompleteCommit,
        Phase::CompleteAbort,
    ];

    fn from_code(code: u8) -> Result<Phase, Malformed> {
        Phase::ALL.get(usize::from(code)).copied().ok_or(Malformed("unknown state"))
    }

    fn code(self) -> i8 {
        Phase::ALL.iter().position(|phase| *phase == self).expect("Phase::ALL lists every phase") as i8
    }
}

/// The key of a transactional id's records.
pub fn encode_key(id: &str) -> Bytes {
    let mut writer = Writer::default();
    writer.i16(KEY_VERSION);
    writer.nullable_string(Some(id));
    writer.bytes.into()
}

/// Decodes the transactional id in a key. `None` for a key of another type.
///
/// # Errors
/// If the bytes are malformed.
pub fn decode_key(bytes: Bytes) -> Result<Option<String>, Malformed> {
    let mut reader = Reader::new(bytes);
    if reader.i16()? != KEY_VERSION {
        return Ok(None);
    }
    Ok(reader.nullable_string()?.map(|id| id.to_string()))
}

impl Transaction {
    pub fn encode(&self) -> Bytes {
        // Kafka uses the tagged format only for transactions that a version 2 client has ended.
        let ending_producer = self.previous_producer.filter(|_| !matches!(self.phase, Phase::Empty | Phase::Ongoing));
        if let Some(previous_producer) = ending_producer {
            return self.encode_with_tags(previous_producer.0);
        }
        let topics = by_topic(&self.partitions);
        let mut writer = Writer::default();
        writer.i16(VALUE_VERSION);
        writer.i64(self.producer.0);
        writer.i16(self.producer.1);
        writer.i32(self.timeout_ms);
        writer.i8(self.phase.code());
        writer.i32(if self.phase == Phase::Empty { -1 } else { topics.len() as i32 });
        for (topic, indexes) in topics {
            writer.nullable_string(Some(topic));
            writer.i32(indexes.len() as i32);
            indexes.into_iter().for_each(|index| writer.i32(index));
        }
        writer.i64(self.updated);
        writer.i64(self.started);
        writer.bytes.into()
    }

    fn encode_with_tags(&self, previous_id: i64) -> Bytes {
        let mut writer = Writer::default();
        writer.i16(TAGGED_VALUE_VERSION);
        writer.i64(self.producer.0);
        writer.i16(self.producer.1);
        writer.i32(self.timeout_ms);
        writer.i8(self.phase.code());
        let topics: Vec<(&str, Vec<i32>)> = by_topic(&self.partitions).into_iter().collect();
        writer.compact_array(&topics, |writer, (topic, indexes)| {
            writer.compact_string(topic);
            writer.compact_array(indexes, |writer, index| writer.i32(*index));
            writer.tagged_fields();
        });
        writer.i64(self.updated);
        writer.i64(self.started);
        let ids = [(0, Some(previous_id)), (1, self.next_id)];
        let ids: Vec<(u32, i64)> = ids.into_iter().filter_map(|(tag, id)| Some((tag, id?))).collect();
        writer.unsigned_varint(ids.len() as u32 + 1);
        for (tag, id) in ids {
            writer.unsigned_varint(tag);
            writer.unsigned_varint(size_of::<i64>() as u32);
            writer.i64(id);
        }
        writer.unsigned_varint(2);
        writer.unsigned_varint(size_of::<i16>() as u32);
        writer.i16(CLIENT_TRANSACTION_VERSION);
        writer.bytes.into()
    }

    fn decode_with_tags(mut reader: Reader) -> Result<Transaction, Malformed> {
        let producer = (reader.i64()?, reader.i16()?);
        let timeout_ms = reader.i32()?;
        let phase = Phase::from_code(reader.u8()?)?;
        let topics = reader.compact_array(|reader| {
            let topic = (reader.compact_string()?, reader.compact_array(Reader::i32)?);
            reader.tagged_fields()?;
            Ok(topic)
        })?;
        let legal = topics.iter().filter(|(topic, _)| is_legal_topic(topic));
        let partitions = legal.flat_map(|(topic, indexes)| indexes.iter().map(|index| Partition::new(topic, *index)));
        let partitions = partitions.collect();
        let (updated, started) = (reader.i64()?, reader.i64()?);
        let (mut previous_id, mut next_id, mut version) = (-1, -1, 0);
        for _ in 0..reader.unsigned_varint()? {
            let (tag, length) = (reader.unsigned_varint()?, reader.unsigned_varint()? as usize);
            let mut field = Reader::new(reader.take(length)?);
            match tag {
                0 => previous_id = field.i64()?,
                1 => next_id = field.i64()?,
                2 => version = field.i16()?,
                _ => {}
            }
        }
        let has_ended = version >= CLIENT_TRANSACTION_VERSION && !matches!(phase, Phase::Empty | Phase::Ongoing);
        let previous_producer = match producer {
            (_, 0) => (previous_id, LAST_EPOCH),
            (id, epoch) => (id, epoch - 1),
        };
        let (previous_producer, next_id) =
            (has_ended.then_some(previous_producer), Some(next_id).filter(|id| *id >= 0));
        Ok(Transaction { producer, timeout_ms, phase, partitions, started, updated, previous_producer, next_id })
    }

    /// Decodes a value of version 0 or 1.
    ///
    /// # Errors
    /// If the bytes are malformed or have an unknown version.
    pub fn decode(bytes: Bytes) -> Result<Transaction, Malformed> {
        let mut reader = Reader::new(bytes);
        match reader.i16()? {
            VALUE_VERSION => {}
            TAGGED_VALUE_VERSION => return Transaction::decode_with_tags(reader),
            _ => return Err(Malformed("unknown version")),
        }
        let producer = (reader.i64()?, reader.i16()?);
        let timeout_ms = reader.i32()?;
        let phase = Phase::from_code(reader.u8()?)?;
        let mut partitions = Set::new();
        for _ in 0..reader.i32()? {
            let topic = reader.nullable_string()?.ok_or(Malformed("null where a string is required"))?;
            for _ in 0..reader.i32()? {
                let index = reader.i32()?;
                if is_legal_topic(&topic) {
                    partitions.insert(Partition::new(&topic, index));
                }
            }
        }
        let (updated, started) = (reader.i64()?, reader.i64()?);
        Ok(Transaction {
            producer,
            timeout_ms,
            phase,
            partitions,
            started,
            updated,
            previous_producer: None,
            next_id: None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn transaction() -> Transaction {
        Transaction {
            producer: (258, 3),
            timeout_ms: 60_000,
            phase: Phase::Ongoing,
            partitions: Set::from([Partition::new("t", 1), Partition::new("t", 2)]),
            started: 5,
            updated: 6,
            previous_producer: None,
            next_id: None,
        }
    }

    #[test]
    fn keys_and_values_round_trip() {
        for phase in Phase::ALL {
            let partitions = if phase == Phase::Empty { Set::new() } else { transaction().partitions };
            let written = Transaction { phase, partitions, ..transaction() };
            assert_eq!(Transaction::decode(written.encode()), Ok(written));
        }
        for next_id in [None, Some(259)] {
            let phase = Phase::PrepareCommit;
            let ended = Transaction { phase, previous_producer: Some((258, 2)), next_id, ..transaction() };
            assert_eq!(Transaction::decode(ended.encode()), Ok(ended));
        }
        assert_eq!(decode_key(encode_key("payments-1")), Ok(Some("payments-1".to_owned())));
        assert_eq!(decode_key(Bytes::from_static(b"\0\x09\0\x01x")), Ok(None));
        assert!(Transaction::decode(Bytes::from_static(b"\0\0\0")).is_err());
    }

    #[test]
    fn the_encoding_matches_kafka() {
        assert_eq!(&encode_key("p")[..], b"\0\0\0\x01p");
        assert_eq!(
            &transaction().encode()[..],
            b"\0\0\0\0\0\0\0\0\x01\x02\0\x03\0\0\xea\x60\x01\0\0\0\x01\0\x01t\0\0\0\x02\0\0\0\x01\0\0\0\x02\
              \0\0\0\0\0\0\0\x06\0\0\0\0\0\0\0\x05",
            "version, producer, epoch, timeout, state, partitions by topic, last update, start"
        );
    }
}
