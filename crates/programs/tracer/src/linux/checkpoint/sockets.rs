//! Saves and restores the ends of Unix socket pairs, which also stand for a program's TCP sockets.

use std::collections::BTreeMap;
use std::io;
use std::os::fd::{AsFd, OwnedFd};

use rustix::event::PollFlags;
use rustix::net::{self, AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, sockopt};
use serde::{Deserialize, Serialize};

use super::refuse;
use crate::linux::descriptors::ready_events;
use crate::linux::shared_fd::SharedFd;
use crate::linux::sys::used_send_buffer;

/// The greatest number of messages into which unread bytes are split.
const MAX_MESSAGES: usize = 32;

#[derive(Serialize, Deserialize)]
pub struct SavedSocket {
    pub inode: u64,
    /// The inode of the other end, unless that is closed.
    peer: Option<u64>,
    kind: u32,
    /// The sizes of the buffers for sending and receiving.
    buffers: [usize; 2],
    unread: Vec<Vec<u8>>,
    /// Whether the peer has stopped writing.
    has_ended: bool,
    /// Whether the peer was closed with unread bytes, so that a read fails with `ECONNRESET`.
    is_reset: bool,
}

fn new_pair(kind: SocketType) -> io::Result<(OwnedFd, OwnedFd)> {
    Ok(net::socketpair(AddressFamily::UNIX, kind, SocketFlags::CLOEXEC, None)?)
}

fn set_buffers(socket: &OwnedFd, [send, receive]: [usize; 2]) -> io::Result<()> {
    // The kernel doubles these values.
    sockopt::set_socket_send_buffer_size(socket, send / 2)?;
    Ok(sockopt::set_socket_recv_buffer_size(socket, receive / 2)?)
}

fn send_all(socket: &OwnedFd, messages: &[Vec<u8>]) -> io::Result<()> {
    for message in messages {
        if net::send(socket, message, SendFlags::DONTWAIT | SendFlags::NOSIGNAL)? != message.len() {
            return Err(io::ErrorKind::WouldBlock.into());
        }
    }
    Ok(())
}

/// Splits unread bytes into messages that take as much of their sender's buffer as the original ones, whose lengths the kernel does
/// not show. That decides when the sender can write.
fn split_messages(bytes: &[u8], sender: &OwnedFd) -> io::Result<Vec<Vec<u8>>> {
    let (used, size) = (used_send_buffer(sender.as_fd())?, sockopt::socket_send_buffer_size(sender)?);
    for count in 1..=bytes.len().min(MAX_MESSAGES) {
        let (first, rest) = bytes.split_at(bytes.len() + 1 - count);
        let single_bytes = [first].into_iter().chain(rest.chunks(1)).map(Vec::from).collect();
        let equal_parts = bytes.chunks(bytes.len().div_ceil(count)).map(Vec::from).collect();
        for messages in [single_bytes, equal_parts] as [Vec<Vec<u8>>; 2] {
            let (trial, _receiver) = new_pair(SocketType::STREAM)?;
            set_buffers(&trial, [size; 2])?;
            if send_all(&trial, &messages).is_ok() && used_send_buffer(trial.as_fd())? == used {
                return Ok(messages);
            }
        }
    }
    refuse("a socket with many unread messages")
}

impl SavedSocket {
    /// Saves a socket with this inode. `peer` is the other end with its inode, if that is open.
    pub fn of(socket: &OwnedFd, inode: u64, peer: Option<(u64, &OwnedFd)>) -> io::Result<SavedSocket> {
        let (kind, events) = (sockopt::socket_type(socket)?, ready_events(socket, PollFlags::IN | PollFlags::RDHUP)?);
        let has_ended = events.contains(PollFlags::RDHUP);
        if peer.is_none() && !has_ended {
            return refuse("a Unix socket that is no end of a pair");
        }
        let mut bytes = vec![0; rustix::io::ioctl_fionread(socket)? as usize];
        let unread = match peer {
            _ if kind != SocketType::STREAM && (!bytes.is_empty() || events.contains(PollFlags::IN) && !has_ended) => {
                return refuse("an unread datagram");
            }
            _ if bytes.is_empty() => Vec::new(),
            _ if net::recv(socket, &mut bytes[..], RecvFlags::PEEK | RecvFlags::DONTWAIT)?.0 != bytes.len() => {
                return refuse("a socket with unread descriptors");
            }
            Some((_, sender)) if bytes.len() > 1 => split_messages(&bytes, sender)?,
            _ => vec![bytes],
        };
        Ok(SavedSocket {
            inode,
            peer: peer.map(|(inode, _)| inode),
            kind: kind.as_raw(),
            buffers: [sockopt::socket_send_buffer_size(socket)?, sockopt::socket_recv_buffer_size(socket)?],
            unread,
            has_ended,
            is_reset: events.contains(PollFlags::ERR),
        })
    }
}

/// Creates sockets, and returns them by their former inodes.
pub fn restore(sockets: &[&SavedSocket]) -> io::Result<BTreeMap<u64, SharedFd>> {
    // Each socket with its other end. The ends that the program lacks are closed on return.
    let mut pairs = BTreeMap::<u64, (SharedFd, SharedFd)>::new();
    for socket in sockets {
        if !pairs.contains_key(&socket.inode) {
            let (own, other) = new_pair(SocketType::from_raw(socket.kind))?;
            let (own, other) = (SharedFd::from(own), SharedFd::from(other));
            pairs.extend(socket.peer.map(|peer| (peer, (other.clone(), own.clone()))));
            pairs.insert(socket.inode, (own, other));
        }
        set_buffers(&pairs[&socket.inode].0, socket.buffers)?;
    }
    for socket in sockets {
        let (own, other) = &pairs[&socket.inode];
        send_all(other, &socket.unread)?;
        if socket.is_reset {
            send_all(own, &[vec![0]])?;
        }
    }
    for socket in sockets.iter().filter(|socket| socket.has_ended) {
        net::shutdown(&pairs[&socket.inode].1, net::Shutdown::Write)?;
    }
    Ok(pairs.into_iter().map(|(inode, (own, _))| (inode, own)).collect())
}
