//! A server without queues, and helpers for the recorded data.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use odradek_amqp::v091::{Action, Channel, Connection, Frame, Method, Output, ServerConfig};

pub fn from_hex(text: &str) -> Vec<u8> {
    (0..text.len()).step_by(2).map(|index| u8::from_str_radix(&text[index..index + 2], 16).unwrap()).collect()
}

/// Decodes bytes that are exactly one frame.
pub fn decode(bytes: &[u8]) -> Frame {
    let mut buffer = BytesMut::from(bytes);
    let frame = Frame::take(&mut buffer, u32::MAX).unwrap().unwrap();
    assert!(buffer.is_empty());
    frame
}

/// Each conversation with RabbitMQ: its name, and its lines in the format that tests/data/record.py describes.
pub fn conversations() -> impl Iterator<Item = (&'static str, Vec<&'static str>)> {
    let cases = include_str!("../data/conversations.txt").split("# ").skip(1);
    cases.map(|case| (case.lines().next().unwrap(), case.lines().skip(1).collect()))
}

/// The bytes that the client sent in a conversation, frame by frame.
pub fn client_frames(lines: &[&str]) -> Vec<Vec<u8>> {
    lines.iter().filter_map(|line| line.strip_prefix("> ")).map(from_hex).collect()
}

/// Joins a connection and its channels as a broker would. No message is routed, so each is confirmed at once.
pub struct Server {
    pub connection: Connection,
    pub channels: BTreeMap<u16, Channel<()>>,
    pub now: Duration,
    /// The frames that were sent, with their times. `None` is the closing of the socket.
    pub sent: Vec<(Duration, Option<Bytes>)>,
}

impl Server {
    pub fn new(config: ServerConfig) -> Server {
        let connection = Connection::new(Rc::new(config), Duration::ZERO);
        Server { connection, channels: BTreeMap::new(), now: Duration::ZERO, sent: Vec::new() }
    }

    pub fn receive(&mut self, bytes: &[u8]) {
        self.connection.on_bytes(bytes, self.now);
        self.process_outputs();
    }

    pub fn wait(&mut self, duration: Duration) {
        let end = self.now + duration;
        while let Some(timer) = self.connection.next_timer().filter(|timer| *timer <= end) {
            self.now = timer;
            self.connection.on_timer(timer);
            self.process_outputs();
        }
        self.now = end;
    }

    pub fn process_outputs(&mut self) {
        while let outputs = self.connection.take_outputs()
            && !outputs.is_empty()
        {
            outputs.into_iter().for_each(|output| self.process(output));
        }
    }

    fn process(&mut self, output: Output) {
        match output {
            Output::Send(bytes) => self.sent.push((self.now, Some(bytes))),
            Output::ErrorSent(..) => {}
            Output::Disconnect => self.sent.push((self.now, None)),
            Output::ChannelOpened(number) => assert!(self.channels.insert(number, Channel::default()).is_none()),
            Output::ChannelClosed(number) => assert!(self.channels.remove(&number).is_some()),
            Output::Command(number, command) => match self.channels.get_mut(&number).unwrap().handle(command) {
                Ok(actions) => actions.into_iter().for_each(|action| self.act(number, action)),
                Err(exception) => self.connection.fail(number, &exception, self.now),
            },
        }
    }

    fn act(&mut self, channel: u16, action: Action<()>) {
        let response = match action {
            Action::Respond(method) => Some(method),
            Action::Publish(publish) => {
                publish.confirm_tag.map(|delivery_tag| Method::BasicAck { delivery_tag, multiple: false })
            }
            Action::Commit => Some(Method::TxCommitOk),
            Action::Settle(..) | Action::Execute(_) => None,
        };
        response.into_iter().for_each(|method| self.connection.send(channel, method));
    }
}
