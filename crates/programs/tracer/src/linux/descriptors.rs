//! Finds out what a program's descriptors refer to, and keeps copies of those that a call can wait for.
//!
//! Pipes, epoll instances and the like stay the kernel's. With a copy, the tracer can test them without resuming the program.

use std::io::{self, IoSliceMut};
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;

use rustix::event::{PollFd, PollFlags, Timespec};
use rustix::fs::OFlags;
use rustix::net::{RecvAncillaryBuffer, RecvAncillaryMessage, RecvFlags, recvmsg};
use serde::{Deserialize, Serialize};

use super::LiveProgram;
use super::arch::Sysno;
use super::inject::checked;
use super::layout::{CONTROL_FD, MAX_FDS, SCRATCH};
use super::memory::words;
use super::shared_fd::SharedFd;
use super::thread::Id;
use crate::{ConnectionId, Stream};

#[derive(Clone, Serialize, Deserialize)]
pub enum Descriptor {
    /// A file, a directory or a device that is always ready.
    File,
    /// `/dev/random` or `/dev/urandom`.
    Random,
    /// Standard output or standard error.
    Output(Stream),
    /// One of the sockets that the tracer simulates, with a copy.
    Socket(ConnectionId, SharedFd),
    /// A copy of a pipe, a socket pair, an eventfd or an epoll instance.
    Waitable(SharedFd),
}

impl Descriptor {
    /// The tracer's copy, unless the descriptor is always ready.
    pub fn copy(&self) -> Option<&SharedFd> {
        match self {
            Descriptor::Socket(_, copy) | Descriptor::Waitable(copy) => Some(copy),
            Descriptor::File | Descriptor::Random | Descriptor::Output(_) => None,
        }
    }
}

/// The timeout of a call that only tests for readiness.
pub const NO_WAIT: Option<&Timespec> = Some(&Timespec { tv_sec: 0, tv_nsec: 0 });

/// Tests descriptors for readiness without waiting.
pub fn poll_now(descriptors: &mut [PollFd<'_>]) -> io::Result<usize> {
    Ok(rustix::io::retry_on_intr(|| rustix::event::poll(descriptors, NO_WAIT))?)
}

/// Those of `events` that a descriptor is ready for, and its errors.
pub fn ready_events(descriptor: &OwnedFd, events: PollFlags) -> io::Result<PollFlags> {
    let mut entry = [PollFd::new(descriptor, events)];
    poll_now(&mut entry).map(|_| entry[0].revents())
}

pub fn is_blocking(descriptor: &OwnedFd) -> io::Result<bool> {
    Ok(!rustix::fs::fcntl_getfl(descriptor)?.contains(OFlags::NONBLOCK))
}

impl LiveProgram {
    /// Examines a descriptor of a thread that has stopped at a call. Returns `None` if it is not open.
    pub(super) fn descriptor(&mut self, id: Id, fd: i32) -> io::Result<Option<Descriptor>> {
        if let Some(known) = self.process_of(id).descriptors.get(&fd) {
            return Ok(Some(known.clone()));
        }
        let own = format!("/proc/{}/fd/{fd}", self.thread(id).tracee.0);
        let Some(link) = std::fs::read_link(&own).ok().filter(|_| fd < MAX_FDS) else { return Ok(None) };
        let link = link.to_string_lossy();
        let inode = link.split_once(":[").and_then(|(_, rest)| rest.trim_end_matches(']').parse().ok());
        let stream = self.streams.iter().find(|(_, other)| link.starts_with("pipe:") && Some(*other) == inode);
        let descriptor = match (&*link, stream) {
            ("/dev/random" | "/dev/urandom", _) => Descriptor::Random,
            (path, _) if path.starts_with('/') && !self.is_named_pipe(path.as_ref(), own.as_ref()) => Descriptor::File,
            (_, Some((stream, _))) => Descriptor::Output(*stream),
            _ => {
                let copy = SharedFd::from(self.copy_descriptor(id, fd)?);
                match inode.filter(|_| link.starts_with("socket:")).and_then(|inode| self.network.find(inode)) {
                    Some(socket) => Descriptor::Socket(socket, copy),
                    None => Descriptor::Waitable(copy),
                }
            }
        };
        self.process_of(id).descriptors.insert(fd, descriptor.clone());
        Ok(Some(descriptor))
    }

    /// Drops the tracer's state of descriptors that are about to be closed. A copy would keep them open.
    pub(super) fn forget_descriptors(&mut self, id: Id, is_closed: impl Fn(i32) -> bool) {
        let process = self.thread(id).process;
        self.close_files(process, &is_closed);
        let process = self.process_of(id);
        process.descriptors.retain(|fd, _| !is_closed(*fd));
        process.owners.retain(|fd, _| !is_closed(*fd));
        process.listings.retain(|fd, _| !is_closed(*fd));
        process.timer_descriptors.retain(|fd, _| !is_closed(*fd));
        process.signal_descriptors.retain(|fd, _| !is_closed(*fd));
        self.network.expect_close();
        self.retry_locks();
    }

    /// Has a thread send a descriptor over the control socket. `pidfd_getfd` would be simpler, but containers forbid it.
    pub(super) fn copy_descriptor(&mut self, id: Id, fd: i32) -> io::Result<OwnedFd> {
        // A `msghdr`, its `iovec` of one byte, and its `cmsghdr` with SCM_RIGHTS.
        let (buffer, control) = (SCRATCH + 56, SCRATCH + 72);
        let level_and_type = libc::SOL_SOCKET as u64 | (libc::SCM_RIGHTS as u64) << 32;
        let message = words(&[0, 0, buffer, 1, control, 24, 0, SCRATCH, 1, 20, level_and_type, fd as u64]);
        self.thread(id).tracee.write(SCRATCH, &message)?;
        checked(self.inject(id, Sysno::sendmsg, &[CONTROL_FD as u64, SCRATCH, libc::MSG_NOSIGNAL as u64])?)?;

        let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
        let mut received = RecvAncillaryBuffer::new(&mut space);
        let flags = RecvFlags::CMSG_CLOEXEC | RecvFlags::DONTWAIT;
        recvmsg(&self.control, &mut [IoSliceMut::new(&mut [0])], &mut received, flags)?;
        let copy = received.drain().find_map(|message| match message {
            RecvAncillaryMessage::ScmRights(mut descriptors) => descriptors.next(),
            _ => None,
        });
        copy.ok_or_else(|| io::Error::from_raw_os_error(libc::EMFILE))
    }
}
