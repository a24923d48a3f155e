//! Limits the records of a poll so that a service with a batch loop behaves like one that uses librdkafka.
//!
//! librdkafka returns one record per poll, so `max.poll.interval.ms` counts for one record and a rebalance waits for
//! one record. Fast records are still returned in batches here, which spares the service a commit for each.

use std::time::Duration;

use host::Time;

/// The processing time that a batch should not exceed. Small compared to `heartbeat.interval.ms`, which delays the
/// start of a rebalance anyway.
const BATCH_TIME: Duration = Duration::from_millis(100);

/// The progress of the application through the records of its last poll.
#[derive(Debug)]
pub(super) struct PollPace {
    limit: usize,
    returned: usize,
    returned_at: Time,
    processed: usize,
    last_processed_at: Option<Time>,
}

impl PollPace {
    pub(super) fn new() -> PollPace {
        PollPace { limit: 1, returned: 0, returned_at: Time::ZERO, processed: 0, last_processed_at: None }
    }

    /// Begins a poll, and returns the most records that it may return.
    pub(super) fn begin_poll(&mut self, now: Time) -> usize {
        let returned = std::mem::take(&mut self.returned);
        if returned > 0 {
            let elapsed = self.last_processed_at.unwrap_or(now).since(self.returned_at);
            let fitting = BATCH_TIME.as_nanos() * returned as u128 / elapsed.as_nanos().max(1);
            self.limit = fitting.clamp(1, 2 * returned as u128) as usize;
        }
        self.limit
    }

    pub(super) fn on_returned(&mut self, now: Time, records: usize) {
        (self.returned, self.returned_at, self.processed, self.last_processed_at) = (records, now, 0, None);
    }

    /// Counts a processed record. Returns whether another of the batch follows, for which librdkafka would be polled.
    pub(super) fn on_processed(&mut self, now: Time) -> bool {
        self.processed += 1;
        self.last_processed_at = Some(now);
        self.processed < self.returned
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The sizes of six polls from a backlog.
    fn batch_sizes(time_per_record: Duration) -> [usize; 6] {
        let (mut pace, mut now) = (PollPace::new(), Time::ZERO);
        [(); 6].map(|()| {
            let records = pace.begin_poll(now);
            pace.on_returned(now, records);
            for remaining in (0..records).rev() {
                now += time_per_record;
                assert_eq!(pace.on_processed(now), remaining > 0);
            }
            // A slow commit does not count.
            now += Duration::from_secs(1);
            records
        })
    }

    #[test]
    fn batches_double_until_they_take_100_ms() {
        assert_eq!(batch_sizes(Duration::ZERO), [1, 2, 4, 8, 16, 32]);
        assert_eq!(batch_sizes(Duration::from_millis(20)), [1, 2, 4, 5, 5, 5]);
        assert_eq!(batch_sizes(Duration::from_secs(1)), [1; 6]);
    }
}
