//! Carries a program's connections to itself. The caller does not see them, and their buffers have no limit.
//!
//! Libraries such as pika wake their event loop in this way.

use super::Network;
use crate::ConnectionId;

impl Network {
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
}
