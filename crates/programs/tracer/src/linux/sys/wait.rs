//! Waits for the stops of a program's threads, and kills the program.

use std::io;

use super::check;
use super::tracee::Tracee;
use crate::Exit;

/// The reason why a thread no longer runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Stop {
    /// The seccomp filter stopped a system call before it ran.
    Call,
    /// A call returned, after [`Tracee::resume_until_return`].
    CallReturned,
    /// The thread has created a thread or a process. After `vfork` it sleeps until the child executes a program or ends.
    Created { is_vfork: bool },
    /// The process has executed a new program.
    Executed,
    /// A signal is about to be delivered.
    Signal(i32),
    /// The thread is gone.
    Ended(Exit),
}

impl Stop {
    fn from_status(status: i32) -> Stop {
        if libc::WIFEXITED(status) {
            return Stop::Ended(Exit::Status(libc::WEXITSTATUS(status)));
        }
        if libc::WIFSIGNALED(status) {
            return Stop::Ended(Exit::Signal(libc::WTERMSIG(status)));
        }
        match status >> 16 {
            libc::PTRACE_EVENT_SECCOMP => Stop::Call,
            libc::PTRACE_EVENT_EXEC => Stop::Executed,
            libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK => Stop::Created { is_vfork: false },
            libc::PTRACE_EVENT_VFORK => Stop::Created { is_vfork: true },
            _ if libc::WSTOPSIG(status) == libc::SIGTRAP | 0x80 => Stop::CallReturned,
            _ => Stop::Signal(libc::WSTOPSIG(status)),
        }
    }
}

/// The process group that holds all processes of one program. Dropping it kills and reaps them.
pub struct Group {
    leader: Tracee,
    /// Stops that were reported while another thread was awaited.
    unclaimed: Vec<(Tracee, Stop)>,
    is_gone: bool,
}

impl Group {
    pub fn new(leader: Tracee) -> Group {
        Group { leader, unclaimed: Vec::new(), is_gone: false }
    }

    /// The program's first process.
    pub fn leader(&self) -> Tracee {
        self.leader
    }

    /// Waits until `thread` stops or ends.
    ///
    /// The kernel reports the end of a process's first thread only after the others have been reaped. So that thread is awaited
    /// together with the whole group, which is slower.
    pub fn wait(&mut self, thread: Tracee, is_first_thread: bool) -> io::Result<Stop> {
        if let Some(index) = self.unclaimed.iter().position(|(other, _)| *other == thread) {
            return Ok(self.unclaimed.remove(index).1);
        }
        loop {
            match wait_for(if is_first_thread { -self.leader.0 } else { thread.0 })? {
                (stopped, stop) if stopped == thread => return Ok(stop),
                other => self.unclaimed.push(other),
            }
        }
    }

    /// Kills all processes, and waits until they are gone.
    pub fn kill(&mut self) {
        // Once the group is empty, its id may belong to another group.
        if !std::mem::replace(&mut self.is_gone, true) {
            kill_group(self.leader);
            while wait_for(-self.leader.0).is_ok() {}
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Sends SIGKILL to the group of this leader.
pub fn kill_group(leader: Tracee) {
    assert!(leader.0 > 1, "other values address unrelated processes");
    // SAFETY: the call takes no pointers.
    unsafe { libc::kill(-leader.0, libc::SIGKILL) };
}

/// Calls `waitpid` for a thread, or with a negative number for a process group.
fn wait_for(target: i32) -> io::Result<(Tracee, Stop)> {
    let mut status = 0;
    loop {
        // SAFETY: the kernel writes only to `status`.
        match check(unsafe { libc::waitpid(target, &mut status, libc::__WALL | libc::__WNOTHREAD) }.into()) {
            Ok(thread) => return Ok((Tracee(thread as i32), Stop::from_status(status))),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}
