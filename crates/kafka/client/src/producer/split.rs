//! Splits a batch that its broker refuses as too large, as Java's producer does (`RecordAccumulator.splitAndReenqueue`).
//!
//! The first split is by `batch.size`, which helps if the records were harder to compress than expected. Each further split halves the
//! size (KAFKA-8350), so only a single record can fail with `MESSAGE_TOO_LARGE`.

use trace::EventId;
use wire::batch::records;

use super::RecordBody;
use super::batch::{Batch, BatchId};
use super::core::ProducerCore;
use super::sequences::Place;

impl ProducerCore {
    /// Replaces a refused batch by its parts, which are sent without a backoff.
    pub(super) fn split(&mut self, id: BatchId, cause: EventId) {
        let mut whole = self.batches.remove(&id).expect("it was there");
        let partition = self.queues[whole.queue].partition;
        self.ratios.forget(partition.topic);
        let (bytes, _) = whole.close(self.enlisted.is_some());
        let limit = if whole.is_split { bytes.len() / 2 } else { self.config.batch_size };
        let factor = self.ratios.factor(partition.topic);
        let mut parts: Vec<Batch> = Vec::new();
        for (record, pending) in records(&bytes).expect("we built it").into_iter().zip(whole.records.drain(..)) {
            let headers: Vec<_> = record.headers.into_iter().map(|(name, value)| (name.to_string(), value)).collect();
            let body = RecordBody { key: record.key.as_deref(), value: record.value.as_deref(), headers: &headers };
            let size = super::batch::record_size(&body, &self.origins);
            if parts.last().is_none_or(|part| !part.has_room(size)) {
                parts.push(Batch::new(whole.queue, limit, whole.created, self.config.compression, factor));
            }
            let part = parts.last_mut().expect("just begun");
            part.append(&body, pending, record.timestamp, &mut self.origins);
        }
        // A part's id counts the records before it, which leaves ids free for the parts of a later split.
        let next_id =
            |next: &mut BatchId, part: &Batch| Some(std::mem::replace(next, *next + part.records.len() as u64));
        let ids: Vec<BatchId> = parts.iter().scan(id, next_id).collect();
        for (id, mut part) in ids.iter().zip(parts) {
            // The memory is returned with the first part.
            part.reserved = std::mem::take(&mut whole.reserved);
            part.place = whole.place.map(|place| Place { records: part.count(), ..place });
            whole.place = part.place.map(|place| Place { base: place.next(), ..place });
            (part.doubt, part.cause, part.is_split) = (whole.doubt, whole.cause.max(cause), true);
            part.close(self.enlisted.is_some());
            self.batches.insert(*id, part);
        }
        let undecided = &mut self.queues[whole.queue].undecided;
        if let Some(at) = undecided.iter().position(|undecided| *undecided == id) {
            undecided.splice(at..=at, ids.iter().copied());
        }
        ids.iter().rev().for_each(|id| self.put_back(*id));
    }
}
