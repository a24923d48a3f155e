//! Creates and opens named pipes. They are the kernel's, but the wait for the other end takes place in the tracer.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::FileTypeExt;
use std::path::Path;

use rustix::event::PollFlags;
use rustix::io::Errno;
use rustix::pipe::{PipeFlags, SpliceFlags, pipe_with, tee};

use super::operands::operands;
use super::paths::Passed;
use super::{Call, Response, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::descriptors::ready_events;
use crate::linux::inject::checked;
use crate::linux::overlay::{Entry, Kind};
use crate::linux::thread::Wait;

/// Whether a writer has opened a pipe since this reader, or has it open.
fn has_met_writer(reader: &OwnedFd) -> io::Result<bool> {
    let (_unread, spare) = pipe_with(PipeFlags::CLOEXEC)?;
    Ok(!ready_events(reader, PollFlags::IN)?.is_empty()
        || tee(reader, spare, 1, SpliceFlags::NONBLOCK) == Err(Errno::AGAIN))
}

impl LiveProgram {
    /// Handles `mknod` and `mknodat`. A pipe outside the private folders would lead out of the simulation.
    pub(super) fn create_node(&mut self, call: Call) -> io::Result<Response> {
        let passed = self.read_operand(call, operands(call)[0])?;
        // .NET creates these pipes for a debugger at each start, and works without them.
        if passed.path.to_string_lossy().contains("clr-debug-pipe") {
            return Ok(failure(libc::ENOSYS));
        }
        let is_pipe = call.int(passed.operand.index + 1) as u32 & libc::S_IFMT == libc::S_IFIFO;
        if !is_pipe || !self.overlay.is_private(&self.resolve(call, &passed)?.path) {
            return Ok(self.unknown(call));
        }
        self.change_paths(call, &[passed])
    }

    /// Whether the file with the real path `real` is one of the program's named pipes. `path` leads to it even if it is removed.
    pub(in crate::linux) fn is_named_pipe(&self, real: &Path, path: &Path) -> bool {
        self.overlay.tree().is_stored(real) && path.metadata().is_ok_and(|status| status.file_type().is_fifo())
    }

    /// Returns `None` unless the call opens a named pipe.
    pub(super) fn open_named_pipe(
        &mut self,
        call: Call,
        passed: &Passed,
        entry: &Entry,
    ) -> io::Result<Option<Response>> {
        if !call.is_open() || entry.kind != Kind::File || !self.is_named_pipe(&entry.real, &entry.real) {
            return Ok(None);
        }
        let flags = if call.is(Sysno::creat) { libc::O_WRONLY } else { call.int(passed.operand.index + 1) };
        let is_blocking = flags & (libc::O_NONBLOCK | libc::O_PATH) == 0;
        let arguments =
            [libc::AT_FDCWD as u64, call.tracee.write_path(0, &entry.real)?, (flags | libc::O_NONBLOCK) as u64];
        let fd = match self.inject(call.thread, Sysno::openat, &arguments)? {
            error if error == -i64::from(libc::ENXIO) && is_blocking => return Ok(Some(wait_for_other_end())),
            result => checked(result)? as i32,
        };
        self.retry_locks();
        if is_blocking {
            rustix::io::ioctl_fionbio(self.copy_descriptor(call.thread, fd)?, false)?;
        }
        match is_blocking && flags & libc::O_ACCMODE == libc::O_RDONLY {
            true => self.wait_for_writer(call, fd).map(Some),
            false => Ok(Some(Response::Return(fd.into()))),
        }
    }

    /// Continues the `open` of a reader, which has its descriptor while it waits, so that a writer can open the pipe.
    pub(super) fn wait_for_writer(&mut self, call: Call, fd: i32) -> io::Result<Response> {
        self.thread(call.thread).attempt.pipe_reader = Some(fd);
        let has_writer = has_met_writer(&self.copy_descriptor(call.thread, fd)?)?;
        Ok(if has_writer { Response::Return(fd.into()) } else { wait_for_other_end() })
    }
}

fn wait_for_other_end() -> Response {
    Response::Wait(Wait { is_for_lock: true, ..Wait::default() })
}
