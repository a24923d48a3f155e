//! Times the heartbeats of a connection, and detects a silent peer as RabbitMQ does.

use std::time::Duration;

/// The number of checks in a row without any received byte after which the peer counts as dead.
const MAX_SILENT_CHECKS: u32 = 2;

/// Ticks twice per interval: every tick sends a heartbeat, and every second one checks the peer. A silent peer is therefore detected
/// after two to three intervals.
pub(super) struct Heartbeat {
    half_interval: Duration,
    pub next_tick: Duration,
    is_check_next: bool,
    has_received: bool,
    silent_checks: u32,
}

impl Heartbeat {
    /// Returns `None` for an interval of 0, which switches heartbeats off.
    pub fn start(interval_seconds: u16, now: Duration) -> Option<Heartbeat> {
        let half_interval = Duration::from_secs(interval_seconds.into()) / 2;
        let next_tick = now + half_interval;
        (interval_seconds > 0).then_some(Heartbeat {
            half_interval,
            next_tick,
            is_check_next: false,
            has_received: true,
            silent_checks: 0,
        })
    }

    pub fn interval(&self) -> Duration {
        2 * self.half_interval
    }

    pub fn on_received(&mut self) {
        self.has_received = true;
    }

    /// Runs the tick that is due, and returns whether the peer is alive. After a pause of this process, missed ticks are not made up.
    pub fn tick(&mut self, now: Duration) -> bool {
        self.next_tick = now + self.half_interval;
        if self.is_check_next {
            self.silent_checks = if std::mem::take(&mut self.has_received) { 0 } else { self.silent_checks + 1 };
        }
        self.is_check_next = !self.is_check_next;
        self.silent_checks < MAX_SILENT_CHECKS
    }
}
