//! Gives the services the names, aliases and ports by which the others address them.

use std::collections::BTreeSet;

use plan::limits::{ALIASES, NAME_LENGTH};

use super::Inspected;
use super::roles::Kind;
use crate::Message;
use crate::formats::compose::service::Service;
use crate::reader::Broker;

/// The names that select other nodes in a scenario.
const RESERVED: &str = "broker brokers zk zookeepers zk-leader controller controllers clients servers primary standby
                        store metadata-leader setup auditor localhost";
/// The stems of the names of the cluster's own nodes.
const NODE_STEMS: [&str; 4] = ["broker", "zk", "controller", "store"];
/// The usual ports of the debuggers of Java, Node.js, Python and Go.
const DEBUG_PORTS: [u16; 5] = [5005, 9229, 5678, 2345, 40000];
/// The names that Docker and Podman give the machine.
const GATEWAYS: [&str; 2] = ["host.docker.internal", "host.containers.internal"];
const SMTP_PORTS: [u16; 5] = [25, 587, 1025, 2500, 2525];

/// Hands out each host name once.
pub(super) struct Hosts {
    /// The names of all services, and the aliases so far.
    taken: BTreeSet<String>,
    /// The names by which services address the machine, and so each other's published ports.
    gateways: BTreeSet<String>,
}

impl Hosts {
    pub fn new(all: &[Inspected<'_>]) -> Hosts {
        let mut taken: BTreeSet<String> = all.iter().map(|it| it.service.name.to_lowercase()).collect();
        // `localhost` with a declared port leads to its owner already.
        let ports = all.iter().filter_map(|inspected| match inspected.kind {
            Kind::Broker(broker) => Some(client_port(broker)),
            Kind::Server(preset) => Some(preset.port()),
            _ => port(inspected, all),
        });
        taken.extend(ports.map(|port| format!("localhost:{port}")));
        let services = || all.iter().map(|it| it.service);
        let is_used = |name: &&str| {
            services().any(|it| it.mentions(name) || it.environment.values().any(|it| it.text.value.contains(name)))
        };
        let declared = services().flat_map(extra_hosts).filter(|(_, is_gateway)| *is_gateway).map(|(name, _)| name);
        let mut gateways: BTreeSet<String> =
            GATEWAYS.into_iter().filter(is_used).map(str::to_owned).chain(declared).collect();
        // A service on the host's network is reached under its own name in this way.
        gateways.retain(|name| !taken.contains(name));
        Hosts { taken, gateways }
    }

    /// The aliases under which some ports of a container are published.
    fn at_gateways(&self, service: &Service, targets: &[u16]) -> Vec<String> {
        let ports = targets.iter().flat_map(|target| published_numbers(service, *target));
        ports.flat_map(|port| self.gateways.iter().map(move |name| format!("{name}:{port}"))).collect()
    }

    /// The brokers' names, their advertised listeners, and their published ports.
    pub fn of_cluster(&mut self, broker: Broker, services: &[&Service]) -> Vec<String> {
        let mut aliases = Vec::new();
        for service in services {
            let listeners = listeners(service);
            let hosts = service.hosts.iter().chain(listeners.iter().map(|(host, _)| host));
            let ports = listeners.iter().map(|(_, port)| *port).filter(|port| *port != client_port(broker));
            let ports: Vec<u16> = ports.collect();
            aliases.extend(service.hosts.iter().filter(|host| !is_node_name(host)).cloned());
            aliases.extend(listeners.iter().map(|(host, port)| {
                match *port == client_port(broker) && !self.gateways.contains(host) {
                    true => host.clone(),
                    false => format!("{host}:{port}"),
                }
            }));
            // A client may bootstrap at any name of a broker, with the port of any listener.
            let of_service = hosts.filter(|host| **host == service.name);
            aliases.extend(of_service.flat_map(|host| ports.iter().map(move |port| format!("{host}:{port}"))));
            aliases.extend(published(service, client_port(broker)));
            aliases.extend(self.at_gateways(service, &[&ports[..], &[client_port(broker)]].concat()));
        }
        let is_own = |alias: &String| services.iter().any(|it| it.name.eq_ignore_ascii_case(alias));
        let mut seen = BTreeSet::new();
        aliases.retain(|alias| is_host(alias) && seen.insert(alias.clone()));
        aliases.retain(|alias| self.taken.insert(alias.clone()) || is_own(alias));
        aliases.truncate(ALIASES);
        aliases
    }

    /// The name in the scenario, and the aliases. A sample request, or a program outside the compose file, may use a published port.
    pub fn of_component(&mut self, service: &Service, port: Option<u16>) -> (String, Vec<String>) {
        let own = service.name.to_lowercase();
        let mut name = valid_name(&own);
        while name != own && !self.taken.insert(name.clone()) {
            name.push('_');
        }
        let local = port.into_iter().flat_map(|port| published(service, port));
        let at_gateways = self.at_gateways(service, port.as_slice());
        let others = service.hosts.iter().cloned().chain(local).chain(at_gateways);
        let is_free = |host: &String| is_host(host) && !host.strip_prefix(&name).is_some_and(is_number_suffix);
        let aliases = others.filter(is_free).filter(|host| self.taken.insert(host.clone()) || *host == own);
        let aliases = aliases.filter(|host| *host != name).take(ALIASES).collect();
        (name, aliases)
    }
}

fn client_port(broker: Broker) -> u16 {
    if broker == Broker::Kafka { 9092 } else { 5672 }
}

/// Changes a name that a scenario reserves, or that looks like that of a node.
fn valid_name(name: &str) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-') { c } else { '_' };
    let name: String = name.chars().map(allowed).take(NAME_LENGTH - 20).collect();
    match name.rsplit_once('-') {
        _ if !name.starts_with(|first: char| first.is_ascii_alphabetic()) => valid_name(&format!("service_{name}")),
        Some((stem, number)) if number.bytes().all(|byte| byte.is_ascii_digit()) => format!("{stem}_{number}"),
        _ if RESERVED.split_whitespace().any(|word| word == name) => format!("{name}-service"),
        _ => name,
    }
}

fn is_number_suffix(text: &str) -> bool {
    text.strip_prefix('-').is_some_and(|number| number.parse::<u32>().is_ok())
}

fn is_node_name(host: &str) -> bool {
    NODE_STEMS.iter().any(|stem| host.strip_prefix(stem).is_some_and(is_number_suffix))
}

fn is_ip_address(host: &str) -> bool {
    host.parse::<std::net::Ipv4Addr>().is_ok()
}

/// Whether `HOST` or `HOST:PORT` can be an alias.
fn is_host(alias: &str) -> bool {
    let host = alias.split(':').next().unwrap_or(alias);
    let is_label = |it: &str| !it.is_empty() && it.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'));
    host.split('.').all(is_label) && !is_ip_address(host) && !is_node_name(host) && alias != "localhost"
}

/// The hosts and ports that a broker of Kafka advertises.
fn listeners(service: &Service) -> Vec<(String, u16)> {
    let variables = service.environment.iter().filter(|(name, _)| name.ends_with("ADVERTISED_LISTENERS"));
    // Redpanda and Kafka's own script take them as arguments.
    let words = service.command.iter().flat_map(|line| &line.words).flat_map(|word| word.split_whitespace());
    let arguments =
        words.clone().zip(words.skip(1).chain([""])).filter_map(|(word, next)| match word.split_once('=') {
            Some(("--advertise-kafka-addr" | "advertised.listeners", list)) => Some(list),
            _ => (word == "--advertise-kafka-addr").then_some(next),
        });
    let listener = |text: &str| {
        let (name, address) = text.trim().split_once("://").unwrap_or(("", text));
        let (host, port) = address.rsplit_once(':').filter(|_| name != "CONTROLLER")?;
        let host = if host.is_empty() { &service.name } else { host };
        Some((host.to_lowercase().replace("127.0.0.1", "localhost"), port.parse().ok().filter(|port| *port > 0)?))
    };
    let lists = variables.map(|(_, it)| it.text.value.as_str()).chain(arguments);
    lists.flat_map(|list| list.split(',')).filter_map(listener).collect()
}

/// The aliases at `localhost` under which a port of the container is published with another number.
fn published(service: &Service, target: u16) -> Vec<String> {
    published_numbers(service, target).filter(|port| *port != target).map(|port| format!("localhost:{port}")).collect()
}

fn published_numbers(service: &Service, target: u16) -> impl Iterator<Item = u16> {
    service.ports().filter(move |port| number(&port.target) == Some(target)).filter_map(|port| number(&port.published))
}

/// The names of `extra_hosts`, and whether each stands for the machine.
pub(super) fn extra_hosts(service: &Service) -> impl Iterator<Item = (String, bool)> {
    let listed = service.items("extra_hosts").filter_map(|(item, _)| item.text()?.split_once([':', '=']));
    let entries = service
        .attributes("extra_hosts")
        .flat_map(|(node, _)| node.entries())
        .map(|it| (&*it.key, it.node.text().unwrap_or("")));
    listed.chain(entries).map(|(name, address)| (name.to_lowercase(), address == "host-gateway"))
}

/// Gives the services the names of `links` and `external_links`. Returns a warning for each link that leads to none of them.
pub(super) fn add_links(services: &mut [Service]) -> Vec<Message> {
    let items = services.iter().flat_map(|service| service.items("links").chain(service.items("external_links")));
    let mut warnings = Vec::new();
    for link in Vec::from_iter(items.filter_map(|(item, context)| context.text(item))) {
        let text = link.value.to_lowercase();
        let (target, alias) = text.split_once(':').unwrap_or((&text, &text));
        match services.iter_mut().find(|service| service.hosts.contains(target)) {
            Some(service) => _ = service.hosts.insert(alias.to_owned()),
            None => warnings.push(
                Message::new(link.location, format!("the link to `{target}` leads out of the compose file"))
                    .help(format!("add a [[server]] or a [[stub]] named \"{alias}\"")),
            ),
        }
    }
    warnings
}

fn number(port: &str) -> Option<u16> {
    port.trim().trim_end_matches("/tcp").parse().ok().filter(|port| *port > 0)
}

/// The port on which a program has to listen. A worker often shares the image of a server, so `EXPOSE` counts only
/// with the image's own command.
pub(super) fn port(Inspected { service, files, .. }: &Inspected<'_>, all: &[Inspected<'_>]) -> Option<u16> {
    let exposed = service.items("expose").filter_map(|(item, context)| Some(context.text(item)?.value));
    let declared = service.ports().map(|port| port.target).chain(exposed).filter_map(|port| number(&port));
    let declared: Vec<u16> = declared.filter(|port| !DEBUG_PORTS.contains(port)).collect();
    let has_own_command = service.command.is_some() || service.entrypoint.is_some();
    let of_image = files.image.exposed.iter().filter(|_| !has_own_command).filter_map(|port| number(port));
    let first = declared.iter().copied().chain(of_image).find(|port| !DEBUG_PORTS.contains(port));
    addressed_ports(service, all).into_iter().min_by_key(|port| !declared.contains(port)).or(first)
}

/// The port of a mail catcher for SMTP. Other addresses of it are those of its web interface.
pub(super) fn smtp_port(service: &Service, all: &[Inspected<'_>], default: u16) -> u16 {
    let names = ["MP_SMTP_BIND_ADDR", "MH_SMTP_BIND_ADDR", "MAILDEV_SMTP_PORT", "SMTP_PORT"];
    let configured =
        names.iter().find_map(|name| number(service.environment.get(*name)?.text.value.rsplit(':').next()?));
    configured
        .or_else(|| addressed_ports(service, all).into_iter().find(|port| SMTP_PORTS.contains(port)))
        .unwrap_or(default)
}

/// The port of each `HOST:PORT` by which another program's variable names a service.
fn addressed_ports(service: &Service, all: &[Inspected<'_>]) -> Vec<u16> {
    let programs = all.iter().filter(|other| other.kind == Kind::Program && other.service.name != service.name);
    let values = programs.flat_map(|other| other.service.environment.values()).map(|it| &it.text.value);
    let addresses = values.flat_map(|value| value.split(['/', '@', ',', ' '])).filter_map(|it| it.split_once(':'));
    addresses.filter(|(host, _)| service.hosts.contains(*host)).filter_map(|(_, port)| number(port)).collect()
}

/// Warns of a fixed IP address, since the simulation assigns its own.
pub(super) fn unreachable_addresses(service: &Service) -> Option<Message> {
    let address = service.hosts.iter().find(|host| is_ip_address(host))?;
    let text = format!("`{}` does not get the address {address}", service.name);
    Some(Message::new(service.location.clone(), text).help("address it by its name"))
}
