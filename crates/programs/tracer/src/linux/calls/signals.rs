//! Passes signals between a program's threads, and interrupts the calls in which they wait.
//!
//! Signals are the kernel's. One for a stopped thread stays pending until that thread's next turn.

use std::io;

use serde::{Deserialize, Serialize};

use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno::{self, *};
use crate::linux::layout::SCRATCH;
use crate::linux::memory::{Fraction, words};
use crate::linux::sys::tracee::{SignalInfo, Tracee};
use crate::linux::thread::{INIT_ID, Id, Thread, Wait};

const fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

/// The signals that stop a process. They are dropped, because only the tracer stops threads.
const STOP_SIGNALS: u64 = bit(libc::SIGSTOP) | bit(libc::SIGTSTP) | bit(libc::SIGTTIN) | bit(libc::SIGTTOU);
/// The signals that have no effect without a handler.
const IGNORED_BY_DEFAULT: u64 =
    bit(libc::SIGCHLD) | bit(libc::SIGCONT) | bit(libc::SIGURG) | bit(libc::SIGWINCH) | STOP_SIGNALS;
/// The calls that SA_RESTART restarts, unless they have a timeout.
const RESTARTABLE: &[Sysno] = &[
    read, readv, recvfrom, recvmsg, write, writev, sendto, sendmsg, accept, accept4, wait4, waitid, futex, flock,
    fcntl, open, openat,
];
/// The kernel's `SIGRTMIN`. That of the C library is higher.
pub const FIRST_REAL_TIME_SIGNAL: i32 = 32;
/// The offsets of `si_code` and `si_pid` in a `siginfo_t`.
const CODE: usize = 8;
const SENDER: usize = 16;

/// The fields of a `siginfo_t` that tell where a signal is from. The kernel's would name the tracer.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Origin {
    pub code: i32,
    /// The process or the timer.
    pub sender: i32,
    pub value: u64,
}

/// Reads a set of signals from the text of `/proc/TID/status`.
fn signal_set(status: &str, name: &str) -> u64 {
    let text = status.lines().find_map(|line| line.strip_prefix(name));
    text.and_then(|text| u64::from_str_radix(text.trim(), 16).ok()).unwrap_or(0)
}

pub fn pending_signals(status: &str) -> u64 {
    signal_set(status, "SigPnd:") | signal_set(status, "ShdPnd:")
}

/// Returns the lowest pending signal that would run a handler or end the process.
fn deliverable_signal(status: &str, blocked: Option<u64>) -> Option<i32> {
    let set = |name| signal_set(status, name);
    let has_effect = set("SigCgt:") | !(set("SigIgn:") | IGNORED_BY_DEFAULT);
    let signals = pending_signals(status) & !blocked.unwrap_or_else(|| set("SigBlk:")) & has_effect;
    (signals != 0).then(|| signals.trailing_zeros() as i32 + 1)
}

/// Whether the delivery of a signal ends the process.
pub fn is_fatal(status: &str, signal: i32) -> bool {
    bit(signal) & (signal_set(status, "SigCgt:") | signal_set(status, "SigIgn:") | IGNORED_BY_DEFAULT) == 0
}

impl LiveProgram {
    /// Sends a signal within the program. No other process can be reached.
    pub(super) fn kill(&mut self, call: Call) -> io::Result<Response> {
        let index = usize::from(call.is(tgkill));
        let (target, signal) = (call.int(index), call.int(index + 1));
        let sender = self.thread(call.thread).process;
        let processes: Vec<Id> = match self.threads.get(&target) {
            Some(thread) => vec![thread.process],
            None if call.is(kill) => self.select_processes(sender, target),
            None => Vec::new(),
        };
        if processes.is_empty() || !(0..=64).contains(&signal) {
            return Ok(failure(if processes.is_empty() { libc::ESRCH } else { libc::EINVAL }));
        }
        let processes = Vec::from_iter(processes.into_iter().filter(|id| (*id, signal) != (INIT_ID, libc::SIGKILL)));
        if signal == 0 || bit(signal) & STOP_SIGNALS != 0 {
            return Ok(SUCCESS);
        }
        let origin = Origin { code: if call.is(kill) { libc::SI_USER } else { libc::SI_TKILL }, sender, value: 0 };
        processes.iter().for_each(|process| self.record_origin(*process, signal, origin));
        // The signal may end the caller.
        self.thread(call.thread).complete(0);
        if call.is(kill) || signal == libc::SIGKILL {
            processes.into_iter().try_for_each(|process| self.signal_process(process, signal))?;
        } else {
            self.signal_thread(target, signal)?;
        }
        Ok(Response::Handled)
    }

    /// Sends a signal to the first thread of a process that does not block it, or else leaves it pending for the process.
    pub(in crate::linux) fn signal_process(&mut self, id: Id, signal: i32) -> io::Result<()> {
        let Some(leader) =
            self.processes.get(&id).filter(|process| process.exit.is_none()).map(|process| process.leader)
        else {
            return Ok(());
        };
        if signal == libc::SIGKILL {
            self.release_robust_futexes_of_process(id);
            return leader.signal_process(signal).and_then(|()| self.reap_process(id, None));
        }
        let accepts = |tracee: Tracee| tracee.signal_mask().is_ok_and(|mask| mask & bit(signal) == 0);
        match self.threads.iter().find(|(_, thread)| thread.process == id && accepts(thread.tracee)) {
            Some((thread, _)) => self.signal_thread(*thread, signal),
            None => leader.signal_process(signal).and_then(|()| self.check_signals(id)),
        }
    }

    /// The name of the first living process that has a handler for SIGTERM.
    pub(in crate::linux) fn find_sigterm_handler(&self) -> Option<String> {
        let living = self.processes.values().filter(|process| process.exit.is_none());
        let mut statuses = living.filter_map(|process| process.leader.status().ok());
        let status = statuses.find(|status| signal_set(status, "SigCgt:") & bit(libc::SIGTERM) != 0)?;
        Some(status.lines().find_map(|line| line.strip_prefix("Name:"))?.trim().to_owned())
    }

    /// Whether the thread belongs to process 1, which gets only the signals that it handles or blocks (pid_namespaces(7)).
    fn is_ignored_by_init(&self, id: Id, signal: i32) -> io::Result<bool> {
        let Thread { tracee, process, .. } = &self.threads[&id];
        Ok(*process == INIT_ID && tracee.signal_mask()? & bit(signal) == 0 && is_fatal(&tracee.status()?, signal))
    }

    pub(in crate::linux) fn signal_thread(&mut self, id: Id, signal: i32) -> io::Result<()> {
        if self.is_ignored_by_init(id, signal)? {
            return Ok(());
        }
        let thread = self.thread(id);
        thread.may_have_signal = true;
        thread.retry();
        thread.tracee.signal_thread(signal)?;
        self.update_signal_descriptors(self.threads[&id].process)
    }

    /// Makes all threads of a process look for a pending signal.
    pub(super) fn check_signals(&mut self, process: Id) -> io::Result<()> {
        for thread in self.threads.values_mut().filter(|thread| thread.process == process) {
            thread.may_have_signal = true;
            thread.retry();
        }
        self.update_signal_descriptors(process)
    }

    /// Returns the signal to deliver for one at which a thread has stopped, and replaces the real id of its sender.
    pub(in crate::linux) fn prepare_signal(&mut self, id: Id, signal: i32) -> io::Result<i32> {
        let Thread { tracee, process, .. } = *self.thread(id);
        let mut info = tracee.signal_info()?;
        // A positive code marks a signal of the kernel, such as that of a fault.
        let is_sent = i32::from_le_bytes(*info[CODE..].first_chunk().expect("the field exists")) <= 0;
        let is_dropped = bit(signal) & STOP_SIGNALS != 0 || is_sent && self.is_ignored_by_init(id, signal)?;
        self.show_origin(id, &mut info);
        tracee.set_signal_info(&info)?;
        self.update_signal_descriptors(process)?;
        Ok(if is_dropped { 0 } else { signal })
    }

    /// Notes the origin of a signal that is about to be sent. Only real-time signals can be pending several times.
    pub(super) fn record_origin(&mut self, process: Id, signal: i32, origin: Origin) {
        let origins = &mut self.processes.get_mut(&process).expect("the process exists").signal_origins;
        origins.retain(|(other, _)| *other != signal || signal >= FIRST_REAL_TIME_SIGNAL);
        origins.push((signal, origin));
    }

    /// Replaces the real ids and times in the description of a signal that a thread receives.
    pub(super) fn show_origin(&mut self, id: Id, info: &mut SignalInfo) {
        let field = |offset: usize| i32::from_le_bytes(*info[offset..].first_chunk().expect("the field exists"));
        let (signal, code, own_process) = (field(0), field(CODE), self.thread(id).process);
        let origin = if code <= 0 {
            let origins = &mut self.process_of(id).signal_origins;
            let recorded = origins.iter().position(|(other, _)| *other == signal).map(|index| origins.remove(index).1);
            recorded.unwrap_or(Origin { code, sender: own_process, value: 0 })
        } else if signal == libc::SIGCHLD {
            let child = self.processes.iter().find(|(_, process)| process.leader.0 == field(SENDER));
            Origin { code, sender: child.map_or(own_process, |(id, _)| *id), value: field(SENDER + 8) as u64 }
        } else {
            return;
        };
        // A timer's signal has the number of overruns in place of the user.
        let user = if origin.code == libc::SI_TIMER { 0 } else { self.shown_ids(id)[0] };
        let fields = words(&[origin.code as u32 as u64, origin.sender as u64 | u64::from(user) << 32, origin.value]);
        info[CODE..].fill(0);
        info[CODE..][..fields.len()].copy_from_slice(&fields);
    }

    /// Ends a call that is about to wait, if a signal is pending. Returns whether it did.
    pub(in crate::linux) fn interrupt(&mut self, call: Call, wait: &Wait) -> io::Result<bool> {
        if !std::mem::take(&mut self.thread(call.thread).may_have_signal) && wait.signal_mask.is_none() {
            return Ok(false);
        }
        let Some(signal) = deliverable_signal(&call.tracee.status()?, wait.signal_mask) else {
            return Ok(false);
        };
        if wait.signal_mask.is_some() {
            // The kernel runs the call, which sets the mask, delivers the signal and returns at once.
            return Ok(true);
        }
        self.store_remaining_time(call, wait.deadline);
        if let Some(fd) = self.thread(call.thread).attempt.pipe_reader {
            self.inject(call.thread, close, &[fd as u64])?;
        }
        let written = self.thread(call.thread).attempt.written;
        let is_restartable = wait.deadline.is_none() && call.name.is_some_and(|name| RESTARTABLE.contains(&name));
        if written > 0 {
            self.thread(call.thread).complete(written as i64);
        } else if is_restartable && self.restarts_calls(call, signal)? {
            let thread = self.thread(call.thread);
            thread.complete(0);
            thread.registers.restart_call(call.number);
        } else {
            self.thread(call.thread).complete(-i64::from(libc::EINTR));
        }
        Ok(true)
    }

    /// Whether the signal's handler has SA_RESTART.
    fn restarts_calls(&mut self, call: Call, signal: i32) -> io::Result<bool> {
        self.inject(call.thread, rt_sigaction, &[signal as u64, 0, SCRATCH, 8])?;
        let [_handler, flags] = call.tracee.read_words(SCRATCH)?;
        Ok(flags & libc::SA_RESTART as u64 != 0)
    }

    /// Handles `pause` and `rt_sigsuspend`, which only a signal ends.
    pub(super) fn suspend(&mut self, call: Call) -> io::Result<Response> {
        let mask = call.is(rt_sigsuspend).then(|| call.tracee.read_words(call.arguments[0])).transpose()?;
        Ok(Response::Wait(Wait { signal_mask: mask.map(|[mask]| mask), ..Wait::default() }))
    }

    pub(super) fn wait_for_signal(&mut self, call: Call) -> io::Result<Response> {
        let [set, address, timeout, ..] = call.arguments;
        if let Some(info) = self.take_signal(call, call.tracee.read_words::<1>(set)?[0])? {
            self.update_signal_descriptors(self.threads[&call.thread].process)?;
            return call.tracee.write_optional(address, &info).map(|()| Response::Return(info[0].into()));
        }
        let deadline = self.deadline(call, call.tracee.read_timeout(timeout, Fraction::Nanoseconds)?);
        Ok(self.wait_or(Wait::until(deadline), -i64::from(libc::EAGAIN)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(pending: u64, blocked: u64, caught: u64) -> String {
        format!(
            "SigPnd:\t{:016x}\nShdPnd:\t{pending:016x}\nSigBlk:\t{blocked:016x}\nSigIgn:\t0\nSigCgt:\t{caught:016x}\n",
            0
        )
    }

    #[test]
    fn only_an_unblocked_signal_with_an_effect_interrupts_a_call() {
        let (child, term) = (bit(libc::SIGCHLD), bit(libc::SIGTERM));
        assert_eq!(deliverable_signal(&status(child, 0, 0), None), None);
        assert_eq!(deliverable_signal(&status(child, 0, child), None), Some(libc::SIGCHLD));
        assert_eq!(deliverable_signal(&status(term, 0, 0), None), Some(libc::SIGTERM));
        assert_eq!(deliverable_signal(&status(term, term, 0), None), None);
        assert_eq!(deliverable_signal(&status(term, term, 0), Some(0)), Some(libc::SIGTERM));
    }
}
