//! Implements [`ClusterSetup`] for ActiveMQ.

use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr, TcpListener};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;

use activemq_broker::{AMQP_PORT, Config};
use activemq_store::{STORE_NODE, STORE_PORT, StoreConfig, run_private_store};
use host::real::{Addresses, Limits, NodeOptions, NodeThread, ReservedPort};
use host::{Address, NewTlsSession};
use plan::{System, User};
use tokio::sync::oneshot;
use trace::BrokerList;

use super::{ActiveMqProtocol, directory, probe, settings};
use crate::queue::layout::{Layout, Listeners, brokers, check_first_port};
use crate::setup::{exit_on_shutdown, start_broker, wait_for_shutdown};
use crate::{ClusterSetup, DataDirectory, Node, Probe, ServeError, ports};

/// The time by which the other brokers start after broker-1, so that the first primary has the first port.
const STANDBY_DELAY: Duration = Duration::from_secs(2);
/// The login in URLs without users. The brokers accept any, but some clients skip SASL without one, which ActiveMQ refuses.
const LOGIN: &str = "admin:admin@";

/// The options from which an [`ActiveMqSetup`] is built. The default is two brokers on loopback, from port 5672.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ActiveMqOptions {
    /// The number of brokers, from 1 to 8.
    pub brokers: u32,
    /// The first broker's AMQP port; the other brokers use the following ports. 0 picks free ports.
    pub port: u16,
    /// The address that the brokers accept clients on.
    pub bind: IpAddr,
    /// The host in the addresses for clients. Defaults to `bind`.
    pub advertise: Option<String>,
    /// The settings of `activemq.xml`, as `NAME=VALUE`.
    pub settings: Vec<String>,
}

impl Default for ActiveMqOptions {
    fn default() -> ActiveMqOptions {
        let bind = Ipv4Addr::LOCALHOST.into();
        ActiveMqOptions { brokers: 2, port: AMQP_PORT, bind, advertise: None, settings: Vec::new() }
    }
}

/// ActiveMQ brokers and their shared store, all in one process.
#[derive(Debug)]
pub struct ActiveMqSetup {
    layout: Layout,
    bind: IpAddr,
    /// The host in the addresses for clients.
    advertise: String,
    /// Keeps the picked ports of OpenWire and STOMP from other programs.
    reserved: Vec<ReservedPort>,
    /// The user as whom the probe logs in.
    first_user: Option<User>,
    config: Config,
    limits: Limits,
    /// The nodes that this process has started at least once.
    started: Mutex<BTreeSet<Node>>,
    first_primary: Arc<OnceLock<Node>>,
}

impl ActiveMqSetup {
    /// Checks the options and assigns the ports.
    ///
    /// # Errors
    /// If the number of brokers, a port or a setting is invalid, or there is no valid host to advertise.
    pub fn new(options: &ActiveMqOptions) -> Result<ActiveMqSetup, ServeError> {
        let ActiveMqOptions { brokers: count, port, bind, .. } = *options;
        if !(1..=BrokerList::CAPACITY).contains(&(count as usize)) {
            return Err(ServeError::Size { what: "brokers", wanted: count, allowed: "must be 1 to 8" });
        }
        check_first_port(port, count, 0)?;
        let mut config = Config::new(BrokerList::new(1..=count as i32), Address::new(STORE_NODE, STORE_PORT));
        let limits = settings::parse(&options.settings, &mut config)?;
        let advertise = ports::advertised_host(options.advertise.as_deref(), bind)?;
        let clients = Listeners { nodes: &brokers(count), logical_port: AMQP_PORT, bind, first_port: port };
        // The store's protocol has no authentication.
        let loopback = Ipv4Addr::LOCALHOST.into();
        let store = Listeners { nodes: &[Node::Store], logical_port: STORE_PORT, bind: loopback, first_port: 0 };
        let layout = Layout::new(System::ActiveMq, advertise.clone(), &clients, &store)?;
        Ok(ActiveMqSetup {
            layout,
            bind,
            advertise,
            reserved: Vec::new(),
            first_user: None,
            config,
            limits,
            started: Mutex::default(),
            first_primary: Arc::default(),
        })
    }

    /// Makes the clients of all protocols log in as one of these users, unless there are none.
    pub fn set_users(&mut self, users: &[User]) {
        users.iter().for_each(|user| self.config.add_user(&user.name, &user.password));
        self.first_user = users.first().cloned();
    }

    /// Serves a further protocol. `first_port` is the first broker's port, and the other brokers use the following ports; 0
    /// picks free ports.
    ///
    /// # Errors
    /// If a port is out of range, or the cluster has it already.
    pub fn serve_from(&mut self, protocol: ActiveMqProtocol, first_port: u16) -> Result<(), ServeError> {
        let invalid =
            |reason: String| ServeError::Option { given: format!("{} {first_port}", protocol.option()), reason };
        let mut sockets = Vec::new();
        for (offset, &broker) in (0..).zip(&self.layout.brokers) {
            let mut picked = Vec::new();
            let socket = match first_port {
                0 => ports::pick_free_port(System::ActiveMq, broker, self.bind, &mut picked)?,
                _ => ports::fixed_port(broker, self.bind, first_port, offset).map_err(|it| invalid(it.to_string()))?,
            };
            self.reserved.extend(picked.into_iter().filter_map(ReservedPort::allow_listener));
            if self.has_port(socket.port()) {
                let port = socket.port();
                return Err(invalid(format!(
                    "{broker} would get port {port}, which the cluster has for another protocol"
                )));
            }
            sockets.push(socket);
        }
        self.add_sockets(protocol, &sockets);
        Ok(())
    }

    /// Serves a further protocol on [`ActiveMqProtocol::default_ports`].
    ///
    /// # Errors
    /// The first port that is taken. The protocol is then not served.
    pub fn serve_on_default_ports(&mut self, protocol: ActiveMqProtocol) -> Result<(), u16> {
        let ports = protocol.default_ports(self.layout.brokers.len() as u16);
        let sockets: Vec<_> = ports.into_iter().map(|port| SocketAddr::new(self.bind, port)).collect();
        let is_in_use = |socket| TcpListener::bind(socket).is_err_and(|it| it.kind() == io::ErrorKind::AddrInUse);
        if let Some(taken) = sockets.iter().find(|socket| self.has_port(socket.port()) || is_in_use(**socket)) {
            return Err(taken.port());
        }
        self.add_sockets(protocol, &sockets);
        Ok(())
    }

    fn has_port(&self, port: u16) -> bool {
        self.layout.sockets.values().any(|socket| socket.port() == port)
    }

    fn add_sockets(&mut self, protocol: ActiveMqProtocol, sockets: &[SocketAddr]) {
        let port = protocol.logical_port();
        self.layout.sockets.extend(self.layout.brokers.iter().zip(sockets).map(|(broker, it)| ((*broker, port), *it)));
        match protocol {
            ActiveMqProtocol::OpenWire => self.config.openwire_port = Some(port),
            ActiveMqProtocol::Stomp => self.config.stomp_port = Some(port),
        }
    }

    /// Each broker's `HOST:PORT` for a protocol; none if it is not served.
    pub fn addresses_of(&self, protocol: ActiveMqProtocol) -> Vec<String> {
        let sockets =
            self.layout.brokers.iter().filter_map(|it| self.layout.sockets.get(&(*it, protocol.logical_port())));
        sockets.map(|socket| ports::host_and_port(&self.advertise, socket.port())).collect()
    }

    /// Each broker with its `amqp://` URL. With users, the URL has no login, so that no password is printed.
    pub fn urls(&self) -> Vec<(Node, String)> {
        let login = if self.first_user.is_none() { LOGIN } else { "" };
        let urls = self.layout.advertised().into_iter().map(|address| format!("amqp://{login}{address}"));
        self.layout.brokers.iter().copied().zip(urls).collect()
    }

    /// The primary that [`ClusterSetup::probe`] found; `None` before the cluster is ready.
    pub fn first_primary(&self) -> Option<Node> {
        self.first_primary.get().copied()
    }
}

impl ClusterSetup for ActiveMqSetup {
    fn system(&self) -> System {
        System::ActiveMq
    }

    fn nodes(&self) -> Vec<Node> {
        [&[Node::Store], &self.layout.brokers[..]].concat()
    }

    fn standalone_node(&self, name: &str) -> Result<Node, ServeError> {
        let reason = "ActiveMQ's brokers and their store run in one process\n\
                      help: leave it out; with --control, `odradek fault crash NODE` kills a single node";
        Err(ServeError::Option { given: format!("--node {name}"), reason: reason.into() })
    }

    fn check_ports(&self, nodes: &[Node]) -> Result<(), ServeError> {
        ports::check_free(System::ActiveMq, &self.layout.sockets, nodes)
    }

    fn claim(&self, data: &DataDirectory, nodes: &[Node]) -> Result<Vec<Node>, ServeError> {
        directory::claim(data.path(), nodes).map(|()| Vec::new())
    }

    fn bootstrap(&self) -> String {
        self.layout.advertised().join(",")
    }

    fn addresses(&self) -> Addresses {
        ports::addresses(&self.layout.sockets)
    }

    fn limits(&self, node: Node) -> Limits {
        if node == Node::Store { Limits::default() } else { self.limits }
    }

    fn start(
        &self,
        node: Node,
        options: NodeOptions,
        shutdown: oneshot::Receiver<()>,
        tls: Option<NewTlsSession>,
    ) -> io::Result<NodeThread> {
        let is_first_start = self.started.lock().expect("no thread panics with this lock").insert(node);
        if node == Node::Store {
            // The brokers of an earlier run ended together with its store.
            let config = StoreConfig { has_grace_period: !is_first_start, ..StoreConfig::default() };
            return NodeThread::start(options, move |host| {
                Box::pin(exit_on_shutdown(host.clone(), shutdown, run_private_store(host, config)))
            });
        }
        let mut config = self.config.clone();
        if is_first_start && node != Node::Broker(1) {
            config.start_delay = STANDBY_DELAY;
        }
        start_broker(options, tls, |host| {
            let stop = wait_for_shutdown(host.started(), shutdown);
            activemq_broker::run_broker(host, config, stop)
        })
    }

    fn probe(&self, _: &[Node]) -> Probe {
        let (layout, first_primary) = (self.layout.clone(), self.first_primary.clone());
        let user = self.first_user.clone();
        Probe::spawn(Box::new(move || {
            let primary = probe::find_primary(&layout, user.as_ref())?;
            first_primary.get_or_init(|| primary);
            Ok(Vec::new())
        }))
    }
}
