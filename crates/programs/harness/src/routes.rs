//! Decides where the connections of programs and callers lead.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use harness::context::{Listener, RunContext};
use host::{Address, ConnectFailure, Connection, Framing, Host};
use plan::Endpoint;
use plan::{Alias, Plan};
use sorted::{Map, Set};
use trace::{EventId, Name};
use tracer::ListeningPort;

use super::listeners::tcp_framing;
use crate::HasPrograms;

/// The time after which a load balancer tries the next node.
const BALANCER_TIMEOUT: Duration = Duration::from_secs(1);
const LOCALHOST: &str = "localhost";

/// The host names of a run, and the ports on which its programs listen.
pub struct Directory {
    /// The names in every program's `/etc/hosts`, whose order gives their IP addresses.
    pub hosts: Vec<String>,
    /// Each endpoint with the number of connections that were made to its name.
    endpoints: Vec<(Endpoint, Cell<usize>)>,
    /// The ports of each node's latest process.
    ports: RefCell<Map<Name, Vec<ListeningPort>>>,
    /// The endpoints that a program or a caller has tried to reach.
    pub addressed: RefCell<Set<String>>,
}

impl Directory {
    pub fn new(plan: &Plan) -> Directory {
        let endpoints = plan.endpoints();
        let aliases = plan.machines().aliases.iter().chain(endpoints.iter().flat_map(|it| &it.aliases));
        let names = endpoints.iter().map(|it| it.name.clone()).chain(aliases.map(|it| it.host.clone()));
        let mut seen: Set<String> = [LOCALHOST.to_owned()].into_iter().collect();
        let hosts = with_spare_instances(plan).into_iter().chain(names).map(|name| name.to_ascii_lowercase());
        Directory {
            hosts: hosts.filter(|name| seen.insert(name.clone())).collect(),
            endpoints: endpoints.into_iter().map(|endpoint| (endpoint, Cell::new(0))).collect(),
            ports: RefCell::default(),
            addressed: RefCell::default(),
        }
    }

    pub fn set_ports(&self, node: Name, ports: Vec<ListeningPort>) {
        self.ports.borrow_mut().insert(node, ports);
    }

    pub fn ports_of(&self, node: Name) -> Vec<ListeningPort> {
        self.ports.borrow().get(&node).cloned().unwrap_or_default()
    }

    /// Whether other nodes can reach the node's listener on this port. `None` if there is no such listener.
    fn is_reachable(&self, node: Name, port: u16) -> Option<bool> {
        self.ports.borrow().get(&node)?.iter().find(|it| it.port == port).map(|it| it.is_reachable)
    }
}

/// The nodes that can take a connection, in the order in which they are tried.
pub struct Route {
    /// Never empty.
    addresses: Vec<Address>,
    pub framing: Framing,
    /// The index in the run's listeners, or `None` for a port of a program.
    pub listener: Option<usize>,
    /// The problem of a warning, if the connection will be refused because of a mistake in the scenario or a program.
    pub problem: Option<&'static str>,
}

impl Route {
    /// Finds the route from a node to `HOST:PORT`. Returns `None` for an address that leads nowhere, or to several
    /// places. `turn` counts on, and selects the broker that the load balancer tries first.
    pub fn find(run: &RunContext, from: Name, (host, port): (&str, u16), turn: &Cell<usize>) -> Option<Route> {
        let host = &*host.to_ascii_lowercase();
        if run.programs().originals.contains(from)
            && let Some(route) = Route::to_original(run, (if host == LOCALHOST { from.as_str() } else { host }, port))
        {
            return Some(route);
        }
        // A server's `localhost` is its own machine, even on the brokers' port.
        let is_own = host == LOCALHOST && run.plan.server(from.as_str()).is_some();
        let to_brokers = |count: usize| {
            let listeners = run.listeners.iter().enumerate().filter(|(_, it)| it.is_balanced && !is_own);
            // The port of an alias leads to the first listener.
            let (index, listener) = listeners.take(count).find(|(_, listener)| {
                let target = |port| follow(&run.plan.machines().aliases, Some(listener.port), (host, port));
                [port, run.plan.plain_port(port)].into_iter().any(|port| target(port) == Some(listener.port))
            })?;
            Some(Route::to_listener(balance(run, listener, turn), index, listener))
        };
        let to_node = || {
            let endpoints = &run.directory().endpoints;
            let nodes = endpoints.iter().flat_map(|(it, _)| it.nodes.iter().map(move |node| (it, node)));
            let (endpoint, node) = nodes.into_iter().find(|(_, node)| node.eq_ignore_ascii_case(host))?;
            Route::to_nodes(run, endpoint, vec![Name::new(node)], port)
        };
        let to_endpoint = || Route::to_endpoint(run, from, (host, port));
        let to_original = || Route::to_original(run, (host, port));
        // A program or a stub may have a port of the brokers other than the clients' first one, such as the management API's.
        to_brokers(1)
            .or_else(|| Route::to_component(run, (host, port)))
            .or_else(to_endpoint)
            .or_else(|| to_brokers(run.listeners.len()))
            .or_else(to_node)
            .or_else(to_original)
    }

    /// The route to any port of an original broker's node, on which no frame is observed.
    fn to_original(run: &RunContext, (host, port): (&str, u16)) -> Option<Route> {
        let node = run.programs().originals.find(host)?;
        let framing = super::original::framing(run, node, port);
        Some(Route { addresses: vec![Address::new(node, port)], framing, listener: None, problem: None })
    }

    fn to_listener(addresses: Vec<Address>, index: usize, listener: &Listener) -> Route {
        Route { addresses, framing: listener.framing, listener: Some(index), problem: None }
    }

    /// The route to a broker or a stub, by the name of its node.
    fn to_component(run: &RunContext, (host, port): (&str, u16)) -> Option<Route> {
        run.listeners.iter().enumerate().find_map(|(index, listener)| {
            let port = if listener.is_balanced { run.plan.plain_port(port) } else { port };
            let address = Address::new(*listener.nodes.iter().find(|node| node.as_str() == host)?, port);
            run.state
                .has_had_address(address, listener.port)
                .then(|| Route::to_listener(vec![address], index, listener))
        })
    }

    /// The route to an endpoint, by its name, an alias or `localhost`.
    fn to_endpoint(run: &RunContext, from: Name, (host, port): (&str, u16)) -> Option<Route> {
        let matching = run.directory().endpoints.iter().filter_map(|(endpoint, turn)| {
            let by_name = endpoint.name.eq_ignore_ascii_case(host).then_some(port);
            Some((endpoint, turn, follow(&endpoint.aliases, endpoint.port, (host, port)).or(by_name)?))
        });
        let mut matching: Vec<_> = matching.collect();
        if matching.len() > 1 && host != LOCALHOST {
            // Several owners share a name such as host.docker.internal, each with its own ports.
            matching.retain(|(it, ..)| it.aliases.iter().any(|alias| alias.host == host && alias.port == Some(port)));
        }
        // A program that does not listen on its own port yet must not reach another instance there.
        let own = matching.iter().find(|(it, ..)| host == LOCALHOST && it.nodes.iter().any(|it| it == from.as_str()));
        if let Some((endpoint, _, port)) = own {
            return Route::to_nodes(run, endpoint, vec![from], *port);
        }
        let [(endpoint, turn, port)] = matching[..] else { return None };
        let mut nodes: Vec<Name> = endpoint.nodes.iter().map(|node| Name::new(node)).collect();
        let directory = run.directory();
        let listens = |node: &Name| run.world.is_up(*node) && directory.is_reachable(*node, port) == Some(true);
        // The health check of a load balancer would have removed the others.
        match nodes.iter().filter(|node| listens(node)).count() {
            0 => nodes.truncate(1),
            count => {
                nodes.retain(listens);
                nodes.rotate_left(turn.replace(turn.get() + 1) % count);
            }
        }
        Route::to_nodes(run, endpoint, nodes, port)
    }

    /// The route to some nodes of an endpoint. A stub has only its one port.
    fn to_nodes(run: &RunContext, endpoint: &Endpoint, nodes: Vec<Name>, port: u16) -> Option<Route> {
        let first = *nodes.first()?;
        if run.plan.stub(&endpoint.name).is_some() {
            return Route::to_component(run, (first.as_str(), port));
        }
        run.directory().addressed.borrow_mut().insert(endpoint.name.clone());
        let problem = match run.directory().is_reachable(first, port) {
            Some(false) => Some("loopback-only"),
            None if endpoint.port.is_some_and(|declared| declared != port) => Some("address-refused"),
            _ => None,
        };
        let addresses = nodes.into_iter().map(|node| Address::new(node, port)).collect();
        Some(Route { addresses, framing: tcp_framing(), listener: None, problem })
    }

    /// The node that is tried first.
    pub fn first_node(&self) -> Name {
        self.addresses[0].host
    }

    /// The port of that node.
    pub fn port(&self) -> u16 {
        self.addresses[0].port
    }

    /// Connects to the first node that accepts. A standby of ActiveMQ and a broker that is still starting refuse.
    pub async fn connect(self, host: Host, cause: EventId) -> Result<Connection, ConnectFailure> {
        let (last, others) = self.addresses.split_last().expect("a route has an address");
        for address in others {
            if let Ok(Ok(connection)) =
                host.timeout(BALANCER_TIMEOUT, host.connect(*address, self.framing, cause)).await
            {
                return Ok(connection);
            }
        }
        host.connect(*last, self.framing, cause).await
    }
}

/// Connects a node that is no program to `HOST:PORT`, as a program would. Its frames have the given `framing`.
///
/// # Errors
/// As [`Host::connect`]. An address that leads nowhere is refused, with a warning.
pub async fn connect(
    run: &RunContext,
    host: &Host,
    (name, port): (&str, u16),
    framing: Framing,
    cause: EventId,
) -> Result<Connection, ConnectFailure> {
    let route = Route::find(run, host.name(), (name, port), &Cell::new(0));
    let warning = match &route {
        Some(route) => route.problem.map(|problem| (problem, format!("{name}:{port}"))),
        None => Some(super::unserved::refusal(&run.plan, name, port)),
    };
    if let Some((problem, subject)) = warning {
        run.programs().warn(host, cause, problem, &subject);
    }
    Route { framing, ..route.ok_or(ConnectFailure::Refused)? }.connect(host.clone(), cause).await
}

/// Whether other nodes can connect to this port of the endpoint, as far as its programs decide that.
pub fn is_listening(run: &RunContext, endpoint: &Endpoint, port: u16) -> bool {
    run.directory().addressed.borrow_mut().insert(endpoint.name.clone());
    let listens = |node: &String| run.directory().is_reachable(Name::new(node), port) == Some(true);
    run.plan.stub(&endpoint.name).is_some() || endpoint.nodes.iter().any(listens)
}

/// The port to which an address leads, if its host is one of the aliases, or it is `localhost` with the owner's port.
fn follow(aliases: &[Alias], own_port: Option<u16>, (host, port): (&str, u16)) -> Option<u16> {
    let mut named = aliases.iter().filter(|alias| alias.host == host);
    if named.clone().any(|alias| alias.port == Some(port)) {
        own_port
    } else if host == LOCALHOST {
        own_port.filter(|own| *own == port)
    } else {
        named.next().map(|_| port)
    }
}

/// The addresses that the brokers' load balancer tries.
fn balance(RunContext { world, state, .. }: &RunContext, listener: &Listener, turn: &Cell<usize>) -> Vec<Address> {
    let mut names = listener.nodes.clone();
    names.rotate_left(turn.replace(turn.get() + 1) % listener.nodes.len());
    // The health check of a load balancer would have removed the others.
    let live: Vec<Name> = names.iter().copied().filter(|name| world.is_up(*name) && !world.is_paused(*name)).collect();
    let candidates = if live.is_empty() { &names[..1] } else { &live };
    candidates.iter().map(|name| state.address_at(*name, listener.port)).collect()
}

/// The plan's nodes. With `restart_grid`, each service's first instances are listed even if the plan lacks them. A program then
/// reads the same hosts in a run that adds an instance, and shares its boot with the other runs.
fn with_spare_instances(plan: &Plan) -> Vec<String> {
    const LISTED_INSTANCES: usize = 4;
    if plan.phases.restart_grid.is_none() {
        return plan.nodes();
    }
    let services = plan.programs().map(|program| &program.service);
    let spare = services.flat_map(|service| (0..LISTED_INSTANCES).map(move |index| format!("{service}-{index}")));
    spare.chain(plan.nodes()).collect()
}
