//! Ends a turn after a counted number of passes through a loop of `Options::loops`.
//!
//! A debug register stops the thread at each pass. That leaves the program's memory unchanged, and so works for generated code too.
//!
//! A computation may pass the same address, above all in an interpreter, and a pass takes thousands of times as long as natively. So
//! the passes are no longer counted once a wait has lasted [`Loop::longest_wait`], and a computation then ends at full speed.

use std::io;
use std::time::Duration;

use rand::RngExt;
use serde::{Deserialize, Serialize};

use super::Probe;
use crate::Loop;
use crate::linux::LiveProgram;
use crate::linux::arch::set_breakpoints;
use crate::linux::clock::call_time;
use crate::linux::thread::Id;

const PASSES_PER_TURN: u32 = 32;
/// The time of a turn doubles after each this many turns of one wait, from 1 µs to about 1 ms.
const TURNS_PER_LEVEL: u32 = 4;
/// The simulated time without a turn in a loop after which its next turn begins a new wait. A wait does not belong to one thread,
/// because runtimes move a task between threads, and interrupt it with calls of their own.
const PAUSE_NS: i64 = 10_000_000;
/// The longest wait in a loop that has just been found.
const SHORT_WAIT: Duration = Duration::from_millis(250);
/// A turn ends up to 2 to the power of this many instructions after the loop's address.
const MAX_STEP_BITS: u32 = 9;

/// A loop, with the state of its latest wait.
#[derive(Serialize, Deserialize)]
pub struct CountedLoop {
    pub address: u64,
    longest_wait: Duration,
    turns: u32,
    /// The simulated time of those turns.
    waited: Duration,
    /// The end of the latest turn, on the monotonic clock.
    last_turn: i64,
}

impl CountedLoop {
    pub fn new(&Loop { address, longest_wait }: &Loop) -> CountedLoop {
        CountedLoop { address, longest_wait, turns: 0, waited: Duration::ZERO, last_turn: 0 }
    }

    fn has_paused(&self, now: i64) -> bool {
        now - self.last_turn >= PAUSE_NS
    }

    fn is_counted(&self, now: i64) -> bool {
        self.waited < self.longest_wait || self.has_paused(now)
    }

    /// Notes a turn that ends in the loop, and returns its time in nanoseconds.
    fn add_turn(&mut self, now: i64) -> i64 {
        if self.has_paused(now) {
            self.turns = 0;
            self.waited = Duration::ZERO;
        }
        let time = call_time(self.turns / TURNS_PER_LEVEL);
        self.turns = self.turns.saturating_add(1);
        self.waited += Duration::from_nanos(time as u64);
        self.last_turn = now + time;
        time
    }
}

/// The entry of `Options::loops` with which a thread that has spun for `limit` at this address may get further. A known loop gets
/// as much simulated time as the thread has used in real time, so not even a computation is slower than it would really be.
pub fn next_attempt(address: u64, known: Option<&CountedLoop>, limit: Duration) -> Option<Loop> {
    match known {
        None => Some(Loop { address, longest_wait: SHORT_WAIT }),
        Some(known) if known.longest_wait < limit => Some(Loop { address, longest_wait: limit }),
        Some(_) => None,
    }
}

impl LiveProgram {
    /// Gives a thread that is about to be resumed the breakpoints of the loops whose passes are counted.
    pub(in crate::linux) fn update_breakpoints(&mut self, id: Id) {
        if self.spins.loops().is_empty() {
            return;
        }
        let mut addresses = Vec::new();
        if self.can_be_released() {
            let now = self.clock.now();
            addresses.extend(self.spins.loops().iter().filter(|it| it.is_counted(now)).map(|it| it.address));
        }
        let thread = self.thread(id);
        if thread.breakpoints != addresses {
            // On a machine without debug registers, the thread spins until it is forced to yield.
            _ = set_breakpoints(thread.tracee, &addresses);
            thread.breakpoints = addresses;
        }
    }

    /// Counts the pass of a thread that has stopped at a breakpoint.
    pub(in crate::linux) fn count_pass(&mut self, id: Id) -> io::Result<Probe> {
        self.spins.passes += 1;
        if self.spins.passes < PASSES_PER_TURN {
            return Ok(Probe::Continues);
        }
        let address = self.instruction_pointer(id)?;
        // At a fixed point, the thread could always hold a lock that the others need. Most turns take few steps, which are slow.
        let bits = self.schedule.random_range(1..=MAX_STEP_BITS);
        let steps = self.schedule.random_range(0..1 << bits);
        let mut end = self.step_from_breakpoint(id, address)?;
        for _ in 0..steps {
            if end.is_some() {
                break;
            }
            let next = self.instruction_pointer(id)?;
            end = self.step(id, next)?;
        }
        if let Some(stopped @ Probe::Stopped(_)) = end {
            return Ok(stopped);
        }
        if let Some(counted) = self.spins.loops.iter_mut().flatten().find(|it| it.address == address) {
            self.clock.advance(counted.add_turn(self.clock.now()));
        }
        Ok(Probe::Yields)
    }

    pub(super) fn instruction_pointer(&mut self, id: Id) -> io::Result<u64> {
        Ok(self.thread(id).tracee.registers()?.instruction_pointer())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loop_is_not_counted_after_its_longest_wait_until_it_has_paused() {
        let mut counted = CountedLoop::new(&Loop { address: 1, longest_wait: SHORT_WAIT });
        let start = 1000 * PAUSE_NS;
        let mut now = start;
        while counted.is_counted(now) {
            now += counted.add_turn(now);
        }
        assert!((250_000_000..252_000_000).contains(&(now - start)));
        assert!(counted.is_counted(now + PAUSE_NS));
        assert_eq!(counted.add_turn(now + PAUSE_NS), call_time(0));
    }
}
