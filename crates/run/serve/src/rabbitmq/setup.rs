//! Implements [`ClusterSetup`] for RabbitMQ.

use std::io;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;

use host::real::{Addresses, Limits, NodeOptions, NodeThread};
use host::{Address, NewTlsSession};
use plan::System;
use rabbitmq_broker::{
    AMQP_PORT, Config, DISTRIBUTION_PORT, Definitions, MANAGEMENT_PORT, Ports, Settings, StartOptions, User, Version,
    check_definitions,
};
use strings::percent_encode;
use tokio::sync::oneshot;

use super::layout::assign_ports;
use super::management::ManagementPorts;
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
    /// The names of the settings that `--set` has given.
    given: Vec<String>,
    /// The options that all brokers share.
    start_options: StartOptions,
    management: ManagementPorts,
    has_tls: bool,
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
        let start_options = StartOptions { trusted_peer: Some(probe::PEER), ..StartOptions::default() };
        Ok(RabbitMqSetup {
            layout: assign_ports(options)?,
            separate_processes: options.separate_processes,
            virtual_hosts: options.virtual_hosts.clone(),
            version: settings::version(&options.settings)?,
            settings,
            limits,
            given: options.settings.iter().filter_map(|it| Some(it.split_once('=')?.0.trim().to_owned())).collect(),
            start_options,
            management: ManagementPorts::default(),
            has_tls: false,
        })
    }

    /// Replaces the default user by these administrators, unless a setting configures it.
    ///
    /// # Errors
    /// If the nodes run in separate processes, whose protocol has no login.
    pub fn with_users(mut self, users: &[plan::User]) -> Result<RabbitMqSetup, ServeError> {
        if users.is_empty() {
            return Ok(self);
        }
        if self.separate_processes {
            let reason = "cannot protect the ports between the processes of --node, which have no login; leave one out";
            return Err(ServeError::Option { given: "--user".into(), reason: reason.into() });
        }
        self.replace_default_user(users.iter().map(|user| User::administrator(&user.name, &user.password)).collect());
        Ok(self)
    }

    /// Makes each node import the text of a definitions file when it starts. As in RabbitMQ, the file's users replace the
    /// default user. Call this after [`RabbitMqSetup::with_users`]. Returns a warning for each part that is not applied.
    ///
    /// # Errors
    /// The place of an entry that is invalid, or names something that neither the file nor the options have.
    pub fn load_definitions(&mut self, text: &str) -> Result<Vec<String>, String> {
        let definitions = Definitions::parse(text, None, self.version.into())?;
        if !definitions.users.is_empty() && self.separate_processes {
            let reason =
                "the file's users cannot protect the ports between the processes of --node, which have no login";
            return Err(format!("{reason}; leave out --node, or remove \"users\" and \"permissions\""));
        }
        if !definitions.users.is_empty() && self.start_options.users.is_none() {
            self.replace_default_user(Vec::new());
        }
        self.virtual_hosts.extend(definitions.vhosts.iter().map(|vhost| vhost.name.clone()));
        let warnings = definitions.warnings();
        check_definitions(&definitions, &self.config(1), &self.start_options)?;
        self.start_options.definitions = Some(Arc::new(definitions));
        Ok(warnings)
    }

    /// The keys of the loaded policies that affect durability, replication or timeouts, and are not applied.
    pub fn ignored_policy_keys(&self) -> Vec<&str> {
        let definitions = self.start_options.definitions.iter();
        let policies = definitions.flat_map(|it| it.policies.iter().chain(&it.operator_policies));
        let keys = policies.flat_map(|policy| policy.unapplied_keys()).map(|(key, _)| key);
        keys.filter(|key| plan::settings::affects_guarantees(key)).collect()
    }

    fn replace_default_user(&mut self, users: Vec<User>) {
        let given: Vec<&str> = self.given.iter().map(String::as_str).collect();
        self.start_options.replace_default_user(users, &self.settings, &given);
    }

    /// Makes `nodes` serve the management API, on ports that are counted from `first_port` at broker-1; 0 picks free ones.
    /// With `None`, a cluster on port 5672 takes those from 15672 that are free, and any other picks free ones.
    ///
    /// # Errors
    /// If a port that was asked for is taken or out of range.
    pub fn with_management(self, nodes: &[Node], first_port: Option<u16>) -> Result<RabbitMqSetup, ServeError> {
        Ok(RabbitMqSetup { management: ManagementPorts::assign(&self.layout, nodes, first_port)?, ..self })
    }

    /// Makes the URLs and the management API name TLS, which [`Cluster::require_tls`](crate::Cluster::require_tls) starts.
    #[must_use]
    pub fn with_tls(self, has_tls: bool) -> RabbitMqSetup {
        RabbitMqSetup { has_tls, ..self }
    }

    /// The AMQP URL of each node, with the first user and the default virtual host. Only the default user has its password.
    pub fn urls(&self) -> Vec<String> {
        self.format_urls(true)
    }

    /// Like [`RabbitMqSetup::urls`], but without a password that was given. For output that people read or keep.
    pub fn urls_without_secrets(&self) -> Vec<String> {
        self.format_urls(self.settings.default_pass == "guest")
    }

    fn format_urls(&self, shows_default_pass: bool) -> Vec<String> {
        let Settings { default_user, default_pass, default_vhost, .. } = &self.settings;
        let default = User::administrator(default_user, default_pass);
        let login = match self.start_options.users.as_ref().map_or(Some(&default), |users| users.first()) {
            Some(user) if *user == default && shows_default_pass => {
                format!("{}:{}@", percent_encode(default_user), percent_encode(default_pass))
            }
            Some(user) => format!("{}@", percent_encode(&user.name)),
            None => String::new(),
        };
        let (scheme, virtual_host) = (if self.has_tls { "amqps" } else { "amqp" }, percent_encode(default_vhost));
        self.layout
            .advertised()
            .into_iter()
            .map(|address| format!("{scheme}://{login}{address}/{virtual_host}"))
            .collect()
    }

    /// The URL of the management API on each node that serves it.
    pub fn management_urls(&self) -> Vec<String> {
        let scheme = if self.has_tls { "https" } else { "http" };
        let ports = self.management.sockets.values().map(|socket| socket.port());
        ports.map(|port| format!("{scheme}://{}", self.layout.advertised_port(port))).collect()
    }

    fn start_options(&self, node: Node) -> StartOptions {
        let mut options = self.start_options.clone();
        if let Some(port) = self.management.port(node) {
            options.management_port = Some(MANAGEMENT_PORT);
            options.advertised = Some(Ports::new(self.layout.client_socket(node).port(), port, self.has_tls));
        }
        options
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
        [&self.layout.sockets, &self.management.sockets].into_iter().flat_map(ports::addresses).collect()
    }

    fn limits(&self, _: Node) -> Limits {
        self.limits
    }

    fn start(
        &self,
        node: Node,
        options: NodeOptions,
        shutdown: oneshot::Receiver<()>,
        tls: Option<NewTlsSession>,
    ) -> io::Result<NodeThread> {
        let Node::Broker(id) = node else { panic!("a RabbitMQ cluster has no {node}") };
        let (config, start_options) = (self.config(id), self.start_options(node));
        // The broker has a file `incarnation` of its own, so its disk is a folder within that of the node.
        let options = NodeOptions { data: options.data.join(DATA_DIR), ..options };
        start_broker(options, tls, |host| {
            let stop = wait_for_shutdown(host.started(), shutdown);
            rabbitmq_broker::run_broker(host, config, start_options, stop)
        })
    }

    fn probe(&self, nodes: &[Node]) -> Probe {
        let (layout, settings, nodes) = (self.layout.clone(), self.settings.clone(), nodes.to_vec());
        Probe::spawn(Box::new(move || probe::poll(&layout, &settings, &nodes).map(|()| Vec::new())))
    }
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

    #[test]
    fn a_given_password_is_only_in_the_url_for_programs_and_only_that_of_the_default_user() {
        let options = RabbitMqOptions { settings: vec!["default_pass=secret".into()], ..RabbitMqOptions::default() };
        let setup = RabbitMqSetup::new(&options).unwrap().with_tls(true);
        assert_eq!(setup.urls_without_secrets()[0], "amqps://guest@127.0.0.1:5672/%2F");
        let user = plan::User::new("shop".into(), "secret".into()).unwrap();
        assert_eq!(setup.with_users(&[user]).unwrap().urls()[0], "amqps://shop@127.0.0.1:5672/%2F");
    }
}
