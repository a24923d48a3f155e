//! Sends keep-alives to a client, and disconnects an idle one (`InactivityMonitor`).

use std::time::Duration;

use activemq_openwire::{Kind, WireFormatInfo};

use super::send;
use crate::client::{Context, IdleMonitor, OPENWIRE_INITIAL_DELAY};
use crate::config::Settings;

/// Keeps a client from making the broker check without pause.
const MIN_PERIOD: Duration = Duration::from_millis(30);

pub fn offer(settings: &Settings) -> WireFormatInfo {
    WireFormatInfo::loose(
        settings.max_inactivity_duration.as_millis() as i64,
        OPENWIRE_INITIAL_DELAY.as_millis() as i64,
    )
}

pub struct Inactivity {
    reads: IdleMonitor,
    next_write_check: Duration,
    has_sent: bool,
}

impl Inactivity {
    /// Takes the shorter times of both sides. Returns `None` if the client has switched the checks off.
    pub fn negotiate(settings: &Settings, offer: &WireFormatInfo, now: Duration) -> Option<Inactivity> {
        let duration = |milliseconds: i64| Duration::from_millis(milliseconds.try_into().unwrap_or(0));
        let period = Some(duration(offer.max_inactivity_duration())).filter(|it| !it.is_zero())?;
        let mut reads = IdleMonitor::openwire(period.clamp(MIN_PERIOD, settings.max_inactivity_duration), now);
        reads.next_check = now + duration(offer.initial_delay()).min(OPENWIRE_INITIAL_DELAY);
        Some(Inactivity { next_write_check: reads.next_check, reads, has_sent: true })
    }

    pub fn on_received(&mut self) {
        self.reads.on_activity();
    }

    pub fn on_sent(&mut self) {
        self.has_sent = true;
    }

    pub fn next_check(&self) -> Duration {
        self.reads.next_check.min(self.next_write_check)
    }

    /// A client whose request waits is not silent, since its socket is not read.
    pub fn check(&mut self, context: &mut Context, is_waiting: bool) {
        if is_waiting {
            self.reads.on_activity();
        }
        if self.reads.check(context.now) {
            return context.time_out("wireFormat.maxInactivityDuration", self.reads.period());
        }
        if context.now >= self.next_write_check {
            self.next_write_check = context.now + self.reads.period() / 3;
            if !std::mem::take(&mut self.has_sent) {
                send(context, Kind::KeepAliveInfo);
            }
        }
    }
}
