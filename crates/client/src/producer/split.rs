//! Splitting a compressed batch that its broker finds too large, as Kafka's producer does (`ProducerBatch.split`): it may hold more records
//! than `batch.size` has room for, if the earlier ones were easier to compress.

use trace::EventId;
use wire::batch::records;

use super::RecordBody;
use super::batch::{Batch, BatchId};
use super::core::ProducerCore;
use super::sequences::Place;

impl ProducerCore {
    /// Puts smaller batches in the place of one that was refused. Whether there are several: else sending it at once again would not help.
    pub(super) fn split(&mut self, id: BatchId, cause: EventId) -> bool {
        if !self.batches[&id].is_compressed() {
            return false;
        }
        let mut whole = self.batches.remove(&id).expect("it was there");
        let partition = self.queues[whole.queue].partition;
        self.ratios.forget(partition.topic);
        let (bytes, _) = whole.close(self.enlisted.is_some());
        let (limit, factor) = (self.config.batch_size, self.ratios.factor(partition.topic));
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
        let ids: Vec<BatchId> = (id..).take(parts.len()).collect();
        assert!(
            ids[1..].iter().all(|id| !self.batches.contains_key(id)),
            "a part has no parts: it is within the limit"
        );
        for (id, mut part) in ids.iter().zip(parts) {
            // The memory is returned with the first part.
            part.reserved = std::mem::take(&mut whole.reserved);
            part.place = whole.place.map(|place| Place { records: part.count(), ..place });
            whole.place = part.place.map(|place| Place { base: place.next(), ..place });
            (part.doubt, part.cause) = (whole.doubt, whole.cause.max(cause));
            part.close(self.enlisted.is_some());
            self.batches.insert(*id, part);
        }
        let undecided = &mut self.queues[whole.queue].undecided;
        if let Some(at) = undecided.iter().position(|undecided| *undecided == id) {
            undecided.splice(at..=at, ids.iter().copied());
        }
        if ids.len() > 1 {
            ids.iter().rev().for_each(|id| self.put_back(*id));
        }
        ids.len() > 1
    }
}
