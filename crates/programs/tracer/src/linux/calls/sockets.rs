//! Makes a Unix socket pair look like a TCP socket. No socket of a program reaches a real network.

use std::io;
use std::net::SocketAddrV4;

use rustix::event::PollFlags;
use rustix::net::{RecvFlags, recv};

use super::{Call, Response, SUCCESS, failure};
use crate::linux::LiveProgram;
use crate::linux::arch::Sysno;
use crate::linux::descriptors::{Descriptor, is_blocking, ready_events};
use crate::linux::layout::SCRATCH;
use crate::linux::network::{Family, Kind, NAME_SERVER, SocketState};
use crate::linux::shared_fd::SharedFd;
use crate::linux::thread::Wait;
use crate::{ConnectionId, Output};

/// The longest value of a socket option, in bytes.
const MAX_OPTION: usize = 256;

/// Reads an address for a socket of this family. See [`Family::decode`].
fn read_address(call: Call, family: Family, address: u64) -> io::Result<Option<(SocketAddrV4, Family)>> {
    call.tracee.read_bytes(address, family.address_size()).map(|bytes| family.decode(&bytes))
}

/// Returns an address from `getsockname`, `getpeername` or `accept`.
fn return_address(call: Call, family: Family, address: SocketAddrV4) -> io::Result<Response> {
    call.tracee.write_sized(call.arguments[1], call.arguments[2], &family.encode(address)).map(|()| SUCCESS)
}

impl LiveProgram {
    pub(super) fn create_socket(&mut self, call: Call) -> io::Result<Response> {
        let flags = call.int(1) & (libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC);
        let kind = match (call.int(0), call.int(1) & !flags) {
            (libc::AF_UNIX, _) => return Ok(Response::Execute),
            (libc::AF_NETLINK, _) => return self.create_netlink_socket(call),
            (libc::AF_INET6, _) if self.identity.container().is_none() => return Ok(failure(libc::EAFNOSUPPORT)),
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM) => Kind::Tcp,
            (libc::AF_INET | libc::AF_INET6, libc::SOCK_DGRAM) => Kind::Udp,
            _ => return Ok(failure(libc::EAFNOSUPPORT)),
        };
        Ok(Response::Return(match self.open_socket(call, kind, flags, None)? {
            Ok((fd, id)) => {
                self.network.socket(id).family =
                    if call.int(0) == libc::AF_INET { Family::V4 } else { Family::DualStack };
                fd.into()
            }
            Err(error) => error,
        }))
    }

    /// Gives the program a new socket, with `id` if the caller knows it already. The inner error is the kernel's result, such as `-EMFILE`.
    fn open_socket(
        &mut self,
        call: Call,
        kind: Kind,
        flags: i32,
        id: Option<ConnectionId>,
    ) -> io::Result<Result<(i32, ConnectionId), i64>> {
        let pair_type = if kind == Kind::Udp { libc::SOCK_SEQPACKET } else { libc::SOCK_STREAM };
        let arguments = [libc::AF_UNIX as u64, (pair_type | flags) as u64, 0, SCRATCH];
        if let error @ ..0 = self.inject(call.thread, Sysno::socketpair, &arguments)? {
            return Ok(Err(error));
        }
        let (fd, other) = (call.tracee.read_int(SCRATCH)?, call.tracee.read_int(SCRATCH + 4)?);
        let (program_end, tracer_end) =
            (self.copy_descriptor(call.thread, fd)?, self.copy_descriptor(call.thread, other)?);
        self.inject(call.thread, Sysno::close, &[other as u64])?;
        let id = id.unwrap_or_else(|| self.network.new_id());
        self.network.add(id, kind, &program_end, tracer_end)?;
        self.process_of(call.thread).descriptors.insert(fd, Descriptor::Socket(id, program_end.into()));
        Ok(Ok((fd, id)))
    }

    pub(super) fn use_socket(&mut self, call: Call) -> io::Result<Response> {
        let Some(Descriptor::Socket(id, copy)) = self.descriptor(call.thread, call.int(0))? else {
            // The kernel never gets a program's address. `unix_sockets.rs` has handled these calls on Unix sockets.
            let has_address = matches!(call.name, Some(Sysno::connect | Sysno::bind));
            return Ok(if has_address { failure(libc::ENOTSOCK) } else { Response::Execute });
        };
        let socket = self.network.socket(id);
        match call.name.expect("the call is known") {
            Sysno::connect => self.connect(call, id, copy),
            Sysno::bind => self.bind(call, id),
            Sysno::listen => {
                match (socket.kind, socket.state) {
                    (Kind::Tcp, SocketState::New) => self.network.listen(id, call.int(1)),
                    (Kind::Tcp, _) => return Ok(failure(libc::EINVAL)),
                    _ => {}
                }
                Ok(SUCCESS)
            }
            Sysno::accept | Sysno::accept4 => self.accept(call, id, copy),
            Sysno::shutdown => {
                self.network.shut_down(id, call.int(1), &mut self.outputs);
                Ok(SUCCESS)
            }
            Sysno::getsockname => return_address(call, socket.family, socket.local),
            Sysno::getpeername => match socket.peer.filter(|_| socket.state == SocketState::Open) {
                Some(peer) => return_address(call, socket.family, peer),
                None => Ok(failure(libc::ENOTCONN)),
            },
            Sysno::setsockopt => {
                let value = call.tracee.read_bytes(call.arguments[3], (call.int(4) as usize).min(MAX_OPTION))?;
                if (call.int(1), call.int(2)) == (libc::IPPROTO_IPV6, libc::IPV6_V6ONLY) && socket.family != Family::V4
                {
                    socket.family =
                        if value.iter().all(|byte| *byte == 0) { Family::DualStack } else { Family::V6Only };
                }
                Ok(if socket.set_option(call.int(1), call.int(2), value) { SUCCESS } else { failure(libc::EINVAL) })
            }
            _ if (call.int(1), call.int(2)) == (libc::SOL_SOCKET, libc::SO_ACCEPTCONN) => {
                let value = i32::from(self.network.is_listening(id)).to_le_bytes();
                call.tracee.write_sized(call.arguments[3], call.arguments[4], &value).map(|()| SUCCESS)
            }
            _ => {
                let size = (call.tracee.read_int(call.arguments[4])? as usize).min(MAX_OPTION);
                let value = socket.option(call.int(1), call.int(2)).unwrap_or_else(|| vec![0; size]);
                call.tracee.write_sized(call.arguments[3], call.arguments[4], &value).map(|()| SUCCESS)
            }
        }
    }

    fn bind(&mut self, call: Call, id: ConnectionId) -> io::Result<Response> {
        let Some((address, family)) = read_address(call, self.network.socket(id).family, call.arguments[1])? else {
            return Ok(failure(libc::EADDRNOTAVAIL));
        };
        if self.network.socket(id).kind == Kind::Tcp {
            // The port's last listener may have been closed in this turn.
            self.network.remove_closed(&mut self.outputs)?;
            if self.network.is_in_use(id, address, family) {
                return Ok(failure(libc::EADDRINUSE));
            }
        }
        self.network.socket(id).family = family;
        self.network.socket(id).bind(address);
        Ok(SUCCESS)
    }

    fn accept(&mut self, call: Call, listener: ConnectionId, copy: SharedFd) -> io::Result<Response> {
        if !self.network.can_accept(listener) {
            let timeout = self.network.socket(listener).timeout(libc::SO_RCVTIMEO);
            return Ok(match is_blocking(&copy)? {
                // Only `shutdown` makes a listener readable without a connection.
                _ if !ready_events(&copy, PollFlags::IN)?.is_empty() => failure(libc::EINVAL),
                true => self.wait_until_ready(call, copy, PollFlags::IN, timeout),
                false => Response::Nothing(-i64::from(libc::EAGAIN)),
            });
        }
        let flags = if call.name == Some(Sysno::accept4) { call.int(3) } else { 0 };
        let (fd, id) = match self.open_socket(call, Kind::Tcp, flags, self.network.id_of_next(listener))? {
            Ok(socket) => socket,
            Err(error) => return Ok(Response::Return(error)),
        };
        // The byte that announced this connection.
        self.network.socket(listener).deliver()?;
        recv(&copy, &mut [0; 1], RecvFlags::DONTWAIT)?;
        let client = self.network.accept(listener, id)?;
        if call.arguments[1] != 0 {
            return_address(call, self.network.socket(id).family, client)?;
        }
        Ok(Response::Return(fd.into()))
    }

    fn connect(&mut self, call: Call, id: ConnectionId, copy: SharedFd) -> io::Result<Response> {
        if self.network.is_listening(id) {
            return Ok(failure(libc::EISCONN));
        }
        let was_new = self.network.socket(id).state == SocketState::New;
        if was_new || self.network.socket(id).kind == Kind::Udp {
            let Some((address, family)) = read_address(call, self.network.socket(id).family, call.arguments[1])? else {
                return Ok(failure(libc::ENETUNREACH));
            };
            self.network.socket(id).family = family;
            self.network.connect(id, address, &mut self.outputs)?;
        }
        let socket = self.network.socket(id);
        Ok(match socket.state {
            SocketState::Connecting if is_blocking(&copy)? => {
                let timeout = socket.timeout(libc::SO_SNDTIMEO);
                let wait =
                    Wait { descriptors: vec![(copy, PollFlags::OUT)], ..Wait::until(self.deadline(call, timeout)) };
                self.wait_or(wait, -i64::from(libc::EINPROGRESS))
            }
            SocketState::Connecting => failure(if was_new { libc::EINPROGRESS } else { libc::EALREADY }),
            SocketState::Open if was_new || call.is_retry || socket.kind == Kind::Udp => SUCCESS,
            SocketState::Open => failure(libc::EISCONN),
            SocketState::New | SocketState::Broken => failure(socket.take_error().unwrap_or(libc::ECONNABORTED)),
        })
    }

    /// Passes a datagram to the name server. Any other datagram is lost, and its destination is reported.
    pub(super) fn send_udp(&mut self, call: Call, id: ConnectionId, bytes: &[u8]) -> io::Result<Response> {
        let [address] = match call.name {
            Some(Sysno::sendto) => [call.arguments[4]],
            Some(Sysno::sendmsg) => call.tracee.read_words(call.arguments[1])?,
            _ => [0],
        };
        let socket = self.network.socket(id);
        let to = if address == 0 { socket.peer } else { read_address(call, socket.family, address)?.map(|it| it.0) };
        let Some(to) = to else {
            return Ok(failure(if address == 0 { libc::EDESTADDRREQ } else { libc::ENETUNREACH }));
        };
        if to == NAME_SERVER {
            self.network.query(id, bytes);
        } else {
            let host = self.network.names.name_of(*to.ip());
            self.report_once(Output::Unreachable, format!("{host}:{} (UDP)", to.port()));
        }
        Ok(Response::Return(bytes.len() as i64))
    }

    /// Receives a datagram that is ready. Resolvers check that its sender is the name server.
    pub(super) fn receive_udp(&mut self, call: Call, id: ConnectionId) -> io::Result<Response> {
        let (name, [address], length_address) = match call.name {
            Some(name @ Sysno::recvfrom) => (name, [call.arguments[4]], call.arguments[5]),
            Some(name @ Sysno::recvmsg) => (name, call.tracee.read_words(call.arguments[1])?, call.arguments[1] + 8),
            _ => return Ok(Response::Execute),
        };
        if address == 0 {
            return Ok(Response::Execute);
        }
        // The kernel replaces the size of the buffer by that of the pair's empty address.
        let size: [u8; 4] = call.tracee.read(length_address)?;
        let result = self.inject(call.thread, name, &call.arguments)?;
        call.tracee.write(length_address, &size)?;
        call.tracee.write_sized(address, length_address, &self.network.socket(id).family.encode(NAME_SERVER))?;
        Ok(Response::Return(result))
    }
}
