//! Makes a stopped thread run a system call of the tracer's choice.

use std::io;

use syscalls::Sysno;

use super::Program;
use super::layout::RETURN_STUB;
use super::sys::wait::Stop;
use super::thread::Id;

/// `mov rdi, rax; mov eax, SYS_sched_yield; syscall`: reports the result in a second call, so an injection takes one stop. The
/// second call is a real one, because a container's own filter would reject an invented number before it stops.
pub const STUB_CODE: [u8; 16] =
    [0x48, 0x89, 0xc7, 0xb8, libc::SYS_sched_yield as u8, 0, 0, 0, 0x0f, 0x05, 0, 0, 0, 0, 0, 0];

/// Converts the result of a system call.
pub fn checked(result: i64) -> io::Result<i64> {
    if (-4095..0).contains(&result) { Err(io::Error::from_raw_os_error(-result as i32)) } else { Ok(result) }
}

pub fn unexpected(stop: Stop) -> io::Error {
    io::Error::other(format!("a thread stopped unexpectedly: {stop:?}"))
}

impl Program {
    /// Runs a call in a thread that has stopped at a call, and returns the kernel's result. The thread's own call can still
    /// be executed or completed afterwards.
    pub(super) fn inject(&mut self, id: Id, call: Sysno, arguments: &[u64]) -> io::Result<i64> {
        self.inject_with_stub(id, RETURN_STUB, call, arguments)
    }

    /// Like [`Program::inject`], with a copy of [`STUB_CODE`] at another address.
    pub(super) fn inject_with_stub(&mut self, id: Id, stub: u64, call: Sysno, arguments: &[u64]) -> io::Result<i64> {
        let thread = self.thread(id);
        thread.has_new_registers = true;
        let (tracee, mut registers) = (thread.tracee, thread.registers);
        (registers.orig_rax, registers.rip) = (call.id() as u64, stub);
        let targets = [
            &mut registers.rdi,
            &mut registers.rsi,
            &mut registers.rdx,
            &mut registers.r10,
            &mut registers.r8,
            &mut registers.r9,
        ];
        targets
            .into_iter()
            .enumerate()
            .for_each(|(index, target)| *target = arguments.get(index).copied().unwrap_or(0));

        // A pending signal must wait until the thread has its own registers again.
        let mask = tracee.signal_mask()?;
        tracee.set_signal_mask(u64::MAX)?;
        tracee.set_registers(&registers)?;
        loop {
            tracee.resume(0)?;
            match self.wait(id)? {
                Stop::Call => break,
                // The watchdog has sent this signal just as the thread stopped.
                Stop::Signal(libc::SIGSTOP) => {}
                other => return Err(unexpected(other)),
            }
        }
        tracee.set_signal_mask(mask)?;
        Ok(tracee.registers()?.rdi as i64)
    }
}
