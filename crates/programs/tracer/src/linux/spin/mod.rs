//! Ends the turn of a thread that waits for another in a loop without a system call.
//!
//! Only real time shows that a thread spins, and real time must not decide where it yields. There are three ways:
//!
//! 1. If the thread's state repeats exactly, the moment of the interruption leaves no trace (`cycle.rs`).
//! 2. Otherwise the thread runs for `Options::spin_limit`, and the program ends with the address of the loop (`locate.rs`). The caller
//!    starts again with that address, at which each thread then yields after a counted number of passes (`counted.rs`).
//! 3. If the passes cannot be counted, threads yield wherever the watchdog interrupts them, and the program reports
//!    [`Output::NotRepeatable`].
//!
//! The last two begin only after a turn of `Options::spin_limit`, so they do not change a run whose computations are shorter.

mod counted;
mod cycle;
mod locate;

use std::io;

use serde::{Deserialize, Serialize};

use self::counted::CountedLoop;
use super::LiveProgram;
use super::arch::{MAX_BREAKPOINTS, set_breakpoints, shows_stepping};
use super::stacks::function_names;
use super::sys::wait::Stop;
use super::thread::Id;
use crate::{Error, Loop, Output, Spin};

/// The number of turns that a thread may be forced to end without waiting. They take about 2 s of simulated time.
const MAX_FORCED_TURNS: u32 = 36;
/// The simulated time of a forced turn. It doubles with each of the first [`FORCED_LEVELS`] turns.
const FORCED_TURN_NS: i64 = 1_000_000;
const FORCED_LEVELS: u32 = 6;

/// The result of examining a thread.
pub enum Probe {
    /// The thread's turn ends.
    Yields,
    /// The thread makes progress, or is about to make a call.
    Continues,
    /// The thread has stopped for a signal, or has ended.
    Stopped(Stop),
}

/// The knowledge of a program's loops.
#[derive(Serialize, Deserialize)]
pub struct Spins {
    /// `None` if the caller cannot start again with further loops.
    loops: Option<Vec<CountedLoop>>,
    /// The passes through these loops in the current turn.
    passes: u32,
    /// The addresses of the calls that the current turn has made after `Options::spin_limit`.
    late_calls: Vec<u64>,
    /// Whether each interruption by the watchdog ends a turn.
    is_forced: bool,
}

impl Spins {
    pub fn new(loops: Option<&[Loop]>) -> Spins {
        let loops = loops.map(|loops| loops.iter().take(MAX_BREAKPOINTS).map(CountedLoop::new).collect());
        Spins { loops, passes: 0, late_calls: Vec::new(), is_forced: false }
    }

    pub fn begin_turn(&mut self) {
        self.passes = 0;
        self.late_calls.clear();
    }

    fn loops(&self) -> &[CountedLoop] {
        self.loops.as_deref().unwrap_or_default()
    }
}

impl LiveProgram {
    /// Examines a thread that the watchdog has interrupted, or whose latest turn ended in a cycle.
    pub(super) fn probe_for_spin(&mut self, id: Id) -> io::Result<Probe> {
        if self.watchdog.is_overdue() {
            return self.on_overdue_loop(id);
        }
        if !self.can_be_released() {
            return Ok(Probe::Continues);
        }
        if self.spins.is_forced && self.thread(id).spinning_turns < MAX_FORCED_TURNS {
            return Ok(self.force_yield(id));
        }
        self.yield_in_cycle(id)
    }

    /// Whether another thread or a timer could end the loop of a thread.
    fn can_be_released(&self) -> bool {
        self.threads.len() > 1 || self.next_timer().is_some()
    }

    /// Handles a thread that has used `Options::spin_limit` in one turn, and is in the loop with this address. Unless the thread
    /// yields, the program ends.
    fn on_overdue(&mut self, id: Id, address: u64) -> io::Result<Probe> {
        let tracee = self.thread(id).tracee;
        let mut spin = Spin { limit: self.watchdog.limit, stack: function_names(tracee), remedy: None };
        if self.can_be_released() && !self.spins.is_forced {
            let known = self.spins.loops().iter().find(|it| it.address == address);
            let has_room = known.is_some() || self.spins.loops.as_ref().is_some_and(|it| it.len() < MAX_BREAKPOINTS);
            if !has_room || set_breakpoints(tracee, &[address]).is_err() {
                self.spins.is_forced = true;
                self.outputs.push(Output::NotRepeatable(spin.stack));
                return Ok(self.force_yield(id));
            }
            spin.remedy = counted::next_attempt(address, known, spin.limit);
        }
        Err(self.watchdog.end_with(Error::Spins(spin)))
    }

    fn force_yield(&mut self, id: Id) -> Probe {
        let thread = self.thread(id);
        let level = thread.spinning_turns.min(FORCED_LEVELS);
        thread.spinning_turns += 1;
        self.clock.advance(FORCED_TURN_NS << level);
        Probe::Yields
    }

    /// Calls a function that steps through a thread's instructions.
    fn with_steps(&mut self, id: Id, run: impl FnOnce(&mut Self) -> io::Result<Probe>) -> io::Result<Probe> {
        // The kernel would remove the handler of a blocked SIGTRAP at a step.
        let tracee = self.thread(id).tracee;
        let mask = tracee.signal_mask()?;
        tracee.set_signal_mask(mask & !(1 << (libc::SIGTRAP - 1)))?;
        let probe = run(self)?;
        if !matches!(probe, Probe::Stopped(Stop::Ended(_))) {
            tracee.set_signal_mask(mask)?;
        }
        Ok(probe)
    }

    /// Runs the instruction at which a thread has stopped, or returns the reason why it cannot. No step passes a breakpoint, since
    /// the number of passes must not depend on the moment at which the steps began.
    fn step(&mut self, id: Id, address: u64) -> io::Result<Option<Probe>> {
        if self.thread(id).breakpoints.contains(&address) {
            return Ok(Some(Probe::Continues));
        }
        self.step_from_breakpoint(id, address)
    }

    /// Like [`LiveProgram::step`], for a thread whose pass through a breakpoint at this address has been counted.
    fn step_from_breakpoint(&mut self, id: Id, address: u64) -> io::Result<Option<Probe>> {
        let tracee = self.thread(id).tracee;
        if tracee.read(address).ok().is_none_or(shows_stepping) {
            return Ok(Some(Probe::Continues));
        }
        loop {
            tracee.step()?;
            match self.wait(id)? {
                // A breakpoint of the program has another code.
                Stop::Signal(libc::SIGTRAP) if tracee.signal_code()? == libc::TRAP_TRACE => return Ok(None),
                // The watchdog has sent this signal just as the thread stopped.
                Stop::Signal(libc::SIGSTOP) => {}
                other => return Ok(Some(Probe::Stopped(other))),
            }
        }
    }
}
