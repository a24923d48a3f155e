//! Simulates one socket with a Unix socket pair, whose one end the program has.
//!
//! Received bytes are written to the pair, so the kernel's `read`, `poll` and epoll work unchanged. Written bytes are copied from the
//! program's memory instead. That leaves the other direction of the pair free for signalling:
//!
//! - Filler makes the program's end unwritable, as a socket is while it connects or its buffer is full.
//! - One byte always stays unread, so that closing the tracer's end makes the kernel report `ECONNRESET`.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::OwnedFd;

use rustix::event::{PollFd, PollFlags};
use rustix::fs::fstat;
use rustix::io::Errno;
use rustix::net::{RecvFlags, SendFlags, Shutdown, recv, send, shutdown, sockopt};
use serde::{Deserialize, Serialize};

use super::{Family, timeouts};
use crate::linux::clock::SECOND;
use crate::linux::memory::parse_words;
use crate::linux::shared_fd::SharedFd;
use crate::{ConnectionId, SocketTimeouts};

/// The number of written bytes that the caller has not taken, at which a socket is full.
const SEND_BUFFER: usize = 256 << 10;
/// The buffer size that is set for received bytes. The kernel doubles it, to Linux's default limit.
const RECEIVE_BUFFER: usize = 106_496;
/// A Unix socket is unwritable while a quarter of its buffer is in use. The program's end has a buffer of twice this size.
const FILLER: [u8; 8192] = [0; 8192];
const FIRST_LOCAL_PORT: u32 = 32_768;

/// The local port of a socket that has not been bound to one.
pub fn ephemeral_port(id: ConnectionId) -> u16 {
    (FIRST_LOCAL_PORT + id.0 % 28_000) as u16
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Kind {
    Tcp,
    /// Reaches only the name server.
    Udp,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum SocketState {
    New,
    Connecting,
    Open,
    /// The attempt to connect failed, or the connection was reset.
    Broken,
}

/// The effect that a write would have.
pub enum Writability {
    Ready,
    Full,
    NotConnected,
    ShutDown,
    Broken,
    Datagrams,
}

#[derive(Serialize, Deserialize)]
pub struct Socket {
    pub kind: Kind,
    pub family: Family,
    pub state: SocketState,
    pub inode: u64,
    pub local: SocketAddrV4,
    pub peer: Option<SocketAddrV4>,
    /// Whether the caller knows the connection.
    pub is_bridged: bool,
    /// `None` once the socket is broken.
    tracer_end: Option<SharedFd>,
    is_filled: bool,
    has_stopped_writing: bool,
    untaken: usize,
    /// Received bytes that do not fit into the pair yet.
    undelivered: VecDeque<u8>,
    /// Whether the end of the stream follows `undelivered`.
    is_end_pending: bool,
    error: Option<i32>,
    pub options: BTreeMap<(i32, i32), Vec<u8>>,
    /// Whether the caller has got the timeouts among the current `options`.
    has_reported_timeouts: bool,
}

impl Socket {
    pub fn new(id: ConnectionId, kind: Kind, program_end: &OwnedFd, tracer_end: OwnedFd) -> io::Result<Socket> {
        sockopt::set_socket_send_buffer_size(program_end, FILLER.len())?;
        sockopt::set_socket_send_buffer_size(&tracer_end, RECEIVE_BUFFER)?;
        let mut socket = Socket {
            kind,
            family: Family::V4,
            state: SocketState::New,
            inode: fstat(program_end)?.st_ino,
            local: SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, ephemeral_port(id)),
            peer: None,
            is_bridged: false,
            tracer_end: Some(tracer_end.into()),
            is_filled: false,
            has_stopped_writing: false,
            untaken: 0,
            undelivered: VecDeque::new(),
            is_end_pending: false,
            error: None,
            options: BTreeMap::new(),
            has_reported_timeouts: false,
        };
        if kind == Kind::Tcp {
            socket.fill(program_end)?;
        }
        Ok(socket)
    }

    fn fill(&mut self, program_end: &OwnedFd) -> io::Result<()> {
        if !std::mem::replace(&mut self.is_filled, true) {
            // The byte that stays unread needs a message of its own, because the kernel frees whole messages.
            for message in [&FILLER[..], &[0]] {
                send(program_end, message, SendFlags::DONTWAIT | SendFlags::NOSIGNAL)?;
            }
        }
        Ok(())
    }

    fn unfill(&mut self) -> io::Result<()> {
        if let (true, Some(end)) = (std::mem::take(&mut self.is_filled), &self.tracer_end) {
            let mut filler = vec![0; rustix::io::ioctl_fionread(end)?.saturating_sub(1) as usize];
            recv(end, &mut filler[..], RecvFlags::DONTWAIT)?;
        }
        Ok(())
    }

    /// Sets the local address. Port 0 keeps the one that the socket was given.
    pub fn bind(&mut self, address: SocketAddrV4) {
        self.local =
            SocketAddrV4::new(*address.ip(), if address.port() == 0 { self.local.port() } else { address.port() });
    }

    pub fn begin_connecting(&mut self, from: Ipv4Addr, to: SocketAddrV4) {
        (self.state, self.peer) = (SocketState::Connecting, Some(to));
        self.local.set_ip(from);
    }

    pub fn open(&mut self) -> io::Result<()> {
        assert_eq!(self.state, SocketState::Connecting, "only an attempt to connect can succeed");
        self.state = SocketState::Open;
        self.unfill()
    }

    /// Breaks the socket. The program can still read the bytes that fit into the pair.
    pub fn fail(&mut self, errno: i32) -> io::Result<()> {
        self.deliver()?;
        (self.state, self.error, self.tracer_end) = (SocketState::Broken, Some(errno), None);
        Ok(())
    }

    pub fn take_error(&mut self) -> Option<i32> {
        self.error.take()
    }

    /// Returns whether the socket was open for writing until now.
    pub fn stop_writing(&mut self) -> bool {
        !std::mem::replace(&mut self.has_stopped_writing, true) && self.state == SocketState::Open
    }

    pub fn writability(&mut self, program_end: &OwnedFd) -> io::Result<Writability> {
        Ok(match self.state {
            _ if self.kind == Kind::Udp => Writability::Datagrams,
            SocketState::New => Writability::NotConnected,
            SocketState::Broken => Writability::Broken,
            _ if self.has_stopped_writing => Writability::ShutDown,
            SocketState::Open if self.untaken < SEND_BUFFER => Writability::Ready,
            SocketState::Open | SocketState::Connecting => self.fill(program_end).map(|()| Writability::Full)?,
        })
    }

    pub fn add_untaken(&mut self, count: usize) {
        self.untaken += count;
    }

    pub fn remove_untaken(&mut self, count: usize) -> io::Result<()> {
        self.untaken = self.untaken.checked_sub(count).expect("only written bytes can be taken");
        if self.state == SocketState::Open && self.untaken < SEND_BUFFER { self.unfill() } else { Ok(()) }
    }

    pub fn receive(&mut self, bytes: &[u8]) {
        self.undelivered.extend(bytes);
    }

    /// Passes a datagram to the program, or drops it if the buffer is full.
    pub fn receive_datagram(&self, bytes: &[u8]) {
        let _ = self.tracer_end.as_ref().map(|end| send(end, bytes, SendFlags::DONTWAIT | SendFlags::NOSIGNAL));
    }

    pub fn receive_end(&mut self) {
        self.is_end_pending = true;
    }

    /// Moves as many received bytes into the pair as fit.
    pub fn deliver(&mut self) -> io::Result<()> {
        let Some(end) = &self.tracer_end else { return Ok(()) };
        if !self.undelivered.is_empty() {
            match send(end, self.undelivered.make_contiguous(), SendFlags::DONTWAIT | SendFlags::NOSIGNAL) {
                Ok(count) => drop(self.undelivered.drain(..count)),
                Err(Errno::AGAIN) => {}
                // The program has shut the socket down for reading, or is closing it.
                Err(Errno::PIPE | Errno::CONNRESET) => self.undelivered.clear(),
                Err(other) => return Err(other.into()),
            }
        }
        if self.undelivered.is_empty() && std::mem::take(&mut self.is_end_pending) {
            shutdown(end, Shutdown::Write)?;
        }
        Ok(())
    }

    /// An entry for `poll`, which reports `HUP` once no process has a descriptor for the socket, and with it `ERR` if
    /// bytes in the pair were unread. `None` for a broken socket.
    pub fn poll_entry(&self) -> Option<PollFd<'_>> {
        self.tracer_end.as_ref().map(|end| PollFd::new(end, PollFlags::empty()))
    }

    /// The inodes of the program's end and of the tracer's, unless the socket is broken.
    pub fn pair(&self) -> io::Result<Option<(u64, u64)>> {
        Ok(self.tracer_end.as_ref().map(fstat).transpose()?.map(|end| (self.inode, end.st_ino)))
    }

    /// The number of received bytes that do not fit into the pair yet.
    pub fn undelivered(&self) -> usize {
        self.undelivered.len()
    }

    /// Whether `SO_LINGER` is on with a time of zero, so that closing sends RST.
    pub fn aborts_on_close(&self) -> bool {
        let linger = self.options.get(&(libc::SOL_SOCKET, libc::SO_LINGER));
        self.has_flag(libc::SO_LINGER) && linger.is_some_and(|value| value.ends_with(&[0; 4]))
    }

    /// Whether an option of the level `SOL_SOCKET` is on.
    pub fn has_flag(&self, name: i32) -> bool {
        self.options.get(&(libc::SOL_SOCKET, name)).is_some_and(|value| value.iter().take(4).any(|byte| *byte != 0))
    }

    /// Returns false, and changes nothing, if the value is invalid.
    pub fn set_option(&mut self, level: i32, name: i32, value: Vec<u8>) -> bool {
        let is_valid = timeouts::is_valid(level, name, &value);
        if is_valid {
            self.options.insert((level, name), value);
            self.has_reported_timeouts = false;
        }
        is_valid
    }

    /// The timeouts of an open connection that the caller knows, once after each change of the options.
    pub fn take_new_timeouts(&mut self) -> Option<SocketTimeouts> {
        let is_open = self.is_bridged && self.state == SocketState::Open;
        let is_new = is_open && !std::mem::replace(&mut self.has_reported_timeouts, true);
        is_new.then(|| timeouts::of(&self.options, self.has_flag(libc::SO_KEEPALIVE)))
    }

    /// Returns true, once, if the socket has timed out. The kernel would report `ECONNRESET` for the pair instead.
    pub fn take_timeout(&mut self, program_end: &OwnedFd) -> io::Result<bool> {
        let has_timed_out = self.error.take_if(|error| *error == libc::ETIMEDOUT).is_some();
        if has_timed_out {
            // Reading the pair's error clears it.
            let _ = sockopt::socket_error(program_end)?;
        }
        Ok(has_timed_out)
    }

    /// The value of an option, or `None` if it is zero.
    pub fn option(&mut self, level: i32, name: i32) -> Option<Vec<u8>> {
        let number = match (level, name) {
            (libc::SOL_SOCKET, libc::SO_ERROR) => self.take_error()?,
            (libc::SOL_SOCKET, libc::SO_TYPE) if self.kind == Kind::Udp => libc::SOCK_DGRAM,
            (libc::SOL_SOCKET, libc::SO_TYPE) => libc::SOCK_STREAM,
            (libc::SOL_SOCKET, libc::SO_DOMAIN) if self.family == Family::V4 => libc::AF_INET,
            (libc::SOL_SOCKET, libc::SO_DOMAIN) => libc::AF_INET6,
            (libc::SOL_SOCKET, libc::SO_PROTOCOL) if self.kind == Kind::Tcp => libc::IPPROTO_TCP,
            (libc::SOL_SOCKET, libc::SO_SNDBUF | libc::SO_RCVBUF) => 2 * RECEIVE_BUFFER as i32,
            _ => match timeouts::value(&self.options, level, name) {
                Some(number) => number,
                None => return self.options.get(&(level, name)).cloned(),
            },
        };
        Some(number.to_le_bytes().to_vec())
    }

    /// The value of `SO_RCVTIMEO` or `SO_SNDTIMEO` in nanoseconds, if one is set.
    pub fn timeout(&self, name: i32) -> Option<i64> {
        let mut fields = parse_words(self.options.get(&(libc::SOL_SOCKET, name))?).map(|field| field as i64);
        let timeout = fields.next()?.saturating_mul(SECOND).saturating_add(fields.next()?.saturating_mul(1000));
        (timeout > 0).then_some(timeout)
    }
}
