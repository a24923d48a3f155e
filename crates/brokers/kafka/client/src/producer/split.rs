//! Splits a batch that the broker rejects as too large, as Java's producer does
//! (`RecordAccumulator.splitAndReenqueue`).
//!
//! The first split is by `batch.size`, which helps if the records were harder to compress than expected. Each further
//! split halves the size (KAFKA-8350), so only a single record can fail with `MESSAGE_TOO_LARGE`.

use trace::EventId;
use wire::batch::records;

use super::RecordBody;
use super::batch::{Batch, BatchId};
use super::core::ProducerCore;
use super::sequences::SequenceRange;

impl ProducerCore {
    /// Replaces a rejected batch with its parts, which are sent without a backoff.
    pub(super) fn split(&mut self, id: BatchId, cause: EventId) {
        let mut original = self.batches.remove(&id).expect("the batch to split exists");
        let partition = self.queues[original.queue].partition;
        self.ratios.reset(partition.topic);
        let (bytes, _) = original.close(self.txn_partitions.is_some());
        let limit = if original.is_split { bytes.len() / 2 } else { self.config.batch_size };
        let factor = self.ratios.factor(partition.topic);
        let mut parts: Vec<Batch> = Vec::new();
        for (record, pending) in records(&bytes)
            .expect("a batch built by this producer is valid")
            .into_iter()
            .zip(original.records.drain(..))
        {
            let headers: Vec<_> = record.headers.into_iter().map(|(name, value)| (name.to_string(), value)).collect();
            let body = RecordBody { key: record.key.as_deref(), value: record.value.as_deref(), headers: &headers };
            let size = super::batch::record_size(&body, &self.origins);
            if parts.last().is_none_or(|part| !part.has_room(size)) {
                parts.push(Batch::new(original.queue, limit, original.created, self.config.compression, factor));
            }
            let part = parts.last_mut().expect("there is at least one part");
            part.append(&body, pending, record.timestamp, &mut self.origins);
        }
        // A part's id is offset by the number of records before it, which leaves ids free for a later split.
        let next_id =
            |next: &mut BatchId, part: &Batch| Some(std::mem::replace(next, *next + part.records.len() as u64));
        let ids: Vec<BatchId> = parts.iter().scan(id, next_id).collect();
        for (id, mut part) in ids.iter().zip(parts) {
            // The first part holds all the reserved memory.
            part.reserved = std::mem::take(&mut original.reserved);
            part.sequence_range =
                original.sequence_range.map(|sequence_range| SequenceRange { records: part.count(), ..sequence_range });
            original.sequence_range = part
                .sequence_range
                .map(|sequence_range| SequenceRange { base: sequence_range.next(), ..sequence_range });
            (part.in_doubt, part.cause, part.is_split) = (original.in_doubt, original.cause.max(cause), true);
            part.close(self.txn_partitions.is_some());
            self.batches.insert(*id, part);
        }
        let sequenced = &mut self.queues[original.queue].sequenced;
        if let Some(at) = sequenced.iter().position(|sequenced| *sequenced == id) {
            sequenced.splice(at..=at, ids.iter().copied());
        }
        ids.iter().rev().for_each(|id| self.reenqueue(*id));
    }
}
