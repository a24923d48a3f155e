//! Sends heart-beats and expects them, at the intervals that the client has requested.

use std::time::Duration;

use activemq_stomp::{Frame, Version};

use crate::client::{Context, IdleMonitor};

/// The longest interval that is applied, and the period of the timer without heart-beats.
const LONGEST: Duration = Duration::from_secs(365 * 24 * 3600);

pub struct HeartBeats {
    /// The client's interval and the broker's, in milliseconds; 0 for none.
    intervals: [u64; 2],
    idle: IdleMonitor,
    next_write_check: Duration,
    has_sent: bool,
}

fn period(milliseconds: u64) -> Duration {
    if milliseconds == 0 { LONGEST } else { Duration::from_millis(milliseconds).min(LONGEST) }
}

impl HeartBeats {
    /// Reads the header `heart-beat` of a `CONNECT`. ActiveMQ grants any intervals.
    pub fn parse(header: &str, now: Duration) -> Option<HeartBeats> {
        let (read, write) = header.trim().split_once(',')?;
        let (read, write) = (read.parse().ok()?, write.parse().ok()?);
        let (idle, next_write_check) = (IdleMonitor::amqp(period(read), now), now + period(write));
        Some(HeartBeats { intervals: [read, write], idle, next_write_check, has_sent: false })
    }

    /// The header `heart-beat` of `CONNECTED`.
    pub fn header(&self) -> String {
        format!("{},{}", self.intervals[1], self.intervals[0])
    }

    pub fn on_received(&mut self) {
        self.idle.on_activity();
    }

    pub fn on_sent(&mut self) {
        self.has_sent = true;
    }

    pub fn next_timer(&self) -> Duration {
        self.idle.next_check.min(self.next_write_check)
    }

    /// A client is not silent while its socket is not read.
    pub fn on_timer(&mut self, context: &mut Context, is_waiting: bool) {
        let [read, write] = self.intervals;
        if is_waiting || read == 0 {
            self.idle.on_activity();
        }
        if self.idle.check(context.now) {
            return context.time_out("heart-beat", period(read));
        }
        if context.now >= self.next_write_check {
            self.next_write_check = context.now + period(write);
            if !std::mem::take(&mut self.has_sent) && write != 0 {
                context.send(Frame::default().encode(Version::V1_2));
            }
        }
    }
}
