//! Lets a thread wait in the tracer for a file lock that another thread or process of its program holds.

use std::io;

use super::{Call, Response};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::thread::{State, Wait};

/// The second argument with which a call that may wait for a lock fails instead.
pub fn without_waiting(call: Call) -> Option<i32> {
    match (call.name?, call.int(1)) {
        (Sysno::flock, operation @ (libc::LOCK_SH | libc::LOCK_EX)) => Some(operation | libc::LOCK_NB),
        (Sysno::fcntl, libc::F_SETLKW) => Some(libc::F_SETLK),
        (Sysno::fcntl, libc::F_OFD_SETLKW) => Some(libc::F_OFD_SETLK),
        _ => None,
    }
}

/// Whether the call takes, changes or releases a lock.
pub fn is_locking(call: Call) -> bool {
    let commands = [libc::F_SETLK, libc::F_SETLKW, libc::F_OFD_SETLK, libc::F_OFD_SETLKW];
    call.is(Sysno::flock) || call.is(Sysno::fcntl) && commands.contains(&call.int(1))
}

impl LiveProgram {
    /// Handles `flock`.
    pub(super) fn lock_file(&mut self, call: Call) -> io::Result<Response> {
        if call.has_flag(1, libc::LOCK_EX) { self.change_open_file(call) } else { self.lock_shared(call) }
    }

    /// Runs a locking call that the overlay lets through. The lock of a file outside the program's own folders may be a
    /// real process's, so the kernel waits for that one.
    pub(super) fn lock(&mut self, mut call: Call) -> io::Result<Response> {
        if let (Some(argument), Some(name)) = (without_waiting(call), call.name) {
            let path = self.overlay.tree().canonical(&call.tracee.path_of(call.int(0))?);
            if self.is_own_path(&path) {
                call.arguments[1] = argument as u64;
                let result = self.inject(call.thread, name, &call.arguments)?;
                if result == -i64::from(libc::EAGAIN) {
                    return Ok(Response::Wait(Wait { is_for_lock: true, ..Wait::default() }));
                }
                self.retry_locks();
                return Ok(Response::Return(result));
            }
        }
        self.retry_locks();
        Ok(Response::Execute)
    }

    /// Must accompany each call that can release a lock, which includes closing a descriptor.
    pub(in crate::linux) fn retry_locks(&mut self) {
        for thread in self.threads.values_mut() {
            if matches!(&thread.state, State::Waiting(wait) if wait.is_for_lock) {
                thread.retry();
            }
        }
    }
}
