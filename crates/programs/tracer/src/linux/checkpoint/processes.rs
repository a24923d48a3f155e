//! Saves and restores the kernel's state of one process, besides its memory and its descriptors.

use std::fs;
use std::io;

use serde::{Deserialize, Serialize};

use super::number_after;
use super::remote::Remote;
use super::threads::pending_signals;
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::calls::limits::real_limits;
use crate::linux::inject::checked;
use crate::linux::layout::SCRATCH;
use crate::linux::memory::words;
use crate::linux::overlay::{Location, Tree};
use crate::linux::sys::tracee::Tracee;
use crate::linux::thread::{Id, Process};

/// The commands of `membarrier` that fail without a registration, each with the command that registers.
const BARRIERS: [(i32, i32); 2] = [
    (libc::MEMBARRIER_CMD_PRIVATE_EXPEDITED, libc::MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED),
    (libc::MEMBARRIER_CMD_PRIVATE_EXPEDITED_SYNC_CORE, libc::MEMBARRIER_CMD_REGISTER_PRIVATE_EXPEDITED_SYNC_CORE),
];

#[derive(Serialize, Deserialize)]
pub struct SavedProcess {
    pub executable: Location,
    directory: Location,
    umask: u64,
    /// The kernel's `struct sigaction` of each signal whose action has been set.
    actions: Vec<(u64, [u64; 4])>,
    pending: Vec<i32>,
    /// The registrations for `membarrier`.
    barriers: Vec<i32>,
}

impl LiveProgram {
    /// Saves a process whose first thread has stopped at a call.
    pub(super) fn save_process(&mut self, id: Id) -> io::Result<SavedProcess> {
        let (tracee, mut actions, mut barriers) = (self.thread(id).tracee, Vec::new(), Vec::new());
        for signal in (1..=64).filter(|signal| ![libc::SIGKILL, libc::SIGSTOP].contains(signal)).map(|it| it as u64) {
            checked(self.inject(id, Sysno::rt_sigaction, &[signal, 0, SCRATCH, 8])?)?;
            actions.extend(Some((signal, tracee.read_words(SCRATCH)?)).filter(|(_, action)| *action != [0; 4]));
        }
        for (command, registration) in BARRIERS {
            barriers.extend((self.inject(id, Sysno::membarrier, &[command as u64])? == 0).then_some(registration));
        }
        let status = tracee.status()?;
        let locate = |name| self.overlay.tree().locate(&fs::read_link(format!("/proc/{}/{name}", tracee.0))?);
        Ok(SavedProcess {
            executable: locate("exe")?,
            directory: locate("cwd")?,
            umask: number_after(&status, "Umask:", 8)?,
            actions,
            pending: pending_signals(&status, "ShdPnd:")?,
            barriers,
        })
    }
}

impl SavedProcess {
    /// Restores a process that has all its descriptors, since `process` may have lowered their limit.
    pub fn restore(&self, remote: &mut Remote<'_>, process: &Process, tree: &Tree) -> io::Result<()> {
        remote.call(Sysno::chdir, &[remote.put_path(&tree.real_path(&self.directory))?])?;
        remote.call(Sysno::umask, &[self.umask])?;
        for (signal, action) in &self.actions {
            remote.call(Sysno::rt_sigaction, &[*signal, remote.put(&words(action))?, 0, 8])?;
        }
        for registration in &self.barriers {
            remote.call(Sysno::membarrier, &[*registration as u64])?;
        }
        for (resource, limits) in process.limits.iter().filter_map(|(it, shown)| Some((it, real_limits(*it, *shown)?)))
        {
            remote.call(Sysno::setrlimit, &[u64::from(*resource), remote.put(&words(&limits))?])?;
        }
        Ok(())
    }

    /// Sends the pending signals, after all threads have their masks.
    pub fn finish(&self, leader: Tracee) -> io::Result<()> {
        self.pending.iter().try_for_each(|signal| leader.signal_process(*signal))
    }
}
