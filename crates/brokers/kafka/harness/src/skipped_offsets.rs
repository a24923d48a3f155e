//! Tracks transaction markers and aborted records, so that consumer lag can exclude them.

use sorted::Map;
use trace::{Event, EventKind, Partition, TransactionState};

/// Half-open offset ranges, as a map from start to end.
type Ranges = Map<i64, i64>;

/// Offsets that consumers never receive: transaction markers and, with `read_committed`, aborted records.
#[derive(Default)]
pub struct SkippedOffsets {
    /// The offset ranges that each transactional producer has written since its last marker, by producer id.
    open: Map<i64, Vec<(Partition, i64, i64)>>,
    markers: Map<Partition, Ranges>,
    aborted: Map<Partition, Ranges>,
}

impl SkippedOffsets {
    pub fn observe(&mut self, event: &Event) {
        match &event.kind {
            EventKind::TransactionStored { producer_id, state: TransactionState::Ongoing, .. } => {
                self.open.entry(*producer_id).or_default();
            }
            EventKind::Appended { leading: true, partition, base_offset, producer_id, records, sequence, .. }
                if *sequence >= 0 && !self.open.is_empty() =>
            {
                if let Some(open) = self.open.get_mut(producer_id) {
                    open.push((*partition, *base_offset, base_offset.saturating_add(i64::from(*records))));
                }
            }
            EventKind::TransactionMarked { partition, offset, producer_id, committed, .. } => {
                self.markers.entry(*partition).or_default().insert(*offset, offset + 1);
                let open = self.open.entry(*producer_id).or_default();
                let ended = open.extract_if(.., |(range_partition, _, _)| range_partition == partition);
                let aborted = ended.filter(|_| !committed).map(|(_, from, to)| (from, to));
                self.aborted.entry(*partition).or_default().extend(aborted);
            }
            _ => {}
        }
    }

    pub fn is_empty(&self) -> bool {
        self.markers.is_empty() && self.aborted.is_empty()
    }

    /// Counts the offsets in `from..to` that a consumer skips.
    pub fn count_in(&self, partition: &Partition, (from, to): (i64, i64), reads_committed: bool) -> i64 {
        let aborted = self.aborted.get(partition).filter(|_| reads_committed);
        let ranges = self.markers.get(partition).into_iter().chain(aborted);
        let inside = |ranges: &Ranges| {
            let overlapping = ranges.range(..to).rev().take_while(|(_, end)| **end > from);
            overlapping.map(|(first, end)| end.min(&to) - first.max(&from)).sum::<i64>()
        };
        ranges.map(inside).sum()
    }
}

#[cfg(test)]
mod tests {
    use trace::{EventId, Name};

    use super::*;

    fn observe_kind(skipped: &mut SkippedOffsets, kind: EventKind) {
        skipped.observe(&Event { id: EventId(1), at: 0, node: Name::new("broker-1"), cause: EventId::ROOT, kind });
    }

    fn appended(base_offset: i64, sequence: i32) -> EventKind {
        let partition = Partition::new("orders", 0);
        let (producer_id, records, producer_epoch) = (7, 5, 0);
        let (leader_epoch, crc, leading) = (0, 0, true);
        EventKind::Appended {
            partition,
            base_offset,
            producer_id,
            records,
            leader_epoch,
            crc,
            sequence,
            producer_epoch,
            leading,
        }
    }

    fn end_transaction(skipped: &mut SkippedOffsets, offset: i64, committed: bool) {
        let (partition, producer_id, producer_epoch) = (Partition::new("orders", 0), 7, 0);
        observe_kind(
            skipped,
            EventKind::TransactionMarked { partition, offset, producer_id, producer_epoch, committed },
        );
    }

    #[test]
    fn markers_are_always_skipped_and_aborted_records_only_with_read_committed() {
        let mut skipped = SkippedOffsets::default();
        let (id, state) = (Name::new("shop"), TransactionState::Ongoing);
        let ongoing =
            EventKind::TransactionStored { id, producer_id: 7, producer_epoch: 0, state, partitions: [].into() };
        observe_kind(&mut skipped, ongoing);
        observe_kind(&mut skipped, appended(0, 0));
        end_transaction(&mut skipped, 5, true);
        observe_kind(&mut skipped, appended(6, 5));
        end_transaction(&mut skipped, 11, false);
        let within =
            |from, to, reads_committed| skipped.count_in(&Partition::new("orders", 0), (from, to), reads_committed);
        assert_eq!((within(0, 12, false), within(0, 12, true)), (2, 7));
        assert_eq!((within(8, 12, true), within(0, 5, true), within(12, 20, true)), (4, 0, 0));
    }
}
