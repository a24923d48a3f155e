//! Records when a reader has finished records, which gives its waits their exact times.

use super::OUTAGE_THRESHOLD_NS;

/// The progress of readers in one partition or queue. All times are in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Progress {
    /// The time at which the latest record was finished.
    pub latest: u64,
    /// The end of the latest gap between two records that was longer than [`OUTAGE_THRESHOLD_NS`].
    pub resumed: u64,
}

impl Progress {
    /// Notes that a record was finished.
    #[inline]
    pub fn advance(&mut self, now: u64) {
        if now.saturating_sub(self.latest) > OUTAGE_THRESHOLD_NS {
            self.resumed = now;
        }
        self.latest = now;
    }
}
