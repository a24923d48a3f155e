//! Assigns each node of a Kafka cluster its ports, and the address at which others reach it.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use host::Address;
use host::real::{Addresses, ReservedPort};
use plan::System;
use trace::Name;

use crate::node::find;
use crate::ports::{
    self, Sockets, advertised_host, check_broker_count, check_distinct_ports, fixed_port, host_and_port, pick_free_port,
};
use crate::{Node, ServeError};

/// The logical port of every broker. [`Layout`] maps it to a real socket.
pub const KAFKA_PORT: u16 = 9092;
/// The logical client port of every ZooKeeper node.
pub const ZOOKEEPER_PORT: u16 = 2181;
/// The logical port of every KRaft controller.
pub const CONTROLLER_PORT: u16 = 9093;
const QUORUM_PORT: u16 = 2888;
const ELECTION_PORT: u16 = 3888;

const MAX_METADATA_NODES: u32 = 7;
/// The error text for an invalid number of ZooKeeper nodes or controllers.
const QUORUM_SIZE_RULE: &str = "must be 1, 3, 5 or 7; an even number adds no fault tolerance";

/// The node counts and addresses from which a [`Layout`] is built.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LayoutOptions {
    /// The number of brokers, from 1 to 32.
    pub brokers: u32,
    /// The number of ZooKeeper nodes: 1, 3, 5 or 7.
    pub zookeepers: u32,
    /// The first broker's port; the other brokers use the following ports. 0 picks free ports.
    pub port: u16,
    /// The first ZooKeeper node's client port; the others use the following ports. 0 picks free ports.
    pub zookeeper_port: u16,
    /// The address that all nodes listen on.
    pub bind: IpAddr,
    /// The host advertised to clients. Defaults to `bind`.
    pub advertise: Option<String>,
}

/// The addresses of all nodes of a cluster. The same options give the same layout in every process, unless a port is 0.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Layout {
    bind: IpAddr,
    advertise: String,
    brokers: u32,
    members: u32,
    controllers: u32,
    ephemeral: bool,
    sockets: Sockets,
    /// Keeps picked ports from other programs for as long as any clone of the layout exists.
    reserved: Arc<[ReservedPort]>,
}

impl Layout {
    /// Builds the layout of a ZooKeeper cluster. Broker N listens on `port + N - 1`. ZooKeeper node N has the client
    /// port `zookeeper_port + N - 1`; its quorum port is 707 higher (2888 for 2181) and its election port 1707 higher
    /// (3888).
    ///
    /// # Errors
    /// If a node count or a port is invalid, or there is no valid host to advertise.
    pub fn new(options: &LayoutOptions) -> Result<Layout, ServeError> {
        Layout::build(options, options.zookeepers, 0, 0)
    }

    /// Builds the layout of a KRaft cluster, ignoring the ZooKeeper options. Controller N listens on `controller_port +
    /// N - 1`; 0 picks free ports.
    ///
    /// # Errors
    /// As [`Layout::new`].
    pub fn with_controllers(
        options: &LayoutOptions,
        controllers: u32,
        controller_port: u16,
    ) -> Result<Layout, ServeError> {
        if controllers == 0 {
            return Err(ServeError::Size { what: "controllers", wanted: 0, allowed: QUORUM_SIZE_RULE });
        }
        Layout::build(options, 0, controllers, controller_port)
    }

    fn build(
        options: &LayoutOptions,
        zookeepers: u32,
        controllers: u32,
        controller_port: u16,
    ) -> Result<Layout, ServeError> {
        let LayoutOptions { brokers, port, zookeeper_port, bind, .. } = *options;
        let size = |what, wanted, allowed| ServeError::Size { what, wanted, allowed };
        check_broker_count(brokers)?;
        let (what, metadata_nodes) =
            if controllers > 0 { ("controllers", controllers) } else { ("zookeepers", zookeepers) };
        if !(1..=MAX_METADATA_NODES).contains(&metadata_nodes) || metadata_nodes % 2 == 0 {
            return Err(size(what, metadata_nodes, QUORUM_SIZE_RULE));
        }
        let advertise = advertised_host(options.advertise.as_deref(), bind)?;
        let mut listeners = Vec::new();
        for id in 1..=brokers {
            listeners.push((Node::Broker(id as i32), KAFKA_PORT, port, id - 1));
        }
        for id in 1..=controllers {
            listeners.push((Node::Controller(id), CONTROLLER_PORT, controller_port, id - 1));
        }
        for id in 1..=zookeepers {
            for logical_port in [ZOOKEEPER_PORT, QUORUM_PORT, ELECTION_PORT] {
                let offset = id - 1 + u32::from(logical_port - ZOOKEEPER_PORT);
                listeners.push((Node::Member(id), logical_port, zookeeper_port, offset));
            }
        }
        let mut reserved = Vec::new();
        let mut sockets = BTreeMap::new();
        for (node, logical_port, base, offset) in listeners {
            let socket = if base == 0 {
                pick_free_port(System::Kafka, node, bind, &mut reserved)?
            } else {
                fixed_port(node, bind, base, offset)?
            };
            sockets.insert((node, logical_port), socket);
        }
        check_distinct_ports(&sockets)?;
        let metadata_port = if controllers > 0 { controller_port } else { zookeeper_port };
        let ephemeral = port == 0 || metadata_port == 0;
        let reserved = reserved.into_iter().filter_map(ReservedPort::allow_listener).collect();
        Ok(Layout { bind, advertise, brokers, members: zookeepers, controllers, ephemeral, sockets, reserved })
    }

    /// All nodes in start order: ZooKeeper nodes or controllers first, then brokers.
    pub fn nodes(&self) -> Vec<Node> {
        let members = (1..=self.members).map(Node::Member);
        members
            .chain((1..=self.controllers).map(Node::Controller))
            .chain((1..=self.brokers as i32).map(Node::Broker))
            .collect()
    }

    /// Looks up the node for a process that runs only that node (`--node`).
    ///
    /// # Errors
    /// If there is no such node, or the layout has picked free ports, which other processes cannot know.
    pub fn standalone_node(&self, name: &str) -> Result<Node, ServeError> {
        let node = find(&self.nodes(), name)?;
        if self.ephemeral { Err(ServeError::EphemeralNode) } else { Ok(node) }
    }

    /// Checks that the ports of these nodes can be bound.
    ///
    /// # Errors
    /// For the first port that cannot be bound.
    pub fn check(&self, nodes: &[Node]) -> Result<(), ServeError> {
        ports::check_free(System::Kafka, &self.sockets, nodes)
    }

    /// The number of brokers.
    pub fn brokers(&self) -> u32 {
        self.brokers
    }

    /// The names of the ZooKeeper nodes, by id.
    pub fn members(&self) -> BTreeMap<u32, Name> {
        (1..=self.members).map(|id| (id, Node::Member(id).name())).collect()
    }

    /// The logical addresses of the KRaft controllers, by node id.
    pub fn controllers(&self) -> BTreeMap<i32, Address> {
        let address = |id: u32| Address::new(Node::Controller(id).name(), CONTROLLER_PORT);
        (1..=self.controllers).map(|id| (broker::CONTROLLER_ID_BASE + id as i32, address(id))).collect()
    }

    /// The socket that a node serves its clients on.
    pub fn client_socket(&self, node: Node) -> SocketAddr {
        let logical_port = match node {
            Node::Broker(_) => KAFKA_PORT,
            Node::Controller(_) => CONTROLLER_PORT,
            Node::Member(_) => ZOOKEEPER_PORT,
            Node::Store => unreachable!("a Kafka cluster has no store"),
        };
        self.sockets[&(node, logical_port)]
    }

    /// The address that a broker advertises to clients.
    pub fn advertised(&self, broker: i32) -> Address {
        Address::new(self.advertise.as_str(), self.client_socket(Node::Broker(broker)).port())
    }

    /// Kafka's `bootstrap.servers`.
    pub fn bootstrap(&self) -> String {
        self.join((1..=self.brokers as i32).map(Node::Broker))
    }

    /// ZooKeeper's connect string; empty in a KRaft cluster.
    pub fn zookeeper(&self) -> String {
        self.join((1..=self.members).map(Node::Member))
    }

    /// Kafka's `bootstrap.controllers`; empty in a ZooKeeper cluster.
    pub fn bootstrap_controllers(&self) -> String {
        self.join((1..=self.controllers).map(Node::Controller))
    }

    fn join(&self, nodes: impl Iterator<Item = Node>) -> String {
        let address = |node| host_and_port(&self.advertise, self.client_socket(node).port());
        nodes.map(address).collect::<Vec<_>>().join(",")
    }

    /// Maps the logical addresses of all nodes to real sockets, for their hosts.
    pub fn addresses(&self) -> Addresses {
        ports::addresses(&self.sockets)
    }

    /// Maps the advertised addresses to real sockets. Brokers also reach each other by these addresses, and may be
    /// unable to resolve them.
    pub fn aliases(&self) -> Addresses {
        let address = |id| (self.advertised(id), self.client_socket(Node::Broker(id)));
        (1..=self.brokers as i32).map(address).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::net::TcpListener;

    use super::*;

    fn options() -> LayoutOptions {
        LayoutOptions {
            brokers: 3,
            zookeepers: 3,
            port: 9092,
            zookeeper_port: 2181,
            bind: IpAddr::from([127, 0, 0, 1]),
            advertise: None,
        }
    }

    fn error_for(options: &LayoutOptions) -> String {
        Layout::new(options).unwrap_err().to_string()
    }

    #[test]
    fn nodes_listen_on_consecutive_ports() {
        let layout = Layout::new(&options()).unwrap();
        assert_eq!(layout.bootstrap(), "127.0.0.1:9092,127.0.0.1:9093,127.0.0.1:9094");
        assert_eq!(layout.zookeeper(), "127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183");
        assert_eq!(layout.advertised(2), Address::new("127.0.0.1", 9093));
        let addresses = layout.addresses();
        assert_eq!(addresses[&Address::new("zk-3", 2888)].port(), 2890);
        assert_eq!(addresses[&Address::new("zk-1", 3888)].port(), 3888);
        let names: Vec<String> = layout.nodes().iter().map(Node::to_string).collect();
        assert_eq!(names, ["zk-1", "zk-2", "zk-3", "broker-1", "broker-2", "broker-3"]);
    }

    #[test]
    fn a_kraft_layout_has_no_zookeeper_nodes() {
        let layout = Layout::with_controllers(&options(), 3, 9192).unwrap();
        assert_eq!(layout.bootstrap_controllers(), "127.0.0.1:9192,127.0.0.1:9193,127.0.0.1:9194");
        assert_eq!(layout.zookeeper(), "");
        let names: Vec<String> = layout.nodes().iter().map(Node::to_string).collect();
        assert_eq!(names[..4], ["controller-1", "controller-2", "controller-3", "broker-1"]);
        let even = Layout::with_controllers(&options(), 2, 9192).unwrap_err().to_string();
        assert!(even.starts_with("--controllers 2: must be 1, 3, 5 or 7"), "{even}");
    }

    #[test]
    fn picked_ports_are_distinct_and_rule_out_a_standalone_node() {
        let layout = Layout::new(&LayoutOptions { port: 0, zookeeper_port: 0, ..options() }).unwrap();
        let ports: BTreeSet<u16> = layout.addresses().values().map(SocketAddr::port).collect();
        assert_eq!(ports.len(), 12);
        assert!(matches!(layout.standalone_node("broker-2"), Err(ServeError::EphemeralNode)));
    }

    #[test]
    fn invalid_options_are_rejected_with_the_valid_values() {
        assert_eq!(error_for(&LayoutOptions { brokers: 0, ..options() }), "--brokers 0: must be 1 to 32");
        assert!(
            error_for(&LayoutOptions { zookeepers: 2, ..options() })
                .starts_with("--zookeepers 2: must be 1, 3, 5 or 7")
        );
        assert!(
            error_for(&LayoutOptions { port: 65_534, ..options() }).contains("broker-3 would listen on port 65536")
        );
        assert!(error_for(&LayoutOptions { port: 2183, ..options() }).contains("both listen on port 2183"));
        let everywhere = LayoutOptions { bind: IpAddr::from([0, 0, 0, 0]), ..options() };
        assert!(error_for(&everywhere).contains("--advertise"));
        let named = Layout::new(&LayoutOptions { advertise: Some("kafka.example".into()), ..everywhere }).unwrap();
        assert_eq!(named.advertised(1), Address::new("kafka.example", 9092));
        assert_eq!(named.aliases()[&named.advertised(2)], named.client_socket(Node::Broker(2)));
        let with_port = error_for(&LayoutOptions { advertise: Some("localhost:9092".into()), ..options() });
        assert!(with_port.contains("localhost:9092") && with_port.contains("--port"), "{with_port}");
        let unknown = Layout::new(&options()).unwrap().standalone_node("broker-4").unwrap_err().to_string();
        assert!(unknown.contains("`broker-4`") && unknown.contains("broker-3"), "{unknown}");
    }

    #[test]
    fn the_error_for_a_port_in_use_names_the_port_and_node() {
        let taken = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = taken.local_addr().unwrap().port();
        let options = LayoutOptions { brokers: 1, zookeepers: 1, port, zookeeper_port: 0, ..options() };
        let layout = Layout::new(&options).unwrap();
        let error = layout.check(&layout.nodes()).unwrap_err().to_string();
        assert!(error.starts_with(&format!("broker-1 cannot listen on 127.0.0.1:{port}: ")), "{error}");
        assert!(error.ends_with("change --port or --zookeeper-port"), "{error}");
    }
}
