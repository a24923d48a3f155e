//! Takes the events of an epoll instance in an order that does not depend on its history.
//!
//! The kernel returns events in the order of its ready list, in which a drained descriptor keeps its place. No interface shows that
//! place, so a checkpoint could not restore it. epoll(7) promises no order.

use std::io;
use std::os::fd::{AsRawFd, OwnedFd};

use rustix::buffer::spare_capacity;
use rustix::event::epoll::{self, Event, EventData, EventFlags};
use serde::{Deserialize, Serialize};

use super::LiveProgram;
use super::arch::{Sysno, epoll_event};
use super::descriptors::NO_WAIT;
use super::inject::checked;
use super::layout::{MAX_FDS, SCRATCH};
use super::sys::tracee::Tracee;
use super::thread::Id;

/// An entry of an instance's interest list.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Interest {
    pub fd: i32,
    events: u32,
    pub data: u64,
    inode: u64,
}

impl Interest {
    /// Reads the interest list of an instance.
    pub fn all_of(instance: &OwnedFd) -> io::Result<Vec<Interest>> {
        let text = std::fs::read_to_string(format!("/proc/self/fdinfo/{}", instance.as_raw_fd()))?;
        let all = text.lines().filter(|line| line.starts_with("tfd:")).map(Interest::parse);
        all.collect::<Option<_>>().ok_or_else(|| io::Error::other("/proc/PID/fdinfo has an unknown format"))
    }

    fn parse(line: &str) -> Option<Interest> {
        let field = |name, radix| {
            let value = line.split_once(name)?.1.split_whitespace().next()?;
            u64::from_str_radix(value, radix).ok()
        };
        let (fd, events) = (field("tfd:", 10)? as i32, field("events:", 16)? as u32);
        Some(Interest { fd, events, data: field("data:", 16)?, inode: field("ino:", 16)? })
    }

    pub fn is_edge_triggered(&self) -> bool {
        self.events & EventFlags::ET.bits() != 0
    }

    /// Whether [`LiveProgram::rearm`] undoes the taking of an event. An entry whose descriptor was closed cannot be named, and one
    /// with `EPOLLONESHOT` loses its events.
    pub fn can_be_rearmed(&self, tracee: Tracee) -> bool {
        let status = rustix::fs::stat(format!("/proc/{}/fd/{}", tracee.0, self.fd));
        !self.is_one_shot() && status.is_ok_and(|status| status.st_ino == self.inode)
    }

    fn is_one_shot(&self) -> bool {
        self.events & EventFlags::ONESHOT.bits() != 0
    }

    /// The `struct epoll_event` for `epoll_ctl`.
    pub fn encode(&self) -> Vec<u8> {
        let (flags, data) = (EventFlags::from_bits_retain(self.events), EventData::new_u64(self.data));
        epoll_event(Event { flags, data }).collect()
    }
}

/// Removes at most `count` events from an instance, in the kernel's order.
pub fn take_events(instance: &OwnedFd, count: usize) -> io::Result<Vec<Event>> {
    let mut events = Vec::with_capacity(count.max(1));
    epoll::wait(instance, spare_capacity(&mut events), NO_WAIT)?;
    Ok(events)
}

pub fn data_of(event: &Event) -> u64 {
    { event.data }.u64()
}

fn sort(events: &mut [Event], first_data: u64) {
    sorted::sort_by_key(events, |event| (data_of(event).wrapping_sub(first_data), { event.flags }.bits()));
}

impl LiveProgram {
    /// Takes at most `count` events of a thread's instance `fd`, ordered by their data. If more are ready, they take turns.
    pub(super) fn take_ordered(&mut self, id: Id, fd: i32, instance: &OwnedFd, count: usize) -> io::Result<Vec<Event>> {
        let count = count.min(MAX_FDS as usize);
        let mut events = take_events(instance, count)?;
        let interests = if events.len() == count { Interest::all_of(instance)? } else { Vec::new() };
        let tracee = self.thread(id).tracee;
        let is_repeatable = |it: &Interest| !it.is_one_shot() && (!it.is_edge_triggered() || it.can_be_rearmed(tracee));
        if interests.len() > count && interests.iter().all(is_repeatable) {
            self.rearm(id, fd, &interests, &events)?;
            events = take_events(instance, interests.len())?;
            if events.len() > count {
                sort(&mut events, self.thread(id).last_epoll_data.wrapping_add(1));
                self.rearm(id, fd, &interests, &events.split_off(count))?;
                self.thread(id).last_epoll_data = data_of(&events[count - 1]);
            }
        }
        sort(&mut events, 0);
        Ok(events)
    }

    /// Makes an instance report events again that were taken from it. It does so by itself for level-triggered entries.
    pub(super) fn rearm(&mut self, id: Id, fd: i32, interests: &[Interest], taken: &[Event]) -> io::Result<()> {
        let is_lost = |it: &&Interest| it.is_edge_triggered() && taken.iter().any(|event| data_of(event) == it.data);
        for interest in interests.iter().filter(is_lost) {
            self.thread(id).tracee.write(SCRATCH, &interest.encode())?;
            let arguments = [fd as u64, libc::EPOLL_CTL_MOD as u64, interest.fd as u64, SCRATCH];
            checked(self.inject(id, Sysno::epoll_ctl, &arguments)?)?;
        }
        Ok(())
    }
}
