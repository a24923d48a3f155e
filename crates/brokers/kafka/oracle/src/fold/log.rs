//! Reconstructs one replica's log from events.

/// A record batch in a log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Batch {
    pub base: i64,
    pub producer_id: i64,
    pub records: u32,
    pub epoch: i32,
    pub crc: u32,
    pub sequence: i32,
    pub producer_epoch: i16,
}

impl Batch {
    /// The offset after its last record.
    pub fn end(&self) -> i64 {
        self.base.saturating_add(i64::from(self.records))
    }

    /// Whether both are the same batch at the same offset and epoch, as replicas must agree. Below `cleaned` the CRCs
    /// may differ, since compaction may have removed records from one copy.
    pub fn matches(&self, other: &Batch, cleaned: i64) -> bool {
        let key = |batch: &Batch| (batch.base, batch.records, batch.epoch);
        key(self) == key(other) && (self.crc == other.crc || self.base < cleaned)
    }

    /// Whether the batch is a transaction marker, which has a producer id but no sequence number.
    pub fn is_control(&self) -> bool {
        self.producer_id >= 0 && self.sequence < 0
    }

    /// The sequence number of the last record. Sequence numbers wrap to 0 after `i32::MAX`.
    pub fn last_sequence(&self) -> i32 {
        ((i64::from(self.sequence) + i64::from(self.records) - 1) & i64::from(i32::MAX)) as i32
    }
}

/// The result of looking up an offset in a log.
#[derive(Clone, Copy, Debug)]
pub(crate) enum BatchLookup<'a> {
    Batch(&'a Batch),
    Absent,
    /// The offset holds unsynced data of unknown content that survived a power loss.
    Unknown,
}

/// A truncation that may not have reached the disk.
#[derive(Clone, Copy, Debug)]
struct Truncation {
    to: i64,
    from: i64,
    flushed_since: bool,
}

/// A replica's log: its batches in offset order, and the part that is safe from a power loss.
#[derive(Clone, Debug, Default)]
pub(crate) struct ReplicaLog {
    pub start: i64,
    pub end: i64,
    /// Everything below this offset is fsynced.
    pub flushed: i64,
    batches: Vec<Batch>,
    unknown: Option<(i64, i64)>,
    truncation: Option<Truncation>,
}

impl ReplicaLog {
    /// All batches, including those below the log start offset that are not forgotten.
    pub fn batches(&self) -> &[Batch] {
        &self.batches
    }

    /// Whether the content of every offset is known.
    pub fn is_known(&self) -> bool {
        self.unknown.is_none()
    }

    /// Whether the content from `offset` on is known.
    pub fn is_known_from(&self, offset: i64) -> bool {
        self.unknown.is_none_or(|(_, to)| to <= offset)
    }

    /// The last batch, unless the content at the log end is unknown.
    pub fn last(&self) -> Option<&Batch> {
        self.batches.last().filter(|last| last.end() == self.end)
    }

    /// The number of batches that begin at or before `offset`. Most lookups are near the log end.
    #[inline]
    fn count_up_to(&self, offset: i64) -> usize {
        match &self.batches[..] {
            [.., last] if last.base <= offset => self.batches.len(),
            [.., before, _] if before.base <= offset => self.batches.len() - 1,
            _ => self.search(offset),
        }
    }

    fn search(&self, offset: i64) -> usize {
        sorted::partition_point_near_end(&self.batches, |batch| batch.base <= offset)
    }

    /// Looks up the batch that contains `offset`.
    pub fn at(&self, offset: i64) -> BatchLookup<'_> {
        if self.unknown.is_some_and(|(from, to)| (from..to).contains(&offset)) {
            return BatchLookup::Unknown;
        }
        match self.count_up_to(offset).checked_sub(1).map(|index| &self.batches[index]) {
            Some(batch) if batch.end() > offset => BatchLookup::Batch(batch),
            _ => BatchLookup::Absent,
        }
    }

    /// Like [`ReplicaLog::at`], but first tries the batch at `index`.
    pub fn at_or_near(&self, offset: i64, index: usize) -> BatchLookup<'_> {
        match self.batches.get(index) {
            Some(batch) if batch.base == offset && batch.records > 0 && self.is_known() => BatchLookup::Batch(batch),
            _ => self.at(offset),
        }
    }

    /// Whether a gap at `offset` may be due to compaction: the offset is below both `cleaned` and the log end.
    pub fn may_lack(&self, offset: i64, cleaned: i64) -> bool {
        offset < cleaned.min(self.end)
    }

    /// The batch directly before the one at `base`, if it is known and not below the log start offset.
    pub fn before(&self, base: i64) -> Option<&Batch> {
        let index = self.count_up_to(base.saturating_sub(1)).checked_sub(1)?;
        let batch = &self.batches[index];
        (batch.end() == base && batch.base >= self.start).then_some(batch)
    }

    /// The batches that overlap `from..to`.
    pub fn range(&self, from: i64, to: i64) -> &[Batch] {
        let mut first = self.count_up_to(from);
        if first > 0 && self.batches[first - 1].end() > from {
            first -= 1;
        }
        let last = self.count_up_to(to.saturating_sub(1)).max(first);
        &self.batches[first..last]
    }

    /// The batches from the last one that begins before `offset` back to the log's start.
    pub fn back_from(&self, offset: i64) -> impl Iterator<Item = &Batch> {
        self.batches[..self.count_up_to(offset.saturating_sub(1))]
            .iter()
            .rev()
            .take_while(|batch| batch.end() > self.start)
    }

    pub(super) fn append(&mut self, batch: Batch) {
        if batch.base < self.end {
            // `log-shape` reports the overlap. Here the newer batch wins, as it would for a consumer.
            self.drop_from(batch.base);
        }
        self.end = batch.end();
        self.batches.push(batch);
    }

    fn drop_from(&mut self, to: i64) {
        let keep = self.batches.partition_point(|batch| batch.end() <= to);
        self.batches.truncate(keep);
        self.unknown = self.unknown.map(|(from, end)| (from, end.min(to))).filter(|(from, end)| from < end);
        self.end = to;
    }

    /// The offset below which a truncation to `to` leaves the files as they are. Kafka's `truncateFullyAndStartAt` deletes all
    /// segments, and syncs neither the new one nor the directory. After a power loss, such a log may begin again at 0.
    pub fn kept_by_truncation(&self, to: i64) -> i64 {
        if (self.start..=self.end).contains(&to) { to } else { 0 }
    }

    pub(super) fn truncate(&mut self, to: i64) {
        let (from, kept) = (self.end, self.kept_by_truncation(to));
        if to > from {
            // A full truncation: the log restarts at the leader's log start offset.
            self.batches.clear();
            self.start = to;
        }
        self.drop_from(to);
        self.flushed = self.flushed.min(kept);
        if kept < from {
            let earlier = self.truncation.unwrap_or(Truncation { to: kept, from, flushed_since: false });
            self.truncation =
                Some(Truncation { to: earlier.to.min(kept), from: earlier.from.max(from), flushed_since: false });
        }
    }

    /// Records a flush. The first flush after a truncation may have started before it, so it counts only up to the
    /// truncation offset.
    pub(super) fn flush(&mut self, to: i64) {
        let certain_end = match &mut self.truncation {
            Some(truncation) if !truncation.flushed_since => {
                truncation.flushed_since = true;
                to.min(truncation.to)
            }
            _ => {
                self.truncation = None;
                to
            }
        };
        self.flushed = self.flushed.max(certain_end.min(self.end));
    }

    /// The lowest and highest log end offset that a broker may find when it loads the log after a stop.
    pub fn loadable_end_range(&self, power_lost: bool) -> (i64, i64) {
        if !power_lost {
            return (self.end, self.end);
        }
        // An unsynced truncation may be undone, which restores the truncated bytes.
        (self.flushed.min(self.end), self.truncation.map_or(self.end, |truncation| truncation.from.max(self.end)))
    }

    /// Sets the log to what the broker loaded: the old content up to `end`. Where an unsynced truncation may have been
    /// undone, the content becomes unknown.
    pub(super) fn load(&mut self, start: i64, end: i64, power_lost: bool) {
        let mut certain_end = self.end.min(end);
        if power_lost {
            certain_end = self.truncation.map_or(certain_end, |truncation| certain_end.min(truncation.to));
            self.truncation = None;
        }
        self.drop_from(certain_end);
        self.start = start;
        self.end = end;
        self.flushed = self.flushed.min(end);
        // The truncation may end below `certain_end` if that is inside a batch, or may leave an older unknown range.
        let known = self.batches.last().map_or(start.min(end), Batch::end).min(end);
        if known < end {
            self.unknown = Some((self.unknown.map_or(known, |(from, _)| from.min(known)), end));
        }
    }

    /// Forgets the batches below `offset`, except the last one.
    pub fn forget_below(&mut self, offset: i64) {
        let count = self.batches.partition_point(|batch| batch.end() <= offset);
        self.batches.drain(..count.saturating_sub(1));
    }

    pub(super) fn wipe(&mut self) {
        *self = ReplicaLog::default();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch(base: i64, records: u32, crc: u32) -> Batch {
        Batch { base, producer_id: -1, records, epoch: 0, crc, sequence: -1, producer_epoch: -1 }
    }

    fn log_of(batches: u32) -> ReplicaLog {
        let mut log = ReplicaLog::default();
        (0..batches).for_each(|n| log.append(batch(i64::from(n) * 2, 2, n)));
        log
    }

    fn crc_at(log: &ReplicaLog, offset: i64) -> Option<u32> {
        match log.at(offset) {
            BatchLookup::Batch(batch) => Some(batch.crc),
            BatchLookup::Absent | BatchLookup::Unknown => None,
        }
    }

    #[test]
    fn batches_are_found_by_any_of_their_offsets() {
        let log = log_of(40);
        for offset in 0..80 {
            assert_eq!(crc_at(&log, offset), Some(offset as u32 / 2));
        }
        assert!(matches!(log.at(80), BatchLookup::Absent));
        let crcs: Vec<u32> = log.range(3, 7).iter().map(|batch| batch.crc).collect();
        assert_eq!(crcs, [1, 2, 3]);
        assert_eq!(log.before(4).map(|batch| batch.crc), Some(1));
        assert_eq!(log.before(5).map(|batch| batch.crc), None);
    }

    #[test]
    fn crash_keeps_all_batches_and_power_loss_only_flushed_ones() {
        let mut log = log_of(5);
        log.flush(4);
        assert_eq!(log.loadable_end_range(false), (10, 10));
        assert_eq!(log.loadable_end_range(true), (4, 10));
        log.load(0, 6, true);
        assert_eq!((crc_at(&log, 5), crc_at(&log, 6)), (Some(2), None));
    }

    #[test]
    fn power_loss_after_an_unsynced_truncation_makes_the_range_unknown() {
        let mut log = log_of(5);
        log.truncate(4);
        log.append(batch(4, 2, 90));
        assert_eq!(log.loadable_end_range(true), (0, 10));
        log.load(0, 8, true);
        assert_eq!(crc_at(&log, 3), Some(1));
        assert!(matches!(log.at(4), BatchLookup::Unknown) && matches!(log.at(7), BatchLookup::Unknown));
        log.append(batch(8, 2, 91));
        assert_eq!(crc_at(&log, 8), Some(91));
        log.truncate(4);
        log.append(batch(4, 6, 92));
        assert_eq!(crc_at(&log, 7), Some(92));
    }

    #[test]
    fn second_flush_after_a_truncation_makes_it_durable() {
        let mut log = log_of(5);
        log.truncate(4);
        log.append(batch(4, 2, 90));
        log.flush(6);
        assert_eq!(log.flushed, 4, "this flush may have begun before the truncation");
        log.flush(6);
        assert_eq!((log.flushed, log.loadable_end_range(true)), (6, (6, 6)));
    }

    #[test]
    fn compacted_batch_matches_despite_a_different_crc() {
        let (original, compacted) = (batch(4, 2, 1), batch(4, 2, 9));
        assert!(original.matches(&compacted, 5) && !original.matches(&compacted, 4));
        assert!(!original.matches(&batch(4, 1, 1), 5) && !original.matches(&Batch { epoch: 1, ..original }, 5));
        let log = log_of(2);
        assert!(log.may_lack(3, 9) && !log.may_lack(4, 9) && !log.may_lack(3, 3));
    }

    #[test]
    fn sequence_numbers_wrap() {
        let wrapping = Batch { producer_id: 1, sequence: i32::MAX, ..batch(0, 3, 0) };
        assert_eq!(wrapping.last_sequence(), 1);
    }
}
