//! Simulates the timer of `alarm` and `setitimer`, and timer descriptors.

use std::io;

use rustix::event::PollFlags;
use syscalls::Sysno;

use super::{Call, Response, SUCCESS, failure};
use crate::linux::Program;
use crate::linux::clock::SECOND;
use crate::linux::descriptors::{Descriptor, ready_events};
use crate::linux::memory::Fraction;
use crate::linux::sys::tracee::Tracee;
use crate::linux::thread::Id;

/// A timer, with times in nanoseconds.
#[derive(Clone, Copy, Default)]
pub struct Timer {
    /// The clock of absolute times.
    clock_id: i32,
    /// The next expiration on the monotonic clock, if the timer is armed.
    deadline: Option<i64>,
    /// The time between expirations, or 0 for a single one.
    interval: i64,
}

impl Timer {
    /// Returns the number of expirations up to `now`, and moves the deadline past them.
    fn expire(&mut self, now: i64) -> u64 {
        let Some(deadline) = self.deadline.filter(|deadline| *deadline <= now) else { return 0 };
        let count = 1 + (now - deadline).checked_div(self.interval).unwrap_or(0);
        self.deadline = deadline.checked_add(count.saturating_mul(self.interval)).filter(|_| self.interval > 0);
        count as u64
    }

    fn remaining(self, now: i64) -> i64 {
        self.deadline.map_or(0, |deadline| (deadline - now).max(1000))
    }

    /// Reads an `itimerspec` or `itimerval` whose value counts from `base`. A value of 0 disarms the timer.
    fn read(&mut self, tracee: Tracee, address: u64, fraction: Fraction, base: i64) -> io::Result<()> {
        self.interval = tracee.read_time(address, fraction)?;
        let value = tracee.read_time(address + 16, fraction)?;
        self.deadline = base.checked_add(value).filter(|_| value > 0);
        Ok(())
    }

    fn write(self, tracee: Tracee, address: u64, fraction: Fraction, now: i64) -> io::Result<()> {
        if address != 0 {
            tracee.write_time(address, self.interval, fraction)?;
            tracee.write_time(address + 16, self.remaining(now), fraction)?;
        }
        Ok(())
    }
}

impl Program {
    pub(super) fn set_alarm(&mut self, call: Call) -> io::Result<Response> {
        let (now, [_, second, third, ..]) = (self.clock.now(), call.arguments);
        let timer = &mut self.process_of(call.thread).alarm;
        let old = *timer;
        if call.is(Sysno::alarm) {
            let delay = i64::from(call.int(0) as u32) * SECOND;
            *timer = Timer { deadline: (delay > 0).then_some(now + delay), ..Timer::default() };
            return Ok(Response::Return((old.remaining(now) + SECOND - 1) / SECOND));
        }
        // The other two timers count CPU time, which does not pass.
        if call.int(0) != libc::ITIMER_REAL {
            return Ok(SUCCESS);
        }
        if call.is(Sysno::setitimer) {
            timer.read(call.tracee, second, Fraction::Microseconds, now)?;
        }
        old.write(call.tracee, if call.is(Sysno::setitimer) { third } else { second }, Fraction::Microseconds, now)?;
        Ok(SUCCESS)
    }

    /// Creates an eventfd, which reads like a timer descriptor and takes the same flags.
    pub(super) fn create_timer(&mut self, call: Call) -> io::Result<Response> {
        let fd = self.inject(call.thread, Sysno::eventfd2, &[0, call.arguments[1]])?;
        if let Some(Descriptor::Waitable(copy)) = self.descriptor(call.thread, fd as i32)? {
            let timer = Timer { clock_id: call.int(0), ..Timer::default() };
            self.process_of(call.thread).timer_descriptors.insert(fd as i32, (timer, copy));
        }
        Ok(Response::Return(fd))
    }

    pub(super) fn set_timer(&mut self, call: Call) -> io::Result<Response> {
        let (now, [_, second, new, old, ..]) = (self.clock.now(), call.arguments);
        let Some((mut timer, copy)) = self.process_of(call.thread).timer_descriptors.get(&call.int(0)).cloned() else {
            return Ok(failure(libc::EINVAL));
        };
        let is_set = call.is(Sysno::timerfd_settime);
        timer.write(call.tracee, if is_set { old } else { second }, Fraction::Nanoseconds, now)?;
        if is_set {
            let is_absolute = call.int(1) & libc::TFD_TIMER_ABSTIME != 0;
            let base = if is_absolute { -self.clock.offset(timer.clock_id) } else { now };
            timer.read(call.tracee, new, Fraction::Nanoseconds, base)?;
            // Setting a timer discards its expirations.
            if !ready_events(&copy, PollFlags::IN)?.is_empty() {
                rustix::io::read(&copy, &mut [0; 8])?;
            }
            self.process_of(call.thread).timer_descriptors.insert(call.int(0), (timer, copy));
        }
        Ok(SUCCESS)
    }

    pub(in crate::linux) fn fire_timers(&mut self) -> io::Result<()> {
        let now = self.clock.now();
        let mut alarmed: Vec<Id> = Vec::new();
        for (id, process) in &mut self.processes {
            alarmed.extend((process.alarm.expire(now) > 0).then_some(id));
            for (timer, copy) in process.timer_descriptors.values_mut() {
                if let count @ 1.. = timer.expire(now) {
                    rustix::io::write(copy, &count.to_le_bytes())?;
                }
            }
        }
        alarmed.into_iter().try_for_each(|id| self.signal_process(id, libc::SIGALRM))
    }

    pub(in crate::linux) fn next_timer(&self) -> Option<i64> {
        let timers = self
            .processes
            .values()
            .flat_map(|process| process.timer_descriptors.values().map(|(timer, _)| timer).chain([&process.alarm]));
        timers.filter_map(|timer| timer.deadline).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_periodic_timer_counts_the_expirations_that_a_pause_skipped() {
        let mut timer = Timer { clock_id: 0, deadline: Some(100), interval: 30 };
        assert_eq!([99, 100, 195, 219].map(|now| timer.expire(now)), [0, 1, 3, 0]);
        assert_eq!(timer.deadline, Some(220));
    }
}
