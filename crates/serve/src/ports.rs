//! Assigns ports to nodes, and reports ports that are taken or out of range.

use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

use host::real::ReservedPort;

use crate::{Node, ServeError};

/// Whether `text` is a host without a port. Only IPv6 addresses may contain colons.
pub(crate) fn is_host(text: &str) -> bool {
    !text.is_empty() && (!text.contains(':') || text.parse::<Ipv6Addr>().is_ok())
}

pub(crate) fn fixed_port(node: Node, bind: IpAddr, base: u16, offset: u32) -> Result<SocketAddr, ServeError> {
    let port = u32::from(base) + offset;
    let port = u16::try_from(port).map_err(|_| ServeError::NoSuchPort { node: node.to_string(), port })?;
    Ok(SocketAddr::new(bind, port))
}

/// Picks a free port, and adds its reservation to `reserved`.
pub(crate) fn pick_free_port(
    node: Node,
    bind: IpAddr,
    reserved: &mut Vec<ReservedPort>,
) -> Result<SocketAddr, ServeError> {
    let port = ReservedPort::pick(bind).map_err(|source| listen_error(node, SocketAddr::new(bind, 0), source))?;
    let address = port.address();
    reserved.push(port);
    Ok(address)
}

pub(crate) fn listen_error(node: Node, address: SocketAddr, source: io::Error) -> ServeError {
    let help = match source.kind() {
        io::ErrorKind::AddrInUse => "another program uses this port: stop it, or change --port or --zookeeper-port",
        io::ErrorKind::AddrNotAvailable => "give --bind an address of this machine, such as 127.0.0.1",
        io::ErrorKind::PermissionDenied => "choose ports above 1023",
        _ => "see --bind, --port and --zookeeper-port",
    };
    ServeError::Listen { node: node.to_string(), address, source, help }
}

pub(crate) fn check_distinct_ports(sockets: &BTreeMap<(Node, u16), SocketAddr>) -> Result<(), ServeError> {
    let mut taken: BTreeMap<u16, Node> = BTreeMap::new();
    for ((node, _), socket) in sockets {
        if let Some(other) = taken.insert(socket.port(), *node) {
            let (first, second) = (other.to_string(), node.to_string());
            return Err(ServeError::SharedPort { first, second, port: socket.port() });
        }
    }
    Ok(())
}
