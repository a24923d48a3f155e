//! The built-in services that speak OpenWire or STOMP. A [`Codec`] knows the protocol, and `session` the socket.

mod consumer;
mod openwire;
mod producer;
mod session;
mod stomp;

use bytes::Bytes;
use host::Framing;
use plan::{Ack, ActiveMqClient};

pub(crate) use self::consumer::consume;
pub(crate) use self::producer::produce;
use crate::observer::command::Message;

/// The parts of a new message.
struct Outgoing {
    /// A qualified name, such as `queue://mail`.
    address: String,
    /// The id in events, which travels as a property.
    id: String,
    correlation_id: Option<String>,
    jms_type: Option<String>,
    reply_to: Option<String>,
    properties: Vec<(String, String)>,
    body: Bytes,
    is_text: bool,
    is_persistent: bool,
    /// By the producer's wall clock, in milliseconds; 0 for never.
    expiration: i64,
}

struct Login {
    client_id: String,
    /// Unique in the run.
    connection_id: String,
    credentials: Option<(String, String)>,
    /// The period of the inactivity checks in milliseconds; 0 for none.
    heartbeat_ms: u64,
}

struct Subscribe {
    address: String,
    /// The name of a subscription to a topic.
    name: Option<String>,
    is_durable: bool,
    selector: Option<String>,
    prefetch: u16,
    ack: Ack,
    is_transacted: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Accept,
    /// The broker moves the message to `ActiveMQ.DLQ`.
    Poison,
    Expired,
}

/// Subscriptions, deliveries and transactions are known by numbers that are unique in a connection.
enum Request {
    Login(Login),
    Subscribe(u64, Subscribe),
    Unsubscribe(u64),
    Send { message: Box<Outgoing>, transaction: Option<u64> },
    Settle { delivery: u64, outcome: Outcome, transaction: Option<u64> },
    Begin(u64),
    Commit(u64),
    Rollback(u64),
    KeepAlive,
    Close,
}

enum Incoming {
    /// The result of the request with this number.
    Response {
        request: u64,
        is_ok: bool,
    },
    Delivery {
        subscription: u64,
        delivery: u64,
        message: Box<Message>,
        expiration: i64,
    },
    /// The broker checks for inactivity at this period, in milliseconds.
    Heartbeat(u64),
}

/// The client's side of one connection.
trait Codec {
    /// Returns the frames of a request. The broker responds if it has a `number`.
    fn encode(&mut self, request: Request, number: Option<u64>) -> Vec<Bytes>;

    /// `None` for a frame that needs no reaction.
    ///
    /// # Panics
    /// If the frame is invalid.
    fn decode(&mut self, frame: &Bytes) -> Option<Incoming>;
}

/// The port, the framing and the codec of a new connection.
fn open(client: ActiveMqClient) -> (u16, Framing, Box<dyn Codec>) {
    match client {
        ActiveMqClient::Stomp { .. } => {
            (activemq_broker::STOMP_PORT, activemq_broker::stomp_framing(), Box::<stomp::Stomp>::default())
        }
        _ => {
            (activemq_broker::OPENWIRE_PORT, activemq_broker::openwire_framing(), Box::<openwire::OpenWire>::default())
        }
    }
}
