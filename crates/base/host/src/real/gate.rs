//! Tracks the listeners and connections of a [`RealWorld`](super::RealWorld), so that faults can reach them.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::rc::{Rc, Weak};

use tokio::sync::Notify;
use trace::{CloseReason, EventId, Name};

use super::Process;
use super::links::Links;
use super::net::ConnectionShared;
use crate::{Address, Entropy};

/// The registry of listeners, connections and link faults that all nodes of a real world share.
pub(super) struct ConnectionGate {
    listening: RefCell<BTreeMap<Address, SocketAddr>>,
    connections: RefCell<Vec<Weak<ConnectionShared>>>,
    links: Rc<Links>,
    /// Nodes that run as external processes.
    external: RefCell<BTreeSet<Name>>,
    /// Notified whenever an event is recorded.
    event_recorded: Notify,
}

impl ConnectionGate {
    pub fn new(latencies: Entropy) -> Rc<ConnectionGate> {
        Rc::new(ConnectionGate {
            listening: RefCell::default(),
            connections: RefCell::default(),
            links: Links::new(latencies),
            external: RefCell::default(),
            event_recorded: Notify::new(),
        })
    }

    pub fn event_recorded(&self) -> &Notify {
        &self.event_recorded
    }

    /// The links between the world's nodes.
    pub fn links(&self) -> &Rc<Links> {
        &self.links
    }

    /// Routes connections for `address` to `socket`.
    pub fn listen(&self, address: Address, socket: SocketAddr) {
        self.listening.borrow_mut().insert(address, socket);
    }

    /// Routes connections for `address` to `socket`, on which an external process listens.
    pub fn listen_external(&self, address: Address, socket: SocketAddr) {
        self.external.borrow_mut().insert(address.host);
        self.listen(address, socket);
    }

    /// Returns whether a node is an external process. Such a node does not hold back its own frames on a cut link.
    pub fn is_external(&self, node: Name) -> bool {
        self.external.borrow().contains(&node)
    }

    /// Removes all routes to `socket`.
    pub fn unlisten(&self, socket: SocketAddr) {
        self.listening.borrow_mut().retain(|_, routed_socket| *routed_socket != socket);
    }

    pub fn find(&self, address: Address) -> Option<SocketAddr> {
        self.listening.borrow().get(&address).copied()
    }

    /// Registers a newly opened end of a connection.
    pub fn register(&self, end: &Rc<ConnectionShared>) {
        let mut connections = self.connections.borrow_mut();
        connections.retain(|end| end.strong_count() > 0);
        connections.push(Rc::downgrade(end));
    }

    fn ends(&self) -> Vec<Rc<ConnectionShared>> {
        self.connections.borrow().iter().filter_map(Weak::upgrade).collect()
    }

    /// Removes the routes to a dead process and closes its connections, as its kernel would.
    pub fn on_process_died(&self, process: &Process) {
        self.listening.borrow_mut().retain(|address, _| address.host != process.name());
        self.ends().iter().filter(|end| end.belongs_to(process)).for_each(|end| end.close());
    }

    /// Resets all connections between two sets of nodes, whichever side opened them. Returns their number.
    pub fn reset(&self, fault: EventId, from: &[Name], to: &[Name]) -> usize {
        let is_selected = |a: Name, b: Name| from.contains(&a) && to.contains(&b);
        let ends = self.ends();
        let affected = ends.iter().filter(|end| {
            let (node, peer) = end.link();
            end.is_open() && (is_selected(node, peer) || is_selected(peer, node))
        });
        let mut count = 0;
        for end in affected {
            count += usize::from(end.is_connector());
            end.fail(fault, CloseReason::Reset);
        }
        count
    }
}
