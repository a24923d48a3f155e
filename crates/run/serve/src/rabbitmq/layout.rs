//! Assigns each node of a RabbitMQ cluster its port for clients and its port for the other nodes.

use std::net::{IpAddr, Ipv4Addr};

use plan::System;
use rabbitmq_broker::{AMQP_PORT, DISTRIBUTION_PORT};

use super::RabbitMqOptions;
use crate::ServeError;
use crate::ports::{advertised_host, check_broker_count};
use crate::queue::layout::{Layout, Listeners, brokers, check_first_port};

/// As in RabbitMQ, a node's distribution port is this much higher than its AMQP port.
const DISTRIBUTION_OFFSET: u16 = DISTRIBUTION_PORT - AMQP_PORT;
/// All nodes run on one machine, and their protocol has no authentication.
const DISTRIBUTION_BIND: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

pub(super) fn assign_ports(options: &RabbitMqOptions) -> Result<Layout, ServeError> {
    let RabbitMqOptions { brokers: count, port, bind, separate_processes, .. } = *options;
    check_broker_count(count)?;
    if port == 0 && separate_processes {
        let reason = "picks free ports that other processes cannot know; with --node, name a port".into();
        return Err(ServeError::Option { given: "--port 0".into(), reason });
    }
    check_first_port(port, count, if separate_processes { DISTRIBUTION_OFFSET } else { 0 })?;
    let advertise = advertised_host(options.advertise.as_deref(), bind)?;
    let (nodes, first_port) = (&brokers(count), if separate_processes { port + DISTRIBUTION_OFFSET } else { 0 });
    let clients = Listeners { nodes, logical_port: AMQP_PORT, bind, first_port: port };
    let peers = Listeners { nodes, logical_port: DISTRIBUTION_PORT, bind: DISTRIBUTION_BIND, first_port };
    Layout::new(System::RabbitMq, advertise, &clients, &peers)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Node;

    fn layout(port: u16, separate_processes: bool) -> Result<Layout, String> {
        let options = RabbitMqOptions { port, separate_processes, ..RabbitMqOptions::default() };
        assign_ports(&options).map_err(|error| error.to_string())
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
