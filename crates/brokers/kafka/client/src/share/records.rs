//! Decodes the records of a ShareFetch response, and keeps only those in the acquired ranges.

use std::collections::BTreeMap;

use bytes::Bytes;
use trace::{EventId, Name, Partition};
use wire::batch::{Batch, BatchError, Header, RecordView, batches, record_iterator, verify_crc};

use super::acknowledgements::{AcknowledgeType, Decisions, TopicIdPartition};
use crate::origin::{ORIGIN_HEADER, OriginLookup, OriginReader};

/// A record returned by a share consumer's poll.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ShareRecord {
    /// The partition that the record was read from.
    pub partition: Partition,
    /// The record's offset in the partition.
    pub offset: i64,
    /// The number of this delivery, from 1. A change of leader may repeat a number.
    pub delivery_count: u16,
    /// The record's timestamp in ms.
    pub timestamp: i64,
    /// The key; `None` for a null key.
    pub key: Option<Bytes>,
    /// The value; `None` for a null value.
    pub value: Option<Bytes>,
    /// The headers, in order.
    pub headers: Vec<Header>,
    /// The sending client, from the origin header; `unknown` without that header.
    pub producer: Name,
    /// The sending client's number for the record, from the origin header; 0 without that header.
    pub sequence: u64,
    /// The record's `ShareRecordReceived` event; the cause of any work done for it.
    pub cause: EventId,
}

/// The broker and partition at which records were acquired, and must be acknowledged.
pub(super) type Source = (i32, TopicIdPartition);

/// The acquired offsets of one partition in a response.
#[derive(Default, Debug)]
pub(super) struct Acquired {
    /// The records of each record batch. A poll does not split a batch.
    pub(super) batches: Vec<Vec<ShareRecord>>,
    /// The client's own decisions about offsets that yield no record.
    pub(super) undelivered: Decisions,
}

pub(super) struct RecordDecoder {
    pub(super) check_crcs: bool,
    pub(super) origins: OriginReader,
    pub(super) origin_lookup: Option<OriginLookup>,
}

impl RecordDecoder {
    /// `counts` holds the delivery count of each acquired offset. Offsets of markers and of compacted records are gaps.
    /// As in Java, the offsets of a corrupt batch are rejected.
    pub(super) fn decode(
        &mut self,
        partition: Partition,
        bytes: Bytes,
        mut counts: BTreeMap<i64, u16>,
        cause: EventId,
    ) -> Acquired {
        let mut acquired = Acquired::default();
        let mut remainder = None;
        for batch in batches(bytes) {
            let Ok(batch) = batch else {
                // The following batches cannot be found, and may be intact.
                remainder = Some(AcknowledgeType::Release);
                break;
            };
            let offsets = batch.header.base_offset..batch.header.next_offset();
            if batch.header.is_control() || offsets.is_empty() || counts.range(offsets.clone()).next().is_none() {
                continue;
            }
            match self.decode_batch(partition, &batch, &counts, cause) {
                Ok(records) if records.is_empty() => {}
                Ok(records) => {
                    records.iter().for_each(|record| _ = counts.remove(&record.offset));
                    acquired.batches.push(records);
                }
                Err(_) => {
                    let rejected = counts.range(offsets).map(|(offset, _)| (*offset, Some(AcknowledgeType::Reject)));
                    acquired.undelivered.extend(rejected);
                }
            }
        }
        counts.into_keys().for_each(|offset| _ = acquired.undelivered.entry(offset).or_insert(remainder));
        acquired
    }

    fn decode_batch(
        &mut self,
        partition: Partition,
        batch: &Batch,
        counts: &BTreeMap<i64, u16>,
        cause: EventId,
    ) -> Result<Vec<ShareRecord>, BatchError> {
        if self.check_crcs {
            verify_crc(&batch.bytes)?;
        }
        let (mut views, mut records) = (record_iterator(&batch.bytes)?, Vec::new());
        while let Some(view) = views.next_view() {
            let view = view?;
            let Some(&delivery_count) = counts.get(&view.offset) else { continue };
            let (producer, sequence) = self.origin(partition, batch.header.partition_leader_epoch, &view);
            records.push(ShareRecord {
                partition,
                offset: view.offset,
                delivery_count,
                timestamp: view.timestamp,
                key: view.key(),
                value: view.value(),
                headers: view.headers(),
                producer,
                sequence,
                cause,
            });
        }
        Ok(records)
    }

    fn origin(&mut self, partition: Partition, leader_epoch: i32, view: &RecordView<'_>) -> (Name, u64) {
        let found = self.origin_lookup.as_ref().and_then(|lookup| lookup(partition, leader_epoch, view));
        found.or_else(|| self.origins.read(view.last_header(ORIGIN_HEADER)?)).unwrap_or((Name::new("unknown"), 0))
    }
}

#[cfg(test)]
mod tests {
    use wire::batch::{BatchBuilder, EndTransactionMarker, MarkerKind};

    use super::*;

    fn batch(base: i64, records: usize) -> Vec<u8> {
        let mut builder = BatchBuilder::default();
        (0..records).for_each(|_| _ = builder.append(0, None, Some(b"value"), &[]));
        builder.build(base, 0).to_vec()
    }

    fn decode(parts: &[Vec<u8>], offsets: std::ops::Range<i64>) -> (Vec<i64>, Decisions) {
        let mut decoder = RecordDecoder { check_crcs: true, origins: OriginReader::default(), origin_lookup: None };
        let counts = offsets.map(|offset| (offset, 1)).collect();
        let acquired = decoder.decode(Partition::new("t", 0), parts.concat().into(), counts, EventId::ROOT);
        (acquired.batches.concat().iter().map(|record| record.offset).collect(), acquired.undelivered)
    }

    #[test]
    fn only_acquired_records_are_delivered_and_markers_and_missing_offsets_are_gaps() {
        let marker = EndTransactionMarker { kind: MarkerKind::Commit, coordinator_epoch: 0 }.to_batch(3, 0, 1, 0, 0);
        let decoded = decode(&[batch(0, 3), marker.to_vec(), batch(5, 3)], 1..6);
        assert_eq!(decoded, (vec![1, 2, 5], [(3, None), (4, None)].into()));
    }

    #[test]
    fn corrupt_batch_is_rejected_and_the_next_is_delivered() {
        let mut corrupt = batch(0, 1);
        *corrupt.last_mut().unwrap() ^= 1;
        assert_eq!(decode(&[corrupt, batch(1, 1)], 0..2), (vec![1], [(0, Some(AcknowledgeType::Reject))].into()));
    }
}
