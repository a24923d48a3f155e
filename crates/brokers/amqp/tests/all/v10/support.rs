//! Recorded frames, and a server and a client that are connected in memory.

use std::rc::Rc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use odradek_amqp::v10::*;

use crate::support::from_hex;

pub const ACTIVEMQ: &str = include_str!("../../data/v10/activemq.txt");
pub const RABBITMQ: &str = include_str!("../../data/v10/rabbitmq.txt");
pub const START: Duration = Duration::ZERO;
pub const ACCEPTED: Outcome = Outcome::Accepted(Accepted {});

/// The frames of a conversation from one sender: `C` or `S`.
pub fn recorded(conversation: &str, sender: char) -> Vec<Vec<u8>> {
    conversation.lines().filter(|it| it.starts_with(sender)).map(|it| from_hex(it.split(' ').nth(1).unwrap())).collect()
}

/// Returns `None` for a protocol header.
pub fn decode(bytes: &[u8]) -> Option<Frame> {
    assert_eq!(frame_length(bytes), Some(bytes.len()));
    (!bytes.starts_with(b"AMQP")).then(|| Frame::take(&mut BytesMut::from(bytes), MAX_FRAME_LENGTH).unwrap().unwrap())
}

pub fn frame(channel: u16, performative: Performative, message: &[u8]) -> Bytes {
    Frame { channel, payload: Payload::Amqp(Box::new(performative), message.to_vec().into()) }.encode()
}

/// The only transfer of an unsettled delivery on handle 0.
pub fn transfer(id: u32) -> Transfer {
    Transfer {
        handle: Handle(0),
        delivery_id: Some(id),
        delivery_tag: Some(vec![1].into()),
        message_format: Some(0),
        settled: None,
        more: false,
        rcv_settle_mode: None,
        state: None,
        resume: false,
        aborted: false,
        batchable: false,
    }
}

/// A flow that leaves the session's window open.
pub fn flow(handle: Option<u32>) -> Flow {
    Flow {
        next_incoming_id: None,
        incoming_window: 1000,
        next_outgoing_id: 0,
        outgoing_window: 1000,
        handle: handle.map(Handle),
        delivery_count: None,
        link_credit: None,
        available: None,
        drain: false,
        echo: false,
        properties: None,
    }
}

pub fn request(role: Role) -> Attach {
    attach_request("link", role, Some("mail".into()), Some("mail".into()))
}

/// A core that accepts every login and open, with its outputs so far.
pub struct Peer {
    pub core: Connection,
    /// Frames that the other end has not received.
    pub frames: Vec<Bytes>,
    pub events: Vec<Output>,
}

impl Peer {
    pub fn server(config: Config) -> Peer {
        Peer { core: Connection::server(Rc::new(config), START), frames: Vec::new(), events: Vec::new() }
    }

    pub fn client(config: Config) -> Peer {
        Peer { core: Connection::client(Rc::new(config), START), frames: Vec::new(), events: Vec::new() }
    }

    pub fn collect(&mut self) {
        while let outputs = self.core.take_outputs()
            && !outputs.is_empty()
        {
            for output in outputs {
                match output {
                    Output::Send(frame) => self.frames.push(frame),
                    Output::Login(_) => self.core.accept_login(START),
                    Output::Open(_) => self.core.accept_open(START),
                    other => self.events.push(other),
                }
            }
        }
    }

    pub fn receive(&mut self, bytes: &[u8]) {
        self.core.on_bytes(bytes, START);
        self.collect();
    }

    pub fn inject(&mut self, performative: Performative) {
        self.receive(&frame(0, performative, &[]));
    }

    pub fn take_events(&mut self) -> Vec<Output> {
        self.collect();
        std::mem::take(&mut self.events)
    }

    pub fn take_frames(&mut self) -> Vec<Bytes> {
        self.collect();
        std::mem::take(&mut self.frames)
    }

    /// The names of the frames that the other end has not received, each with its error's condition.
    pub fn pending(&mut self) -> Vec<String> {
        self.collect();
        let describe = |frame: &Bytes| match performative(frame) {
            Some(
                Performative::Close(Close { error: Some(error) })
                | Performative::End(End { error: Some(error) })
                | Performative::Detach(Detach { error: Some(error), .. }),
            ) => format!("{} {}", frame_label(frame), condition_name(&error.condition)),
            _ => frame_label(frame).to_owned(),
        };
        self.frames.iter().map(describe).collect()
    }
}

pub fn performative(frame: &[u8]) -> Option<Performative> {
    if let Payload::Amqp(performative, _) = decode(frame)?.payload { Some(*performative) } else { None }
}

pub struct Pair {
    pub server: Peer,
    pub client: Peer,
}

impl Pair {
    /// An open connection with a session on channel 0.
    pub fn new(server: Config, client: Config) -> Pair {
        let mut pair = Pair { server: Peer::server(server), client: Peer::client(client) };
        pair.exchange();
        assert_eq!(pair.client.core.begin_session(), Some(0));
        pair.exchange();
        pair
    }

    pub fn with_defaults() -> Pair {
        Pair::new(Config::default(), Config::default())
    }

    /// Passes frames in both directions until none is left.
    pub fn exchange(&mut self) {
        while !(self.server.pending().is_empty() && self.client.pending().is_empty()) {
            self.server.receive(&self.client.take_frames().concat());
            self.client.receive(&self.server.take_frames().concat());
        }
    }

    /// Requests a link, and returns the server's id and the client's. The server has not responded.
    pub fn request(&mut self, attach: Attach) -> (LinkId, LinkId) {
        let client = self.client.core.attach(0, attach).unwrap();
        self.exchange();
        let Some(Output::AttachRequested(server, _)) = self.server.take_events().pop() else { panic!("no request") };
        (server, client)
    }

    /// Attaches a link with credit, and discards the events. Returns the server's id and the client's.
    pub fn link(&mut self, attach: Attach, credit: u32) -> (LinkId, LinkId) {
        let (server, client) = self.request(attach.clone());
        self.server.core.accept_link(server, attach_response(&attach));
        self.exchange();
        match attach.role {
            Role::Sender => self.server.core.set_credit(server, credit, false),
            Role::Receiver => self.client.core.set_credit(client, credit, false),
        }
        self.exchange();
        self.server.events.clear();
        self.client.events.clear();
        (server, client)
    }
}

pub fn deliveries(events: Vec<Output>) -> Vec<Delivery> {
    events.into_iter().filter_map(|it| if let Output::Delivery(_, it) = it { Some(it) } else { None }).collect()
}
