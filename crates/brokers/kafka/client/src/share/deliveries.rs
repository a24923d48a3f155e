//! Tracks acquired records from their arrival until the application has decided about them.

use std::collections::{BTreeMap, VecDeque};

use trace::Partition;

use super::acknowledgements::{AcknowledgeType, Acknowledgements, Decisions};
use super::records::{Acquired, ShareRecord, Source};

type RecordKey = (Partition, i64);

/// The records that a share consumer holds.
#[derive(Default)]
pub(super) struct Deliveries {
    /// Record batches that no poll has returned yet.
    buffered: VecDeque<(Source, Vec<ShareRecord>)>,
    /// Records that a poll has returned, with the application's decision until it is sent.
    in_flight: BTreeMap<RecordKey, (Source, ShareRecord, Option<AcknowledgeType>)>,
    /// Records whose renewal has no result yet.
    renewing: BTreeMap<RecordKey, (Source, ShareRecord)>,
    /// Records whose renewal succeeded, which the next poll returns again.
    renewed: Vec<(Source, ShareRecord)>,
}

impl Deliveries {
    /// Buffers the records, and returns the decisions about the offsets without one.
    pub(super) fn add(&mut self, source: Source, acquired: Acquired) -> Decisions {
        self.buffered.extend(acquired.batches.into_iter().map(|records| (source, records)));
        acquired.undelivered
    }

    /// Returns the records for a poll: renewed ones while there are any, otherwise whole batches until `limit` is reached.
    /// `on_received` sees each record that is delivered, but not renewed ones.
    pub(super) fn take_records(&mut self, limit: usize, on_received: impl Fn(&mut ShareRecord)) -> Vec<ShareRecord> {
        if !self.renewing.is_empty() {
            return Vec::new();
        }
        let mut taken = std::mem::take(&mut self.renewed);
        let is_renewal = !taken.is_empty();
        while !is_renewal && taken.len() < limit {
            let Some((source, records)) = self.buffered.front() else { break };
            // A record whose lock expired in the buffer may be there twice. Each delivery needs its own acknowledgement.
            let is_taken = |record: &ShareRecord| self.in_flight.contains_key(&(record.partition, record.offset));
            if records.iter().any(is_taken) {
                break;
            }
            let source = *source;
            for mut record in self.buffered.pop_front().into_iter().flat_map(|(_, records)| records) {
                on_received(&mut record);
                self.in_flight.insert((record.partition, record.offset), (source, record.clone(), None));
                taken.push((source, record));
            }
        }
        if is_renewal {
            let entries = taken.iter().map(|(source, it)| ((it.partition, it.offset), (*source, it.clone(), None)));
            self.in_flight.extend(entries);
        }
        taken.into_iter().map(|(_, record)| record).collect()
    }

    /// Whether a poll has anything to return or to wait for without a new fetch.
    pub(super) fn has_records(&self) -> bool {
        !(self.buffered.is_empty() && self.renewing.is_empty() && self.renewed.is_empty())
    }

    /// Stores a decision. Returns false if the record is not from the last poll, or its decision was sent.
    pub(super) fn acknowledge(&mut self, record: &ShareRecord, kind: AcknowledgeType) -> bool {
        let entry = self.in_flight.get_mut(&(record.partition, record.offset));
        entry.map(|(_, _, decision)| *decision = Some(kind)).is_some()
    }

    pub(super) fn accept_all(&mut self) {
        self.in_flight.values_mut().for_each(|(_, _, decision)| *decision = Some(AcknowledgeType::Accept));
    }

    pub(super) fn is_all_acknowledged(&self) -> bool {
        self.in_flight.values().all(|(_, _, decision)| decision.is_some())
    }

    /// Removes the records with a decision, and returns the decisions by broker.
    pub(super) fn take_acknowledgements(&mut self) -> BTreeMap<i32, Acknowledgements> {
        let mut taken: BTreeMap<i32, Acknowledgements> = BTreeMap::new();
        for (key, (source, record, decision)) in std::mem::take(&mut self.in_flight) {
            if decision.is_none() {
                self.in_flight.insert(key, (source, record, None));
                continue;
            }
            taken.entry(source.0).or_default().entry(source.1).or_default().insert(record.offset, decision);
            if decision == Some(AcknowledgeType::Renew) {
                self.renewing.insert(key, (source, record));
            }
        }
        taken
    }

    /// Ends the renewal of these offsets. After a failure the consumer no longer holds the records.
    pub(super) fn on_renewal_result(&mut self, partition: Partition, first: i64, last: i64, succeeded: bool) {
        let ended = (first..=last).filter_map(|offset| self.renewing.remove(&(partition, offset)));
        self.renewed.extend(ended.filter(|_| succeeded));
    }
}
