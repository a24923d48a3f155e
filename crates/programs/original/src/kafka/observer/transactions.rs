//! Reads transaction markers, and the states that a coordinator appends to `__transaction_state`.

use bytes::Bytes;
use sorted::Set;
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

/// Orders the changes of one step, which the files show only partition by partition. A state precedes the records and
/// markers that it permits, and a completion follows its markers.
pub fn in_causal_order(events: Vec<EventKind>) -> Vec<EventKind> {
    let (states, mut rest): (Vec<_>, Vec<_>) =
        events.into_iter().partition(|kind| matches!(kind, EventKind::TransactionStored { .. }));
    let mut ordered = Vec::new();
    for stored in states {
        if let EventKind::TransactionStored { producer_id: completed, state, .. } = stored
            && matches!(state, TransactionState::CompleteCommit | TransactionState::CompleteAbort)
        {
            let marked = |kind: &EventKind| match *kind {
                EventKind::TransactionMarked { partition, producer_id, .. } if producer_id == completed => {
                    Some(partition)
                }
                _ => None,
            };
            let mut unmarked: Set<Partition> = rest.iter().filter_map(marked).collect();
            ordered.extend(rest.extract_if(.., |kind| match marked(kind) {
                Some(partition) => unmarked.remove(&partition),
                None => kind.partition().is_some_and(|partition| unmarked.contains(&partition)),
            }));
        }
        ordered.push(stored);
    }
    ordered.extend(rest);
    ordered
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
    fn a_marker_comes_between_the_decision_and_the_completion_of_its_step() {
        let (id, partition) = (Name::new("shop"), Partition::new("a", 0));
        let [ongoing, prepare, complete] = [STATES[1], STATES[2], STATES[4]].map(|state| {
            EventKind::TransactionStored { id, producer_id: 7, producer_epoch: 0, state, partitions: [].into() }
        });
        let marker =
            EventKind::TransactionMarked { partition, offset: 1, producer_id: 7, producer_epoch: 0, committed: true };
        let [before, after] = [0, 2].map(|to| EventKind::LogStartMoved { partition, to });
        let by_partition = [&prepare, &complete, &ongoing, &before, &marker, &after].map(Clone::clone);
        assert_eq!(in_causal_order(by_partition.into()), [prepare, before, marker, complete, ongoing, after]);
    }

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
