//! Reads a segment's batch headers in order, and replays them to rebuild the epoch cache and the producer state.

use std::io;

use bytes::Bytes;
use wire::batch::{BatchError, BatchHeader, HEADER_LENGTH, verify_crc};

use crate::{AppendedBatch, Discontinuity, EpochCache, ProducerStates};

/// Read size in bytes when only headers are needed. The records of larger batches are skipped.
pub(crate) const HEADER_READ_SIZE: usize = 4096;
/// Read size in bytes when CRCs are checked.
const VERIFY_READ_SIZE: usize = 64 * 1024;

/// Iterates over the batches in the byte range `position..end` of a source with positioned reads.
pub(crate) struct BatchReader<R> {
    read: R,
    position: u64,
    end: u64,
    verify: bool,
    window: Bytes,
    window_start: u64,
}

impl<R: FnMut(u64, usize) -> io::Result<Bytes>> BatchReader<R> {
    /// Starts at `position`, which must be the start of a batch. With `verify`, also checks each batch's CRC.
    pub fn new(position: u64, end: u64, verify: bool, read: R) -> BatchReader<R> {
        BatchReader { read, position, end, verify, window: Bytes::new(), window_start: 0 }
    }

    /// The byte position of the next batch.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Returns the next batch's position and header, or `Ok(None)` at the end. The inner error reports malformed bytes,
    /// and the reader does not advance past them.
    pub fn next(&mut self) -> io::Result<Option<Result<(u64, BatchHeader), BatchError>>> {
        if self.position >= self.end {
            return Ok(None);
        }
        let header = match BatchHeader::parse(self.window(HEADER_LENGTH)?) {
            Ok(header) => header,
            Err(error) => return Ok(Some(Err(error))),
        };
        let available = usize::try_from(self.end - self.position).unwrap_or(usize::MAX);
        let needed = header.total_length();
        if needed > available {
            return Ok(Some(Err(BatchError::Truncated { needed, available })));
        }
        if self.verify
            && let Err(error) = verify_crc(self.window(needed)?)
        {
            return Ok(Some(Err(error)));
        }
        let position = self.position;
        self.position += needed as u64;
        Ok(Some(Ok((position, header))))
    }

    /// Returns the buffered bytes from the current position: at least `wanted`, unless the range ends first.
    fn window(&mut self, wanted: usize) -> io::Result<&[u8]> {
        let wanted = wanted.min(usize::try_from(self.end - self.position).unwrap_or(usize::MAX));
        let window_end = self.window_start + self.window.len() as u64;
        if self.position < self.window_start || self.position + wanted as u64 > window_end {
            let length = wanted.max(if self.verify { VERIFY_READ_SIZE } else { HEADER_READ_SIZE });
            let length = length.min(usize::try_from(self.end - self.position).unwrap_or(usize::MAX));
            self.window = (self.read)(self.position, length)?;
            self.window_start = self.position;
        }
        Ok(&self.window[(self.position - self.window_start) as usize..])
    }
}

/// The log state that results from applying batches in order.
pub(crate) struct Replay {
    /// The lowest base offset that the next batch may have.
    pub next_offset: i64,
    latest_epoch: i32,
    /// The leader epochs of the replayed batches.
    pub epochs: EpochCache,
    /// The producer state after the last batch.
    pub producers: ProducerStates,
    /// The flaw `epoch_zero_lost_in_recovery`.
    pub loses_epoch_zero: bool,
}

impl Replay {
    /// Starts a replay at `start_offset`, with the producer state from before it.
    pub fn new(start_offset: i64, producers: ProducerStates) -> Replay {
        let epochs = EpochCache::default();
        Replay { next_offset: start_offset, latest_epoch: 0, epochs, producers, loses_epoch_zero: false }
    }

    /// Continues at `offset` after corrupt batches, and resets the epoch check because their epochs are unreliable.
    pub fn resume_at(&mut self, offset: i64) {
        (self.next_offset, self.latest_epoch) = (offset, 0);
    }

    /// Applies one batch.
    ///
    /// # Errors
    /// If the batch does not continue the log. The state is then unchanged.
    pub fn apply(&mut self, batch: &AppendedBatch) -> Result<(), Discontinuity> {
        check_continues(self.next_offset, self.latest_epoch, batch)?;
        self.next_offset = batch.next_offset();
        self.latest_epoch = batch.leader_epoch;
        if batch.leader_epoch > 0 || !self.loses_epoch_zero {
            self.epochs.assign(batch.leader_epoch, batch.base_offset);
        }
        self.producers.apply(batch);
        Ok(())
    }
}

/// Checks that a batch may follow a log that ends at `end_offset` in `latest_epoch`. For an empty log the epoch is 0,
/// which rejects batches that no leader has stamped. Offset gaps are allowed, because the log may have been compacted
/// under an earlier cleanup policy, but a segment's index can span at most 2^31 offsets.
pub(crate) fn check_continues(end_offset: i64, latest_epoch: i32, batch: &AppendedBatch) -> Result<(), Discontinuity> {
    if batch.base_offset < end_offset || batch.last_offset.saturating_sub(end_offset) > i64::from(i32::MAX) {
        return Err(Discontinuity::Offset { expected: end_offset, found: batch.base_offset });
    }
    if batch.leader_epoch < latest_epoch {
        return Err(Discontinuity::Epoch { latest: latest_epoch, found: batch.leader_epoch });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use wire::batch::BatchBuilder;

    use super::*;

    fn batch(base_offset: i64, leader_epoch: i32, value: &[u8]) -> Bytes {
        let mut builder = BatchBuilder::default();
        builder.append(0, None, Some(value), &[]);
        builder.append(0, None, Some(value), &[]);
        builder.build(base_offset, leader_epoch)
    }

    fn reader_over(bytes: &[u8], verify: bool) -> BatchReader<impl FnMut(u64, usize) -> io::Result<Bytes>> {
        let all = Bytes::copy_from_slice(bytes);
        BatchReader::new(0, bytes.len() as u64, verify, move |position, length| {
            let start = (position as usize).min(all.len());
            Ok(all.slice(start..(start + length).min(all.len())))
        })
    }

    /// Returns the base offsets before the first malformed batch, and the position where reading stopped.
    fn read_offsets(bytes: &[u8], verify: bool) -> (Vec<i64>, u64) {
        let mut reader = reader_over(bytes, verify);
        let mut offsets = Vec::new();
        while let Some(Ok((_, header))) = reader.next().expect("in-memory reads succeed") {
            offsets.push(header.base_offset);
        }
        (offsets, reader.position())
    }

    #[test]
    fn reader_visits_every_batch_with_or_without_crc_checks() {
        let sizes = [1, 10_000, 3, 70_000, 200_000, 5];
        let batches: Vec<Bytes> = (0..6).map(|n| batch(n * 2, 0, &vec![7; sizes[n as usize]])).collect();
        let all = batches.concat();
        let expected = (vec![0, 2, 4, 6, 8, 10], all.len() as u64);
        assert_eq!(read_offsets(&all, false), expected);
        assert_eq!(read_offsets(&all, true), expected);
    }

    #[test]
    fn corrupt_records_are_detected_only_with_crc_checks() {
        let mut all = [batch(0, 0, b"first"), batch(2, 0, b"second")].concat();
        let (first, last) = (batch(0, 0, b"first").len() as u64, all.len() - 1);
        all[last] ^= 1;
        assert_eq!(read_offsets(&all, false), (vec![0, 2], all.len() as u64));
        assert_eq!(read_offsets(&all, true), (vec![0], first));
    }

    #[test]
    fn replay_rejects_overlapping_offsets_and_decreasing_epochs() {
        let header = |base, epoch| {
            let header = BatchHeader::parse(&batch(base, epoch, b"x")).expect("a batch");
            AppendedBatch::from_header(&header).expect("valid offsets")
        };
        let mut replay = Replay::new(4, ProducerStates::default());
        assert_eq!(replay.apply(&header(4, 3)), Ok(()));
        assert_eq!(replay.apply(&header(4, 3)), Err(Discontinuity::Offset { expected: 6, found: 4 }));
        assert_eq!(replay.apply(&header(6, 2)), Err(Discontinuity::Epoch { latest: 3, found: 2 }));
        assert_eq!(replay.apply(&header(6, 3)), Ok(()));
        assert_eq!(replay.apply(&header(10, 3)), Ok(()), "compaction may leave gaps");
        assert_eq!(replay.next_offset, 12);
        let mut unstamped = Replay::new(0, ProducerStates::default());
        assert!(unstamped.apply(&header(0, -1)).is_err());
    }

    proptest! {
        #[test]
        fn reader_stays_in_bounds_on_random_bytes(bytes in prop::collection::vec(any::<u8>(), 0..300), verify: bool) {
            let (_, position) = read_offsets(&bytes, verify);
            prop_assert!(position <= bytes.len() as u64);
        }

        #[test]
        fn truncated_input_yields_all_complete_batches(at in 0usize..700, verify: bool) {
            let batches: Vec<Bytes> = (0..5).map(|n| batch(n * 2, 0, b"some value")).collect();
            let all = batches.concat();
            let at = at.min(all.len());
            let complete_batches = at / batches[0].len();
            let expected: Vec<i64> = (0..complete_batches as i64).map(|n| n * 2).collect();
            prop_assert_eq!(read_offsets(&all[..at], verify), (expected, (complete_batches * batches[0].len()) as u64));
        }
    }
}
