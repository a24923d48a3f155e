//! Reads transaction markers, and the states that a coordinator appends to `__transaction_state`.

use bytes::Bytes;
use trace::{EventKind, Name, Partition, TransactionState};
use wire::batch::{Batch, EndTransactionMarker, MarkerKind, records};
use wire::codec::{Malformed, Reader};

const STATE_TOPIC: &str = "__transaction_state";
/// The states by their codes. The further ones, Dead and PrepareEpochFence, are never stored.
const STATES: [TransactionState; 6] = [
    TransactionState::Empty,
    TransactionState::Ongoing,
    TransactionState::PrepareCommit,
    TransactionState::PrepareAbort,
    TransactionState::CompleteCommit,
    TransactionState::CompleteAbort,
];

/// The events of transactions in a batch that the partition's leader has appended.
pub fn events_of(partition: Partition, batch: &Batch) -> Vec<EventKind> {
    let header = &batch.header;
    if !header.is_control() && partition.topic.as_str() != STATE_TOPIC {
        return Vec::new();
    }
    let all = records(&batch.bytes).unwrap_or_default().into_iter();
    if !header.is_control() {
        return all.filter_map(|record| decode_state(record.key?, record.value?).ok()).collect();
    }
    let markers = all.filter_map(|record| EndTransactionMarker::from_record(&record).ok()?);
    let marked = |marker: EndTransactionMarker| EventKind::TransactionMarked {
        partition,
        offset: header.base_offset,
        producer_id: header.producer_id,
        producer_epoch: header.producer_epoch,
        committed: marker.kind == MarkerKind::Commit,
    };
    markers.map(marked).collect()
}

/// Decodes a `TransactionLogKey` and a `TransactionLogValue`, which is flexible from version 1.
fn decode_state(key: Bytes, value: Bytes) -> Result<EventKind, Malformed> {
    let (mut key, mut value) = (Reader::new(key), Reader::new(value));
    let (0, version @ (0 | 1)) = (key.i16()?, value.i16()?) else { return Err(Malformed("unknown version")) };
    let id = Name::bounded(&key.nullable_string()?.unwrap_or_default());
    let (producer_id, producer_epoch, _timeout) = (value.i64()?, value.i16()?, value.i32()?);
    let state = *STATES.get(usize::from(value.u8()?)).ok_or(Malformed("unknown state"))?;
    let length = |reader: &mut Reader| match version {
        0 => reader.i32().map(i64::from),
        _ => reader.unsigned_varint().map(|length| i64::from(length) - 1),
    };
    let mut partitions = Vec::new();
    for _ in 0..length(&mut value)? {
        let topic = if version == 0 { value.nullable_string()? } else { value.compact_nullable_string()? };
        let topic = Name::bounded(&topic.unwrap_or_default());
        for _ in 0..length(&mut value)? {
            partitions.push(Partition { topic, index: value.i32()? });
        }
        if version > 0 {
            value.tagged_fields()?;
        }
    }
    sorted::sort(&mut partitions);
    Ok(EventKind::TransactionStored { id, producer_id, producer_epoch, state, partitions: partitions.into() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_versions_of_a_state_are_decoded_unless_they_are_cut() {
        let head = b"\0\0\0\0\0\0\0\x07\0\x02\0\0\xea\x60\x02";
        let old = [b"\0\0", &head[..], b"\0\0\0\x01\0\x01a\0\0\0\x01\0\0\0\x05"].concat();
        let flexible = [b"\0\x01", &head[..], b"\x02\x02a\x02\0\0\0\x05\0"].concat();
        let decode = |value: &[u8]| decode_state(Bytes::from_static(b"\0\0\0\x04shop"), value.to_vec().into()).ok();
        let (id, state, partitions) = (Name::new("shop"), STATES[2], [Partition::new("a", 5)].into());
        let expected = EventKind::TransactionStored { id, producer_id: 7, producer_epoch: 2, state, partitions };
        for value in [old, flexible] {
            assert_eq!(decode(&value).as_ref(), Some(&expected));
            assert!((0..value.len()).all(|length| decode(&value[..length]).is_none()));
        }
    }
}
