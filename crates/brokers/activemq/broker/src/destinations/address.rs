//! The names of queues and topics.

use std::collections::BTreeSet;

use super::Refusal;

/// The queue for rejected and expired persistent messages.
pub const DEAD_LETTER_QUEUE: &str = "ActiveMQ.DLQ";
pub const TEMPORARY_TOPIC: &str = "temp-topic://";
const MAX_LENGTH: usize = 1024;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Destination {
    Queue(String),
    Topic(String),
    /// Has the prefix `temp-queue://`, which keeps its name in events apart from those of queues.
    Temporary(String),
    /// Has the prefix `temp-topic://`.
    TemporaryTopic(String),
    /// Queues whose names are separated by commas. Each gets a copy of a message, and a consumer takes from all.
    Composite(String),
}

impl Destination {
    pub fn parse(address: &str) -> Result<Destination, Refusal> {
        let (scheme, name) = address.split_once("://").unwrap_or(("queue", address));
        if !(1..=MAX_LENGTH).contains(&name.len()) {
            return Err(invalid(format!("a destination's name has 1 to {MAX_LENGTH} bytes")));
        }
        if name.contains('?') || name.split(['.', ',']).any(|part| matches!(part.trim(), "*" | ">")) {
            return Err(Refusal::not_modelled("wildcards and destination options"));
        }
        if address.contains(',') {
            return match (scheme, name.contains("://"), composite_members(name).is_empty()) {
                ("queue", false, false) => Ok(Destination::Composite(name.into())),
                (_, _, true) => Err(invalid("the composite destination names no queue".into())),
                _ => Err(Refusal::not_modelled("composite destinations, except lists of queue names")),
            };
        }
        match scheme {
            "topic" if name.starts_with("ActiveMQ.Advisory.") => Err(Refusal::not_modelled("advisory topics")),
            "topic" if name.starts_with(TEMPORARY_TOPIC) => {
                Err(invalid(format!("a topic's name must not begin with {TEMPORARY_TOPIC}")))
            }
            "topic" => Ok(Destination::Topic(name.into())),
            "temp-queue" => Ok(Destination::Temporary(address.into())),
            "temp-topic" => Ok(Destination::TemporaryTopic(address.into())),
            "queue" => Ok(Destination::Queue(name.into())),
            _ => Ok(Destination::Queue(address.into())),
        }
    }

    pub fn name(&self) -> &str {
        let (Destination::Queue(name)
        | Destination::Topic(name)
        | Destination::Temporary(name)
        | Destination::TemporaryTopic(name)
        | Destination::Composite(name)) = self;
        name
    }

    /// The text from which [`Destination::parse`] gives this destination.
    pub fn address(&self) -> String {
        match self {
            Destination::Queue(name) | Destination::Composite(name) => format!("queue://{name}"),
            Destination::Topic(name) => format!("topic://{name}"),
            Destination::Temporary(address) | Destination::TemporaryTopic(address) => address.clone(),
        }
    }

    pub fn is_topic(&self) -> bool {
        matches!(self, Destination::Topic(_) | Destination::TemporaryTopic(_))
    }

    pub fn is_temporary(&self) -> bool {
        matches!(self, Destination::Temporary(_) | Destination::TemporaryTopic(_))
    }
}

fn invalid(text: String) -> Refusal {
    Refusal::new("amqp:invalid-field", text).invalid_destination()
}

/// The names of a composite destination's queues, each once.
pub fn composite_members(names: &str) -> BTreeSet<&str> {
    names.split(',').map(str::trim).filter(|name| !name.is_empty()).collect()
}

/// Returns `VirtualTopic.V` for the queue `Consumer.NAME.VirtualTopic.V`.
pub fn virtual_topic_of(queue: &str) -> Option<&str> {
    let (_, topic) = queue.strip_prefix("Consumer.")?.split_once('.')?;
    topic.starts_with("VirtualTopic.").then_some(topic)
}
