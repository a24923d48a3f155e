//! Simulates the timer of `alarm` and `setitimer`, those of `timer_create`, and timer descriptors.

use std::io;

use rustix::event::PollFlags;
use serde::{Deserialize, Serialize};

use super::signals::{FIRST_REAL_TIME_SIGNAL, Origin};
use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::clock::SECOND;
use crate::linux::descriptors::{Descriptor, ready_events};
use crate::linux::memory::Fraction;
use crate::linux::sys::tracee::Tracee;
use crate::linux::thread::Id;

/// A timer, with times in nanoseconds.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub struct Timer {
    /// The clock of absolute times.
    clock_id: i32,
    /// The next expiration on the monotonic clock, if the timer is armed.
    deadline: Option<i64>,
    /// The time between expirations, or 0 for a single one.
    interval: i64,
}

/// A timer of `timer_create`.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct SignalTimer {
    timer: Timer,
    /// The signal with its value, unless the program only reads the timer.
    signal: Option<(i32, u64)>,
    /// The thread that gets the signal, in place of the whole process.
    thread: Option<Id>,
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

impl LiveProgram {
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

    pub(super) fn create_signal_timer(&mut self, call: Call) -> io::Result<Response> {
        let process = self.thread(call.thread).process;
        let id = self.processes[&process].signal_timers.last_key_value().map_or(0, |(id, _)| id + 1);
        // A `sigevent`: the value, the signal with the kind of notification, and the thread.
        let [value, event, thread] = match call.arguments[1] {
            0 => [id as u64, libc::SIGALRM as u64, 0],
            address => call.tracee.read_words(address)?,
        };
        let (signal, kind) = (event as i32, (event >> 32) as i32);
        let signal = (kind != libc::SIGEV_NONE).then_some((signal, value));
        let thread = (kind == libc::SIGEV_THREAD_ID).then_some(thread as Id);
        if signal.is_some_and(|(signal, _)| !(1..=64).contains(&signal))
            || thread.is_some_and(|id| self.threads.get(&id).is_none_or(|thread| thread.process != process))
        {
            return Ok(failure(libc::EINVAL));
        }
        call.tracee.write(call.arguments[2], &id.to_le_bytes())?;
        let timer = Timer { clock_id: call.int(0), ..Timer::default() };
        self.process_of(call.thread).signal_timers.insert(id, SignalTimer { timer, signal, thread });
        Ok(SUCCESS)
    }

    pub(super) fn use_signal_timer(&mut self, call: Call) -> io::Result<Response> {
        let (now, [_, second, new, old, ..]) = (self.clock.now(), call.arguments);
        let Some(mut found) = self.process_of(call.thread).signal_timers.get(&call.int(0)).copied() else {
            return Ok(failure(libc::EINVAL));
        };
        match call.name {
            Some(Sysno::timer_delete) => _ = self.process_of(call.thread).signal_timers.remove(&call.int(0)),
            Some(Sysno::timer_gettime) => found.timer.write(call.tracee, second, Fraction::Nanoseconds, now)?,
            Some(Sysno::timer_settime) => {
                let timer = &mut found.timer;
                timer.write(call.tracee, old, Fraction::Nanoseconds, now)?;
                let base =
                    if call.int(1) & libc::TIMER_ABSTIME != 0 { -self.clock.offset(timer.clock_id) } else { now };
                timer.read(call.tracee, new, Fraction::Nanoseconds, base)?;
                // These clocks count CPU time, which does not pass.
                if let ..0 | libc::CLOCK_PROCESS_CPUTIME_ID | libc::CLOCK_THREAD_CPUTIME_ID = timer.clock_id {
                    timer.deadline = None;
                }
                self.process_of(call.thread).signal_timers.insert(call.int(0), found);
            }
            // Overruns are not counted.
            _ => {}
        }
        Ok(SUCCESS)
    }

    /// Sends the signal of a timer that has expired, unless its last one is still queued.
    fn send_timer_signal(&mut self, process: Id, id: i32, timer: SignalTimer) -> io::Result<()> {
        let (Some((signal, value)), Some(owner)) = (timer.signal, self.processes.get(&process)) else { return Ok(()) };
        let is_queued = owner.signal_origins.iter().any(|(_, it)| (it.code, it.sender) == (libc::SI_TIMER, id));
        let has_receiver = timer.thread.is_none_or(|thread| self.threads.contains_key(&thread));
        if is_queued && signal >= FIRST_REAL_TIME_SIGNAL || !has_receiver {
            return Ok(());
        }
        self.record_origin(process, signal, Origin { code: libc::SI_TIMER, sender: id, value });
        match timer.thread {
            Some(thread) if signal != libc::SIGKILL => self.signal_thread(thread, signal),
            _ => self.signal_process(process, signal),
        }
    }

    pub(in crate::linux) fn fire_timers(&mut self) -> io::Result<()> {
        let now = self.clock.now();
        let (mut alarmed, mut expired): (Vec<Id>, _) = (Vec::new(), Vec::new());
        for (id, process) in &mut self.processes {
            alarmed.extend((process.alarm.expire(now) > 0).then_some(id));
            for (timer_id, it) in &mut process.signal_timers {
                expired.extend((it.timer.expire(now) > 0).then_some((*id, *timer_id, *it)));
            }
            for (timer, copy) in process.timer_descriptors.values_mut() {
                if let count @ 1.. = timer.expire(now) {
                    rustix::io::write(copy, &count.to_le_bytes())?;
                }
            }
        }
        expired.into_iter().try_for_each(|(process, id, timer)| self.send_timer_signal(process, id, timer))?;
        alarmed.into_iter().try_for_each(|id| self.signal_process(id, libc::SIGALRM))
    }

    pub(in crate::linux) fn next_timer(&self) -> Option<i64> {
        let timers = self
            .processes
            .values()
            .flat_map(|process| process.timer_descriptors.values().map(|(timer, _)| timer).chain([&process.alarm]));
        let signal_timers = self.processes.values().flat_map(|process| process.signal_timers.values());
        timers.chain(signal_timers.map(|it| &it.timer)).filter_map(|timer| timer.deadline).min()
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
