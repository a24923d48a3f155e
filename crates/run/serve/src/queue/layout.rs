//! Assigns the ports of a queue broker's nodes.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use host::real::ReservedPort;
use plan::System;

use crate::ports::{Sockets, fixed_port, host_and_port, pick_free_port};
use crate::{Node, ServeError};

/// The real sockets that stand for one logical port.
pub(crate) struct Listeners<'a> {
    pub nodes: &'a [Node],
    pub logical_port: u16,
    pub bind: IpAddr,
    /// The first node's port; the other nodes use the following ports. 0 picks free ports.
    pub first_port: u16,
}

/// The addresses of all nodes.
#[derive(Clone, Debug)]
pub(crate) struct Layout {
    pub brokers: Vec<Node>,
    pub sockets: Sockets,
    /// The logical port on which the brokers accept clients.
    client_port: u16,
    advertise: String,
    /// Keeps picked ports from other programs for as long as any clone of the layout exists.
    _reserved: Arc<[ReservedPort]>,
}

impl Layout {
    /// `clients` are the brokers' listeners for clients, and `internal` those by which the nodes reach each other.
    pub(crate) fn new(
        system: System,
        advertise: String,
        clients: &Listeners,
        internal: &Listeners,
    ) -> Result<Layout, ServeError> {
        let (mut sockets, mut reserved) = (Sockets::new(), Vec::new());
        for &Listeners { nodes, logical_port, bind, first_port } in [clients, internal] {
            for (offset, &node) in (0..).zip(nodes) {
                let socket = match first_port {
                    0 => pick_free_port(system, node, bind, &mut reserved)?,
                    _ => fixed_port(node, bind, first_port, offset)?,
                };
                sockets.insert((node, logical_port), socket);
            }
        }
        let _reserved = reserved.into_iter().filter_map(ReservedPort::allow_listener).collect();
        Ok(Layout { brokers: clients.nodes.to_vec(), sockets, client_port: clients.logical_port, advertise, _reserved })
    }

    /// The socket that a broker serves its clients on.
    pub(crate) fn client_socket(&self, node: Node) -> SocketAddr {
        self.sockets[&(node, self.client_port)]
    }

    /// One of a broker's ports for clients, as `HOST:PORT`.
    pub(crate) fn advertised_port(&self, port: u16) -> String {
        host_and_port(&self.advertise, port)
    }

    /// The address of each broker for clients, as `HOST:PORT`.
    pub(crate) fn advertised(&self) -> Vec<String> {
        self.brokers.iter().map(|node| host_and_port(&self.advertise, self.client_socket(*node).port())).collect()
    }
}

/// The brokers 1 to `count`.
pub(crate) fn brokers(count: u32) -> Vec<Node> {
    (1..=count as i32).map(Node::Broker).collect()
}

/// Checks that `--port` leaves room for the ports of `brokers` brokers, and for ports that are `offset` above those.
pub(crate) fn check_first_port(port: u16, brokers: u32, offset: u16) -> Result<(), ServeError> {
    let highest = u32::from(u16::MAX - offset) + 1 - brokers;
    if u32::from(port) <= highest {
        return Ok(());
    }
    let reason = format!("must be at most {highest}, so that all nodes have ports up to 65535");
    Err(ServeError::Option { given: format!("--port {port}"), reason })
}
