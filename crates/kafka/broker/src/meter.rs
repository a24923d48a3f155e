//! Bytes per second, as Kafka measures them for quotas: over the last seconds, not the whole time.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::time::Duration;

use host::Time;

/// Kafka measures over so many seconds (`quota.window.num`, `replication.quota.window.num`).
const WINDOW: u64 = 11;
/// The last of them is not over yet, and does not count as time.
const MEASURED: Duration = Duration::from_secs(WINDOW - 1);

/// What went over in the last seconds.
#[derive(Default)]
pub struct Meter {
    /// A second of the clock, and the bytes that went over in it.
    seconds: RefCell<VecDeque<(u64, u64)>>,
}

fn second(now: Time) -> u64 {
    now.as_nanos() / 1_000_000_000
}

impl Meter {
    /// So many bytes went over.
    pub fn count(&self, bytes: usize, now: Time) {
        let (mut seconds, now) = (self.seconds.borrow_mut(), second(now));
        match seconds.back_mut() {
            Some((last, sum)) if *last == now => *sum += bytes as u64,
            _ => seconds.push_back((now, bytes as u64)),
        }
        while seconds.front().is_some_and(|(first, _)| first + WINDOW <= now) {
            seconds.pop_front();
        }
    }

    fn sum(&self, now: Time) -> u64 {
        let (seconds, now) = (self.seconds.borrow(), second(now));
        seconds.iter().filter(|(at, _)| at + WINDOW > now).map(|(_, bytes)| bytes).sum()
    }

    /// Whether more than `rate` bytes a second went over lately.
    pub fn is_exceeded(&self, rate: u64, now: Time) -> bool {
        self.sum(now) > rate.saturating_mul(MEASURED.as_secs())
    }

    /// How long nothing may go over after `bytes` more, so that the rate is kept.
    pub fn excess(&self, bytes: usize, rate: f64, now: Time) -> Duration {
        let needed = (self.sum(now) + bytes as u64) as f64 / rate;
        Duration::try_from_secs_f64(needed).unwrap_or(Duration::MAX).saturating_sub(MEASURED)
    }

    /// The most bytes that may go over at once at this rate.
    pub fn capacity(rate: f64) -> usize {
        (rate * MEASURED.as_secs_f64()) as usize
    }

    /// Whether nothing went over lately.
    pub fn is_idle(&self, now: Time) -> bool {
        self.sum(now) == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn more_than_the_rate_over_ten_seconds_is_too_much_until_it_is_long_ago() {
        let (meter, at) = (Meter::default(), |seconds: u64| Time::from_millis(seconds * 1_000));
        meter.count(600, at(20));
        meter.count(500, at(21));
        assert!(meter.is_exceeded(100, at(21)));
        assert!(!meter.is_exceeded(110, at(21)));
        assert!(meter.is_exceeded(100, at(30)));
        assert!(!meter.is_exceeded(100, at(31)), "the first second does not count any more");
        assert!(meter.is_idle(at(60)));
    }

    #[test]
    fn what_is_over_the_rate_is_waited_for() {
        let (meter, now) = (Meter::default(), Time::from_millis(20_000));
        assert_eq!(meter.excess(1_000, 100.0, now), Duration::ZERO);
        assert_eq!(meter.excess(1_500, 100.0, now), Duration::from_secs(5));
        meter.count(1_200, now);
        assert_eq!(meter.excess(0, 100.0, now), Duration::from_secs(2));
        assert_eq!(Meter::capacity(100.0), 1_000);
    }
}
