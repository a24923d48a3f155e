//! Checks, with the requests of an ordinary client, whether RabbitMQ nodes are ready.

use std::io::{self, Write};
use std::net::SocketAddr;
use std::time::Duration;

use amqp::v091::{AMQPValue, ClientConfig, ClientConnection, ClientOutput, Disconnect, FieldTable, Method};
use rabbitmq_broker::Settings;

use crate::Node;
use crate::probe::{connect, read_some};
use crate::queue::layout::Layout;

/// The name by which a node knows an [`OwnStream`](host::real::OwnStream). The nodes trust it, whichever users they have.
pub(super) const PEER: &str = "serve";

/// One round of requests. Returns the reason why `nodes` are not ready.
///
/// A node is ready when a client can declare a queue on it, which needs a leader of the metadata store and a copy that is
/// up to date.
pub(super) fn poll(layout: &Layout, settings: &Settings, nodes: &[Node]) -> Result<(), Vec<String>> {
    for node in nodes {
        let reason = |what: &str, error: io::Error| vec![format!("{node} {what}: {error}")];
        let client = Client::open(layout.client_socket(*node), settings);
        let mut client = client.map_err(|error| match error.kind() {
            io::ErrorKind::ConnectionRefused => {
                vec![format!("{node} does not listen: it loads its queues, or waits for a majority of the brokers")]
            }
            _ => reason("accepts no login", error),
        })?;
        client.declare_and_delete_queue().map_err(|error| reason("cannot declare a queue", error))?;
        client.close().map_err(|error| reason("does not close a connection", error))?;
    }
    Ok(())
}

/// A blocking connection, on which one request is pending at a time.
struct Client {
    stream: host::real::OwnStream,
    connection: ClientConnection,
}

impl Client {
    fn open(socket: SocketAddr, settings: &Settings) -> io::Result<Client> {
        let connection = ClientConnection::new(ClientConfig {
            user: settings.default_user.clone(),
            password: settings.default_pass.clone(),
            virtual_host: settings.default_vhost.as_str().into(),
            heartbeat: Some(0),
        });
        let mut client = Client { stream: connect(socket)?, connection };
        client.wait_for_response()?;
        Ok(client)
    }

    /// The queue is exclusive, so the broker also deletes it if this attempt times out.
    fn declare_and_delete_queue(&mut self) -> io::Result<()> {
        let channel = self.connection.open_channel().ok_or_else(|| io::Error::other("no channel is free"))?;
        self.wait_for_response()?;
        // `default_queue_type` may be one that cannot be exclusive.
        let mut arguments = FieldTable::default();
        arguments.insert("x-queue-type".into(), AMQPValue::LongString("classic".into()));
        let declare = Method::QueueDeclare {
            ticket: 0,
            queue: "".into(),
            passive: false,
            durable: false,
            exclusive: true,
            auto_delete: false,
            nowait: false,
            arguments,
        };
        // An empty name means the queue that the channel declared last.
        let delete =
            Method::QueueDelete { ticket: 0, queue: "".into(), if_unused: false, if_empty: false, nowait: false };
        for method in [declare, delete] {
            self.connection.send(channel, method);
            self.wait_for_response()?;
        }
        Ok(())
    }

    fn close(mut self) -> io::Result<()> {
        self.connection.close();
        self.wait_for_response()
    }

    /// Exchanges frames until the pending request has its response. Fails if the broker closes the channel or the connection.
    fn wait_for_response(&mut self) -> io::Result<()> {
        loop {
            for output in self.connection.take_outputs() {
                match output {
                    ClientOutput::Send(frame) => self.stream.write_all(&frame)?,
                    ClientOutput::ChannelClosed(_, Some(reply)) => return Err(io::Error::other(reply)),
                    // Connection.Blocked concerns only publishers.
                    ClientOutput::Command(0, _) | ClientOutput::ChannelClosed(_, None) => {}
                    ClientOutput::Opened | ClientOutput::Command(..) => return Ok(()),
                    ClientOutput::Disconnected(Disconnect::ByClient) => return Ok(()),
                    ClientOutput::Disconnected(reason) => return Err(io::Error::other(reason)),
                }
            }
            // The time matters only for heartbeats, which are off.
            self.connection.on_bytes(&read_some(&mut self.stream)?, Duration::ZERO);
        }
    }
}
