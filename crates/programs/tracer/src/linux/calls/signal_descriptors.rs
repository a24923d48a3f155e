//! Simulates `signalfd` with an eventfd that is readable while one of its signals is pending.
//!
//! The kernel's descriptor shows the signals of the thread that tests it, which would be the tracer.

use std::io;

use rustix::event::PollFlags;

use super::signals::pending_signals;
use super::{Call, Response, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::descriptors::{Descriptor, is_blocking, ready_events};
use crate::linux::inject::checked;
use crate::linux::layout::SCRATCH;
use crate::linux::memory::words;
use crate::linux::sys::tracee::SignalInfo;
use crate::linux::thread::Id;

const RECORD_SIZE: usize = size_of::<libc::signalfd_siginfo>();

/// Converts a `siginfo_t` to a `signalfd_siginfo`.
fn record(info: &SignalInfo) -> [u8; RECORD_SIZE] {
    let mut record = [0; RECORD_SIZE];
    // The number, the error and the code; then the sender with its user.
    record[..12].copy_from_slice(&info[..12]);
    record[12..20].copy_from_slice(&info[16..24]);
    if i32::from(info[0]) == libc::SIGCHLD {
        record[40..44].copy_from_slice(&info[24..28]);
    } else {
        // The value, as an integer and as a pointer.
        record[44..48].copy_from_slice(&info[24..28]);
        record[48..56].copy_from_slice(&info[24..32]);
    }
    record
}

impl LiveProgram {
    pub(super) fn create_signal_descriptor(&mut self, call: Call) -> io::Result<Response> {
        let [mask] = call.tracee.read_words(call.arguments[1])?;
        let flags = if call.is(Sysno::signalfd4) { call.arguments[3] } else { 0 };
        let fd = match call.int(0) {
            -1 => self.inject(call.thread, Sysno::eventfd2, &[0, flags])? as i32,
            fd if self.is_signal_descriptor(call.thread, fd) => fd,
            _ => return Ok(failure(libc::EINVAL)),
        };
        self.add_signal_descriptor(call.thread, fd, mask)?;
        Ok(Response::Return(fd.into()))
    }

    fn add_signal_descriptor(&mut self, id: Id, fd: i32, mask: u64) -> io::Result<()> {
        if let Some(Descriptor::Waitable(copy)) = self.descriptor(id, fd)? {
            self.process_of(id).signal_descriptors.insert(fd, (mask, copy));
        }
        self.update_signal_descriptors(self.threads[&id].process)
    }

    pub(super) fn is_signal_descriptor(&mut self, id: Id, fd: i32) -> bool {
        self.process_of(id).signal_descriptors.contains_key(&fd)
    }

    /// Gives a new process its own eventfd for each of its parent's, because it has its own pending signals.
    pub(super) fn inherit_signal_descriptors(&mut self, parent: Id, child: Id) -> io::Result<()> {
        for (fd, (mask, copy)) in self.processes[&parent].signal_descriptors.clone() {
            let mut run = |name, arguments: &[u64]| checked(self.inject(child, name, arguments)?).map(|it| it as u64);
            // The child has not stopped at a call yet, and this injection only takes it to one.
            run(Sysno::sched_yield, &[])?;
            let closes_on_exec = run(Sysno::fcntl, &[fd as u64, libc::F_GETFD as u64])? != 0;
            let new = run(Sysno::eventfd2, &[0, if is_blocking(&copy)? { 0 } else { libc::EFD_NONBLOCK as u64 }])?;
            run(Sysno::dup3, &[new, fd as u64, if closes_on_exec { libc::O_CLOEXEC as u64 } else { 0 }])?;
            run(Sysno::close, &[new])?;
            self.add_signal_descriptor(child, fd, mask)?;
            self.thread(child).complete(0);
        }
        Ok(())
    }

    /// Must follow each change to the pending signals of a process.
    pub(super) fn update_signal_descriptors(&self, id: Id) -> io::Result<()> {
        let Some(process) = self.processes.get(&id).filter(|it| !it.signal_descriptors.is_empty()) else {
            return Ok(());
        };
        let mut pending = 0;
        for thread in self.threads.values().filter(|thread| thread.process == id) {
            pending |= pending_signals(&thread.tracee.status()?);
        }
        for (mask, copy) in process.signal_descriptors.values() {
            if pending & mask != 0 {
                rustix::io::write(copy, &1_u64.to_le_bytes())?;
            } else if !ready_events(copy, PollFlags::IN)?.is_empty() {
                rustix::io::read(copy, &mut [0; 8])?;
            }
        }
        Ok(())
    }

    pub(super) fn read_signals(&mut self, call: Call) -> io::Result<Response> {
        let (mask, copy) = self.process_of(call.thread).signal_descriptors[&call.int(0)].clone();
        let (capacity, mut records) = (call.arguments[2] as usize / RECORD_SIZE, Vec::new());
        if capacity == 0 {
            return Ok(failure(libc::EINVAL));
        }
        while records.len() < capacity
            && let Some(info) = self.take_signal(call, mask)?
        {
            records.push(record(&info));
        }
        self.update_signal_descriptors(self.threads[&call.thread].process)?;
        if !records.is_empty() {
            call.tracee.write(call.arguments[1], records.as_flattened())?;
            return Ok(Response::Return((records.len() * RECORD_SIZE) as i64));
        }
        // Every signal for the thread makes it retry.
        Ok(if is_blocking(&copy)? { Response::Wait(Default::default()) } else { failure(libc::EAGAIN) })
    }

    /// Removes a pending signal of the set `mask` from the calling thread.
    pub(super) fn take_signal(&mut self, call: Call, mask: u64) -> io::Result<Option<SignalInfo>> {
        let (no_time, address) = (SCRATCH + 8, SCRATCH + 24);
        call.tracee.write(SCRATCH, &words(&[mask, 0, 0]))?;
        if self.inject(call.thread, Sysno::rt_sigtimedwait, &[SCRATCH, address, no_time, 8])? < 0 {
            return Ok(None);
        }
        let mut info = call.tracee.read(address)?;
        self.show_origin(call.thread, &mut info);
        Ok(Some(info))
    }
}
