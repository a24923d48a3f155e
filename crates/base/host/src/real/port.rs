//! Picks a free port and keeps other programs from getting it.
//!
//! A port that is picked and then closed can be assigned to another program's listener or outgoing connection before its node binds
//! it, or while the node is down.

use std::io;
use std::net::{IpAddr, SocketAddr};

use tokio::net::TcpSocket;

/// A bound socket that does not listen. The kernel assigns its port to no other socket, and refuses connections to it.
#[derive(Debug)]
pub struct ReservedPort {
    address: SocketAddr,
    _socket: TcpSocket,
}

impl ReservedPort {
    /// Reserves a free port on `ip`.
    ///
    /// # Errors
    /// If `ip` is not an address of this machine, or no port is free.
    pub fn pick(ip: IpAddr) -> io::Result<ReservedPort> {
        let socket = if ip.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        socket.bind(SocketAddr::new(ip, 0))?;
        // Listeners set SO_REUSEADDR too, so Linux lets one bind the same port by its number.
        socket.set_reuseaddr(true)?;
        Ok(ReservedPort { address: socket.local_addr()?, _socket: socket })
    }

    /// The address with the picked port.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Lets a node listen on the port. Linux keeps the reservation beside the listener; other systems cannot, and release it.
    pub fn allow_listener(self) -> Option<ReservedPort> {
        cfg!(target_os = "linux").then_some(self)
    }
}

impl PartialEq for ReservedPort {
    fn eq(&self, other: &ReservedPort) -> bool {
        self.address == other.address
    }
}

impl Eq for ReservedPort {}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::{Ipv4Addr, TcpListener, TcpStream};

    use super::*;

    #[test]
    fn a_reserved_port_stays_taken_and_refuses_connections_while_its_listener_is_closed() {
        let reserved = ReservedPort::pick(Ipv4Addr::LOCALHOST.into()).unwrap().allow_listener().unwrap();
        for _restart in 0..2 {
            let other_program = TcpSocket::new_v4().unwrap().bind(reserved.address());
            assert_eq!(other_program.unwrap_err().kind(), io::ErrorKind::AddrInUse);
            assert_eq!(TcpStream::connect(reserved.address()).unwrap_err().kind(), io::ErrorKind::ConnectionRefused);
            let _listener = TcpListener::bind(reserved.address()).unwrap();
            TcpStream::connect(reserved.address()).unwrap();
        }
    }
}
