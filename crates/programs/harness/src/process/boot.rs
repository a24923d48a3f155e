//! Makes the boots of a program equal in runs that differ by a little, so that they share a tape and its checkpoints.
//!
//! With `phases.restart_grid`, a program that starts after a fault waits for the next multiple of the grid. For two periods it then reads
//! exactly the times at which its steps were due, and gets its inputs at times that do not depend on the network's jitter. To the
//! program this is a late start on a slow network. All times are those of the node's monotonic clock, in nanoseconds.

/// The time from a request to its response, unless that takes longer, as one in a thousand does with the default latency. Other inputs
/// wait for a multiple of this time.
const TICK: u64 = 30_000_000;
/// The longest time by which further requests postpone an input.
const MAX_POSTPONEMENT: u64 = 2 * TICK;

/// The first two periods of a process that has started on the grid.
pub struct Boot {
    /// The time of the latest step.
    now: u64,
    end: u64,
    /// The time of the latest step that has connected or written.
    last_request: Option<u64>,
    /// The time at which the waiting inputs were first due.
    first_due: Option<u64>,
}

/// The next step of a [`Boot`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct BootStep {
    pub at: u64,
    pub has_inputs: bool,
}

impl Boot {
    /// The boot of a process that may start at `earliest`.
    pub fn new(earliest: u64, grid: u64) -> Boot {
        let now = earliest.next_multiple_of(grid);
        Boot { now, end: now + 2 * grid, last_request: None, first_due: None }
    }

    pub fn now(&self) -> u64 {
        self.now
    }

    pub fn end(&self) -> u64 {
        self.end
    }

    /// Whether the clock is far beyond the time of the current step, as after a pause.
    pub fn is_overtaken(&self, clock: u64) -> bool {
        clock > self.now + TICK
    }

    pub fn on_request(&mut self) {
        self.last_request = Some(self.now);
    }

    /// Notes that an input waits at this time.
    pub fn on_input(&mut self, arrival: u64) {
        let of_response = self.response_time().filter(|due| arrival <= *due);
        self.first_due.get_or_insert(of_response.unwrap_or(arrival.next_multiple_of(TICK)));
    }

    /// Advances to the next step, which is not before `earliest`. `None` if the boot ends first.
    pub fn advance(&mut self, earliest: u64, deadline: Option<u64>) -> Option<BootStep> {
        let due = self.first_due.map(|first| self.response_time().unwrap_or(0).clamp(first, first + MAX_POSTPONEMENT));
        let at =
            Some(deadline.into_iter().chain(due).min()?.max(earliest).max(self.now)).filter(|at| *at < self.end)?;
        let has_inputs = due.is_some_and(|due| due <= at);
        (self.now, self.first_due) = (at, self.first_due.filter(|_| !has_inputs));
        Some(BootStep { at, has_inputs })
    }

    fn response_time(&self) -> Option<u64> {
        self.last_request.map(|at| at + TICK)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;
    const GRID: u64 = 3_000 * MS;

    fn step(ms: u64, has_inputs: bool) -> Option<BootStep> {
        Some(BootStep { at: GRID + ms * MS, has_inputs })
    }

    #[test]
    fn the_time_of_a_response_does_not_depend_on_its_jitter() {
        for (earliest, latency) in [(1, 300_000), (GRID - 1, 29 * MS)] {
            let mut boot = Boot::new(earliest, GRID);
            assert_eq!(boot.advance(0, Some(GRID + 3 * MS)), step(3, false));
            boot.on_request();
            boot.on_input(boot.now() + latency);
            assert_eq!(boot.advance(0, Some(GRID + 5 * MS)), step(5, false));
            assert_eq!(boot.advance(0, None), step(33, true));
            assert_eq!(boot.advance(0, None), None);
        }
    }

    #[test]
    fn an_input_without_a_request_waits_for_a_tick_and_constant_requests_postpone_it_only_so_long() {
        let mut boot = Boot::new(GRID, GRID);
        boot.on_input(GRID + 2 * MS);
        let mut next = |ms| {
            boot.on_request();
            boot.advance(0, Some(GRID + ms * MS))
        };
        assert_eq!((1..=99).find(|ms| next(*ms) == step(*ms, true)), Some(90));
    }

    #[test]
    fn a_step_after_two_periods_ends_the_boot() {
        assert_eq!(Boot::new(GRID, GRID).advance(0, Some(3 * GRID)), None);
    }
}
