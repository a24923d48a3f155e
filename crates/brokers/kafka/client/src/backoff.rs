//! Exponential backoff with jitter, for reconnects and retries (KIP-144, KIP-580).

use std::time::Duration;

/// A delay that doubles with every failure up to a maximum. Jitter of ±20% keeps clients from retrying in lockstep.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Backoff {
    /// The delay after the first failure.
    pub(crate) initial: Duration,
    pub(crate) maximum: Duration,
}

impl Backoff {
    /// The delay after `failures` consecutive failures, counted from 1. `random` is any number and selects the jitter.
    pub(crate) fn delay(self, failures: u32, random: u64) -> Duration {
        let doublings = failures.saturating_sub(1).min(30);
        let doubled = self.initial.saturating_mul(1 << doublings);
        let jittered = doubled.min(self.maximum).saturating_mul(800 + (random % 401) as u32) / 1000;
        jittered.min(self.maximum.max(self.initial))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff = Backoff { initial: Duration::from_millis(100), maximum: Duration::from_millis(1000) };

    #[test]
    fn delay_doubles_with_each_failure_up_to_the_maximum() {
        let unjittered = |failures| BACKOFF.delay(failures, 200).as_millis();
        assert_eq!([1, 2, 3, 4, 5, 100].map(unjittered), [100, 200, 400, 800, 1000, 1000]);
    }

    #[test]
    fn jitter_is_at_most_a_fifth_and_never_exceeds_the_maximum() {
        assert_eq!(BACKOFF.delay(1, 0).as_millis(), 80);
        assert_eq!(BACKOFF.delay(1, 400).as_millis(), 120);
        assert_eq!(BACKOFF.delay(9, 400).as_millis(), 1000);
    }
}
