//! Connects a program with its own listening sockets. The caller does not see these connections, and their buffers have no limit.
//!
//! Libraries such as pika wake their event loop in this way. A listener has one unread byte for each connection that it has not accepted, so
//! the kernel's `poll` and epoll work on it.

use std::io;
use std::net::SocketAddrV4;

use super::Network;
use crate::ConnectionId;

/// A connection that its listener has not accepted yet.
pub struct Unaccepted {
    listener: ConnectionId,
    client: ConnectionId,
    from: SocketAddrV4,
    to: SocketAddrV4,
    written: Vec<u8>,
    has_ended: bool,
}

impl Network {
    /// Opens the connection if one of the program's sockets listens on the port. Returns whether one does.
    pub(super) fn connect_to_listener(&mut self, client: ConnectionId, to: SocketAddrV4) -> io::Result<bool> {
        let found = self.sockets.iter_mut().find(|(_, socket)| socket.is_listening && socket.local.port() == to.port());
        let Some((&listener, socket)) = found else { return Ok(false) };
        socket.receive(&[0]);
        socket.deliver()?;
        let from = self.socket(client).local;
        self.backlog.push(Unaccepted { listener, client, from, to, written: Vec::new(), has_ended: false });
        self.socket(client).open().map(|()| true)
    }

    pub fn can_accept(&self, listener: ConnectionId) -> bool {
        self.backlog.iter().any(|connection| connection.listener == listener)
    }

    /// Makes a new socket the other end of the listener's oldest connection, and returns the client's address.
    pub fn accept(&mut self, listener: ConnectionId, server: ConnectionId) -> io::Result<SocketAddrV4> {
        let index = self.backlog.iter().position(|connection| connection.listener == listener);
        let connection = self.backlog.remove(index.expect("the listener has a connection"));
        self.peers.extend([(server, connection.client), (connection.client, server)]);
        let socket = self.socket(server);
        socket.bind(connection.to);
        socket.begin_connecting(connection.from);
        socket.open()?;
        socket.receive(&connection.written);
        if connection.has_ended {
            socket.receive_end();
        }
        socket.deliver().map(|()| connection.from)
    }

    pub(super) fn write_to_peer(&mut self, id: ConnectionId, bytes: &[u8]) {
        if let Some(connection) = self.backlog.iter_mut().find(|connection| connection.client == id) {
            connection.written.extend(bytes);
        } else if let Some(peer) = self.peers.get(&id).and_then(|peer| self.sockets.get_mut(peer)) {
            peer.receive(bytes);
        } else {
            // As in TCP, the first write to a closed peer succeeds, and the next one fails.
            self.socket(id).stop_writing();
        }
    }

    /// Lets the socket's peer, if that is in the program, read the end of the stream.
    pub(super) fn end_stream_of_peer(&mut self, id: ConnectionId) {
        if let Some(connection) = self.backlog.iter_mut().find(|connection| connection.client == id) {
            connection.has_ended = true;
        } else if let Some(peer) = self.peers.get(&id).and_then(|peer| self.sockets.get_mut(peer)) {
            peer.receive_end();
        }
    }

    /// Ends the connections of a closed socket within the program, including those that it has not accepted.
    pub(super) fn close_loopback(&mut self, id: ConnectionId) {
        self.end_stream_of_peer(id);
        self.peers.remove(&id);
        for connection in self.backlog.extract_if(.., |connection| connection.listener == id) {
            if let Some(client) = self.sockets.get_mut(&connection.client) {
                client.receive_end();
            }
        }
    }
}
