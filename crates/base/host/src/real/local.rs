//! Matches the two ends of a connection between nodes in the same operating system process.
//!
//! As in simulation, both ends then have the same connection id and know each other's name, and a `FrameDelivered` has
//! its `FrameSent` as its cause. Any other peer is known only by its IP address.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use trace::{EventId, Name};

/// The maximum number of tracked frames in flight. Beyond it, the other end is assumed to be in another process, and
/// tracking stops.
const MAX_IN_FLIGHT: usize = 65_536;

static LAST_CONNECTION: AtomicU32 = AtomicU32::new(0);

/// Allocates a connection id that is unique in this process.
pub(super) fn next_connection_id() -> u32 {
    LAST_CONNECTION.fetch_add(1, Ordering::Relaxed) + 1
}

/// The ports of the connecting and of the accepting end.
type Ports = (u16, u16);

/// The connections that nodes of this process have opened, by their ports.
#[derive(Clone, Default)]
pub(super) struct LocalConnections(Arc<Mutex<BTreeMap<Ports, Arc<LocalConnection>>>>);

/// The state that both ends of a local connection share.
pub(super) struct LocalConnection {
    pub id: u32,
    /// The node that connected. `cause` is the cause of its attempt.
    pub connector: Name,
    pub cause: EventId,
    /// The `FrameSent` events of the frames in flight, per direction. `None` once [`MAX_IN_FLIGHT`] was exceeded.
    in_flight: [Mutex<Option<VecDeque<EventId>>>; 2],
}

/// One end's reference to a local connection. The connecting end's handle keeps the connection registered.
pub(super) struct LocalHandle {
    pub connection: Arc<LocalConnection>,
    registered: Option<(LocalConnections, Ports)>,
}

impl LocalConnections {
    /// Registers a connection that `connector` is about to open.
    pub fn open(&self, from: u16, to: u16, connector: Name, cause: EventId) -> LocalHandle {
        let in_flight = [const { Some(VecDeque::new()) }; 2].map(Mutex::new);
        let connection = Arc::new(LocalConnection { id: next_connection_id(), connector, cause, in_flight });
        let mut connections = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        connections.insert((from, to), connection.clone());
        LocalHandle { connection, registered: Some((self.clone(), (from, to))) }
    }

    /// Looks up an accepted connection. Returns `None` unless a node of this process opened it.
    pub fn find(&self, peer: SocketAddr, local_address: SocketAddr) -> Option<LocalHandle> {
        // On a connection within one machine, both ends have the same IP address.
        let connections = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let connection =
            connections.get(&(peer.port(), local_address.port())).filter(|_| peer.ip() == local_address.ip())?;
        Some(LocalHandle { connection: connection.clone(), registered: None })
    }
}

impl Drop for LocalHandle {
    fn drop(&mut self) {
        if let Some((local_connections, ports)) = &self.registered {
            let mut connections = local_connections.0.lock().unwrap_or_else(PoisonError::into_inner);
            // Another connection may have reused the port by now.
            if connections.get(ports).is_some_and(|connection| Arc::ptr_eq(connection, &self.connection)) {
                connections.remove(ports);
            }
        }
    }
}

impl LocalConnection {
    /// Remembers the `FrameSent` event of a frame from the connecting or the accepting end.
    pub fn on_frame_sent(&self, by_connector: bool, event: EventId) {
        let mut in_flight = self.in_flight[usize::from(by_connector)].lock().unwrap_or_else(PoisonError::into_inner);
        match &mut *in_flight {
            Some(events) if events.len() < MAX_IN_FLIGHT => events.push_back(event),
            _ => *in_flight = None,
        }
    }

    /// Returns the `FrameSent` event of the frame that just arrived, or [`EventId::ROOT`] if it is unknown.
    pub fn on_frame_arrived(&self, from_connector: bool) -> EventId {
        let mut in_flight = self.in_flight[usize::from(from_connector)].lock().unwrap_or_else(PoisonError::into_inner);
        in_flight.as_mut().and_then(VecDeque::pop_front).unwrap_or(EventId::ROOT)
    }
}
