//! Assigns each node of a RabbitMQ cluster its port for clients and its port for the other nodes.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;

use host::real::ReservedPort;
use rabbitmq_broker::{AMQP_PORT, DISTRIBUTION_PORT};
use scenario::System;

use super::RabbitMqOptions;
use crate::ports::{Sockets, advertised_host, check_broker_count, fixed_port, host_and_port, pick_free_port};
use crate::{Node, ServeError};

/// As in RabbitMQ, a node's distribution port is this much higher than its AMQP port.
const DISTRIBUTION_OFFSET: u16 = DISTRIBUTION_PORT - AMQP_PORT;
/// All nodes run on one machine, and their protocol has no authentication.
const DISTRIBUTION_BIND: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// The addresses of all nodes.
#[derive(Clone, Debug)]
pub(super) struct Layout {
    pub brokers: u32,
    pub sockets: Sockets,
    advertise: String,
    /// Keeps picked ports from other programs for as long as any clone of the layout exists.
    _reserved: Arc<[ReservedPort]>,
}

impl Layout {
    pub(super) fn new(options: &RabbitMqOptions) -> Result<Layout, ServeError> {
        let RabbitMqOptions { brokers, port, bind, separate_processes, .. } = *options;
        check_broker_count(brokers)?;
        check_first_port(options)?;
        let advertise = advertised_host(options.advertise.as_deref(), bind)?;
        let distribution_port = if separate_processes { port + DISTRIBUTION_OFFSET } else { 0 };
        let listeners = [(AMQP_PORT, bind, port), (DISTRIBUTION_PORT, DISTRIBUTION_BIND, distribution_port)];
        let (mut sockets, mut reserved) = (Sockets::new(), Vec::new());
        for (logical_port, bind, base) in listeners {
            for offset in 0..brokers {
                let node = Node::Broker(offset as i32 + 1);
                let socket = match base {
                    0 => pick_free_port(System::RabbitMq, node, bind, &mut reserved)?,
                    _ => fixed_port(node, bind, base, offset)?,
                };
                sockets.insert((node, logical_port), socket);
            }
        }
        let _reserved = reserved.into_iter().filter_map(ReservedPort::allow_listener).collect();
        Ok(Layout { brokers, sockets, advertise, _reserved })
    }

    pub(super) fn nodes(&self) -> Vec<Node> {
        (1..=self.brokers as i32).map(Node::Broker).collect()
    }

    /// The socket that a node serves its clients on.
    pub(super) fn client_socket(&self, node: Node) -> SocketAddr {
        self.sockets[&(node, AMQP_PORT)]
    }

    /// The address of each node for clients, as `HOST:PORT`.
    pub(super) fn advertised(&self) -> Vec<String> {
        self.nodes().into_iter().map(|node| host_and_port(&self.advertise, self.client_socket(node).port())).collect()
    }
}

fn check_first_port(options: &RabbitMqOptions) -> Result<(), ServeError> {
    let offset = if options.separate_processes { DISTRIBUTION_OFFSET } else { 0 };
    let highest = u32::from(u16::MAX - offset) + 1 - options.brokers;
    let reason = match u32::from(options.port) {
        0 if options.separate_processes => {
            "picks free ports that other processes cannot know; with --node, name a port".into()
        }
        port if port > highest => format!("must be at most {highest}, so that all nodes have ports up to 65535"),
        _ => return Ok(()),
    };
    Err(ServeError::Option { given: format!("--port {}", options.port), reason })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn layout(port: u16, separate_processes: bool) -> Result<Layout, String> {
        let options = RabbitMqOptions { port, separate_processes, ..RabbitMqOptions::default() };
        Layout::new(&options).map_err(|error| error.to_string())
    }

    #[test]
    fn nodes_in_separate_processes_have_the_ports_of_rabbitmq_and_the_following_ones() {
        let layout = layout(5672, true).unwrap();
        assert_eq!(layout.advertised(), ["127.0.0.1:5672", "127.0.0.1:5673", "127.0.0.1:5674"]);
        assert_eq!(layout.sockets[&(Node::Broker(3), DISTRIBUTION_PORT)].port(), 25674);
    }

    #[test]
    fn nodes_in_one_process_can_use_the_highest_ports() {
        assert_eq!(layout(65_533, false).unwrap().advertised()[2], "127.0.0.1:65535");
    }

    #[test]
    fn a_first_port_that_leaves_a_node_without_a_known_port_is_refused() {
        assert!(layout(65_534, false).unwrap_err().starts_with("--port 65534: must be at most 65533"));
        assert!(layout(45_534, true).unwrap_err().starts_with("--port 45534: must be at most 45533"));
        assert!(layout(0, true).unwrap_err().contains("with --node"));
    }
}
