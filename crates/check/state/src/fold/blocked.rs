//! Measures how long a producer is blocked on a partition: it has pending records, and none is acknowledged.
//!
//! Conditions, the digest, tables, the report and the visualizer all use this definition. A producer with a full buffer,
//! or that has lost its metadata, is blocked on every partition that it writes to, because its service cannot hand over the next record.

/// One second. A wait must be longer than this to count as an outage, and so must an idle gap to end one.
pub const OUTAGE_THRESHOLD_NS: u64 = 1_000_000_000;

/// The outages of one producer on one partition. All times are in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Blocked {
    /// Records that were sent and have no outcome yet.
    pending: u64,
    /// Whether the producer's buffer is full.
    full: bool,
    /// The start of the current wait for an acknowledgement.
    since: Option<u64>,
    /// The time at which the producer stopped waiting without having received an acknowledgement.
    idle: Option<u64>,
    /// The end of the latest outage that is over.
    latest_end: u64,
    longest: u64,
    total: u64,
}

impl Blocked {
    /// Notes that a record was handed to the producer.
    #[inline]
    pub fn on_sent(&mut self, now: u64) {
        self.pending += 1;
        self.start_waiting(now);
    }

    /// Notes that a record was acknowledged, which ends the current outage.
    #[inline]
    pub fn on_acked(&mut self, now: u64) {
        self.on_batch_acked(now, 1);
    }

    /// Notes that `count` records, at least one, were acknowledged together.
    pub fn on_batch_acked(&mut self, now: u64, count: u64) {
        self.pending = self.pending.saturating_sub(count);
        self.close_outage(now);
        self.since = self.is_waiting().then_some(now);
    }

    /// Notes that a record failed, or that its outcome is unknown.
    pub fn on_failed(&mut self, now: u64) {
        self.pending = self.pending.saturating_sub(1);
        self.mark_idle(now);
    }

    /// Notes that the producer's buffer is full.
    pub fn on_buffer_full(&mut self, now: u64) {
        self.full = true;
        self.start_waiting(now);
    }

    /// Notes that the producer's buffer has space again.
    pub fn on_buffer_freed(&mut self, now: u64) {
        self.full = false;
        self.mark_idle(now);
    }

    /// Notes that the producer's process stopped, which drops its pending records and ends the current outage.
    pub fn on_stopped(&mut self, now: u64) {
        (self.pending, self.full) = (0, false);
        self.close_outage(now);
    }

    /// The number of records without an outcome.
    pub fn pending(&self) -> u64 {
        self.pending
    }

    /// How long the producer has been blocked at `now`, or 0 if it is not blocked.
    pub fn current_duration(&self, now: u64) -> u64 {
        self.since.filter(|_| self.is_waiting()).map_or(0, |since| now.saturating_sub(since))
    }

    /// As [`Blocked::current_duration`], but a wait keeps its length while the next record can still continue it. So this value
    /// never grows by more than the time that passes and [`OUTAGE_THRESHOLD_NS`].
    pub fn open_duration(&self, now: u64) -> u64 {
        match (self.since, self.idle) {
            (Some(since), Some(idle)) if now.saturating_sub(idle) <= OUTAGE_THRESHOLD_NS => idle - since,
            _ => self.current_duration(now),
        }
    }

    /// The duration of the longest outage up to `now`, including the current one.
    pub fn longest(&self, now: u64) -> u64 {
        self.longest.max(self.open_outage_duration(now))
    }

    /// The total duration of all outages up to `now`, including the current one.
    pub fn total(&self, now: u64) -> u64 {
        self.total + self.open_outage_duration(now)
    }

    /// The time at which the latest outage has ended; 0 if none has.
    pub fn latest_end(&self) -> u64 {
        self.latest_end
    }

    /// The start and end of the outage that is still open. `None` unless it exceeds [`OUTAGE_THRESHOLD_NS`].
    #[inline]
    pub fn outage(&self, now: u64) -> Option<(u64, u64)> {
        let (from, to) = (self.since?, self.idle.unwrap_or(now));
        (to.saturating_sub(from) > OUTAGE_THRESHOLD_NS).then_some((from, to))
    }

    fn is_waiting(&self) -> bool {
        self.pending > 0 || self.full
    }

    #[inline]
    fn open_outage_duration(&self, now: u64) -> u64 {
        self.outage(now).map_or(0, |(from, to)| to - from)
    }

    #[inline]
    fn start_waiting(&mut self, now: u64) {
        if self.idle.is_some_and(|idle| now.saturating_sub(idle) > OUTAGE_THRESHOLD_NS) {
            self.close_outage(now);
        }
        self.idle = None;
        self.since.get_or_insert(now);
    }

    fn mark_idle(&mut self, now: u64) {
        if !self.is_waiting() {
            self.idle.get_or_insert(now);
        }
    }

    #[inline]
    fn close_outage(&mut self, now: u64) {
        let duration = self.open_outage_duration(now);
        if let Some((_, end)) = self.outage(now) {
            self.latest_end = end;
        }
        self.longest = self.longest.max(duration);
        self.total += duration;
        (self.since, self.idle) = (None, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    #[test]
    fn a_wait_keeps_its_length_for_a_second_after_its_last_record_has_failed() {
        let mut blocked = Blocked::default();
        blocked.on_sent(0);
        blocked.on_failed(9 * SECOND);
        assert_eq!([10 * SECOND, 10 * SECOND + 1].map(|now| blocked.open_duration(now)), [9 * SECOND, 0]);
        blocked.on_sent(10 * SECOND);
        assert_eq!(blocked.open_duration(10 * SECOND), 10 * SECOND);
    }

    #[test]
    fn an_outage_lasts_from_the_first_pending_record_to_the_next_acknowledgement() {
        let mut blocked = Blocked::default();
        blocked.on_sent(0);
        blocked.on_sent(5 * SECOND);
        assert_eq!((blocked.current_duration(8 * SECOND), blocked.longest(8 * SECOND)), (8 * SECOND, 8 * SECOND));
        blocked.on_acked(10 * SECOND);
        assert_eq!(blocked.current_duration(13 * SECOND), 3 * SECOND, "one record is still pending");
        assert_eq!(
            (blocked.outage(11 * SECOND), blocked.outage(13 * SECOND)),
            (None, Some((10 * SECOND, 13 * SECOND)))
        );
        blocked.on_acked(13 * SECOND);
        assert_eq!((blocked.longest(90 * SECOND), blocked.total(90 * SECOND)), (10 * SECOND, 13 * SECOND));
    }

    #[test]
    fn separate_outages_add_to_the_total_but_not_to_the_longest() {
        let mut blocked = Blocked::default();
        for outage in [10, 50] {
            blocked.on_sent(outage * SECOND);
            blocked.on_acked((outage + 20) * SECOND);
        }
        assert_eq!((blocked.longest(99 * SECOND), blocked.total(99 * SECOND)), (20 * SECOND, 40 * SECOND));
    }

    #[test]
    fn a_failed_record_does_not_end_the_outage_if_the_next_follows_within_a_second() {
        let mut blocked = Blocked::default();
        blocked.on_sent(0);
        blocked.on_failed(30 * SECOND);
        assert_eq!(blocked.current_duration(30 * SECOND), 0, "no record is pending");
        blocked.on_sent(30 * SECOND + SECOND / 2);
        blocked.on_acked(40 * SECOND);
        assert_eq!(blocked.longest(40 * SECOND), 40 * SECOND);
        blocked.on_sent(50 * SECOND);
        blocked.on_failed(53 * SECOND);
        blocked.on_sent(60 * SECOND);
        blocked.on_acked(62 * SECOND);
        assert_eq!(blocked.total(99 * SECOND), 45 * SECOND, "idle between 53 s and 60 s");
    }

    #[test]
    fn a_full_buffer_counts_as_blocked_until_the_producer_stops() {
        let mut blocked = Blocked::default();
        blocked.on_sent(0);
        blocked.on_acked(0);
        blocked.on_buffer_full(2 * SECOND);
        blocked.on_buffer_freed(62 * SECOND);
        blocked.on_buffer_full(62 * SECOND);
        assert_eq!(blocked.current_duration(70 * SECOND), 68 * SECOND);
        blocked.on_stopped(72 * SECOND);
        assert_eq!((blocked.current_duration(99 * SECOND), blocked.longest(99 * SECOND)), (0, 70 * SECOND));
    }

    #[test]
    fn a_wait_of_one_second_is_not_an_outage() {
        let mut blocked = Blocked::default();
        blocked.on_sent(0);
        blocked.on_acked(SECOND);
        assert_eq!((blocked.longest(SECOND), blocked.total(SECOND)), (0, 0));
    }
}
