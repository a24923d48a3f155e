//! Keeps the connections that wait for `accept`: those of the caller, and those of the program to itself.
//!
//! A listener has one unread byte for each such connection, so the kernel's `poll` and epoll work on it.

use std::io;
use std::net::SocketAddrV4;

use serde::{Deserialize, Serialize};

use super::socket::ephemeral_port;
use super::{Family, Network, SocketState};
use crate::{ConnectionId, Input, ListeningPort, Output};

/// The largest backlog: Linux's default of `net.core.somaxconn`.
const MAX_BACKLOG: usize = 4096;

/// A connection that its listener has not accepted yet.
#[derive(Serialize, Deserialize)]
pub struct Unaccepted {
    listener: ConnectionId,
    /// The program's own connecting socket, or else the id by which the caller knows the connection.
    pub client: ConnectionId,
    is_bridged: bool,
    from: SocketAddrV4,
    to: SocketAddrV4,
    pub written: Vec<u8>,
    pub has_ended: bool,
    is_reset: bool,
}

impl Network {
    /// Simulates `listen`. Linux queues one connection more than `backlog`.
    pub fn listen(&mut self, id: ConnectionId, backlog: i32) {
        self.listeners.insert(id, (backlog as u32 as usize).min(MAX_BACKLOG) + 1);
    }

    pub fn is_listening(&self, id: ConnectionId) -> bool {
        self.listeners.contains_key(&id)
    }

    /// Whether another listener keeps the socket from binding to this address.
    pub fn is_in_use(&self, id: ConnectionId, address: SocketAddrV4, family: Family) -> bool {
        let shares_port = |id| self.sockets.get(id).is_some_and(|socket| socket.has_flag(libc::SO_REUSEPORT));
        self.listeners.keys().any(|other| {
            let local = self.sockets[other].local;
            let overlaps = local.ip() == address.ip() || local.ip().is_unspecified() || address.ip().is_unspecified();
            local.port() == address.port()
                && overlaps
                && family.overlaps(self.sockets[other].family)
                && !(shares_port(&id) && shares_port(other))
        })
    }

    /// The number of further connections that fit into a listener's queue.
    fn room(&self, listener: ConnectionId) -> usize {
        self.listeners[&listener].saturating_sub(self.backlog.iter().filter(|it| it.listener == listener).count())
    }

    fn is_reachable(&self, listener: ConnectionId) -> bool {
        !self.sockets[&listener].local.ip().is_loopback() && self.sockets[&listener].family != Family::V6Only
    }

    pub fn listening_ports(&self) -> Vec<ListeningPort> {
        let mut ports: Vec<ListeningPort> = Vec::new();
        for id in self.listeners.keys() {
            let (port, is_reachable) = (self.sockets[id].local.port(), self.is_reachable(*id));
            let room = if is_reachable { self.room(*id) } else { 0 };
            match ports.iter_mut().find(|it| it.port == port) {
                Some(it) => (it.is_reachable, it.room) = (it.is_reachable || is_reachable, it.room + room),
                None => ports.push(ListeningPort { port, is_reachable, room }),
            }
        }
        ports
    }

    /// The listener on this port with the most room, for a local client of this family or else for a remote one.
    fn find_listener(&self, port: u16, local: Option<Family>) -> Option<ConnectionId> {
        let matches = |id: &ConnectionId| {
            self.sockets[id].local.port() == port
                && local.map_or(self.is_reachable(*id), |it| it.overlaps(self.sockets[id].family))
        };
        self.listeners.keys().rev().copied().filter(matches).max_by_key(|id| self.room(*id))
    }

    fn enqueue(&mut self, listener: ConnectionId, client: ConnectionId, from: SocketAddrV4, to: SocketAddrV4) {
        self.socket(listener).receive(&[0]);
        let is_bridged = !self.sockets.contains_key(&client);
        let (written, has_ended, is_reset) = Default::default();
        self.backlog.push(Unaccepted { listener, client, is_bridged, from, to, written, has_ended, is_reset });
    }

    /// Queues a connection from another machine. Returns `None` if no reachable socket listens on the port.
    pub fn connect_from(&mut self, host: &str, port: u16) -> Option<ConnectionId> {
        let (listener, address) = (self.find_listener(port, None)?, self.names.address_of(host)?);
        let id = self.new_id();
        let to = SocketAddrV4::new(self.names.own_address(), port);
        self.enqueue(listener, id, SocketAddrV4::new(address, ephemeral_port(id)), to);
        Some(id)
    }

    /// Opens the connection if one of the program's own sockets listens on the port. Returns whether one does.
    pub(super) fn connect_to_listener(&mut self, client: ConnectionId, to: SocketAddrV4) -> io::Result<bool> {
        let family = if self.socket(client).family == Family::V6Only { Family::V6Only } else { Family::V4 };
        let Some(listener) = self.find_listener(to.port(), Some(family)) else { return Ok(false) };
        let from = self.socket(client).local;
        self.enqueue(listener, client, from, to);
        self.socket(listener).deliver()?;
        self.socket(client).open().map(|()| true)
    }

    /// Keeps an input for a connection of the caller that has not been accepted.
    pub(super) fn apply_to_unaccepted(&mut self, id: ConnectionId, input: Input) {
        let Some(connection) = self.backlog.iter_mut().find(|it| it.is_bridged && it.client == id) else { return };
        match input {
            Input::Received(_, bytes) => connection.written.extend(bytes),
            Input::PeerClosed(_) => connection.has_ended = true,
            Input::Reset(_) => connection.is_reset = true,
            _ => {}
        }
    }

    pub fn can_accept(&self, listener: ConnectionId) -> bool {
        self.backlog.iter().any(|connection| connection.listener == listener)
    }

    /// The id that the caller has for the listener's oldest connection, which the accepted socket must get.
    pub fn id_of_next(&self, listener: ConnectionId) -> Option<ConnectionId> {
        self.backlog.iter().find(|it| it.listener == listener).filter(|it| it.is_bridged).map(|it| it.client)
    }

    /// Makes a new socket the other end of the listener's oldest connection, and returns the client's address.
    pub fn accept(&mut self, listener: ConnectionId, server: ConnectionId) -> io::Result<SocketAddrV4> {
        let index = self.backlog.iter().position(|connection| connection.listener == listener);
        let connection = self.backlog.remove(index.expect("the listener has a connection"));
        if !connection.is_bridged {
            self.peers.extend([(server, connection.client), (connection.client, server)]);
        }
        let of_client =
            self.sockets.get(&connection.client).map(|client| client.family).filter(|it| *it == Family::V6Only);
        self.socket(server).family = of_client.unwrap_or(self.socket(listener).family);
        let options = self.socket(listener).options.clone();
        let socket = self.socket(server);
        (socket.state, socket.local, socket.peer) = (SocketState::Connecting, connection.to, Some(connection.from));
        (socket.is_bridged, socket.options) = (connection.is_bridged, options);
        socket.open()?;
        socket.receive(&connection.written);
        if connection.has_ended {
            socket.receive_end();
        }
        socket.deliver()?;
        if connection.is_reset {
            self.apply(Input::Reset(server))?;
        }
        Ok(connection.from)
    }

    /// Ends the connections that a closed listener has not accepted. Does nothing for another socket.
    pub(super) fn stop_listening(&mut self, id: ConnectionId, outputs: &mut Vec<Output>) {
        self.listeners.remove(&id);
        for connection in self.backlog.extract_if(.., |connection| connection.listener == id) {
            if connection.is_bridged {
                self.aborted.push(connection.client);
                outputs.push(Output::Closed(connection.client));
            } else if let Some(client) = self.sockets.get_mut(&connection.client) {
                client.receive_end();
            }
        }
    }
}
