//! Defines two series that answer for any instant by binary search: a value that changes in steps, and a count of records.

/// The period over which a rate is averaged, in ns.
const RATE_WINDOW_NANOS: u64 = 2_000_000_000;
/// Records within this many ns share one sample, which bounds the memory of a fast flow.
const SAMPLE_NANOS: u64 = 20_000_000;
/// A flow has stopped after a silence of this many ns, or of [`SILENT_GAPS`] times its mean gap if that is longer.
const MIN_SILENCE_NANOS: u64 = 600_000_000;
const SILENT_GAPS: u64 = 6;

/// A value with the indexes of the events that changed it.
pub(crate) struct Steps<T>(Vec<(usize, T)>);

impl<T> Default for Steps<T> {
    fn default() -> Self {
        Steps(Vec::new())
    }
}

impl<T: Copy + PartialEq> Steps<T> {
    pub(super) fn set(&mut self, index: usize, value: T) {
        if self.last() != Some(value) {
            self.0.push((index, value));
        }
    }

    /// The changes up to and including the event `index`.
    pub fn until(&self, index: usize) -> &[(usize, T)] {
        &self.0[..self.0.partition_point(|(at, _)| *at <= index)]
    }

    /// The value after the event `index`.
    pub fn at(&self, index: usize) -> Option<T> {
        self.until(index).last().map(|(_, value)| *value)
    }

    /// The value at the end of the trace.
    pub fn last(&self) -> Option<T> {
        self.0.last().map(|(_, value)| *value)
    }
}

/// Samples of the time (ns) and the number of records so far.
#[derive(Default)]
pub(crate) struct Counter(Vec<(u64, u64)>);

impl Counter {
    pub(super) fn add(&mut self, at: u64, records: u32) {
        let total = self.0.last().map_or(0, |(_, total)| *total) + u64::from(records);
        match self.0.last_mut() {
            Some(last) if at.saturating_sub(last.0) < SAMPLE_NANOS => last.1 = total,
            _ => self.0.push((at, total)),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The records per second in the two seconds before `time` (ns), or 0 if the flow has stopped.
    pub fn rate(&self, time: u64) -> f32 {
        let past = &self.0[..self.0.partition_point(|(at, _)| *at <= time)];
        let (older, recent) = past.split_at(past.partition_point(|(at, _)| time - at >= RATE_WINDOW_NANOS));
        let Some((last_at, total)) = recent.last() else { return 0.0 };
        let mean_gap = RATE_WINDOW_NANOS / recent.len() as u64;
        if time - last_at > MIN_SILENCE_NANOS.max(SILENT_GAPS * mean_gap) {
            return 0.0;
        }
        (total - older.last().map_or(0, |(_, total)| *total)) as f32 * (1e9 / RATE_WINDOW_NANOS as f32)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MILLISECOND: u64 = 1_000_000;

    #[test]
    fn a_steady_load_has_a_steady_rate_that_ends_soon_after_the_last_record() {
        let mut counter = Counter::default();
        (0..200).for_each(|n| counter.add(n * 50 * MILLISECOND, 1));
        let rates = [3_000, 3_020, 7_777, 10_700].map(|at| counter.rate(at * MILLISECOND));
        assert_eq!(rates, [20.0, 20.0, 20.0, 0.0]);
    }

    #[test]
    fn one_batch_a_second_does_not_stop_between_batches() {
        let mut counter = Counter::default();
        (0..10).for_each(|n| counter.add(n * 1_000 * MILLISECOND, 30));
        assert_eq!([5_000, 5_900].map(|at| counter.rate(at * MILLISECOND)), [30.0, 30.0]);
    }
}
