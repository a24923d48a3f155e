//! Makes a stopped thread run a system call of the tracer's choice.

use std::io;

use super::LiveProgram;
use super::arch::{Sysno, call_number};
use super::layout::RETURN_STUB;
use super::sys::wait::Stop;
use super::thread::Id;

/// Converts the result of a system call.
pub fn checked(result: i64) -> io::Result<i64> {
    if (-4095..0).contains(&result) { Err(io::Error::from_raw_os_error(-result as i32)) } else { Ok(result) }
}

pub fn unexpected(stop: Stop) -> io::Error {
    io::Error::other(format!("a thread stopped unexpectedly: {stop:?}"))
}

impl LiveProgram {
    /// Runs a call in a thread that has stopped at a call, and returns the kernel's result. The thread's own call can still
    /// be executed or completed afterwards.
    pub(super) fn inject(&mut self, id: Id, call: Sysno, arguments: &[u64]) -> io::Result<i64> {
        self.inject_with_stub(id, RETURN_STUB, call, arguments)
    }

    /// Like [`LiveProgram::inject`], with a copy of [`super::arch::STUB_CODE`] at another address.
    pub(super) fn inject_with_stub(&mut self, id: Id, stub: u64, call: Sysno, arguments: &[u64]) -> io::Result<i64> {
        let thread = self.thread(id);
        thread.has_new_registers = true;
        let (tracee, mut registers) = (thread.tracee, thread.registers);
        let number = call_number(call).expect("the processor has each injected call");
        registers.inject_call(number, std::array::from_fn(|index| arguments.get(index).copied().unwrap_or(0)), stub);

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
        Ok(tracee.registers()?.injected_result())
    }
}
