//! Simulates `poll`, `select` and `epoll_wait` on the tracer's copies of the descriptors.

use std::io;

use rustix::event::{PollFd, PollFlags};

use super::paths::or_failure;
use super::{Call, Response, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::{Sysno, epoll_event};
use crate::linux::descriptors::{Descriptor, poll_now};
use crate::linux::layout::MAX_FDS;
use crate::linux::memory::Fraction;
use crate::linux::shared_fd::SharedFd;
use crate::linux::thread::Wait;

/// The events that `select` tests for each of its three sets, and those that make it report a descriptor.
const SELECT_EVENTS: [(PollFlags, PollFlags); 3] = [
    (PollFlags::IN, PollFlags::IN.union(PollFlags::HUP).union(PollFlags::ERR)),
    (PollFlags::OUT, PollFlags::OUT.union(PollFlags::ERR)),
    (PollFlags::PRI, PollFlags::PRI),
];

/// The result of testing descriptors.
struct Polled {
    /// The events of each descriptor, in the order of the request.
    events: Vec<PollFlags>,
    /// The copies to wait for, if no descriptor is ready.
    copies: Vec<(SharedFd, PollFlags)>,
}

/// Converts a timeout for which a negative number means none.
fn milliseconds(timeout: i32) -> Option<i64> {
    (timeout >= 0).then(|| i64::from(timeout) * 1_000_000)
}

impl LiveProgram {
    fn test_descriptors(&mut self, call: Call, requests: &[(i32, PollFlags)]) -> io::Result<Polled> {
        let (mut events, mut copies, mut indexes) = (Vec::with_capacity(requests.len()), Vec::new(), Vec::new());
        for (index, (fd, wanted)) in requests.iter().copied().enumerate() {
            let descriptor = if fd < 0 { None } else { Some(self.descriptor(call.thread, fd)?) };
            events.push(match &descriptor {
                Some(None) => PollFlags::NVAL,
                Some(Some(Descriptor::File | Descriptor::Random)) => wanted & (PollFlags::IN | PollFlags::OUT),
                Some(Some(Descriptor::Output(_))) => wanted & PollFlags::OUT,
                _ => PollFlags::empty(),
            });
            if let Some(copy) = descriptor.flatten().as_ref().and_then(Descriptor::copy) {
                copies.push((copy.clone(), wanted));
                indexes.push(index);
            }
        }
        let mut entries: Vec<PollFd<'_>> = copies.iter().map(|(copy, wanted)| PollFd::new(&**copy, *wanted)).collect();
        poll_now(&mut entries)?;
        indexes.into_iter().zip(entries).for_each(|(index, entry)| events[index] = entry.revents());
        Ok(Polled { events, copies })
    }

    /// Waits for descriptors, with the signal mask at `mask_address` unless that is null. The call returns 0 at the timeout.
    fn wait_for_any(
        &mut self,
        call: Call,
        descriptors: Vec<(SharedFd, PollFlags)>,
        timeout: Option<i64>,
        mask_address: u64,
    ) -> io::Result<Response> {
        let signal_mask =
            (mask_address != 0).then(|| call.tracee.read_words(mask_address)).transpose()?.map(|[mask]| mask);
        let timeout = if call.is_retry { timeout } else { self.thread(call.thread).slack.begin_wait(timeout) };
        let wait = Wait { descriptors, signal_mask, ..Wait::until(self.deadline(call, timeout)) };
        let response = self.wait_or(wait, 0);
        if call.is_retry && matches!(response, Response::Nothing(_)) {
            self.thread(call.thread).slack.on_timeout();
        }
        Ok(response)
    }

    /// Stores the remaining time, unless the call has returned at once and so has all of it.
    fn after_poll(&mut self, call: Call) {
        if let deadline @ Some(_) = self.thread(call.thread).attempt.deadline {
            self.store_remaining_time(call, deadline);
        }
    }

    pub(super) fn poll(&mut self, call: Call) -> io::Result<Response> {
        let [address, _, timeout, mask, ..] = call.arguments;
        if !(0..=MAX_FDS).contains(&call.int(1)) {
            return Ok(failure(libc::EINVAL));
        }
        let mut bytes = call.tracee.read_bytes(address, call.int(1) as usize * size_of::<libc::pollfd>())?;
        let entries = bytes.as_chunks_mut::<8>().0;
        let parse = |&[a, b, c, d, low, high, ..]: &[u8; 8]| {
            (i32::from_le_bytes([a, b, c, d]), PollFlags::from_bits_retain(u16::from_le_bytes([low, high])))
        };
        let Polled { events, copies } = self.test_descriptors(call, &entries.iter().map(parse).collect::<Vec<_>>())?;
        let response = match events.iter().filter(|events| !events.is_empty()).count() {
            0 if call.is(Sysno::poll) => self.wait_for_any(call, copies, milliseconds(call.int(2)), 0)?,
            0 => self.wait_for_any(call, copies, call.tracee.read_timeout(timeout, Fraction::Nanoseconds)?, mask)?,
            ready => Response::Return(ready as i64),
        };
        if !matches!(response, Response::Wait(_)) {
            entries
                .iter_mut()
                .zip(events)
                .for_each(|(entry, events)| entry[6..].copy_from_slice(&events.bits().to_le_bytes()));
            call.tracee.write(address, &bytes)?;
            self.after_poll(call);
        }
        Ok(response)
    }

    pub(super) fn select(&mut self, call: Call) -> io::Result<Response> {
        let [_, addresses @ .., timeout, mask] = call.arguments;
        let count = call.int(0).clamp(0, MAX_FDS) as usize;
        let size = count.div_ceil(64) * 8;
        // Pairs of the index of a set and a descriptor in it.
        let mut members = Vec::new();
        for (set, address) in addresses.into_iter().enumerate().filter(|(_, address)| *address != 0) {
            let bits = call.tracee.read_bytes(address, size)?;
            members.extend((0..count).filter(|fd| bits[fd / 8] >> (fd % 8) & 1 == 1).map(|fd| (set, fd)));
        }
        let requests: Vec<_> = members.iter().map(|(set, fd)| (*fd as i32, SELECT_EVENTS[*set].0)).collect();
        let Polled { events, copies } = self.test_descriptors(call, &requests)?;
        if events.contains(&PollFlags::NVAL) {
            return Ok(failure(libc::EBADF));
        }
        let is_ready = |((set, _), events): &(&(usize, usize), PollFlags)| events.intersects(SELECT_EVENTS[*set].1);
        let ready: Vec<(usize, usize)> =
            members.iter().zip(events).filter(is_ready).map(|(member, _)| *member).collect();
        let response = match ready.len() {
            0 if call.is(Sysno::select) => {
                self.wait_for_any(call, copies, call.tracee.read_timeout(timeout, Fraction::Microseconds)?, 0)?
            }
            0 => {
                let [mask] = if mask == 0 { [0] } else { call.tracee.read_words(mask)? };
                self.wait_for_any(call, copies, call.tracee.read_timeout(timeout, Fraction::Nanoseconds)?, mask)?
            }
            count => Response::Return(count as i64),
        };
        if !matches!(response, Response::Wait(_)) {
            let mut sets = [0, 1, 2].map(|_| vec![0; size]);
            ready.into_iter().for_each(|(set, fd)| sets[set][fd / 8] |= 1 << (fd % 8));
            addresses.into_iter().zip(sets).try_for_each(|(address, set)| call.tracee.write_optional(address, &set))?;
            self.after_poll(call);
        }
        Ok(response)
    }

    pub(super) fn epoll_wait(&mut self, call: Call) -> io::Result<Response> {
        let [_, address, _, timeout, mask, _] = call.arguments;
        let copy = match self.descriptor(call.thread, call.int(0))? {
            Some(Descriptor::Waitable(copy)) if call.int(2) > 0 => copy,
            // The kernel reports the error.
            _ => return Ok(Response::Execute),
        };
        let events = match self.take_ordered(call.thread, call.int(0), &copy, call.int(2) as usize) {
            Ok(events) => events,
            Err(error) => return or_failure(Err(error)),
        };
        if !events.is_empty() {
            let bytes: Vec<u8> = events.iter().copied().flat_map(epoll_event).collect();
            return call.tracee.write(address, &bytes).map(|()| Response::Return(events.len() as i64));
        }
        let timeout = match call.name {
            Some(Sysno::epoll_pwait2) => call.tracee.read_timeout(timeout, Fraction::Nanoseconds)?,
            _ => milliseconds(call.int(3)),
        };
        self.wait_for_any(call, vec![(copy, PollFlags::IN)], timeout, if call.is(Sysno::epoll_wait) { 0 } else { mask })
    }
}
