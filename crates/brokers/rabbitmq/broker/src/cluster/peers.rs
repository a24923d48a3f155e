//! The state of the one connection to each other node, as in Erlang's distribution.
//!
//! Messages on a connection arrive in order. When it ends, both nodes handle that before they use the next one.

use std::rc::Rc;
use std::time::Duration;

use host::Address;
use trace::EventId;

use super::link::dial;
use super::message::PeerMessage;
use crate::config::Config;
use crate::context::{Context, Incarnation, NodeId};
use crate::outbox::Outbox;
use crate::timers::Timer;

/// The time that a new connection may take: Erlang's `net_setuptime`.
pub const SETUP_TIME: Duration = Duration::from_secs(7);
/// The interval between attempts to connect. Attempts overlap, so that one is early when a partition heals.
const DIAL_INTERVAL: Duration = Duration::from_secs(1);
/// The number of ticks in `net_ticktime`.
pub(super) const TICKS: u32 = 4;

/// Identifies a connection that both nodes have agreed on.
#[derive(Clone, Copy)]
pub(super) struct Session {
    pub id: u64,
    /// The peer's incarnation.
    pub incarnation: Incarnation,
}

pub(super) struct Link {
    pub outbox: Rc<Outbox>,
    pub session: Session,
    /// The ticks since the last message.
    pub silent_ticks: u32,
}

pub(super) struct Peer {
    address: Address,
    pub link: Option<Link>,
    /// The id of the latest session that has ended, or 0.
    pub lost_session: u64,
    /// The number of attempts to connect that are under way.
    pub attempts: u32,
    /// The messages that wait for a connection.
    pub waiting: Vec<(EventId, PeerMessage)>,
    /// Set by the flaw `no-reconnect-after-partition`.
    pub is_abandoned: bool,
}

/// The other nodes of the cluster.
pub struct Peers(pub(super) sorted::Map<NodeId, Peer>);

impl Peers {
    pub fn new(config: &Config) -> Peers {
        let peer = |address| Peer {
            address,
            link: None,
            lost_session: 0,
            attempts: 0,
            waiting: Vec::new(),
            is_abandoned: false,
        };
        let others = config.peers.iter().filter(|(id, _)| **id != config.id);
        Peers(others.map(|(id, address)| (*id, peer(*address))).collect())
    }

    pub fn ids(&self) -> Vec<NodeId> {
        self.0.keys().copied().collect()
    }

    fn link(&self, node: NodeId) -> Option<&Link> {
        self.0.get(&node)?.link.as_ref()
    }

    fn links(&self) -> impl Iterator<Item = &Link> {
        self.0.values().filter_map(|peer| peer.link.as_ref())
    }

    pub fn is_connected(&self, node: NodeId) -> bool {
        self.link(node).is_some()
    }

    /// The incarnation of a connected node.
    pub fn incarnation(&self, node: NodeId) -> Option<Incarnation> {
        self.link(node).map(|link| link.session.incarnation)
    }

    /// Whether this node and those that it is connected to are more than half of the cluster.
    pub fn has_majority(&self) -> bool {
        2 * (self.links().count() + 1) > self.0.len() + 1
    }

    /// The size of the frames that the sockets have not taken yet.
    pub fn unsent_bytes(&self) -> usize {
        self.links().map(|link| link.outbox.bytes()).sum()
    }

    pub fn send(&self, to: NodeId, cause: EventId, message: &PeerMessage) {
        if let Some(link) = self.link(to) {
            link.outbox.push(cause, message.encode());
        }
    }

    pub fn broadcast(&self, cause: EventId, message: &PeerMessage) {
        let frame = message.encode();
        self.links().for_each(|link| link.outbox.push(cause, frame.clone()));
    }
}

impl Context {
    /// All nodes of the cluster, in order.
    pub fn nodes(&self) -> Vec<NodeId> {
        let mut nodes = self.peers.ids();
        nodes.insert(nodes.partition_point(|node| *node < self.id), self.id);
        nodes
    }

    /// Sends a message, if necessary after connecting. If that fails, `Node::on_unreachable` drops the message.
    pub fn send_or_connect(&mut self, to: NodeId, message: PeerMessage) {
        if self.is_connected(to) {
            return self.send(to, message);
        }
        let Some(peer) = self.peers.0.get_mut(&to) else { return };
        peer.waiting.push((self.cause, message));
        if peer.attempts == 0 {
            self.dial(to);
        }
        self.ensure_timer(Timer::SetupTimeout(to), SETUP_TIME);
    }

    /// Starts an attempt to connect, and schedules the next one.
    pub fn dial(&mut self, node: NodeId) {
        let Some(peer) = self.peers.0.get_mut(&node).filter(|peer| peer.link.is_none() && !peer.is_abandoned) else {
            return;
        };
        peer.attempts += 1;
        let address = peer.address;
        self.spawn("distribution", move |handle| dial(handle, node, address));
        self.set_timer(Timer::Dial(node), DIAL_INTERVAL);
    }
}
