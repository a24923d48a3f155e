//! The network door of a world of real nodes: who listens where, and who is connected.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::rc::{Rc, Weak};

use tokio::sync::Notify;
use trace::{CloseReason, EventId, Name};

use super::Process;
use super::links::Links;
use super::net::Shared;
use crate::{Address, Entropy};

/// The door that all nodes of a world share.
pub(super) struct Door {
    listening: RefCell<BTreeMap<Address, SocketAddr>>,
    connections: RefCell<Vec<Weak<Shared>>>,
    links: Rc<Links>,
    /// Nodes whose processes are other programs.
    outside: RefCell<BTreeSet<Name>>,
    /// An event was recorded.
    recorded: Notify,
}

impl Door {
    pub fn new(latencies: Entropy) -> Rc<Door> {
        Rc::new(Door {
            listening: RefCell::default(),
            connections: RefCell::default(),
            links: Links::new(latencies),
            outside: RefCell::default(),
            recorded: Notify::new(),
        })
    }

    pub fn recorded(&self) -> &Notify {
        &self.recorded
    }

    /// The links between the world's nodes.
    pub fn links(&self) -> &Rc<Links> {
        &self.links
    }

    /// `address` is reached at `socket` from here on.
    pub fn listen(&self, address: Address, socket: SocketAddr) {
        self.listening.borrow_mut().insert(address, socket);
    }

    /// `address` is reached at `socket` from here on, where another program listens.
    pub fn listen_outside(&self, address: Address, socket: SocketAddr) {
        self.outside.borrow_mut().insert(address.host);
        self.listen(address, socket);
    }

    /// Whether a node's process is another program, which holds back nothing that it sends over a cut link.
    pub fn is_outside(&self, node: Name) -> bool {
        self.outside.borrow().contains(&node)
    }

    /// No one is reached at `socket` any more.
    pub fn unlisten(&self, socket: SocketAddr) {
        self.listening.borrow_mut().retain(|_, own| *own != socket);
    }

    pub fn find(&self, address: Address) -> Option<SocketAddr> {
        self.listening.borrow().get(&address).copied()
    }

    /// One end of a connection was opened.
    pub fn opened(&self, end: &Rc<Shared>) {
        let mut connections = self.connections.borrow_mut();
        connections.retain(|end| end.strong_count() > 0);
        connections.push(Rc::downgrade(end));
    }

    fn ends(&self) -> Vec<Rc<Shared>> {
        self.connections.borrow().iter().filter_map(Weak::upgrade).collect()
    }

    /// A process has ended: no one reaches it, and its kernel closes its connections.
    pub fn process_died(&self, process: &Process) {
        self.listening.borrow_mut().retain(|address, _| address.host != process.name());
        self.ends().iter().filter(|end| end.is_of(process)).for_each(|end| end.close());
    }

    /// Resets the connections between two sets of nodes, whoever opened them. Returns how many there were.
    pub fn reset(&self, fault: EventId, from: &[Name], to: &[Name]) -> usize {
        let between = |a: Name, b: Name| from.contains(&a) && to.contains(&b);
        let ends = self.ends();
        let hit = ends.iter().filter(|end| {
            let (own, peer) = end.link();
            end.is_open() && (between(own, peer) || between(peer, own))
        });
        let mut count = 0;
        for end in hit {
            count += usize::from(end.connector());
            end.fail(fault, CloseReason::Reset);
        }
        count
    }
}
