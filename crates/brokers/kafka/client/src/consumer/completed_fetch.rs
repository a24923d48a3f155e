//! Iterates over one partition's records in a Fetch response, skipping control batches and aborted transactions.

use bytes::Bytes;
use sorted::Set;
use trace::EventId;
use wire::batch::{
    Batch, BatchError, Batches, EndTransactionMarker, MarkerKind, RecordView, Records, batches, record_iterator,
    verify_crc,
};

/// An aborted transaction. Its producer's records from `first_offset` to the abort marker are skipped.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct AbortedTransaction {
    pub(crate) first_offset: i64,
    pub(crate) producer_id: i64,
}

/// A record for the application, or the end of the fetched data.
#[derive(Debug)]
pub(crate) enum FetchStep<T> {
    /// The visitor's result for a record.
    Record(T),
    /// No records are left.
    End {
        /// The next offset to fetch.
        offset: i64,
        /// The leader epoch of the last batch; `None` if there was no batch.
        epoch: Option<i32>,
    },
}

/// One partition's fetched data and the progress through it, like Java's `CompletedFetch`.
#[derive(Debug)]
pub(crate) struct CompletedFetch {
    /// The response's `FrameDelivered` event.
    pub(crate) cause: EventId,
    /// Whether a limit of the fetch size may have left records at the broker.
    pub(crate) is_near_size_limit: bool,
    batches: Batches,
    records: Option<(Records, i32)>,
    /// Records below this offset are skipped: the first batch may begin before it.
    fetch_offset: i64,
    next_offset: i64,
    epoch: Option<i32>,
    check_crcs: bool,
    aborted: Vec<AbortedTransaction>,
    aborted_producer_ids: Set<i64>,
    /// The flaw `aborted-list-misfilter`.
    has_misfilter_flaw: bool,
}

impl CompletedFetch {
    /// `aborted` is empty unless the isolation level is `read_committed`.
    pub(crate) fn new(
        cause: EventId,
        bytes: Bytes,
        fetch_offset: i64,
        check_crcs: bool,
        mut aborted: Vec<AbortedTransaction>,
    ) -> CompletedFetch {
        aborted.sort_unstable_by(|left, right| right.cmp(left));
        let batches = batches(bytes);
        CompletedFetch {
            cause,
            is_near_size_limit: false,
            batches,
            records: None,
            fetch_offset,
            next_offset: fetch_offset,
            epoch: None,
            check_crcs,
            aborted,
            aborted_producer_ids: Set::new(),
            has_misfilter_flaw: false,
        }
    }

    /// Sets the flaw `aborted-list-misfilter`.
    pub(crate) fn with_misfilter_flaw(self, has_misfilter_flaw: bool) -> CompletedFetch {
        CompletedFetch { has_misfilter_flaw, ..self }
    }

    /// Estimates how many records are left, assuming 100 bytes each.
    pub(crate) fn estimated_records(&self) -> usize {
        self.batches.remainder().len() / 100
    }

    /// Passes the next record and its batch's leader epoch to `visit`.
    ///
    /// # Errors
    /// If a batch is malformed or fails its CRC check.
    pub(crate) fn next_record<T>(
        &mut self,
        visit: impl FnOnce(RecordView<'_>, i32) -> T,
    ) -> Result<FetchStep<T>, BatchError> {
        loop {
            if let Some((records, epoch)) = &mut self.records {
                match records.next_view() {
                    Some(record) => {
                        let record = record?;
                        if record.offset >= self.fetch_offset {
                            return Ok(FetchStep::Record(visit(record, *epoch)));
                        }
                        continue;
                    }
                    None => self.records = None,
                }
            }
            match self.batches.next() {
                None => return Ok(FetchStep::End { offset: self.next_offset, epoch: self.epoch }),
                Some(batch) => self.open_batch(batch?)?,
            }
        }
    }

    fn open_batch(&mut self, batch: Batch) -> Result<(), BatchError> {
        if self.check_crcs {
            verify_crc(&batch.bytes)?;
        }
        let header = batch.header;
        self.next_offset = self.next_offset.max(header.next_offset());
        self.epoch = Some(header.partition_leader_epoch);
        // Do this before handling markers: the fetched data may begin with the marker, after the transaction's records.
        while let Some(aborted) = self.aborted.pop_if(|aborted| aborted.first_offset <= header.last_offset()) {
            self.aborted_producer_ids.insert(aborted.producer_id);
        }
        if header.is_control() {
            return self.handle_control_batch(&batch);
        }
        let is_aborted = header.is_transactional() && self.aborted_producer_ids.contains(&header.producer_id);
        if !is_aborted {
            self.records = Some((record_iterator(&batch.bytes)?, header.partition_leader_epoch));
        }
        Ok(())
    }

    /// An abort marker ends the producer's aborted transaction, so its later records are returned again.
    fn handle_control_batch(&mut self, batch: &Batch) -> Result<(), BatchError> {
        let Some(record) = record_iterator(&batch.bytes)?.next() else { return Ok(()) };
        let marker = EndTransactionMarker::from_record(&record?)?;
        let producer_id = batch.header.producer_id;
        let is_abort_marker = marker.is_some_and(|marker| marker.kind == MarkerKind::Abort);
        if is_abort_marker && !self.aborted_producer_ids.remove(&producer_id) && self.has_misfilter_flaw {
            self.aborted_producer_ids.insert(producer_id);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use wire::batch::BatchBuilder;

    fn batch(base: i64, values: &[&str], producer: Option<i64>) -> Vec<u8> {
        let mut builder = BatchBuilder::default();
        if let Some(id) = producer {
            builder.producer(id, 0, 0).transactional();
        }
        for value in values {
            builder.append(0, None, Some(value.as_bytes()), &[]);
        }
        builder.build(base, 4).to_vec()
    }

    fn marker(base: i64, producer: i64, kind: MarkerKind) -> Vec<u8> {
        EndTransactionMarker { kind, coordinator_epoch: 0 }.to_batch(base, 4, producer, 0, 0).to_vec()
    }

    /// Returns the offsets and values read, and the next offset to fetch.
    fn read(parts: &[Vec<u8>], from: i64, aborted: &[AbortedTransaction]) -> (Vec<(i64, String)>, i64) {
        let mut completed =
            CompletedFetch::new(EventId::ROOT, Bytes::from(parts.concat()), from, true, aborted.to_vec());
        let mut records = Vec::new();
        loop {
            match completed.next_record(|view, _| view.to_record()).unwrap() {
                FetchStep::Record(record) => {
                    records.push((record.offset, String::from_utf8(record.value.unwrap().to_vec()).unwrap()));
                }
                FetchStep::End { offset, .. } => return (records, offset),
            }
        }
    }

    #[test]
    fn records_below_the_fetch_offset_are_skipped() {
        let (records, next) = read(&[batch(10, &["a", "b", "c"], None)], 11, &[]);
        assert_eq!(records, [(11, "b".to_owned()), (12, "c".to_owned())]);
        assert_eq!(next, 13);
    }

    #[test]
    fn control_batches_move_the_position_and_deliver_nothing() {
        let (records, next) = read(&[batch(0, &["a"], Some(1)), marker(1, 1, MarkerKind::Commit)], 0, &[]);
        assert_eq!((records.len(), next), (1, 2));
    }

    #[test]
    fn an_aborted_transaction_is_skipped_up_to_its_marker() {
        let parts = [
            batch(0, &["aborted"], Some(1)),
            batch(1, &["other"], Some(2)),
            marker(2, 1, MarkerKind::Abort),
            batch(3, &["committed"], Some(1)),
        ];
        let (records, next) = read(&parts, 0, &[AbortedTransaction { first_offset: 0, producer_id: 1 }]);
        let values: Vec<&str> = records.iter().map(|(_, value)| value.as_str()).collect();
        assert_eq!((values, next), (vec!["other", "committed"], 4));
    }

    #[test]
    fn a_fetch_that_starts_at_an_abort_marker_returns_the_producers_later_records() {
        let parts = [marker(7, 1, MarkerKind::Abort), batch(8, &["committed"], Some(1))];
        let (records, next) = read(&parts, 7, &[AbortedTransaction { first_offset: 5, producer_id: 1 }]);
        assert_eq!((records, next), (vec![(8, "committed".to_owned())], 9));
    }

    #[test]
    fn an_incomplete_last_batch_is_left_for_the_next_fetch() {
        let complete = batch(0, &["a"], None);
        let partial = batch(1, &["b"], None)[..40].to_vec();
        let (records, next) = read(&[complete, partial], 0, &[]);
        assert_eq!((records.len(), next), (1, 1));
    }

    #[test]
    fn a_flipped_bit_fails_the_crc_check() {
        let mut bytes = batch(0, &["a"], None);
        *bytes.last_mut().unwrap() ^= 1;
        let mut completed = CompletedFetch::new(EventId::ROOT, Bytes::from(bytes), 0, true, Vec::new());
        assert!(matches!(completed.next_record(|view, _| view.to_record()), Err(BatchError::Crc { .. })));
    }
}
