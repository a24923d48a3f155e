//! For how long a producer is blocked at a partition: it has records for it, and none is acknowledged.
//!
//! This is the one definition: conditions, digest, tables, report and app all use it. A producer whose buffer is full has records for
//! every partition that it writes to, since its service cannot hand over the next one, wherever that goes.

/// A shorter time is no outage, and a shorter pause between two tries does not end one: one second.
pub const NOTICED: u64 = 1_000_000_000;

/// One producer at one partition. All times are in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Blocked {
    /// Records without an outcome.
    pending: u64,
    /// Whether the producer has no room for more.
    full: bool,
    /// Since when something waits and nothing was acknowledged.
    since: Option<u64>,
    /// Since when nothing waits any more, though nothing was acknowledged either.
    idle: Option<u64>,
    longest: u64,
    total: u64,
}

impl Blocked {
    /// A record was handed to the producer.
    #[inline]
    pub fn sent(&mut self, now: u64) {
        self.pending += 1;
        self.wait(now);
    }

    /// A record was acknowledged.
    #[inline]
    pub fn acked(&mut self, now: u64) {
        self.acked_together(now, 1);
    }

    /// So many records were acknowledged, at least one.
    pub fn acked_together(&mut self, now: u64, count: u64) {
        self.pending = self.pending.saturating_sub(count);
        self.end(now);
        self.since = self.waits().then_some(now);
    }

    /// A record failed, or no one knows what became of it.
    pub fn given_up(&mut self, now: u64) {
        self.pending = self.pending.saturating_sub(1);
        self.rest(now);
    }

    /// The producer has no room for more records.
    pub fn filled(&mut self, now: u64) {
        self.full = true;
        self.wait(now);
    }

    /// The producer has room again.
    pub fn freed(&mut self, now: u64) {
        self.full = false;
        self.rest(now);
    }

    /// The producer's process ended: no one waits any more.
    pub fn stopped(&mut self, now: u64) {
        (self.pending, self.full) = (0, false);
        self.end(now);
    }

    /// How many records have no outcome yet.
    pub fn pending(&self) -> u64 {
        self.pending
    }

    /// For how long it has been blocked now; 0 if it is not.
    pub fn lasts(&self, now: u64) -> u64 {
        self.since.filter(|_| self.waits()).map_or(0, |since| now.saturating_sub(since))
    }

    /// The longest outage until now.
    pub fn longest(&self, now: u64) -> u64 {
        self.longest.max(self.open(now))
    }

    /// All outages until now.
    pub fn total(&self, now: u64) -> u64 {
        self.total + self.open(now)
    }

    /// The outage that is not over, from when to when; `None` while it is too short to be one.
    #[inline]
    pub fn outage(&self, now: u64) -> Option<(u64, u64)> {
        let (from, to) = (self.since?, self.idle.unwrap_or(now));
        (to.saturating_sub(from) > NOTICED).then_some((from, to))
    }

    fn waits(&self) -> bool {
        self.pending > 0 || self.full
    }

    /// How long the outage that is not over lasts.
    #[inline]
    fn open(&self, now: u64) -> u64 {
        self.outage(now).map_or(0, |(from, to)| to - from)
    }

    #[inline]
    fn wait(&mut self, now: u64) {
        if self.idle.is_some_and(|idle| now.saturating_sub(idle) > NOTICED) {
            self.end(now);
        }
        self.idle = None;
        self.since.get_or_insert(now);
    }

    fn rest(&mut self, now: u64) {
        if !self.waits() {
            self.idle.get_or_insert(now);
        }
    }

    #[inline]
    fn end(&mut self, now: u64) {
        let lasted = self.open(now);
        self.longest = self.longest.max(lasted);
        self.total += lasted;
        (self.since, self.idle) = (None, None);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000_000_000;

    #[test]
    fn an_outage_lasts_from_the_first_record_that_waits_to_the_next_acknowledgement() {
        let mut it = Blocked::default();
        it.sent(0);
        it.sent(5 * SECOND);
        assert_eq!((it.lasts(8 * SECOND), it.longest(8 * SECOND)), (8 * SECOND, 8 * SECOND));
        it.acked(10 * SECOND);
        assert_eq!(it.lasts(13 * SECOND), 3 * SECOND, "one more waits");
        assert_eq!((it.outage(11 * SECOND), it.outage(13 * SECOND)), (None, Some((10 * SECOND, 13 * SECOND))));
        it.acked(13 * SECOND);
        assert_eq!((it.longest(90 * SECOND), it.total(90 * SECOND)), (10 * SECOND, 13 * SECOND));
    }

    #[test]
    fn the_longest_outage_is_not_the_sum() {
        let mut it = Blocked::default();
        for outage in [10, 50] {
            it.sent(outage * SECOND);
            it.acked((outage + 20) * SECOND);
        }
        assert_eq!((it.longest(99 * SECOND), it.total(99 * SECOND)), (20 * SECOND, 40 * SECOND));
    }

    #[test]
    fn a_record_that_fails_ends_no_outage_if_the_next_one_follows_at_once() {
        let mut it = Blocked::default();
        it.sent(0);
        it.given_up(30 * SECOND);
        assert_eq!(it.lasts(30 * SECOND), 0, "nothing waits");
        it.sent(30 * SECOND + SECOND / 2);
        it.acked(40 * SECOND);
        assert_eq!(it.longest(40 * SECOND), 40 * SECOND);
        it.sent(50 * SECOND);
        it.given_up(53 * SECOND);
        it.sent(60 * SECOND);
        it.acked(62 * SECOND);
        assert_eq!(it.total(99 * SECOND), 45 * SECOND, "idle between 53 s and 60 s");
    }

    #[test]
    fn a_producer_without_room_waits_at_every_partition_and_a_dead_one_at_none() {
        let mut it = Blocked::default();
        it.sent(0);
        it.acked(0);
        it.filled(2 * SECOND);
        it.freed(62 * SECOND);
        it.filled(62 * SECOND);
        assert_eq!(it.lasts(70 * SECOND), 68 * SECOND);
        it.stopped(72 * SECOND);
        assert_eq!((it.lasts(99 * SECOND), it.longest(99 * SECOND)), (0, 70 * SECOND));
    }

    #[test]
    fn less_than_a_second_is_no_outage() {
        let mut it = Blocked::default();
        it.sent(0);
        it.acked(SECOND);
        assert_eq!((it.longest(SECOND), it.total(SECOND)), (0, 0));
    }
}
