//! A blocking AMQP client for the tests of a served cluster. Every error is a panic.

use std::collections::VecDeque;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use amqp::v091::{
    AMQPValue, ClientConfig, ClientConnection, ClientOutput, Command, Content, FieldTable, Method, Properties,
};

use crate::load::DEADLINE;

const CHANNEL: u16 = 1;

/// A connection with one channel in confirm mode.
pub struct BlockingClient {
    stream: TcpStream,
    connection: ClientConnection,
    outputs: VecDeque<ClientOutput>,
}

impl BlockingClient {
    pub fn connect(address: &str) -> BlockingClient {
        let stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(DEADLINE)).unwrap();
        stream.set_nodelay(true).unwrap();
        let connection = ClientConnection::new(ClientConfig { heartbeat: Some(0), ..ClientConfig::default() });
        let mut client = BlockingClient { stream, connection, outputs: VecDeque::new() };
        assert_eq!(client.next_output(), ClientOutput::Opened);
        assert_eq!(client.connection.open_channel(), Some(CHANNEL));
        client.receive();
        client.call(Method::ConfirmSelect { nowait: false });
        client
    }

    /// Declares a durable queue.
    pub fn declare(&mut self, queue: &str, queue_type: &str) {
        let mut arguments = FieldTable::default();
        arguments.insert("x-queue-type".into(), AMQPValue::LongString(queue_type.into()));
        self.call(Method::QueueDeclare {
            ticket: 0,
            queue: queue.into(),
            passive: false,
            durable: true,
            exclusive: false,
            auto_delete: false,
            nowait: false,
            arguments,
        });
    }

    /// Publishes a persistent message, and asserts that it is routed and confirmed.
    pub fn publish(&mut self, exchange: &str, routing_key: &str, body: &str) {
        self.publish_with_mode(exchange, routing_key, body, 2);
    }

    /// Publishes a message that is persistent with the mode 2 and not with 1, and waits for its confirm.
    pub fn publish_with_mode(&mut self, exchange: &str, routing_key: &str, body: &str, delivery_mode: u8) {
        let (exchange, routing_key) = (exchange.into(), routing_key.into());
        let method = Method::BasicPublish { ticket: 0, exchange, routing_key, mandatory: true, immediate: false };
        let properties = Properties { delivery_mode: Some(delivery_mode), ..Properties::default() }.encode();
        self.connection.send_content(CHANNEL, method, &Content { properties, body: body.to_owned().into() });
        let response = self.receive().method;
        assert!(matches!(response, Method::BasicAck { .. }), "{response:?}");
    }

    /// Takes all messages from a queue, and returns their bodies.
    pub fn drain(&mut self, queue: &str) -> Vec<String> {
        let get = || self.call(Method::BasicGet { ticket: 0, queue: queue.into(), no_ack: true }).content;
        std::iter::from_fn(get).map(|content| String::from_utf8(content.body.to_vec()).unwrap()).collect()
    }

    fn call(&mut self, method: Method) -> Command {
        self.connection.send(CHANNEL, method);
        self.receive()
    }

    fn receive(&mut self) -> Command {
        match self.next_output() {
            ClientOutput::Command(CHANNEL, command) => command,
            other => panic!("expected a command, got {other:?}"),
        }
    }

    fn next_output(&mut self) -> ClientOutput {
        loop {
            self.outputs.extend(self.connection.take_outputs());
            match self.outputs.pop_front() {
                Some(ClientOutput::Send(frame)) => self.stream.write_all(&frame).unwrap(),
                Some(output) => return output,
                None => {
                    let mut bytes = [0; 4096];
                    let count = self.stream.read(&mut bytes).unwrap();
                    assert!(count > 0, "the broker closed the socket");
                    self.connection.on_bytes(&bytes[..count], Duration::ZERO);
                }
            }
        }
    }
}
