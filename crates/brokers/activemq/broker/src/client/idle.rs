//! Detects silent clients by periodic checks, as ActiveMQ's inactivity monitors do.

use std::time::Duration;

/// OpenWire's `maxInactivityDurationInitalDelay`.
pub const OPENWIRE_INITIAL_DELAY: Duration = Duration::from_secs(10);

/// The timer that detects an idle peer, whose connection is then closed. The Java client has the same one.
pub struct IdleMonitor {
    /// The time at which to call [`IdleMonitor::check`].
    pub next_check: Duration,
    period: Duration,
    /// The number of checks in a row that may find no new frame.
    tolerated: u32,
    checks_since_frame: u32,
}

impl IdleMonitor {
    /// Gives a client up after one to two periods of silence.
    pub fn amqp(period: Duration, now: Duration) -> IdleMonitor {
        IdleMonitor { next_check: now + period, period, tolerated: 0, checks_since_frame: 0 }
    }

    /// Gives a client up after two to three periods of silence.
    pub fn openwire(period: Duration, now: Duration) -> IdleMonitor {
        IdleMonitor {
            next_check: now + OPENWIRE_INITIAL_DELAY.min(period),
            period,
            tolerated: 1,
            checks_since_frame: 0,
        }
    }

    /// The time between two checks.
    pub(crate) fn period(&self) -> Duration {
        self.period
    }

    /// Notes that a frame has arrived.
    pub fn on_activity(&mut self) {
        self.checks_since_frame = 0;
    }

    /// Makes a check if one is due, and returns whether the client has timed out.
    pub fn check(&mut self, now: Duration) -> bool {
        if now >= self.next_check {
            self.next_check = now + self.period;
            self.checks_since_frame += 1;
        }
        self.checks_since_frame > self.tolerated + 1
    }
}
