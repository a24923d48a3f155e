//! Finds the primary as a client does: it is the broker that opens an AMQP connection.

use std::io::{self, ErrorKind, Write};
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use amqp::v10::{Config, Connection, Disconnect, Output};
use plan::User;

use crate::Node;
use crate::probe::{connect, read_some};
use crate::queue::layout::Layout;

/// One round of requests. Returns the primary, or the reason why each broker is not.
pub(super) fn find_primary(layout: &Layout, user: Option<&User>) -> Result<Node, Vec<String>> {
    let mut reasons = Vec::new();
    for &broker in &layout.brokers {
        match open_and_close(layout.client_socket(broker), user) {
            Ok(()) => return Ok(broker),
            Err(error) if error.kind() == ErrorKind::ConnectionRefused => {
                reasons.push(format!("{broker} does not listen: it waits for the store's lock, or reads the journal"));
            }
            Err(error) => reasons.push(format!("{broker} opens no connection: {error}")),
        }
    }
    Err(reasons)
}

fn open_and_close(socket: SocketAddr, user: Option<&User>) -> io::Result<()> {
    let mut stream = connect(socket)?;
    let credentials = user.map(|user| (user.name.clone(), user.password.clone()));
    // The broker replaces an empty container id with a unique one. The time matters only for idle timeouts.
    let (config, now) = (Config { container_id: String::new(), credentials, ..Config::default() }, Duration::ZERO);
    let mut connection = Connection::client(Rc::new(config), now);
    loop {
        let outputs = connection.take_outputs();
        if outputs.is_empty() {
            connection.on_bytes(&read_some(&mut stream)?, now);
        }
        for output in outputs {
            match output {
                Output::Send(frame) => stream.write_all(&frame)?,
                Output::Open(_) => connection.close(None, now),
                Output::Disconnect(Disconnect::Local(None)) => return Ok(()),
                Output::Disconnect(reason) => return Err(io::Error::other(reason.to_string())),
                _ => {}
            }
        }
    }
}
