//! Implements [`ClusterSetup`] for RabbitMQ.

use std::io;
use std::net::{IpAddr, Ipv4Addr};

use host::Address;
use host::NewTlsSession;
use host::real::{Addresses, Limits, NodeOptions, NodeThread};
use rabbitmq_broker::{AMQP_PORT, Config, DISTRIBUTION_PORT, Settings, Version};
use scenario::System;
use tokio::sync::oneshot;

use super::layout::assign_ports;
use super::{DATA_DIR, directory, probe, settings};
use crate::node::find;
use crate::queue::layout::Layout;
use crate::setup::{start_broker, wait_for_shutdown};
use crate::{ClusterSetup, DataDirectory, Node, Probe, ServeError, ports};

/// The options from which a [`RabbitMqSetup`] is built. The default is three nodes on loopback, from port 5672.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RabbitMqOptions {
    /// The number of nodes, from 1 to 32.
    pub brokers: u32,
    /// The first node's AMQP port; the other nodes use the following ports. 0 picks free ports.
    pub port: u16,
    /// The address that the nodes accept clients on.
    pub bind: IpAddr,
    /// The host in the addresses for clients. Defaults to `bind`.
    pub advertise: Option<String>,
    /// Whether each node runs in a process of its own. The nodes then reach each other on fixed ports, not on picked ones.
    pub separate_processes: bool,
    /// The virtual hosts that exist besides `default_vhost`.
    pub virtual_hosts: Vec<String>,
    /// The settings of `rabbitmq.conf`, as `NAME=VALUE`.
    pub settings: Vec<String>,
}

impl Default for RabbitMqOptions {
    fn default() -> RabbitMqOptions {
        RabbitMqOptions {
            brokers: 3,
            port: AMQP_PORT,
            bind: Ipv4Addr::LOCALHOST.into(),
            advertise: None,
            separate_processes: false,
            virtual_hosts: Vec::new(),
            settings: Vec::new(),
        }
    }
}

/// A RabbitMQ cluster.
#[derive(Clone, Debug)]
pub struct RabbitMqSetup {
    layout: Layout,
    separate_processes: bool,
    virtual_hosts: Vec<String>,
    version: Version,
    settings: Settings,
    limits: Limits,
}

impl RabbitMqSetup {
    /// Checks the options and assigns the ports.
    ///
    /// # Errors
    /// If the number of nodes, a port, a virtual host or a setting is invalid, or there is no valid host to advertise.
    pub fn new(options: &RabbitMqOptions) -> Result<RabbitMqSetup, ServeError> {
        let (settings, limits) = settings::parse(&options.settings)?;
        if let Some(name) = options.virtual_hosts.iter().find(|name| !(1..=255).contains(&name.len())) {
            let reason = "must have 1 to 255 bytes".into();
            return Err(ServeError::Option { given: format!("--vhost `{name}`"), reason });
        }
        Ok(RabbitMqSetup {
            layout: assign_ports(options)?,
            separate_processes: options.separate_processes,
            virtual_hosts: options.virtual_hosts.clone(),
            version: settings::version(&options.settings)?,
            settings,
            limits,
        })
    }

    /// The `amqp://` URL of each node, with the default user and virtual host.
    pub fn urls(&self) -> Vec<String> {
        let Settings { default_user, default_pass, default_vhost, .. } = &self.settings;
        let [user, password, virtual_host] = [default_user, default_pass, default_vhost].map(|it| percent_encode(it));
        let url = |address| format!("amqp://{user}:{password}@{address}/{virtual_host}");
        self.layout.advertised().into_iter().map(url).collect()
    }

    fn config(&self, id: i32) -> Config {
        let address = |id| (id, Address::new(Node::Broker(id).name(), DISTRIBUTION_PORT));
        let peers = (1..=self.layout.brokers.len() as i32).map(address).collect();
        Config {
            virtual_hosts: self.virtual_hosts.clone(),
            reports_snapshots: true,
            settings: self.settings.clone(),
            ..Config::new(id, peers, self.version)
        }
    }
}

impl ClusterSetup for RabbitMqSetup {
    fn system(&self) -> System {
        System::RabbitMq
    }

    fn nodes(&self) -> Vec<Node> {
        self.layout.brokers.clone()
    }

    fn standalone_node(&self, name: &str) -> Result<Node, ServeError> {
        let node = find(&self.nodes(), name)?;
        if self.separate_processes { Ok(node) } else { Err(ServeError::EphemeralNode) }
    }

    fn check_ports(&self, nodes: &[Node]) -> Result<(), ServeError> {
        ports::check_free(System::RabbitMq, &self.layout.sockets, nodes)
    }

    fn claim(&self, data: &DataDirectory, nodes: &[Node]) -> Result<Vec<Node>, ServeError> {
        directory::claim(data.path(), self.layout.brokers.len() as u32, nodes).map(|()| Vec::new())
    }

    fn bootstrap(&self) -> String {
        self.layout.advertised().join(",")
    }

    fn addresses(&self) -> Addresses {
        ports::addresses(&self.layout.sockets)
    }

    fn limits(&self, _: Node) -> Limits {
        self.limits
    }

    fn start(&self, node: Node, options: NodeOptions, shutdown: oneshot::Receiver<()>) -> io::Result<NodeThread> {
        self.start_with(node, options, shutdown, None)
    }

    fn start_with(
        &self,
        node: Node,
        options: NodeOptions,
        shutdown: oneshot::Receiver<()>,
        tls: Option<NewTlsSession>,
    ) -> io::Result<NodeThread> {
        let Node::Broker(id) = node else { panic!("a RabbitMQ cluster has no {node}") };
        let config = self.config(id);
        // The broker has a file `incarnation` of its own, so its disk is a folder within that of the node.
        let options = NodeOptions { data: options.data.join(DATA_DIR), ..options };
        start_broker(options, tls, |host| {
            let stop = wait_for_shutdown(host.started(), shutdown);
            rabbitmq_broker::run_broker_until(host, config, stop)
        })
    }

    fn probe(&self, nodes: &[Node]) -> Probe {
        let (layout, settings, nodes) = (self.layout.clone(), self.settings.clone(), nodes.to_vec());
        Probe::spawn(Box::new(move || probe::poll(&layout, &settings, &nodes).map(|()| Vec::new())))
    }
}

/// Encodes all but the unreserved characters of RFC 3986.
fn percent_encode(text: &str) -> String {
    let encode = |byte: u8| match byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    text.bytes().map(encode).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_have_the_configured_login_in_percent_encoding() {
        let options = RabbitMqOptions {
            advertise: Some("::1".into()),
            settings: vec!["default_user=shop".into(), "default_pass=p@ss:ü".into()],
            ..RabbitMqOptions::default()
        };
        assert_eq!(RabbitMqSetup::new(&options).unwrap().urls()[1], "amqp://shop:p%40ss%3A%C3%BC@[::1]:5673/%2F");
    }
}
