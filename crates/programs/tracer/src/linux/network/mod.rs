//! Connects a program's sockets with the caller's inputs and outputs.

mod dns;
mod family;
mod listeners;
mod loopback;
mod names;
mod socket;
mod timeouts;

use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::OwnedFd;

use rustix::event::PollFlags;
use serde::{Deserialize, Serialize};

pub use self::family::Family;
use self::listeners::Unaccepted;
use self::names::Names;
pub use self::socket::{Kind, Socket, SocketState, Writability};
use super::descriptors::poll_now;
use crate::{ConnectError, ConnectionId, Input, Output, SocketReport};

/// The name server in the program's `/etc/resolv.conf`, which the tracer simulates.
pub const NAME_SERVER: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(127, 0, 0, 53), 53);
/// The number of received bytes beyond those in its pair at which a socket is reported as full.
const RECEIVE_LIMIT: usize = 256 << 10;

#[derive(Serialize, Deserialize)]
pub struct Network {
    pub names: Names,
    sockets: BTreeMap<ConnectionId, Socket>,
    /// The broken sockets, which need no updates. They stay, because the tracer does not notice when they are closed.
    broken: BTreeMap<ConnectionId, Socket>,
    /// The unanswered bytes of each connection to the name server.
    queries: BTreeMap<ConnectionId, Vec<u8>>,
    /// The sockets that listen for TCP connections, each with the number of those that may wait for `accept`.
    listeners: BTreeMap<ConnectionId, usize>,
    /// The connections for [`SocketReport::aborted`].
    aborted: Vec<ConnectionId>,
    /// The connections that wait for `accept`, oldest first.
    backlog: Vec<Unaccepted>,
    /// The other end of each accepted connection within the program.
    peers: BTreeMap<ConnectionId, ConnectionId>,
    next_id: u32,
    /// Whether the program may have closed a socket since the last update.
    expects_close: bool,
}

impl Network {
    pub fn new(own_name: &str, hosts: &[String]) -> Network {
        let (listeners, aborted, sockets, broken, queries, backlog, peers) = Default::default();
        let names = Names::new(own_name, hosts);
        Network {
            listeners,
            aborted,
            names,
            sockets,
            broken,
            queries,
            backlog,
            peers,
            next_id: 0,
            expects_close: false,
        }
    }

    pub fn all_sockets(&mut self) -> impl Iterator<Item = &mut Socket> {
        self.sockets.values_mut().chain(self.broken.values_mut())
    }

    pub fn new_id(&mut self) -> ConnectionId {
        self.next_id += 1;
        ConnectionId(self.next_id - 1)
    }

    pub fn add(&mut self, id: ConnectionId, kind: Kind, program_end: &OwnedFd, tracer_end: OwnedFd) -> io::Result<()> {
        self.sockets.insert(id, Socket::new(id, kind, program_end, tracer_end)?);
        Ok(())
    }

    /// Finds a socket by its inode, which all descriptors for it share.
    pub fn find(&self, inode: u64) -> Option<ConnectionId> {
        self.sockets.iter().chain(&self.broken).find(|(_, socket)| socket.inode == inode).map(|(id, _)| *id)
    }

    /// A socket for which the program has a descriptor.
    pub fn socket(&mut self, id: ConnectionId) -> &mut Socket {
        let socket = self.sockets.get_mut(&id).or_else(|| self.broken.get_mut(&id));
        socket.expect("a socket stays until its descriptors are closed")
    }

    pub fn connect(&mut self, id: ConnectionId, to: SocketAddrV4, outputs: &mut Vec<Output>) -> io::Result<()> {
        let host = self.names.name_of(*to.ip());
        let own_address = self.names.own_address();
        let socket = self.socket(id);
        socket.begin_connecting(if host == "localhost" { Ipv4Addr::LOCALHOST } else { own_address }, to);
        if socket.kind == Kind::Udp {
            return socket.open();
        }
        if to == NAME_SERVER {
            self.queries.insert(id, Vec::new());
            return self.socket(id).open();
        }
        if (host == "localhost" || *to.ip() == own_address) && self.connect_to_listener(id, to)? {
            return Ok(());
        }
        self.socket(id).is_bridged = true;
        outputs.push(Output::Connect { id, host, port: to.port() });
        Ok(())
    }

    pub fn write(&mut self, id: ConnectionId, bytes: Vec<u8>, outputs: &mut Vec<Output>) {
        let socket = self.sockets.get_mut(&id).expect("only an open socket is writable");
        match self.queries.get_mut(&id) {
            Some(buffered) => {
                buffered.extend(bytes);
                socket.receive(&dns::respond(buffered, |name| self.names.address_of(name)));
            }
            None if !socket.is_bridged => self.write_to_peer(id, &bytes),
            None => {
                socket.add_untaken(bytes.len());
                outputs.push(Output::Wrote(id, bytes));
            }
        }
    }

    /// Responds to a datagram for the name server.
    pub fn query(&mut self, id: ConnectionId, query: &[u8]) {
        if let Some(response) = dns::response(query, &mut |name| self.names.address_of(name)) {
            self.socket(id).receive_datagram(&response);
        }
    }

    /// Simulates `shutdown`. The kernel's would look like a close at the tracer's end.
    pub fn shut_down(&mut self, id: ConnectionId, how: i32, outputs: &mut Vec<Output>) {
        if how != libc::SHUT_WR {
            self.stop_listening(id, outputs);
        }
        let socket = self.socket(id);
        if matches!(how, libc::SHUT_RD | libc::SHUT_RDWR) {
            socket.receive_end();
        }
        if matches!(how, libc::SHUT_WR | libc::SHUT_RDWR) && socket.stop_writing() {
            outputs.extend(socket.is_bridged.then_some(Output::HalfClosed(id)));
            self.end_stream_of_peer(id);
        }
    }

    pub fn apply(&mut self, input: Input) -> io::Result<()> {
        let (Input::Connected(id)
        | Input::ConnectFailed(id, _)
        | Input::Received(id, _)
        | Input::Taken(id, _)
        | Input::PeerClosed(id)
        | Input::Reset(id)) = input
        else {
            return Ok(());
        };
        let Some(socket) = self.sockets.get_mut(&id).filter(|socket| socket.is_bridged) else {
            self.apply_to_unaccepted(id, input);
            return Ok(());
        };
        match input {
            Input::Connected(_) => socket.open()?,
            Input::ConnectFailed(_, ConnectError::Refused) => socket.fail(libc::ECONNREFUSED)?,
            Input::ConnectFailed(_, ConnectError::TimedOut) => socket.fail(libc::ETIMEDOUT)?,
            Input::Received(_, bytes) => socket.receive(&bytes),
            Input::Taken(_, count) => socket.remove_untaken(count)?,
            Input::PeerClosed(_) => socket.receive_end(),
            Input::Reset(_) => socket.fail(libc::ECONNRESET)?,
            Input::Terminate | Input::Interrupt => {}
        }
        self.broken.extend(self.sockets.extract_if(id..=id, |_, socket| socket.state == SocketState::Broken));
        Ok(())
    }

    /// Notes that descriptors are being closed.
    pub fn expect_close(&mut self) {
        self.expects_close = true;
    }

    /// Passes received bytes to the program, and reports the connections that it has closed.
    pub fn update(&mut self, outputs: &mut Vec<Output>) -> io::Result<()> {
        if std::mem::take(&mut self.expects_close) {
            self.remove_closed(outputs)?;
        }
        self.sockets.values_mut().try_for_each(Socket::deliver)
    }

    /// Removes the sockets for which no process has a descriptor any more.
    pub fn remove_closed(&mut self, outputs: &mut Vec<Output>) -> io::Result<()> {
        let entries = self.sockets.iter().filter_map(|(id, socket)| Some((*id, socket.poll_entry()?)));
        let (ids, mut entries): (Vec<_>, Vec<_>) = entries.unzip();
        if entries.is_empty() || poll_now(&mut entries)? == 0 {
            return Ok(());
        }
        let events: Vec<PollFlags> = entries.iter().map(|entry| entry.revents()).collect();
        for (id, events) in ids.into_iter().zip(events).filter(|(_, events)| events.contains(PollFlags::HUP)) {
            let socket = self.sockets.remove(&id).expect("the socket was polled");
            self.queries.remove(&id);
            self.end_stream_of_peer(id);
            self.peers.remove(&id);
            self.stop_listening(id, outputs);
            if socket.is_bridged {
                let has_unread = events.contains(PollFlags::ERR) || socket.undelivered() > 0;
                self.aborted.extend((has_unread || socket.aborts_on_close()).then_some(id));
                outputs.push(Output::Closed(id));
            }
        }
        Ok(())
    }

    pub fn report(&mut self) -> SocketReport {
        let waiting = self.backlog.iter().map(|connection| (connection.client, connection.written.len()));
        let unread = self.sockets.iter().map(|(id, socket)| (*id, socket.undelivered())).chain(waiting);
        let full = unread.filter(|(_, bytes)| *bytes >= RECEIVE_LIMIT).map(|(id, _)| id).collect();
        let timeouts = self.sockets.iter_mut().filter_map(|(id, it)| Some((*id, it.take_new_timeouts()?))).collect();
        SocketReport {
            listening: self.listening_ports(),
            full,
            aborted: std::mem::take(&mut self.aborted),
            timeouts,
            threads: 0,
        }
    }
}
