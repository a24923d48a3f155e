//! Limits the resources that clients can use on a real node, so that a misbehaving client loses only its own
//! connection.
//!
//! A connection holds at most one incoming frame of its protocol's maximum size, of which only the received part takes
//! memory, and one send buffer plus one outgoing frame.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

/// The number of bytes that may be queued in addition to the socket's own send buffer.
pub(super) const SEND_BUFFER: usize = 1 << 20;
/// How long unsent data of a closed connection may wait for a peer that does not read.
pub(super) const LINGER: Duration = Duration::from_secs(30);

/// The configurable limits on a node's incoming connections.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    /// The maximum number of open connections per port. Any further connection is closed as soon as it is accepted.
    pub connections: usize,
    /// The idle timeout: an accepted connection is closed after this long without a byte in either direction.
    /// Connections between ZooKeeper ensemble members are exempt.
    pub idle: Duration,
}

impl Default for Limits {
    /// 1024 connections, and ten minutes like Kafka's `connections.max.idle.ms`.
    fn default() -> Limits {
        Limits { connections: 1024, idle: Duration::from_secs(600) }
    }
}

/// Counts a port's open connections.
#[derive(Clone, Default)]
pub(super) struct Slots(Rc<Cell<usize>>);

/// A permit for one connection, released on drop.
pub(super) struct Slot(Slots);

impl Slots {
    /// Takes a slot if fewer than `limit` are in use.
    pub fn take(&self, limit: usize) -> Option<Slot> {
        let taken = self.0.get();
        (taken < limit).then(|| {
            self.0.set(taken + 1);
            Slot(self.clone())
        })
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.0.0.set(self.0.0.get() - 1);
    }
}
