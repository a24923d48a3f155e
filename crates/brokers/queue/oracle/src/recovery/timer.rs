//! Times one awaited step. The first progress ends the recovery, and restarts the deadline. From then on, each message
//! extends the deadline only by the time that one message may take. All times are in nanoseconds.

/// The effect of an event on a deadline.
#[derive(Clone, Copy)]
pub(super) enum Progress {
    /// The wait ends, or starts anew.
    Restart,
    /// One unit of the work is done, which had waited since this time.
    Step(u64),
    /// The consumer has been busy since the last progress.
    Busy,
}

#[derive(Clone, Copy)]
pub(super) struct Timer {
    /// The time from which the deadline counts.
    pub from: u64,
    /// The time of the last progress.
    pub advanced_at: Option<u64>,
}

impl Timer {
    /// Applies progress, of which one step may take `round`. Returns whether the wait goes on.
    pub fn advance(&mut self, progress: Progress, now: u64, round: u64) -> bool {
        let from = match (progress, self.advanced_at.replace(now)) {
            (Progress::Restart, _) => return false,
            (_, None) => now,
            (Progress::Step(waited_since), Some(_)) => waited_since.max(self.from + round),
            (Progress::Busy, Some(last)) => self.from + (now - last),
        };
        self.from = from.min(now);
        true
    }
}
