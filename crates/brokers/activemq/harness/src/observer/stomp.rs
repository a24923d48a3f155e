//! Reads the frames of STOMP 1.0 to 1.2, with ActiveMQ's conventions.

use std::collections::BTreeSet;

use activemq_stomp::{Frame, Version};
use bytes::Bytes;
use trace::Settlement;

use super::command::{AckMode, Message, Notice, Range, Reader, Request, Source, StepNames};
use super::ids::without_added_prefix;

const NAMES: StepNames = StepNames {
    send: "SEND",
    subscribe: "SUBSCRIBE",
    deliver: "MESSAGE",
    acknowledge: "ACK",
    reject: "NACK",
    commit: "COMMIT",
    rollback: "ABORT",
    error: "ERROR",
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
    timeout_ms: u64,
    version: Version,
    client_id: Option<String>,
    /// The transactions that have begun and not ended.
    transactions: BTreeSet<String>,
}

impl Stomp {
    pub fn new() -> Stomp {
        Stomp { timeout_ms: 0, version: Version::V1_0, client_id: None, transactions: BTreeSet::new() }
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

    /// `None` if the frame has no effect on messages, or if the broker refuses it.
    fn request(&mut self, frame: &Frame) -> Option<Request> {
        let transaction = frame.header("transaction").map(str::to_owned);
        let is_unknown = transaction.as_ref().is_some_and(|it| !self.transactions.contains(it));
        Some(match frame.command.as_str() {
            "BEGIN" => {
                self.transactions.extend(transaction);
                return None;
            }
            "SEND" | "ACK" | "NACK" if is_unknown => return None,
            "SEND" => Request::Send { message: message(frame, None)?, transaction },
            "SUBSCRIBE" if frame.header("browser") != Some("true") => {
                Request::Subscribe { consumer: consumer(frame, "id")?, source: self.source(frame)? }
            }
            // With a subscription's name, the frame deletes a durable subscription that has no consumer.
            "UNSUBSCRIBE" if frame.header("activemq.subscriptionName").is_none() => {
                Request::Unsubscribe(consumer(frame, "id")?)
            }
            "ACK" => Request::Settle { range: self.range(frame, false)?, outcome: Settlement::Ack, transaction },
            // ActiveMQ rejects only the named message, in every mode.
            "NACK" if self.version != Version::V1_0 => {
                Request::Settle { range: self.range(frame, true)?, outcome: Settlement::Reject, transaction }
            }
            "COMMIT" => Request::Commit(self.transactions.take(&transaction?)?),
            "ABORT" => Request::Rollback(self.transactions.take(&transaction?)?),
            _ => return None,
        })
    }

    /// The deliveries that an `ACK` or a `NACK` names. `None` if its headers are not those of the connection's version.
    fn range(&self, frame: &Frame, is_single: bool) -> Option<Range> {
        let [id, subscription, message_id] = ["id", "subscription", "message-id"].map(|name| frame.header(name));
        let (consumer, last) = match self.version {
            Version::V1_2 => (None, id?),
            // ActiveMQ looks an `id` up in every version, but assigns one only in 1.2.
            _ if id.is_some() => return None,
            Version::V1_1 => (Some(subscription?), message_id?),
            Version::V1_0 => (subscription, message_id?),
        };
        Some(Range { consumer: consumer.map(escape), first: None, last: last.to_owned(), source: None, is_single })
    }

    /// The key of a delivery.
    fn key(&self, frame: &Frame) -> Option<String> {
        let own = frame.header("ack").filter(|_| self.version == Version::V1_2);
        own.or(frame.header("message-id")).map(str::to_owned)
    }
}

impl Reader for Stomp {
    fn timeout_ms(&self) -> u64 {
        self.timeout_ms
    }

    fn names(&self) -> &'static StepNames {
        &NAMES
    }

    fn forbids_second_settlement(&self) -> bool {
        true
    }

    /// The broker refuses a frame that cannot be decoded, so such a frame has no effect.
    fn on_sent(&mut self, frame: &Bytes) -> Option<(Request, Option<String>)> {
        let frame = Frame::decode(frame.clone(), self.version).ok()?;
        if matches!(frame.command.as_str(), "CONNECT" | "STOMP") {
            self.version = frame.header("accept-version").and_then(Version::highest_of).unwrap_or(Version::V1_0);
            let intervals = frame.header("heart-beat").unwrap_or_default().split(',');
            self.timeout_ms =
                3 * u64::from(intervals.filter_map(|it| it.trim().parse::<u32>().ok()).max().unwrap_or(0));
            self.client_id = frame.header("client-id").map(str::to_owned);
            return None;
        }
        Some((self.request(&frame).unwrap_or(Request::Other), frame.header("receipt").map(str::to_owned)))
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
                key: self.key(&frame)?,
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
    // A member without a scheme has that of the first.
    let (list, has_only_queues) = (members.join(","), members.iter().all(|it| it.starts_with("queue://")));
    if has_only_queues { list.replace(",queue://", ",") } else { list }
}

/// Reads a `MESSAGE`.
pub(crate) fn delivered(frame: &Frame) -> Option<Box<Message>> {
    message(frame, frame.header("message-id"))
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
