//! Runs a program's threads one at a time, in simulated time and in an order that the seed decides.
//!
//! The kernel's scheduler and the real clock would make each run different. So the tracer keeps threads stopped with
//! ptrace, resumes one, and regains control at the next system call that `filter.rs` does not let through.
//!
//! # States and steps
//!
//! A thread that does not run has a `State` (`thread.rs`). It is `Runnable`, `AtCall` with a call still to be
//! attempted, `Waiting` for the conditions in a `Wait`, or `InVfork` until its child executes a program or ends.
//!
//! `LiveProgram::run` applies the caller's clock and inputs, and `run_threads` then repeats these steps:
//!
//! - The network is updated and due timers fire. `wake_threads` moves a thread from `Waiting` to `AtCall` if its
//!   deadline has passed or one of its descriptors is ready. A signal (`calls/signals.rs`) or a jump of the wall clock
//!   does the same, whereas `futex_wake` completes the waiter's call and makes it `Runnable`.
//! - `choose_thread` draws a thread that is `Runnable` or `AtCall`. If there is none, the step ends with the next
//!   deadline, or with `Next::Input`. The step also ends between turns once it has lasted 1 ms (`MAX_STEP_NS`).
//! - `run_turn` alternates `run_until_call`, which resumes the thread, and `attempt_call`, which gets a `Response` from
//!   `calls/`: the kernel runs the call, the tracer completes it, or the thread waits. The turn ends when the thread
//!   waits, ends, yields, polls in vain, or has made 64 calls that take time (`CALLS_PER_TURN`).
//!
//! # Invariants
//!
//! 1. At most one thread executes the program's code at a time: `run_until_call` waits for the thread that it resumed.
//! 2. The choice of a thread depends only on the seed and on the run so far. `choose_thread` lists the candidates by
//!    their simulated ids, and draws from a stream that is separate from the program's random bytes (`start.rs`).
//! 3. A simulated call that would block waits in the tracer instead of the kernel (`Response::Wait`). Attempting it
//!    again is harmless at any time, because `Attempt` keeps its deadline and the bytes that it has written.
//! 4. No other thread runs between the decision to let a call through and its execution. `run_turn` checks
//!    `CALLS_PER_TURN` before it attempts a call, not after.
//! 5. The monotonic clock never goes back (`SimulatedClock::set`), and never depends on real time. Computing takes no
//!    time, and neither do calls on memory and files (`calls/table.rs`). Other calls that stop take 1 µs, and a reading of
//!    the clock takes 100 ns, or 1.1 µs in a series without a call (`clock.rs`).
//! 6. A thread that busy-waits with such calls or readings lets other threads run and time pass. It yields after 200
//!    readings through the vDSO, and does not get two turns in a row while another thread can run (`choose_thread`).
//!    Repeated empty polls, and long series of calls without a wait, cost more and more, up to about 1 ms each
//!    (`call_time`).
//!
//! # Differences from Linux
//!
//! - Threads never run in parallel, and are switched only at a system call or a reading of the clock. So a data race
//!   between two such points does not show.
//! - No timer preempts a thread, but one that spins yields (`spin/`). If that does not help, or one blocks in the
//!   kernel, the program ends after `Options::spin_limit` (`watchdog.rs`).
//! - An idle event loop that keeps waking up every millisecond sleeps for up to 64 ms instead (`slack.rs`).

use std::io;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering::Relaxed;

use rand::RngExt;
use rustix::event::PollFd;

use super::LiveProgram;
use super::arch::{Emulated, Sysno, faulting, random_instructions};
use super::calls::{Call, Response};
use super::clock::{UPTIME_NS, call_time};
use super::descriptors::poll_now;
use super::inject::unexpected;
use super::layout::{PAGE_SIZE, RETURN_STUB};
use super::spin::Probe;
use super::sys::wait::Stop;
use super::thread::{Attempt, Id, State, Thread, Wait};
use crate::{Next, Watcher};

/// The simulated time after which a busy program returns control, so that it does not run far ahead of its peers.
const MAX_STEP_NS: i64 = 1_000_000;
/// The number of calls after which a thread's turn ends. Only calls that take time count.
const CALLS_PER_TURN: u32 = 64;
/// A thread that never waits pays twice as much for a call after each this many calls, so that its run still ends.
const CALLS_PER_LEVEL: u32 = 20_000;

fn wait_of(thread: &Thread) -> Option<&Wait> {
    match &thread.state {
        State::Waiting(wait) => Some(wait),
        _ => None,
    }
}

impl LiveProgram {
    /// Gives turns to threads until all wait, or the step has lasted long enough.
    pub(super) fn run_threads(&mut self, watcher: &mut Option<Watcher<'_>>) -> io::Result<Next> {
        let limit = self.clock.now() + MAX_STEP_NS;
        let at = |time: i64| Next::At((time - UPTIME_NS) as u64);
        loop {
            if let Some(exit) = self.exit {
                return Ok(Next::Exited(exit));
            }
            self.network.update(&mut self.outputs)?;
            self.fire_timers()?;
            self.wake_threads()?;
            match self.choose_thread() {
                None => return Ok(self.next_deadline().map_or(Next::Input, at)),
                Some(_) if self.clock.now() >= limit => return Ok(at(self.clock.now())),
                Some(id) if self.run_turn(id, watcher)?.is_break() => return Ok(at(self.clock.now())),
                Some(_) => {}
            }
        }
    }

    /// Lets the threads retry whose deadline has passed, or one of whose descriptors is ready.
    fn wake_threads(&mut self) -> io::Result<()> {
        let waits = || self.threads.iter().filter_map(|(id, thread)| Some((*id, wait_of(thread)?)));
        let descriptors = waits().flat_map(|(_, wait)| &wait.descriptors);
        let mut entries: Vec<PollFd<'_>> = descriptors.map(|(copy, events)| PollFd::new(&**copy, *events)).collect();
        if !entries.is_empty() {
            poll_now(&mut entries)?;
        }
        let (now, mut results) = (self.clock.now(), entries.iter());
        let is_due = |(_, wait): &(Id, &Wait)| {
            let ready =
                results.by_ref().take(wait.descriptors.len()).filter(|entry| !entry.revents().is_empty()).count();
            ready > 0 || wait.deadline.is_some_and(|deadline| deadline <= now)
        };
        let due: Vec<Id> = waits().filter(is_due).map(|(id, _)| id).collect();
        due.into_iter().for_each(|id| self.thread(id).retry());
        Ok(())
    }

    fn next_deadline(&self) -> Option<i64> {
        let deadlines = self.threads.values().filter_map(|thread| wait_of(thread)?.deadline);
        deadlines.chain(self.next_timer()).min()
    }

    /// Draws one of the threads that can run. The thread that ran last is chosen only if no other can.
    fn choose_thread(&mut self) -> Option<Id> {
        let can_run = self.threads.iter().filter(|(_, thread)| matches!(thread.state, State::Runnable | State::AtCall));
        let mut candidates: Vec<Id> = can_run.map(|(id, _)| *id).collect();
        if candidates.len() > 1 {
            candidates.retain(|id| *id != self.last_thread);
        }
        match candidates[..] {
            [] => None,
            [only] => Some(only),
            _ => Some(candidates[self.schedule.random_range(0..candidates.len())]),
        }
    }

    /// Runs a thread until it waits, yields, ends or has used up its turn. Returns `Break` if the watcher ends the step.
    fn run_turn(&mut self, id: Id, watcher: &mut Option<Watcher<'_>>) -> io::Result<ControlFlow<()>> {
        let tracee = self.thread(id).tracee;
        self.last_thread = id;
        self.watchdog.begin_turn(tracee);
        self.clock.begin_turn();
        self.spins.begin_turn();
        self.clock.0.running_thread.store(id, Relaxed);
        let mut calls = 0;
        loop {
            match self.threads.get(&id).map(|thread| &thread.state) {
                Some(State::Runnable) => self.run_until_call(id, &mut calls)?,
                // A turn ends before a call is examined, because the kernel must run it at once if it is let through.
                Some(State::AtCall) if calls < CALLS_PER_TURN => {
                    let yields = self.attempt_call(id, &mut calls)?;
                    let flow = self.report_actions(watcher);
                    if yields || flow.is_break() {
                        return Ok(flow);
                    }
                }
                _ => return Ok(ControlFlow::Continue(())),
            }
            if calls >= 2 * CALLS_PER_TURN {
                return Ok(ControlFlow::Continue(()));
            }
        }
    }

    /// Resumes a thread until it stops at a call, reads the time stamp counter, or ends.
    fn run_until_call(&mut self, id: Id, calls: &mut u32) -> io::Result<()> {
        let tracee = self.thread(id).tracee;
        self.clock.allow_cheap_readings();
        faulting::begin();
        self.thread(id).store_registers()?;
        self.update_breakpoints(id);
        self.thread(id).is_spinning = false;
        // A thread that has been in a cycle probably still is, so it does not wait for the watchdog.
        let was_in_cycle = std::mem::take(&mut self.thread(id).is_in_cycle);
        let mut probe = if was_in_cycle { self.probe_for_spin(id)? } else { Probe::Continues };
        let mut signal = 0;
        loop {
            faulting::begin();
            self.thread(id).store_registers()?;
            let (stop, was_interrupted) = match std::mem::replace(&mut probe, Probe::Continues) {
                Probe::Yields => {
                    self.thread(id).is_spinning = true;
                    *calls = 2 * CALLS_PER_TURN;
                    return Ok(());
                }
                Probe::Stopped(stop) => (stop, false),
                Probe::Continues => {
                    if signal != 0 {
                        self.before_signal(id, signal)?;
                    }
                    self.watchdog.allow_interruption(tracee);
                    tracee.resume(std::mem::take(&mut signal))?;
                    (self.wait(id)?, self.watchdog.forbid_interruption())
                }
            };
            match stop {
                Stop::Call => {
                    let thread = self.thread(id);
                    (thread.registers, thread.attempt) = (tracee.registers()?, Attempt::default());
                    // Only a function that the tracer has called returns into the stub.
                    let has_returned = thread.registers.instruction_pointer() & !(PAGE_SIZE - 1) == RETURN_STUB;
                    thread.state = if has_returned { State::Held } else { State::AtCall };
                    if was_interrupted {
                        // The injection discards the pending SIGSTOP, which would disturb the call.
                        self.inject(id, Sysno::sched_yield, &[])?;
                    }
                    if let Probe::Yields = self.probe_at_call(id)? {
                        *calls = 2 * CALLS_PER_TURN;
                    }
                    return Ok(());
                }
                Stop::Signal(libc::SIGSTOP) => probe = self.probe_for_spin(id)?,
                Stop::Signal(libc::SIGTRAP) if tracee.signal_code()? == libc::TRAP_HWBKPT => {
                    probe = self.count_pass(id)?
                }
                Stop::Signal(random_instructions::SIGNAL)
                    if self.replaces_random && self.emulate_random_instruction(id)? => {}
                Stop::Signal(libc::SIGSEGV) => match self.emulate_instruction(id)? {
                    Some(Emulated::ProcessorQuery) => {}
                    Some(Emulated::ClockReading) => {
                        *calls += 1;
                        return Ok(());
                    }
                    None => signal = libc::SIGSEGV,
                },
                Stop::Signal(pending) => signal = self.prepare_signal(id, pending)?,
                Stop::Executed => {
                    // The kernel has removed them.
                    self.thread(id).breakpoints.clear();
                    self.on_executed(id)?;
                    self.update_breakpoints(id);
                }
                Stop::Ended(exit) => return self.on_thread_killed(id, exit),
                other @ (Stop::CallReturned | Stop::Created { .. }) => return Err(unexpected(other)),
            }
        }
    }

    /// Attempts the call at which a thread has stopped. Returns whether the thread yields.
    fn attempt_call(&mut self, id: Id, calls: &mut u32) -> io::Result<bool> {
        let call = Call::of(id, self.thread(id));
        if self.takes_time(call)? {
            *calls += 1;
            let thread = self.thread(id);
            thread.calls_without_wait = thread.calls_without_wait.saturating_add(1);
            let level = thread.calls_without_wait / CALLS_PER_LEVEL;
            self.clock.advance(call_time(level));
        }
        self.thread(id).state = State::Runnable;
        match self.respond(call)? {
            Response::Execute | Response::Handled => {}
            Response::Return(result) => self.thread(id).complete(result),
            Response::Nothing(result) if call.is_retry => self.thread(id).complete(result),
            Response::Nothing(result) => {
                let thread = self.thread(id);
                thread.complete(result);
                thread.empty_polls = thread.empty_polls.saturating_add(1);
                let level = thread.empty_polls / 2;
                self.clock.advance(call_time(level));
                return Ok(true);
            }
            Response::Wait(wait) if !wait.is_uninterruptible && self.interrupt(call, &wait)? => {}
            Response::Wait(wait) => {
                let thread = self.thread(id);
                (thread.attempt.is_retry, thread.empty_polls, thread.calls_without_wait) = (true, 0, 0);
                (thread.state, thread.spinning_turns) = (State::Waiting(wait), 0);
            }
        }
        Ok(false)
    }
}
