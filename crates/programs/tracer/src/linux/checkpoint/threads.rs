//! Saves and restores the kernel's state of one thread: its registers, signals and name.

use std::io;

use serde::{Deserialize, Serialize};

use super::remote::Remote;
use super::{number_after, refuse};
use crate::linux::LiveProgram;
use crate::linux::arch::{EXTENDED_REGISTERS, Sysno};
use crate::linux::calls::signals::FIRST_REAL_TIME_SIGNAL;
use crate::linux::inject::checked;
use crate::linux::layout::SCRATCH;
use crate::linux::memory::words;
use crate::linux::sys::tracee::Tracee;
use crate::linux::thread::{Id, State};

/// The results with which the kernel marks a call that it will restart, from `ERESTART_RESTARTBLOCK` to `ERESTARTSYS`.
const RESTART_RESULTS: std::ops::RangeInclusive<i64> = -516..=-512;

/// The state of a thread besides its general registers, which are in the tracer's own state.
#[derive(Serialize, Deserialize)]
pub struct SavedThread {
    extended_registers: Vec<Vec<u8>>,
    signal_mask: u64,
    pending: Vec<i32>,
    /// A `stack_t`.
    signal_stack: [u64; 3],
    name: [u8; 16],
    /// The signal that the end of the parent sends, or 0.
    parent_death_signal: i32,
}

/// The pending signals in a line of `/proc/TID/status`. Refuses those with data that the tracer cannot send again.
pub fn pending_signals(status: &str, line: &str) -> io::Result<Vec<i32>> {
    let set = number_after(status, line, 16)?;
    let signals: Vec<i32> = (1..=64).filter(|signal| set >> (signal - 1) & 1 == 1).collect();
    if signals.iter().any(|signal| *signal == libc::SIGCHLD || *signal >= FIRST_REAL_TIME_SIGNAL) {
        return refuse("a pending SIGCHLD or real-time signal");
    }
    Ok(signals)
}

impl LiveProgram {
    /// Saves a thread, and leaves it stopped at a call, as a restored thread is.
    pub(super) fn save_thread(&mut self, id: Id) -> io::Result<SavedThread> {
        let thread = self.thread(id);
        let tracee = thread.tracee;
        if thread.is_spinning || thread.attempt.executable.is_some() || matches!(thread.state, State::InVfork(_)) {
            return refuse("a thread that spins, or is in vfork or execve");
        }
        if !thread.has_new_registers {
            thread.registers = tracee.registers()?;
        }
        // The second byte of `si_code` has the event at which the thread has stopped.
        if i32::from(tracee.signal_info()?[9]) != libc::PTRACE_EVENT_SECCOMP {
            let result = thread.registers.result();
            if RESTART_RESULTS.contains(&result) {
                return refuse("a call that is being restarted");
            }
            thread.registers.skip_call(result);
            // This injection only takes the thread to a stop at a call.
            self.inject(id, Sysno::sched_yield, &[])?;
        }
        checked(self.inject(id, Sysno::sigaltstack, &[0, SCRATCH])?)?;
        let [address, flags, size] = tracee.read_words(SCRATCH)?;
        checked(self.inject(id, Sysno::prctl, &[libc::PR_GET_PDEATHSIG as u64, SCRATCH])?)?;
        let (parent_death_signal, parent) = (tracee.read_int(SCRATCH)?, self.process_of(id).parent);
        // The signal belongs to the thread that has forked, and a restore forks in the first one.
        if parent_death_signal != 0 && self.threads.values().filter(|it| it.process == parent).count() > 1 {
            return refuse("a signal at the end of a parent with several threads");
        }
        checked(self.inject(id, Sysno::prctl, &[libc::PR_GET_NAME as u64, SCRATCH])?)?;
        Ok(SavedThread {
            extended_registers: Result::from_iter(
                EXTENDED_REGISTERS.map(|(set, size)| tracee.register_set(set, size)),
            )?,
            signal_mask: tracee.signal_mask()?,
            pending: pending_signals(&tracee.status()?, "SigPnd:")?,
            signal_stack: [address, flags & !(libc::SS_ONSTACK as u64), size],
            name: tracee.read(SCRATCH)?,
            parent_death_signal,
        })
    }
}

impl SavedThread {
    /// Restores the state that takes system calls. The kernel clears `exit_futex` when the thread ends.
    pub fn restore(&self, remote: &mut Remote<'_>, exit_futex: u64) -> io::Result<()> {
        remote.call(Sysno::sigaltstack, &[remote.put(&words(&self.signal_stack))?])?;
        remote.call(Sysno::prctl, &[libc::PR_SET_NAME as u64, remote.put(&self.name)?])?;
        remote.call(Sysno::prctl, &[libc::PR_SET_PDEATHSIG as u64, self.parent_death_signal as u64])?;
        remote.call(Sysno::set_tid_address, &[exit_futex]).map(drop)
    }

    /// Restores the rest, after the last call in this thread.
    pub fn finish(&self, tracee: Tracee) -> io::Result<()> {
        for ((set, _), bytes) in EXTENDED_REGISTERS.into_iter().zip(&self.extended_registers) {
            tracee.set_register_set(set, bytes)?;
        }
        tracee.set_signal_mask(self.signal_mask)?;
        self.pending.iter().try_for_each(|signal| tracee.signal_thread(*signal))
    }
}
