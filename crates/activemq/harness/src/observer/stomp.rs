//! Reads the frames of STOMP 1.0 to 1.2, with ActiveMQ's conventions.

use activemq_stomp::{Frame, Version};
use bytes::Bytes;
use trace::Settlement;

use super::command::{AckMode, Message, Notice, Range, Reader, Request, Source, StepNames};
use super::ids::without_added_prefix;

const NAMES: StepNames = StepNames {
    send: "SEND to",
    subscribe: "SUBSCRIBE to",
    deliver: "MESSAGE from",
    acknowledge: "ACK",
    reject: "NACK",
    commit: "COMMIT",
    rollback: "ABORT",
    error: "ERROR from the broker",
};

/// The headers that are no properties of the message.
const RESERVED_HEADERS: &str = "destination transaction receipt content-length persistent expires priority timestamp \
                                correlation-id reply-to message-id subscription ack redelivered";

/// The beginnings of destinations, in STOMP and in an address.
const PREFIXES: [(&str, &str); 6] = [
    ("/queue/", "queue://"),
    ("/topic/", "topic://"),
    ("/temp-queue/", "temp-queue://"),
    ("/temp-topic/", "temp-topic://"),
    ("/remote-temp-queue/", "temp-queue://"),
    ("/remote-temp-topic/", "temp-topic://"),
];

pub struct Stomp {
    version: Version,
    client_id: Option<String>,
}

impl Stomp {
    pub fn new() -> Stomp {
        Stomp { version: Version::V1_0, client_id: None }
    }

    fn source(&self, frame: &Frame) -> Option<Source> {
        let durable_name = frame.header("activemq.subscriptionName");
        Some(Source {
            address: address(frame.header("destination")?),
            client_id: self.client_id.clone().unwrap_or_default(),
            name: durable_name.or(frame.header("id")).unwrap_or_default().to_owned(),
            is_durable: durable_name.is_some(),
            has_selector: frame.header("selector").is_some(),
            ack_mode: match frame.header("ack") {
                Some("client") => AckMode::Cumulative,
                Some("client-individual") => AckMode::Individual,
                _ => AckMode::Automatic,
            },
        })
    }

    /// The key of a delivery, which `header` has in version 1.2.
    fn key(&self, frame: &Frame, header: &str) -> Option<String> {
        let own = frame.header(header).filter(|_| self.version == Version::V1_2);
        own.or(frame.header("message-id")).map(str::to_owned)
    }
}

impl Reader for Stomp {
    fn names(&self) -> &'static StepNames {
        &NAMES
    }

    /// The broker refuses a frame that cannot be decoded, so such a frame has no effect.
    fn on_sent(&mut self, frame: &Bytes) -> Option<(Request, Option<String>)> {
        let frame = Frame::decode(frame.clone(), self.version).ok()?;
        let header = |name| frame.header(name).map(str::to_owned);
        let transaction = header("transaction");
        let request = match frame.command.as_str() {
            "CONNECT" | "STOMP" => {
                self.version = frame.header("accept-version").and_then(Version::highest_of).unwrap_or(Version::V1_0);
                self.client_id = header("client-id");
                return None;
            }
            "SEND" => Request::Send { message: message(&frame, None)?, transaction },
            "SUBSCRIBE" if frame.header("browser") != Some("true") => {
                Request::Subscribe { consumer: consumer(&frame, "id")?, source: self.source(&frame)? }
            }
            // With a subscription's name, the frame deletes a durable subscription that has no consumer.
            "UNSUBSCRIBE" if frame.header("activemq.subscriptionName").is_none() => {
                Request::Unsubscribe(consumer(&frame, "id")?)
            }
            command @ ("ACK" | "NACK") => {
                let last = self.key(&frame, "id")?;
                let consumer = frame.header("subscription").filter(|_| self.version != Version::V1_2).map(escape);
                // ActiveMQ rejects only the named message, in every mode.
                let is_single = command == "NACK";
                let outcome = if is_single { Settlement::Reject } else { Settlement::Ack };
                Request::Settle {
                    range: Range { consumer, first: None, last, source: None, is_single },
                    outcome,
                    transaction,
                }
            }
            "COMMIT" => Request::Commit(transaction?),
            "ABORT" => Request::Rollback(transaction?),
            _ => return None,
        };
        Some((request, header("receipt")))
    }

    fn on_received(&mut self, frame: &Bytes) -> Option<Notice> {
        let frame = Frame::decode(frame.clone(), self.version).ok()?;
        let header = |name| frame.header(name).map(str::to_owned);
        Some(match frame.command.as_str() {
            "CONNECTED" => {
                self.client_id = self.client_id.take().or(header("session"));
                return None;
            }
            "MESSAGE" => Notice::Deliver {
                consumer: consumer(&frame, "subscription")?,
                key: self.key(&frame, "ack")?,
                message: message(&frame, frame.header("message-id"))?,
            },
            "RECEIPT" => Notice::Response { request: header("receipt-id"), error: None },
            "ERROR" => {
                Notice::Response { request: header("receipt-id"), error: header("message").or(Some(String::new())) }
            }
            _ => return None,
        })
    }
}

/// A subscription of version 1.0 may have no id.
fn consumer(frame: &Frame, header: &str) -> Option<String> {
    frame.header(header).map(escape).or_else(|| frame.header("destination").map(|it| escape(&address(it))))
}

/// Removes colons, which would make one consumer a part of another.
fn escape(id: &str) -> String {
    id.replace(':', "\0")
}

/// Translates a destination. A name without a prefix is a queue's.
fn address(destination: &str) -> String {
    let translate = |name: &str| {
        let known = PREFIXES.iter().find_map(|(stomp, scheme)| Some(format!("{scheme}{}", name.strip_prefix(stomp)?)));
        known.unwrap_or_else(|| if name.contains("://") { name.to_owned() } else { format!("queue://{name}") })
    };
    let members: Vec<String> = destination.split(',').map(|it| translate(it.trim())).collect();
    members.join(",").replace(",queue://", ",")
}

fn message(frame: &Frame, id: Option<&str>) -> Option<Box<Message>> {
    let is_property = |name: &str| RESERVED_HEADERS.split_whitespace().all(|reserved| reserved != name);
    let properties = frame.headers.iter().filter(|(name, _)| is_property(name));
    Some(Box::new(Message {
        id: id.map(|it| without_added_prefix(it).to_owned()),
        address: address(frame.header("destination")?),
        correlation_id: frame.header("correlation-id").map(str::to_owned),
        properties: properties.map(|(name, value)| (name.clone(), value.clone().into())).collect(),
        body: frame.body.clone(),
        is_persistent: frame.header("persistent") == Some("true"),
        expires: frame.header("expires").is_some_and(|it| it != "0"),
        delivery_count: (frame.header("redelivered") == Some("true")).into(),
    }))
}
