//! Computes counts and latencies for any range of events. Event indexes are kept sorted, so a count is two binary
//! searches.

use std::collections::BTreeMap;
use std::ops::Range;

use trace::{Event, EventKind, Name, PublishFailure};

use super::{RecordId, Records, service_of};

/// A stage of a record at which it is counted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Counted {
    /// Passed to a producer.
    Sent,
    /// Acknowledged to the producer.
    Acknowledged,
    /// Definitely not written.
    Failed,
    /// Possibly written.
    Unknown,
    /// Returned by a poll.
    Polled,
    /// Processed by a service.
    Processed,
}

impl Counted {
    /// All stages, in the order of a record's life.
    pub const ALL: [Counted; 6] =
        [Counted::Sent, Counted::Acknowledged, Counted::Failed, Counted::Unknown, Counted::Polled, Counted::Processed];

    pub(super) fn of(kind: &EventKind) -> Option<Counted> {
        Some(match kind {
            EventKind::RecordSent { .. } => Counted::Sent,
            EventKind::RecordAcked { .. } => Counted::Acknowledged,
            EventKind::RecordFailed { .. } => Counted::Failed,
            EventKind::RecordUnknown { .. } => Counted::Unknown,
            EventKind::RecordPolled { .. } | EventKind::ShareRecordReceived { .. } => Counted::Polled,
            EventKind::RecordProcessed { .. } | EventKind::ShareRecordProcessed { succeeded: true, .. } => {
                Counted::Processed
            }
            EventKind::MessagePublished { attempt: 0, .. } => Counted::Sent,
            EventKind::MessageConfirmed { .. } => Counted::Acknowledged,
            EventKind::PublishFailed { reason, will_retry: false, .. } => match reason {
                PublishFailure::Returned | PublishFailure::BufferFull => Counted::Failed,
                PublishFailure::Nacked | PublishFailure::ConnectionLost => Counted::Unknown,
            },
            EventKind::MessageReceived { .. } => Counted::Polled,
            EventKind::MessageProcessed { succeeded: true, .. } => Counted::Processed,
            _ => return None,
        })
    }
}

/// Latency percentiles in ns, computed as in a run's report.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Latency {
    /// The median.
    pub p50: u64,
    /// The 99th percentile.
    pub p99: u64,
    /// The maximum.
    pub max: u64,
}

/// The event indexes of a run's records and frames, for counting.
#[derive(Default)]
pub struct Tallies {
    records: BTreeMap<Counted, Vec<u32>>,
    /// Frames sent, by API.
    messages: BTreeMap<Name, Vec<u32>>,
    /// Frames sent, by sender and receiver.
    links: BTreeMap<(Name, Name), Vec<u32>>,
    /// Frames sent, by sender.
    senders: BTreeMap<Name, Vec<u32>>,
    /// Dropped frames, by sender.
    lost: BTreeMap<Name, Vec<u32>>,
    /// Each acknowledgement's index, and the time since its `RecordSent` in ns.
    latencies: Vec<(u32, u64)>,
}

fn count_in(indexes: &[u32], range: &Range<usize>) -> usize {
    let before = |bound: usize| indexes.partition_point(|index| (*index as usize) < bound);
    before(range.end).saturating_sub(before(range.start))
}

impl Tallies {
    /// Indexes the event that follows `events`.
    pub fn push(&mut self, events: &[Event], records: &Records, index: usize, event: &Event) {
        match &event.kind {
            EventKind::FrameSent(frame) => {
                self.messages.entry(frame.api).or_default().push(index as u32);
                self.links.entry((event.node, frame.peer)).or_default().push(index as u32);
                self.senders.entry(event.node).or_default().push(index as u32);
                return;
            }
            EventKind::FrameDropped(_) => self.lost.entry(event.node).or_default().push(index as u32),
            _ => {}
        }
        // Count only user services, not the simulator's own clients.
        let Some(counted) = Counted::of(&event.kind).filter(|_| service_of(event.node).is_some()) else { return };
        self.records.entry(counted).or_default().push(index as u32);
        if counted == Counted::Acknowledged
            && let Some(sent) = RecordId::of(event).and_then(|record| records.sent(record))
        {
            self.push_latency(index, event.at.saturating_sub(events[sent].at));
        }
    }

    /// Notes the time in ns that the acknowledgement or confirm at `index` took.
    pub(super) fn push_latency(&mut self, index: usize, latency: u64) {
        self.latencies.push((index as u32, latency));
    }

    /// The number of records that reached a stage in a range of events.
    pub fn count(&self, counted: Counted, range: &Range<usize>) -> usize {
        self.records.get(&counted).map_or(0, |indexes| count_in(indexes, range))
    }

    /// The indexes of the frames that one node sent to another in a range of events, in order.
    pub fn link(&self, from: Name, to: Name, range: &Range<usize>) -> &[u32] {
        let indexes = self.links.get(&(from, to)).map_or(&[][..], Vec::as_slice);
        let before = |bound: usize| indexes.partition_point(|index| (*index as usize) < bound);
        &indexes[before(range.start)..before(range.end).max(before(range.start))]
    }

    /// The numbers of a node's sent and dropped frames between each pair of adjacent bounds.
    pub fn bursts(&self, node: Name, bounds: &[usize]) -> Vec<(u32, u32)> {
        let counts = |indexes: Option<&Vec<u32>>| -> Vec<u32> {
            let Some(indexes) = indexes else { return vec![0; bounds.len().saturating_sub(1)] };
            let before = |bound: &usize| indexes.partition_point(|index| (*index as usize) < *bound) as u32;
            let before: Vec<u32> = bounds.iter().map(before).collect();
            before.windows(2).map(|pair| pair[1].saturating_sub(pair[0])).collect()
        };
        counts(self.senders.get(&node)).into_iter().zip(counts(self.lost.get(&node))).collect()
    }

    /// Counts the messages sent in a range of events by API, the most frequent first.
    pub fn messages(&self, range: &Range<usize>) -> Vec<(Name, usize)> {
        let counts = self.messages.iter().map(|(api, indexes)| (*api, count_in(indexes, range)));
        let mut counts: Vec<(Name, usize)> = counts.filter(|(_, count)| *count > 0).collect();
        counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
        counts
    }

    /// The send-to-acknowledgement latency of the acknowledgements in a range of events. `None` if there are none.
    pub fn acknowledgement(&self, range: &Range<usize>) -> Option<Latency> {
        let index = |bound: usize| self.latencies.partition_point(|(index, _)| (*index as usize) < bound);
        let within = &self.latencies[index(range.start)..index(range.end).max(index(range.start))];
        let mut durations: Vec<u64> = within.iter().map(|(_, duration)| *duration).collect();
        let max = durations.iter().copied().max()?;
        let mut rank = |percent: usize| {
            let rank = (durations.len() * percent).div_ceil(100).saturating_sub(1);
            *durations.select_nth_unstable(rank).1
        };
        Some(Latency { p50: rank(50), p99: rank(99), max })
    }
}

#[cfg(test)]
mod tests {
    use trace::Text;

    use super::*;
    use crate::model::Model;
    use crate::model::tests::{TraceBuilder, orders};

    /// Records 0 to 99 are sent, one per second, and then acknowledged in the same order.
    fn hundred_records() -> Model {
        let (mut builder, partition) = (TraceBuilder::new(), orders());
        for sequence in 0..100 {
            builder.emit("shop-0", 0, EventKind::RecordSent { partition, sequence, key: 0, text: Text(None) });
        }
        for sequence in 0..100 {
            builder.emit("shop-0", 0, EventKind::RecordAcked { partition, offset: sequence as i64, sequence });
        }
        builder.model()
    }

    #[test]
    fn a_count_includes_only_events_in_the_range() {
        let model = hundred_records();
        let tallies = model.tallies();
        let count = |range| (tallies.count(Counted::Sent, &range), tallies.count(Counted::Acknowledged, &range));
        assert_eq!(count(0..200), (100, 100));
        assert_eq!(count(90..130), (10, 30));
        assert_eq!(count(130..130), (0, 0));
        assert_eq!(tallies.count(Counted::Failed, &(0..200)), 0);
    }

    #[test]
    fn latencies_include_only_acknowledgements_in_the_range() {
        const HUNDRED_SECONDS: u64 = 100_000_000_000;
        let model = hundred_records();
        let all = Latency { p50: HUNDRED_SECONDS, p99: HUNDRED_SECONDS, max: HUNDRED_SECONDS };
        assert_eq!(
            model.tallies().acknowledgement(&(0..200)),
            Some(all),
            "each acknowledgement comes 100 events after its send"
        );
        assert_eq!(model.tallies().acknowledgement(&(0..100)), None);
    }

    #[test]
    fn messages_in_the_range_are_counted_by_api() {
        let mut builder = TraceBuilder::new();
        for correlation in 0..3 {
            builder.frame("broker-1", "broker-2", correlation, 0);
        }
        let model = builder.model();
        assert_eq!(model.tallies().messages(&(0..2)), [(Name::new("Fetch"), 2)]);
    }
}
