//! Connects to a Kafka or ZooKeeper process outside the run: faults do not cut the connection, and the trace does not
//! record it.

use std::net::SocketAddr;
use std::time::Duration;

use original::kafka::connection::Requests;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use wire::kafka::MAXIMUM_FRAME;

/// Sends one request at a time. Each method returns `None` on an error or a timeout, after which the connection is unusable.
pub struct Connection {
    stream: TcpStream,
    timeout: Duration,
}

impl Connection {
    /// Connects. `limit` is the timeout for connecting and for each request.
    pub async fn open(socket: SocketAddr, limit: Duration) -> Option<Connection> {
        let stream = timeout(limit, TcpStream::connect(socket)).await.ok()?.ok()?;
        stream.set_nodelay(true).ok()?;
        Some(Connection { stream, timeout: limit })
    }

    /// The output of ZooKeeper's `srvr` command.
    pub async fn zookeeper_status(mut self) -> Option<String> {
        let mut status = String::new();
        self.stream.write_all(b"srvr").await.ok()?;
        timeout(self.timeout, self.stream.read_to_string(&mut status)).await.ok()?.ok()?;
        Some(status)
    }
}

impl Requests for Connection {
    async fn exchange(&mut self, frame: &[u8]) -> Option<Vec<u8>> {
        let exchange = async {
            self.stream.write_all(frame).await.ok()?;
            let length = self.stream.read_u32().await.ok().filter(|length| *length as usize <= MAXIMUM_FRAME)?;
            let mut frame = length.to_be_bytes().to_vec();
            frame.resize(4 + length as usize, 0);
            self.stream.read_exact(&mut frame[4..]).await.ok()?;
            Some(frame)
        };
        timeout(self.timeout, exchange).await.ok()?
    }
}
