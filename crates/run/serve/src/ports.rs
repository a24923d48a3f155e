//! Assigns ports to nodes, and reports ports that are taken or out of range.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr, TcpListener};
use std::time::Duration;

use host::Address;
use host::real::{Addresses, ReservedPort};
use plan::System;

use crate::profile::Profile;
use crate::{Node, ServeError};

/// Each broker takes a thread; more would overload a laptop.
const MAX_BROKERS: u32 = 32;
/// A listener's idle timeout that never expires in practice: a hundred years.
pub(crate) const NO_IDLE_TIMEOUT: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// Maps a node and one of its logical ports to the real socket.
pub(crate) type Sockets = BTreeMap<(Node, u16), SocketAddr>;

pub(crate) fn check_broker_count(brokers: u32) -> Result<(), ServeError> {
    match brokers {
        1..=MAX_BROKERS => Ok(()),
        _ => Err(ServeError::Size { what: "brokers", wanted: brokers, allowed: "must be 1 to 32" }),
    }
}

/// The host that clients should connect to: that of `--advertise`, or else the address of `--bind`.
pub(crate) fn advertised_host(advertise: Option<&str>, bind: IpAddr) -> Result<String, ServeError> {
    match advertise {
        Some(host) if is_host(host) => Ok(host.to_owned()),
        Some(other) => Err(ServeError::Advertised(other.to_owned())),
        None if bind.is_unspecified() => Err(ServeError::Unadvertised(bind)),
        None => Ok(bind.to_string()),
    }
}

/// Formats `HOST:PORT`, with brackets around an IPv6 address.
pub(crate) fn host_and_port(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// Maps the logical addresses of all nodes to real sockets, for their hosts.
pub(crate) fn addresses(sockets: &Sockets) -> Addresses {
    sockets.iter().map(|((node, logical_port), socket)| (Address::new(node.name(), *logical_port), *socket)).collect()
}

/// Checks that the ports of `nodes` can be bound.
pub(crate) fn check_free(system: System, sockets: &Sockets, nodes: &[Node]) -> Result<(), ServeError> {
    for ((node, _), socket) in sockets.iter().filter(|((node, _), _)| nodes.contains(node)) {
        TcpListener::bind(socket).map_err(|source| listen_error(system, *node, *socket, source))?;
    }
    Ok(())
}

/// Whether `text` is a host without a port. Only IPv6 addresses may contain colons.
fn is_host(text: &str) -> bool {
    !text.is_empty() && (!text.contains(':') || text.parse::<Ipv6Addr>().is_ok())
}

pub(crate) fn fixed_port(node: Node, bind: IpAddr, base: u16, offset: u32) -> Result<SocketAddr, ServeError> {
    let port = u32::from(base) + offset;
    let port = u16::try_from(port).map_err(|_| ServeError::NoSuchPort { node: node.to_string(), port })?;
    Ok(SocketAddr::new(bind, port))
}

/// Picks a free port, and adds its reservation to `reserved`.
pub(crate) fn pick_free_port(
    system: System,
    node: Node,
    bind: IpAddr,
    reserved: &mut Vec<ReservedPort>,
) -> Result<SocketAddr, ServeError> {
    let port =
        ReservedPort::pick(bind).map_err(|source| listen_error(system, node, SocketAddr::new(bind, 0), source))?;
    let address = port.address();
    reserved.push(port);
    Ok(address)
}

fn listen_error(system: System, node: Node, address: SocketAddr, source: io::Error) -> ServeError {
    let port_help = &Profile::of(system).port_help;
    let help = match source.kind() {
        io::ErrorKind::AddrInUse => port_help.in_use,
        io::ErrorKind::AddrNotAvailable => "give --bind an address of this machine, such as 127.0.0.1",
        io::ErrorKind::PermissionDenied => "choose ports above 1023",
        _ => port_help.other,
    };
    ServeError::Listen { node: node.to_string(), address, source, help }
}

pub(crate) fn check_distinct_ports(sockets: &Sockets) -> Result<(), ServeError> {
    let mut taken: BTreeMap<u16, Node> = BTreeMap::new();
    for ((node, _), socket) in sockets {
        if let Some(other) = taken.insert(socket.port(), *node) {
            let (first, second) = (other.to_string(), node.to_string());
            return Err(ServeError::SharedPort { first, second, port: socket.port() });
        }
    }
    Ok(())
}
