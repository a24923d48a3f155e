//! Assigns each broker its port for the management API.

use std::net::{IpAddr, TcpListener};
use std::sync::Arc;

use host::real::ReservedPort;
use plan::System;
use rabbitmq_broker::{AMQP_PORT, MANAGEMENT_PORT};

use crate::ports::{Sockets, check_distinct_ports, fixed_port, pick_free_port};
use crate::queue::layout::Layout;
use crate::{Node, ServeError};

/// The sockets of the brokers that serve the API.
#[derive(Clone, Debug, Default)]
pub(super) struct ManagementPorts {
    pub sockets: Sockets,
    /// Keeps picked ports from other programs.
    _reserved: Arc<[ReservedPort]>,
}

impl ManagementPorts {
    /// Assigns the ports of `nodes`, counted from `first_port` at broker-1; 0 picks free ones.
    ///
    /// Without `first_port`, only a cluster on the usual AMQP port takes the usual ports, and only those that are free. So
    /// the API never keeps a cluster from starting, or a second one with another `--port`.
    pub fn assign(layout: &Layout, nodes: &[Node], first_port: Option<u16>) -> Result<ManagementPorts, ServeError> {
        let first_socket = layout.client_socket(Node::Broker(1));
        let bind: IpAddr = first_socket.ip();
        let (mut sockets, mut reserved) = (Sockets::new(), Vec::new());
        for (offset, &node) in (0..).zip(&layout.brokers).filter(|(_, node)| nodes.contains(node)) {
            let usual = fixed_port(node, bind, MANAGEMENT_PORT, offset)?;
            let socket = match first_port {
                Some(port @ 1..) => fixed_port(node, bind, port, offset)?,
                None if first_socket.port() == AMQP_PORT && TcpListener::bind(usual).is_ok() => usual,
                _ => pick_free_port(System::RabbitMq, node, bind, &mut reserved)?,
            };
            sockets.insert((node, MANAGEMENT_PORT), socket);
        }
        if let Some(port @ 1..) = first_port {
            let refused = |reason| ServeError::Option { given: format!("--management-port {port}"), reason };
            let all = layout.sockets.iter().chain(&sockets).map(|(key, socket)| (*key, *socket)).collect();
            check_distinct_ports(&all).map_err(|_| refused("must not lead to ports that --port gives".into()))?;
            for socket in sockets.values() {
                TcpListener::bind(socket).map_err(|error| refused(format!("cannot listen on {socket}: {error}")))?;
            }
        }
        Ok(ManagementPorts {
            sockets,
            _reserved: reserved.into_iter().filter_map(ReservedPort::allow_listener).collect(),
        })
    }

    pub fn port(&self, node: Node) -> Option<u16> {
        self.sockets.get(&(node, MANAGEMENT_PORT)).map(|socket| socket.port())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::RabbitMqOptions;
    use crate::rabbitmq::layout::assign_ports;

    fn assign(port: u16, first_port: Option<u16>) -> Result<Vec<u16>, String> {
        let layout = assign_ports(&RabbitMqOptions { port, ..RabbitMqOptions::default() }).unwrap();
        let ports = ManagementPorts::assign(&layout, &layout.brokers, first_port).map_err(|error| error.to_string())?;
        Ok(ports.sockets.values().map(|socket| socket.port()).collect())
    }

    #[test]
    fn a_cluster_on_another_port_leaves_the_usual_ports_to_the_first() {
        assert!(assign(5682, None).unwrap().iter().all(|port| !(15672..=15674).contains(port)));
    }

    #[test]
    fn a_given_port_that_is_taken_or_one_of_amqp_is_refused() {
        let taken = TcpListener::bind("127.0.0.1:0").unwrap();
        assert!(assign(5682, Some(taken.local_addr().unwrap().port())).unwrap_err().contains("cannot listen on"));
        assert!(assign(5682, Some(5684)).unwrap_err().starts_with("--management-port 5684: must not"));
    }
}
