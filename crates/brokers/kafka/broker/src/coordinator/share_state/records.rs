//! The records of `__share_group_state`, in Kafka's format: `ShareSnapshot` and `ShareUpdate`.

use bytes::Bytes;
use sorted::Map;
use wire::codec::{Malformed, Reader, Writer};

use super::state::{PartitionState, SharePartitionKey, StateBatch, StateUpdate, StoredState};
use crate::coordinator::replicated::encode;

const SNAPSHOT: i16 = 0;
const UPDATE: i16 = 1;

fn encode_key(kind: i16, key: &SharePartitionKey) -> Bytes {
    encode(kind, |writer| {
        writer.nullable_string(Some(&key.group));
        writer.uuid(key.topic_id);
        writer.i32(key.partition);
    })
}

/// A record with the whole state, written at `wall` ms since 1970.
pub fn snapshot(key: &SharePartitionKey, stored: &StoredState, wall: i64) -> (Bytes, Option<Bytes>) {
    let value = encode(0, |writer| {
        writer.i32(stored.snapshot_epoch);
        writer.i32(stored.state.state_epoch);
        writer.i32(stored.leader_epoch);
        writer.i64(stored.state.start_offset);
        writer.i64(stored.created);
        writer.i64(wall);
        write_batches(writer, &stored.state.batches);
    });
    (encode_key(SNAPSHOT, key), Some(value))
}

/// A record with the batches of one write. `stored` is the state after the write.
pub fn update(key: &SharePartitionKey, stored: &StoredState, batches: &[StateBatch]) -> (Bytes, Option<Bytes>) {
    let value = encode(0, |writer| {
        writer.i32(stored.snapshot_epoch);
        writer.i32(stored.leader_epoch);
        writer.i64(stored.state.start_offset);
        write_batches(writer, batches);
    });
    (encode_key(UPDATE, key), Some(value))
}

/// A record that deletes the state.
pub fn tombstone(key: &SharePartitionKey) -> (Bytes, Option<Bytes>) {
    (encode_key(SNAPSHOT, key), None)
}

/// Writes the last field of a value, and the value's tagged fields.
fn write_batches(writer: &mut Writer, batches: &[StateBatch]) {
    writer.compact_array(batches, |writer, batch| {
        writer.i64(batch.first_offset);
        writer.i64(batch.last_offset);
        writer.i8(batch.delivery_state);
        writer.i16(batch.delivery_count);
        writer.tagged_fields();
    });
    writer.tagged_fields();
}

fn read_batches(reader: &mut Reader) -> Result<Vec<StateBatch>, Malformed> {
    reader.compact_array(|reader| {
        let (first_offset, last_offset) = (reader.i64()?, reader.i64()?);
        let batch =
            StateBatch { first_offset, last_offset, delivery_state: reader.i8()?, delivery_count: reader.i16()? };
        reader.tagged_fields().map(|()| batch)
    })
}

/// Applies a record to the loaded states.
///
/// # Errors
/// If the record is unreadable.
pub fn replay(
    states: &mut Map<SharePartitionKey, StoredState>,
    key: Bytes,
    value: Option<Bytes>,
) -> Result<(), Malformed> {
    let mut reader = Reader::new(key);
    let (kind, group) = (reader.i16()?, reader.nullable_string()?.unwrap_or_default().to_string());
    let key = SharePartitionKey { group, topic_id: reader.uuid()?, partition: reader.i32()? };
    let Some(mut reader) = value.map(Reader::new) else {
        states.remove(&key);
        return Ok(());
    };
    let (_version, snapshot_epoch) = (reader.i16()?, reader.i32()?);
    match (kind, states.get_mut(&key)) {
        (SNAPSHOT, _) => {
            let (state_epoch, leader_epoch, start_offset) = (reader.i32()?, reader.i32()?, reader.i64()?);
            let (created, _written) = (reader.i64()?, reader.i64()?);
            let state = PartitionState { state_epoch, start_offset, batches: read_batches(&mut reader)? };
            states.insert(key, StoredState { state, leader_epoch, snapshot_epoch, updates: 0, created });
        }
        (UPDATE, Some(stored)) => {
            let (leader_epoch, start_offset, batches) = (reader.i32()?, reader.i64()?, read_batches(&mut reader)?);
            stored.apply(&StateUpdate { state_epoch: -1, leader_epoch, start_offset, batches });
        }
        _ => {}
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_snapshot_and_an_update_replay_to_the_same_state() {
        let key = SharePartitionKey { group: "mail".to_owned(), topic_id: Uuid::from_u128(7), partition: 1 };
        let state = PartitionState { state_epoch: 2, start_offset: -1, batches: Vec::new() };
        let mut stored = StoredState { state, leader_epoch: -1, snapshot_epoch: 0, updates: 0, created: 9 };
        let first = snapshot(&key, &stored, 9);
        let batches = vec![StateBatch { first_offset: 4, last_offset: 6, delivery_state: 2, delivery_count: 1 }];
        stored.apply(&StateUpdate { state_epoch: 2, leader_epoch: 3, start_offset: 3, batches: batches.clone() });
        let mut states = Map::new();
        for (key, value) in [first, update(&key, &stored, &batches)] {
            replay(&mut states, key, value).unwrap();
        }
        assert_eq!(states[&key], stored);
        replay(&mut states, tombstone(&key).0, None).unwrap();
        assert!(states.is_empty());
    }
}
