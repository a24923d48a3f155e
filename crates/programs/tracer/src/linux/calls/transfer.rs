//! Handles reading and writing. A call that would block waits in the tracer instead.

use std::fs::File;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::fs::FileExt;

use rand::Rng;
use rustix::event::PollFlags;

use super::durability::descriptor_path;
use super::{Call, Response, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::descriptors::{Descriptor, is_blocking, ready_events};
use crate::linux::network::{Kind, SocketState, Writability};
use crate::linux::shared_fd::SharedFd;
use crate::linux::thread::Wait;
use crate::{ConnectionId, Output};

/// The number of bytes that a writable pipe takes without blocking.
const PIPE_BUF: u64 = 4096;
/// The most bytes that the tracer copies at once.
const MAX_CHUNK: u64 = 1 << 20;
const WOULD_BLOCK: i64 = -libc::EAGAIN as i64;

/// The buffers of a call, as pairs of an address and a length.
pub struct Buffers(Vec<(u64, u64)>);

impl Buffers {
    pub fn of(call: Call) -> io::Result<Buffers> {
        let [_, address, length, ..] = call.arguments;
        Ok(Buffers(match call.name {
            Some(Sysno::readv | Sysno::writev | Sysno::pwritev) => call.tracee.read_buffers(address, length)?,
            Some(Sysno::recvmsg | Sysno::sendmsg) => {
                let [_, _, buffers, count] = call.tracee.read_words(address)?;
                call.tracee.read_buffers(buffers, count)?
            }
            _ => vec![(address, length)],
        }))
    }

    /// The first buffer, or an empty one.
    pub fn first(&self) -> (u64, u64) {
        self.0.first().copied().unwrap_or_default()
    }

    pub fn length(&self) -> u64 {
        self.0.iter().fold(0, |sum, (_, length)| sum.saturating_add(*length))
    }

    /// Reads at most `limit` bytes, after the first `skip`.
    pub fn read(&self, call: Call, mut skip: u64, limit: u64) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        for (address, length) in &self.0 {
            let (start, skipped) = (bytes.len(), skip.min(*length));
            skip -= skipped;
            bytes.resize(start + (length - skipped).min(limit - start as u64) as usize, 0);
            if bytes.len() > start {
                call.tracee.read_into(address.wrapping_add(skipped), &mut bytes[start..])?;
            }
        }
        Ok(bytes)
    }

    /// Fills the buffers with `bytes`, after the first `skip`.
    pub fn write(&self, call: Call, mut skip: u64, mut bytes: &[u8]) -> io::Result<()> {
        for (address, length) in &self.0 {
            let skipped = skip.min(*length);
            let (part, rest) = bytes.split_at(bytes.len().min((length - skipped) as usize));
            if !part.is_empty() {
                call.tracee.write(address.wrapping_add(skipped), part)?;
            }
            (skip, bytes) = (skip - skipped, rest);
        }
        Ok(())
    }
}

/// The `MSG_` flags of a call; 0 if it takes none.
pub(super) fn message_flags(call: Call) -> i32 {
    match call.name {
        Some(Sysno::recvfrom | Sysno::sendto) => call.int(3),
        Some(Sysno::recvmsg | Sysno::sendmsg) => call.int(2),
        _ => 0,
    }
}

/// Whether the call waits if the descriptor is not ready.
pub(super) fn may_wait(call: Call, copy: &OwnedFd) -> io::Result<bool> {
    Ok(message_flags(call) & libc::MSG_DONTWAIT == 0 && is_blocking(copy)?)
}

impl LiveProgram {
    pub(super) fn read(&mut self, call: Call) -> io::Result<Response> {
        if call.is(Sysno::read) && self.is_signal_descriptor(call.thread, call.int(0)) {
            return self.read_signals(call);
        }
        if let Some(response) = self.receive_all(call)? {
            return Ok(response);
        }
        let (copy, timeout) = match self.descriptor(call.thread, call.int(0))? {
            Some(Descriptor::Random) => {
                let (address, length) = Buffers::of(call)?.first();
                return self.write_random(call, address, length);
            }
            Some(Descriptor::Socket(id, copy)) => {
                let socket = self.network.socket(id);
                if socket.kind == Kind::Udp && !ready_events(&copy, PollFlags::IN)?.is_empty() {
                    return self.receive_udp(call, id);
                }
                let is_drained = socket.state == SocketState::Broken && rustix::io::ioctl_fionread(&copy)? == 0;
                if is_drained && socket.take_timeout(&copy)? {
                    return Ok(failure(libc::ETIMEDOUT));
                }
                (copy, socket.timeout(libc::SO_RCVTIMEO))
            }
            Some(Descriptor::Waitable(copy)) => (copy, None),
            Some(Descriptor::File | Descriptor::Output(_)) | None => return Ok(Response::Execute),
        };
        if !may_wait(call, &copy)? || !ready_events(&copy, PollFlags::IN)?.is_empty() {
            return Ok(Response::Execute);
        }
        Ok(self.wait_until_ready(call, copy, PollFlags::IN, timeout))
    }

    /// Fills a buffer of the program with seeded bytes, and returns their number.
    pub(super) fn write_random(&mut self, call: Call, address: u64, length: u64) -> io::Result<Response> {
        let mut bytes = vec![0; length.min(MAX_CHUNK) as usize];
        self.random.fill_bytes(&mut bytes);
        call.tracee.write(address, &bytes).map(|()| Response::Return(bytes.len() as i64))
    }

    pub(super) fn write(&mut self, call: Call) -> io::Result<Response> {
        self.thread(call.thread).on_write();
        match self.descriptor(call.thread, call.int(0))? {
            Some(Descriptor::Output(stream)) => {
                let bytes = Buffers::of(call)?.read(call, 0, MAX_CHUNK)?;
                let length = bytes.len() as i64;
                self.outputs.push(Output::Printed(stream, bytes));
                Ok(Response::Return(length))
            }
            Some(Descriptor::Socket(id, copy)) => {
                let buffers = Buffers::of(call)?;
                self.write_to_socket(call, id, copy, buffers.length(), |skip| buffers.read(call, skip, MAX_CHUNK))
            }
            Some(Descriptor::Waitable(copy)) if may_wait(call, &copy)? => self.write_blocking(call, copy),
            Some(Descriptor::File) if call.is(Sysno::write) || call.is(Sysno::writev) => {
                super::paths::or_failure(self.write_file(call))
            }
            _ => Ok(Response::Execute),
        }
    }

    /// Handles `sendfile` with an offset from a regular file to a socket. Returns `None` for any other call.
    ///
    /// A JVM would otherwise map the file for each call, and the disk's model syncs mapped files at every `msync`.
    pub(super) fn send_file(&mut self, call: Call) -> io::Result<Option<Response>> {
        let [_, _, address, count, ..] = call.arguments;
        let Some(Descriptor::Socket(id, copy)) = self.descriptor(call.thread, call.int(0))? else { return Ok(None) };
        let source = descriptor_path(call, call.int(1));
        let status = source.metadata().ok().filter(|it| it.is_file() && call.is(Sysno::sendfile) && address != 0);
        let Some((status, Ok(file))) = status.map(|status| (status, File::open(source))) else { return Ok(None) };
        let [offset] = call.tracee.read_words(address)?;
        let length = count.min(status.len().saturating_sub(offset));
        let read = |skip: u64| {
            let mut bytes = vec![0; (length - skip).min(MAX_CHUNK) as usize];
            file.read_exact_at(&mut bytes, offset + skip).map(|()| bytes)
        };
        self.thread(call.thread).on_write();
        let response = self.write_to_socket(call, id, copy, length, read)?;
        if let Response::Return(sent @ 1..) | Response::Nothing(sent @ 1..) = response {
            call.tracee.write(address, &(offset + sent as u64).to_le_bytes())?;
        }
        Ok(Some(response))
    }

    /// Writes `length` bytes. `read` returns some of those after a number of bytes.
    fn write_to_socket(
        &mut self,
        call: Call,
        id: ConnectionId,
        copy: SharedFd,
        length: u64,
        read: impl Fn(u64) -> io::Result<Vec<u8>>,
    ) -> io::Result<Response> {
        loop {
            let written = self.thread(call.thread).attempt.written;
            match self.network.socket(id).writability(&copy)? {
                Writability::Ready if written < length => {
                    let bytes = read(written)?;
                    self.thread(call.thread).attempt.written += bytes.len() as u64;
                    self.network.write(id, bytes, &mut self.outputs);
                }
                Writability::Ready => return Ok(Response::Return(written as i64)),
                Writability::Datagrams => return self.send_udp(call, id, &read(0)?),
                Writability::Full if written < length && may_wait(call, &copy)? => {
                    let timeout = self.network.socket(id).timeout(libc::SO_SNDTIMEO);
                    return Ok(self.wait_until_ready(call, copy, PollFlags::OUT, timeout));
                }
                _ if written > 0 => return Ok(Response::Return(written as i64)),
                Writability::Full => return Ok(Response::Nothing(WOULD_BLOCK)),
                Writability::NotConnected => return Ok(failure(libc::ENOTCONN)),
                Writability::ShutDown => return Ok(failure(libc::EPIPE)),
                Writability::Broken if self.network.socket(id).take_timeout(&copy)? => {
                    return Ok(failure(libc::ETIMEDOUT));
                }
                // The kernel returns EPIPE, and raises SIGPIPE unless the call declines it.
                Writability::Broken => return Ok(Response::Execute),
            }
        }
    }

    /// Writes to a pipe or a socket pair. The kernel would block on more bytes than fit, so the tracer writes those in pieces.
    fn write_blocking(&mut self, call: Call, copy: SharedFd) -> io::Result<Response> {
        let buffers = Buffers::of(call)?;
        loop {
            let (written, events) = (self.thread(call.thread).attempt.written, ready_events(&copy, PollFlags::OUT)?);
            let is_broken = events.intersects(PollFlags::ERR | PollFlags::HUP);
            if written > 0 && (is_broken || written == buffers.length()) {
                return Ok(Response::Return(written as i64));
            } else if events.is_empty() {
                return Ok(self.wait_until_ready(call, copy, PollFlags::OUT, None));
            } else if is_broken || buffers.length() <= PIPE_BUF {
                return Ok(Response::Execute);
            }
            match rustix::io::write(&copy, &buffers.read(call, written, PIPE_BUF)?) {
                Ok(count) => self.thread(call.thread).attempt.written += count as u64,
                Err(error) => return Ok(failure(error.raw_os_error())),
            }
        }
    }

    /// Waits for a descriptor. At the timeout, the call returns the number of bytes moved so far, or else `EAGAIN`.
    pub(super) fn wait_until_ready(
        &mut self,
        call: Call,
        copy: SharedFd,
        events: PollFlags,
        timeout: Option<i64>,
    ) -> Response {
        let wait = Wait { descriptors: vec![(copy, events)], ..Wait::until(self.deadline(call, timeout)) };
        let written = self.thread(call.thread).attempt.written;
        self.wait_or(wait, if written > 0 { written as i64 } else { WOULD_BLOCK })
    }
}
