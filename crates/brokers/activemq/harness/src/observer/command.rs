//! Defines the commands that OpenWire and STOMP have in common, and the reader that finds them in frames.

use bytes::Bytes;
use harness::judge::flows::Headers;
use trace::Settlement;

/// Reads one connection of a protocol.
pub trait Reader {
    /// The silence after which the heartbeats that the program has asked for expire, in milliseconds.
    fn timeout_ms(&self) -> u64;

    /// The protocol's names for steps.
    fn names(&self) -> &'static StepNames;

    /// Whether no correct client settles a delivery twice.
    fn forbids_second_settlement(&self) -> bool {
        false
    }

    /// Reads a frame that the program sends. Also returns the id of the response, if the frame requests one.
    fn on_sent(&mut self, frame: &Bytes) -> Option<(Request, Option<String>)>;

    /// Reads a frame that the program gets.
    fn on_received(&mut self, frame: &Bytes) -> Option<Notice>;
}

/// The verbs in the names of steps.
pub struct StepNames {
    pub send: &'static str,
    pub subscribe: &'static str,
    pub deliver: &'static str,
    pub acknowledge: &'static str,
    pub reject: &'static str,
    pub commit: &'static str,
    pub rollback: &'static str,
    /// An error that responds to no request.
    pub error: &'static str,
}

/// A command of the program.
pub enum Request {
    Send {
        message: Box<Message>,
        transaction: Option<String>,
    },
    /// Starts a consumer. Browsers and advisory consumers take no messages, and are left out.
    Subscribe {
        consumer: String,
        source: Source,
    },
    /// Ends the consumer with this id, or all whose ids begin with it and a colon.
    Unsubscribe(String),
    Settle {
        range: Range,
        outcome: Settlement,
        transaction: Option<String>,
    },
    Commit(String),
    Rollback(String),
    /// The description of a frame whose effect is unknown.
    Unreadable(&'static str),
    /// A frame that has no effect on messages, or that the broker refuses. Its response answers no other request.
    Other,
}

/// A command of the broker.
pub enum Notice {
    /// `key` is the name by which the program settles the delivery.
    Deliver { consumer: String, key: String, message: Box<Message> },
    /// `request` is `None` for an error of the connection.
    Response { request: Option<String>, error: Option<String> },
}

/// The origin of a consumer's messages.
pub struct Source {
    /// For example `queue://mail`.
    pub address: String,
    pub client_id: String,
    /// The name of the subscription, if the address is a topic's.
    pub name: String,
    /// Whether the consumer has a durable subscription, if the address is a topic's.
    pub is_durable: bool,
    pub has_selector: bool,
    pub ack_mode: AckMode,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum AckMode {
    /// The broker removes a message when it sends it.
    Automatic,
    /// A settlement without a first key covers all earlier deliveries of its consumer.
    Cumulative,
    Individual,
}

/// The deliveries to one consumer that a settlement covers, by their keys.
pub struct Range {
    /// `None` if the keys are unique in the connection.
    pub consumer: Option<String>,
    pub first: Option<String>,
    pub last: String,
    /// The address of the last delivery. The copies of a message in several queues have the same key.
    pub source: Option<String>,
    /// Whether the range has only its last delivery.
    pub is_single: bool,
}

/// The parts of a message that events, flows and steps need.
#[derive(Default)]
pub struct Message {
    /// `None` in a `SEND` of STOMP, since the broker assigns it.
    pub id: Option<String>,
    pub address: String,
    pub correlation_id: Option<String>,
    /// The properties that are texts, numbers or booleans.
    pub properties: Headers,
    /// Without compression, and a text in UTF-8.
    pub body: Bytes,
    pub is_persistent: bool,
    pub expires: bool,
    /// The number of earlier deliveries.
    pub delivery_count: u32,
}
