//! Runs system calls in the threads of a process that is being restored, whose signals are all blocked.

use std::io::{self, IoSlice};
use std::mem::MaybeUninit;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use rustix::net::{SendAncillaryBuffer, SendAncillaryMessage, SendFlags, sendmsg};

use crate::linux::arch::{Registers, Sysno, call_number};
use crate::linux::inject::{checked, unexpected};
use crate::linux::layout::{CONTROL_FD, RETURN_STUB, SCRATCH};
use crate::linux::memory::words;
use crate::linux::sys::tracee::Tracee;
use crate::linux::sys::wait::{Group, Stop};

/// A thread that has stopped at a call, and runs only the tracer's stub.
pub struct Remote<'a> {
    pub tracee: Tracee,
    pub group: &'a mut Group,
    /// The tracer's end of the control socket.
    pub control: &'a OwnedFd,
    /// The registers of any thread of the program, for its segments and flags.
    pub registers: Registers,
}

impl Remote<'_> {
    /// Runs a call that must succeed, and returns its result.
    pub fn call(&mut self, name: Sysno, arguments: &[u64]) -> io::Result<u64> {
        self.begin(name, arguments)?;
        self.run_until(self.tracee, Stop::Call)?;
        let result = checked(self.tracee.registers()?.injected_result());
        result.map(|result| result as u64).map_err(|error| io::Error::other(format!("{name} failed: {error}")))
    }

    /// Creates a thread or a process with these flags of `clone`. It returns into the stub too, which needs no stack.
    pub fn create(&mut self, flags: i32) -> io::Result<Tracee> {
        let child = Tracee(self.call(Sysno::clone, &[flags as u64])? as i32);
        self.group.wait(child, false)?;
        self.run_until(child, Stop::Call).map(|()| child)
    }

    /// Executes a program, and leaves the process at [`Stop::Executed`].
    pub fn execute(&mut self, path: &Path) -> io::Result<()> {
        self.begin(Sysno::execve, &[self.put_path(path)?, 0, 0])?;
        self.run_until(self.tracee, Stop::Executed)
    }

    /// Gives the process a descriptor, and returns its number, which is the lowest free one.
    pub fn pass(&mut self, descriptor: BorrowedFd<'_>) -> io::Result<u64> {
        let (mut space, descriptors) = ([MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))], [descriptor]);
        let mut rights = SendAncillaryBuffer::new(&mut space);
        rights.push(SendAncillaryMessage::ScmRights(&descriptors));
        sendmsg(self.control, &[IoSlice::new(&[0])], &mut rights, SendFlags::DONTWAIT)?;
        // A `msghdr`, its `iovec` of one byte, and room for a `cmsghdr` with one descriptor.
        let (buffer, control, byte) = (SCRATCH + 56, SCRATCH + 72, SCRATCH + 96);
        let message = self.put(&words(&[0, 0, buffer, 1, control, 24, 0, byte, 1, 0, 0, u64::MAX]))?;
        self.call(Sysno::recvmsg, &[CONTROL_FD as u64, message, libc::MSG_DONTWAIT as u64])?;
        u64::try_from(self.tracee.read_int(control + 16)?).map_err(|_| io::Error::from_raw_os_error(libc::EMFILE))
    }

    /// Writes the argument of the next call, and returns its address.
    pub fn put(&self, bytes: &[u8]) -> io::Result<u64> {
        self.tracee.write(SCRATCH, bytes).map(|()| SCRATCH)
    }

    pub fn put_path(&self, path: &Path) -> io::Result<u64> {
        self.put(&[path.as_os_str().as_bytes(), &[0]].concat())
    }

    fn begin(&mut self, name: Sysno, arguments: &[u64]) -> io::Result<()> {
        let arguments = std::array::from_fn(|index| arguments.get(index).copied().unwrap_or(0));
        let number = call_number(name).expect("the processor has each injected call");
        // On arm64, a container's filter would judge the next call, such as `clone`, by the first of these arguments.
        self.registers.set_call(number, [0; 6]);
        self.registers.inject_call(number, arguments, RETURN_STUB);
        // A thread on its alternate signal stack could not change that stack.
        self.registers.set_stack_pointer(0);
        self.tracee.set_registers(&self.registers)
    }

    fn run_until(&mut self, tracee: Tracee, wanted: Stop) -> io::Result<()> {
        loop {
            tracee.resume(0)?;
            match self.group.wait(tracee, false)? {
                stop if stop == wanted => return Ok(()),
                Stop::Created { .. } => {}
                other => return Err(unexpected(other)),
            }
        }
    }
}
