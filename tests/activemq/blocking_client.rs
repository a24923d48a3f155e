//! A blocking AMQP 1.0 client on a real socket, with one session.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::rc::Rc;
use std::time::Duration;

use amqp::v10::{
    Accepted, Body, Config, Connection, Disconnect, Header, LinkId, Message, Outcome, Output, Role, Sections, Source,
    Target, TerminusDurability, attach_request, condition_name,
};

use crate::load::DEADLINE;

/// The time for the connection's core, which matters only for idle timeouts.
const NOW: Duration = Duration::ZERO;

pub struct BlockingClient {
    stream: TcpStream,
    core: Connection,
    session: u16,
}

pub fn open_socket(address: &str) -> TcpStream {
    let stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(DEADLINE)).unwrap();
    stream.set_nodelay(true).unwrap();
    stream
}

impl BlockingClient {
    /// The broker replaces an empty client id with a unique one.
    pub fn connect(address: &str, client_id: &str) -> BlockingClient {
        let core = Connection::client(Rc::new(Config { container_id: client_id.into(), ..Config::default() }), NOW);
        let mut client = BlockingClient { stream: open_socket(address), core, session: 0 };
        client.wait_for(|it| matches!(it, Output::Open(_)));
        client.session = client.core.begin_session().unwrap();
        client
    }

    /// Sends a persistent message, and waits until it is accepted.
    pub fn send(&mut self, address: &str, body: &str) {
        self.send_as(address, body, true);
    }

    /// Sends a message that is persistent if `durable`, and waits until it is accepted.
    pub fn send_as(&mut self, address: &str, body: &str, durable: bool) {
        let link = self.attach("out", Role::Sender, Source::default(), address.into());
        if self.core.credit(link) == 0 {
            self.wait_for(|it| matches!(it, Output::Credit { .. }));
        }
        let (header, body) = (Header { durable, ..Header::default() }, Body::Data(body.to_owned().into()));
        self.core
            .send(link, Message::new(Sections { header, body, ..Sections::default() }).bytes().clone(), false)
            .unwrap();
        self.wait_for(|it| matches!(it, Output::Settled { outcome: Some(Outcome::Accepted(_)), .. }));
        self.detach(link);
    }

    /// Accepts and returns the ready messages of a queue, or of the durable subscription `all` to a topic.
    pub fn drain(&mut self, address: &str) -> Vec<String> {
        let source = Source { durable: TerminusDurability::UnsettledState, ..address.into() };
        let link = self.attach("all", Role::Receiver, source, Target::default());
        self.core.set_credit(link, 1000, true);
        let mut bodies = Vec::new();
        for output in self.wait_for(|it| matches!(it, Output::Drained(_))) {
            let Output::Delivery(_, delivery) = output else { continue };
            self.core.settle(link, delivery.id, Outcome::Accepted(Accepted {}));
            let Ok(Body::Data(body)) = Message::decode(delivery.payload).unwrap().body() else { panic!("no data") };
            bodies.push(String::from_utf8(body.into()).unwrap());
        }
        self.detach(link);
        bodies
    }

    /// Writes bytes that the core knows nothing about, and returns the condition of the broker's close.
    pub fn condition_after(mut self, bytes: &[u8]) -> String {
        self.stream.write_all(bytes).unwrap();
        match self.wait_for(|it| matches!(it, Output::Disconnect(_))).pop() {
            Some(Output::Disconnect(Disconnect::ByPeer(Some(error)))) => condition_name(&error.condition),
            other => panic!("{other:?}"),
        }
    }

    fn attach(&mut self, name: &str, role: Role, source: Source, target: Target) -> LinkId {
        let link = self.core.attach(self.session, attach_request(name, role, Some(source), Some(target))).unwrap();
        self.wait_for(|it| matches!(it, Output::Attached(..)));
        link
    }

    fn detach(&mut self, link: LinkId) {
        self.core.detach(link, false, None);
        self.wait_for(|it| matches!(it, Output::DetachConfirmed(..)));
    }

    /// Exchanges frames until an output matches, and returns all outputs.
    fn wait_for(&mut self, is_wanted: fn(&Output) -> bool) -> Vec<Output> {
        let mut outputs = Vec::new();
        loop {
            for output in self.core.take_outputs() {
                match output {
                    // The next read reports a broken connection, after the broker's close.
                    Output::Send(frame) => _ = self.stream.write_all(&frame),
                    other => outputs.push(other),
                }
            }
            if outputs.iter().any(is_wanted) {
                return outputs;
            }
            let mut bytes = [0; 4096];
            let count = self.stream.read(&mut bytes).unwrap();
            assert!(count > 0, "the broker closed the socket after {outputs:?}");
            self.core.on_bytes(&bytes[..count], NOW);
        }
    }
}
