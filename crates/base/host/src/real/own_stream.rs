//! Lets code outside the nodes, such as a readiness probe, connect as a part of this process: without TLS or a login.

use std::collections::BTreeSet;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use socket2::{Domain, Socket, Type};

/// The name by which a node knows the peer of an [`OwnStream`].
pub(super) const PEER: &str = "serve";

/// The ports of the connecting and of the accepting end of each open stream.
static STREAMS: Mutex<BTreeSet<(u16, u16)>> = Mutex::new(BTreeSet::new());

fn streams() -> MutexGuard<'static, BTreeSet<(u16, u16)>> {
    STREAMS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Whether an accepted connection is an [`OwnStream`]. Within one machine, both ends have the same IP address.
pub(super) fn is_own(peer: SocketAddr, local_address: SocketAddr) -> bool {
    peer.ip() == local_address.ip() && streams().contains(&(peer.port(), local_address.port()))
}

/// A blocking connection to a node of this process.
pub struct OwnStream {
    socket: Socket,
    ports: (u16, u16),
}

impl OwnStream {
    /// Connects to a node. `timeout` limits the attempt, and each later read and write.
    ///
    /// # Errors
    /// As [`std::net::TcpStream::connect_timeout`].
    pub fn connect(to: SocketAddr, timeout: Duration) -> io::Result<OwnStream> {
        let socket = Socket::new(Domain::for_address(to), Type::STREAM, None)?;
        // The port is registered before the node can accept the connection.
        let any = if to.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
        socket.bind(&SocketAddr::new(any, 0).into())?;
        let port = socket.local_addr()?.as_socket().expect("the socket is one of TCP").port();
        streams().insert((port, to.port()));
        let stream = OwnStream { socket, ports: (port, to.port()) };
        // If nothing listens on the port, a socket that happens to be bound to it would connect to itself.
        if port == to.port() {
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        stream.socket.connect_timeout(&to.into(), timeout)?;
        stream.socket.set_tcp_nodelay(true)?;
        stream.socket.set_read_timeout(Some(timeout))?;
        stream.socket.set_write_timeout(Some(timeout))?;
        Ok(stream)
    }

    /// Closes the connection, and waits until the node has closed it too. A stream that is dropped before the node
    /// accepts it is taken for that of another process.
    pub fn close(mut self) {
        if self.socket.shutdown(Shutdown::Write).is_ok() {
            let _ = self.socket.read(&mut [0]);
        }
    }
}

impl Read for OwnStream {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.socket.read(buffer)
    }
}

impl Write for OwnStream {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.socket.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for OwnStream {
    fn drop(&mut self) {
        streams().remove(&self.ports);
    }
}
