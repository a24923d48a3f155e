//! Simulates reading a clock by a system call, and sleeping.

use std::io;

use super::{Call, Response};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::clock::SECOND;
use crate::linux::memory::Fraction;
use crate::linux::thread::Wait;

/// The unit of `times`.
const TICK_NS: i64 = SECOND / 100;

impl LiveProgram {
    pub(super) fn read_clock(&mut self, call: Call) -> io::Result<Response> {
        let (tracee, [first, second, ..]) = (call.tracee, call.arguments);
        let wall = self.clock.read(libc::CLOCK_REALTIME);
        let mut result = 0;
        match call.name {
            Some(Sysno::clock_gettime) => {
                tracee.write_time(second, self.clock.read(call.int(0)), Fraction::Nanoseconds)?
            }
            Some(Sysno::clock_getres) => tracee.write_time(second, 1, Fraction::Nanoseconds)?,
            Some(Sysno::gettimeofday) => {
                tracee.write_time(first, wall, Fraction::Microseconds)?;
                tracee.write_optional(second, &[0; 8])?;
            }
            Some(Sysno::time) => {
                result = wall / SECOND;
                tracee.write_optional(first, &result.to_le_bytes())?;
            }
            _ => {
                result = self.clock.now() / TICK_NS;
                tracee.write_optional(first, &[0; size_of::<libc::tms>()])?;
            }
        }
        Ok(Response::Return(result))
    }

    pub(super) fn sleep(&mut self, call: Call) -> io::Result<Response> {
        let time = call
            .tracee
            .read_time(call.arguments[if call.is(Sysno::nanosleep) { 0 } else { 2 }], Fraction::Nanoseconds)?;
        let deadline =
            if is_absolute(call) { self.absolute_deadline(time, call.int(0)) } else { self.deadline(call, Some(time)) };
        Ok(self.wait_or(Wait::until(deadline), 0))
    }

    /// Stores the remaining time of a sleep that a signal interrupts, or of `select` and `ppoll`. Other calls are left alone.
    pub(super) fn store_remaining_time(&self, call: Call, deadline: Option<i64>) {
        let address = match call.name {
            Some(Sysno::nanosleep) => call.arguments[1],
            Some(Sysno::clock_nanosleep) if !is_absolute(call) => call.arguments[3],
            Some(Sysno::select | Sysno::pselect6) => call.arguments[4],
            Some(Sysno::ppoll) => call.arguments[2],
            _ => return,
        };
        let fraction = if call.is(Sysno::select) { Fraction::Microseconds } else { Fraction::Nanoseconds };
        let remaining = deadline.map_or(i64::MAX, |deadline| deadline - self.clock.now());
        // The call has its result either way, so an invalid pointer needs no error of its own.
        let _ = call.tracee.write_time(address, remaining, fraction);
    }
}

fn is_absolute(call: Call) -> bool {
    call.is(Sysno::clock_nanosleep) && call.int(1) & libc::TIMER_ABSTIME != 0
}
