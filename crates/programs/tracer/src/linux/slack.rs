//! Lengthens two kinds of timeouts of a wait for descriptors.
//!
//! - Those of an idle event loop that wakes up every millisecond, as kafkajs does for as long as it runs.
//! - Long ones, by the slack of Linux's `select_estimate_accuracy`. Kafka's client gives up on a request only if *more* than its
//!   timeout has passed, so a wait that ends on time would be followed by a second one.
//!
//! No kernel promises to end a timeout on time, so a program must tolerate this. A ready descriptor still ends the wait at once.

use serde::{Deserialize, Serialize};

/// The longest timeout that counts as short.
const SHORT_NS: i64 = 1_000_000;
/// The number of consecutive short timeouts after which they are lengthened.
const THRESHOLD: u32 = 100;
/// The lengths of such timeouts in an idle loop. The last one repeats. They grow, so that a short timer of the program is only a little late.
const LENGTHENED_NS: [i64; 3] = [4_000_000, 16_000_000, 64_000_000];
/// The longest timeout that gets no slack. The slack of a shorter one would be below a millisecond.
const EXACT_NS: i64 = 1_000_000_000;
/// The most slack that Linux adds.
const MAX_SLACK_NS: i64 = 100_000_000;

/// One thread's recent waits for descriptors.
#[derive(Default, Serialize, Deserialize)]
pub struct TimerSlack {
    /// The number of consecutive waits with a short timeout.
    short_waits: u32,
    /// Whether the latest wait timed out, and the thread has written nothing since.
    is_idle: bool,
    /// The number of consecutive waits that were lengthened.
    lengthened: usize,
}

impl TimerSlack {
    /// Notes the start of a wait, and returns its timeout in nanoseconds.
    pub fn begin_wait(&mut self, timeout_ns: Option<i64>) -> Option<i64> {
        if timeout_ns == Some(0) {
            return timeout_ns;
        }
        let is_short = timeout_ns.is_some_and(|timeout| timeout <= SHORT_NS);
        self.short_waits = if is_short { self.short_waits.saturating_add(1) } else { 0 };
        let was_idle = std::mem::take(&mut self.is_idle);
        let is_lengthened = was_idle && self.short_waits > THRESHOLD;
        self.lengthened = if is_lengthened { LENGTHENED_NS.len().min(self.lengthened + 1) } else { 0 };
        self.lengthened.checked_sub(1).map(|index| LENGTHENED_NS[index]).or(timeout_ns.map(with_slack))
    }

    pub fn on_timeout(&mut self) {
        self.is_idle = true;
    }

    pub fn on_write(&mut self) {
        self.is_idle = false;
    }
}

fn with_slack(timeout_ns: i64) -> i64 {
    if timeout_ns > EXACT_NS { timeout_ns.saturating_add((timeout_ns / 1000).min(MAX_SLACK_NS)) } else { timeout_ns }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The state of a thread after `count` short waits that timed out.
    fn after_timeouts(count: u32) -> TimerSlack {
        let mut slack = TimerSlack::default();
        for _ in 0..count {
            assert_eq!(slack.begin_wait(Some(SHORT_NS)), Some(SHORT_NS));
            slack.on_timeout();
        }
        slack
    }

    #[test]
    fn a_long_timeout_ends_late_by_a_thousandth_up_to_the_limit() {
        let timeouts = [EXACT_NS, 30 * EXACT_NS, 200 * EXACT_NS, i64::MAX];
        let expected = [EXACT_NS, 30_030_000_000, 200_100_000_000, i64::MAX];
        assert_eq!(timeouts.map(|timeout| TimerSlack::default().begin_wait(Some(timeout))), expected.map(Some));
    }

    #[test]
    fn a_short_timeout_grows_after_a_hundred_idle_ones() {
        let mut slack = after_timeouts(THRESHOLD);
        assert_eq!(slack.begin_wait(Some(0)), Some(0));
        for milliseconds in [4, 16, 64, 64] {
            assert_eq!(slack.begin_wait(Some(SHORT_NS)), Some(milliseconds * SHORT_NS));
            slack.on_timeout();
        }
    }

    #[test]
    fn the_timeout_after_a_write_or_a_ready_descriptor_is_exact() {
        let mut slack = after_timeouts(THRESHOLD);
        slack.on_write();
        assert_eq!(slack.begin_wait(Some(SHORT_NS)), Some(SHORT_NS));
        assert_eq!(slack.begin_wait(Some(SHORT_NS)), Some(SHORT_NS));
    }

    #[test]
    fn a_longer_wait_is_exact_and_restarts_the_count() {
        for timeout in [None, Some(2 * SHORT_NS)] {
            let mut slack = after_timeouts(THRESHOLD);
            assert_eq!(slack.begin_wait(timeout), timeout);
            slack.on_timeout();
            assert_eq!(slack.begin_wait(Some(SHORT_NS)), Some(SHORT_NS));
        }
    }
}
