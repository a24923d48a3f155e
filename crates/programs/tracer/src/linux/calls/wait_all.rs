//! Handles `MSG_WAITALL`. The kernel would block for the missing bytes while their sender is stopped, so the tracer
//! collects them.

use std::io;
use std::os::fd::OwnedFd;

use rustix::event::PollFlags;
use rustix::net::SocketType;
use rustix::net::sockopt::socket_type;

use super::transfer::{Buffers, may_wait, message_flags};
use super::{Call, Response};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::descriptors::{Descriptor, ready_events};

/// The offsets of `msg_namelen`, `msg_controllen` and `msg_flags` in a `msghdr`.
const NAME_LENGTH: u64 = 8;
const CONTROL_LENGTH: u64 = 40;
const FLAGS: u64 = 48;

impl LiveProgram {
    /// Receives until the buffers are full, the stream ends, or a timeout or a signal comes. Returns `None` if the call
    /// can be handled as any other read.
    pub(super) fn receive_all(&mut self, call: Call) -> io::Result<Option<Response>> {
        if message_flags(call) & (libc::MSG_WAITALL | libc::MSG_PEEK) != libc::MSG_WAITALL {
            return Ok(None);
        }
        let (copy, timeout) = match self.descriptor(call.thread, call.int(0))? {
            Some(Descriptor::Socket(id, copy)) => (copy, self.network.socket(id).timeout(libc::SO_RCVTIMEO)),
            // Only the kernel can pass descriptors to the program.
            Some(Descriptor::Waitable(copy)) if !has_control_buffer(call)? => (copy, None),
            _ => return Ok(None),
        };
        if socket_type(&copy) != Ok(SocketType::STREAM) || !may_wait(call, &copy)? {
            return Ok(None);
        }
        let (buffers, before) = (Buffers::of(call)?, self.thread(call.thread).attempt.written);
        let bytes = read_available(&copy, buffers.length().saturating_sub(before))?;
        let received = before + bytes.len() as u64;
        if received == 0 {
            return Ok(None);
        }
        buffers.write(call, before, &bytes)?;
        clear_metadata(call)?;
        self.thread(call.thread).attempt.written = received;
        // A drained socket is readable only at its end or with an error, which the next call reports.
        if received == buffers.length() || !ready_events(&copy, PollFlags::IN)?.is_empty() {
            return Ok(Some(Response::Return(received as i64)));
        }
        Ok(Some(self.wait_until_ready(call, copy, PollFlags::IN, timeout)))
    }
}

/// Reads at most `limit` bytes without waiting.
fn read_available(socket: &OwnedFd, limit: u64) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; rustix::io::ioctl_fionread(socket).unwrap_or(0).min(limit) as usize];
    let count = if bytes.is_empty() { 0 } else { rustix::io::read(socket, &mut bytes[..])? };
    bytes.truncate(count);
    Ok(bytes)
}

fn has_control_buffer(call: Call) -> io::Result<bool> {
    Ok(call.is(Sysno::recvmsg) && call.tracee.read_words(call.arguments[1].wrapping_add(CONTROL_LENGTH))? != [0])
}

/// Reports that the bytes came without a sender's address, control data or flags.
fn clear_metadata(call: Call) -> io::Result<()> {
    let [_, header, _, _, address, address_length] = call.arguments;
    if call.is(Sysno::recvmsg) {
        let clear = |offset| call.tracee.write(header.wrapping_add(offset), &[0; 4]);
        return [NAME_LENGTH, CONTROL_LENGTH, FLAGS].into_iter().try_for_each(clear);
    }
    if address == 0 { Ok(()) } else { call.tracee.write(address_length, &[0; 4]) }
}
