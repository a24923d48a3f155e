//! Checks Queue.Declare, Queue.Delete and the arguments of Basic.Consume, with RabbitMQ's error texts.

mod check;
mod policy;
mod value;

use std::fmt;

use amqp::v091::{AMQPValue, Exception, FieldTable, ReplyCode};
use trace::Name;

use self::check::{check_integer, check_value, is_queue_argument, known_arguments};
pub use self::policy::policy_applies;
use self::value::display;
pub(crate) use self::value::{check_expiry, integer, string, text_value, type_name};
use crate::{Counts, Kind, Version};

/// A queue's name with its virtual host. Displays as in error texts: `queue 'Q' in vhost '/'`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct QueueName {
    /// The virtual host.
    pub vhost: String,
    /// The name within the virtual host.
    pub name: String,
}

struct_codec!(QueueName { vhost, name });

impl QueueName {
    /// Names a queue.
    pub fn new(vhost: &str, name: &str) -> QueueName {
        QueueName { vhost: vhost.to_owned(), name: name.to_owned() }
    }

    /// The queue's name in events: `VHOST/NAME` outside the default virtual host.
    pub fn trace_name(&self) -> Name {
        if self.vhost == "/" {
            Name::bounded(&self.name)
        } else {
            Name::bounded(&format!("{}/{}", self.vhost, self.name))
        }
    }
}

impl fmt::Display for QueueName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "queue '{}' in vhost '{}'", self.name, self.vhost)
    }
}

/// The parameters of a Queue.Declare.
#[derive(Clone, Debug, PartialEq)]
pub struct Declaration {
    /// The queue's name, after the server has generated one for an empty name.
    pub name: QueueName,
    /// Whether the queue survives a restart.
    pub durable: bool,
    /// Whether the queue belongs to the declaring connection.
    pub exclusive: bool,
    /// Whether the queue is deleted with its last consumer.
    pub auto_delete: bool,
    /// The arguments, such as `x-message-ttl`.
    pub arguments: FieldTable,
}

impl Declaration {
    fn argument(&self, key: &str) -> Option<&AMQPValue> {
        self.arguments.inner().get(key)
    }

    fn has_type(&self, name: &str) -> bool {
        self.argument("x-queue-type").and_then(string).is_some_and(|found| found == name)
    }

    /// The type of a valid declaration.
    pub fn kind(&self) -> Kind {
        if self.has_type("quorum") { Kind::Quorum } else { Kind::Classic }
    }

    /// The argument `x-quorum-initial-group-size` of a valid declaration.
    pub fn initial_group_size(&self) -> Option<usize> {
        self.argument("x-quorum-initial-group-size").and_then(integer)?.try_into().ok()
    }

    /// Checks the declaration of a queue that does not exist yet. `server_named` says that the client sent an empty name.
    pub fn validate(&self, server_named: bool, version: Version) -> Result<Kind, Exception> {
        let (name, kind) = (&self.name, self.kind());
        if self.has_type("stream") {
            let text = format!("cannot declare {name}: Odradek does not model streams; use a classic or quorum queue");
            return Err(precondition_failed(text));
        }
        if server_named && kind == Kind::Quorum {
            return Err(precondition_failed(format!("Cannot declare a server-named queue for type {}", module(kind))));
        }
        if !server_named && name.name.starts_with("amq.") {
            let text = format!("queue name '{}' contains reserved prefix 'amq.*'", name.name);
            return Err(Exception::new(ReplyCode::AccessRefused, text));
        }
        self.validate_arguments(version)?;
        let properties =
            [(self.auto_delete, "auto-delete"), (self.exclusive, "exclusive-owner"), (!self.durable, "non-durable")];
        match properties.iter().find(|(is_set, _)| *is_set && kind == Kind::Quorum) {
            Some((_, property)) => Err(precondition_failed(format!("invalid property '{property}' for {name}"))),
            None => Ok(kind),
        }
    }

    fn validate_arguments(&self, version: Version) -> Result<(), Exception> {
        let known = known_arguments(self.kind(), version);
        for key in ["x-queue-type"].iter().chain(known) {
            if let Some(value) = self.argument(key) {
                check_value(key, value, &self.arguments).map_err(|reason| invalid_value(key, &self.name, &reason))?;
            }
        }
        let mut keys = self.arguments.inner().keys().map(|key| key.as_str());
        match keys.find(|key| is_queue_argument(key) && !known.contains(key)) {
            Some(key) => Err(invalid_for_type(key, &self.name, self.kind())),
            None => Ok(()),
        }
    }

    /// Checks that this declaration repeats that of the existing queue. The caller checks exclusive ownership first.
    pub fn check_equivalent(&self, current: &Declaration, version: Version) -> Result<(), Exception> {
        let inequivalent = |key: &str, received: String, existing: String| {
            let name = &current.name;
            Err(precondition_failed(format!(
                "inequivalent arg '{key}' for {name}: received {received} but current is {existing}"
            )))
        };
        let flags =
            [("durable", self.durable, current.durable), ("auto_delete", self.auto_delete, current.auto_delete)];
        if let Some((key, received, existing)) = flags.iter().find(|(_, received, existing)| received != existing) {
            return inequivalent(key, format!("'{received}'"), format!("'{existing}'"));
        }
        let classic = text_value("classic");
        for key in known_arguments(current.kind(), version) {
            // RabbitMQ 4 adds the default type to every declaration.
            let default = (*key == "x-queue-type" && version == Version::V4_2).then_some(&classic);
            match (self.argument(key).or(default), current.argument(key).or(default)) {
                (None, None) => {}
                (Some(received), Some(existing)) if is_equivalent(received, existing) => {}
                (Some(received), Some(existing)) => {
                    return inequivalent(key, format!("'{}'", display(received)), format!("'{}'", display(existing)));
                }
                (received, existing) => return inequivalent(key, describe(received), describe(existing)),
            }
        }
        Ok(())
    }

    /// Checks the conditions of a Queue.Delete. `counts` matter only for a classic queue.
    pub fn check_delete(&self, if_unused: bool, if_empty: bool, counts: Counts) -> Result<(), Exception> {
        let name = &self.name;
        if self.kind() == Kind::Quorum && (if_unused || if_empty) {
            let flag = if if_unused { "if-unused" } else { "if-empty" };
            let text = format!(
                "cannot delete {name}. queue.delete operations with {flag} flag set are not supported by quorum queues"
            );
            Err(Exception::new(ReplyCode::NotImplemented, text))
        } else if if_empty && counts.ready > 0 {
            Err(precondition_failed(format!("{name} not empty")))
        } else if if_unused && counts.consumers > 0 {
            Err(precondition_failed(format!("{name} in use")))
        } else {
            Ok(())
        }
    }
}

/// Checks the arguments of a Basic.Consume, and returns `x-priority` or 0.
pub fn consumer_priority(arguments: &FieldTable, queue: &QueueName, kind: Kind) -> Result<i64, Exception> {
    let priority = arguments.inner().get("x-priority").map_or(Ok(0), check_integer);
    let priority = priority.map_err(|reason| invalid_value("x-priority", queue, &reason))?;
    let stream_only = ["x-stream-offset", "x-stream-filter", "x-stream-match-unfiltered"];
    match stream_only.iter().find(|key| arguments.contains_key(key)) {
        Some(key) => Err(invalid_for_type(key, queue, kind)),
        None => Ok(priority),
    }
}

fn is_equivalent(left: &AMQPValue, right: &AMQPValue) -> bool {
    left == right || integer(left).is_some_and(|number| integer(right) == Some(number))
}

fn describe(value: Option<&AMQPValue>) -> String {
    value.map_or("none".to_owned(), |value| format!("the value '{}' of type '{}'", display(value), type_name(value)))
}

/// The name of the type in error texts.
fn module(kind: Kind) -> &'static str {
    match kind {
        Kind::Classic => "rabbit_classic_queue",
        Kind::Quorum => "rabbit_quorum_queue",
    }
}

fn invalid_value(key: &str, queue: &QueueName, reason: &str) -> Exception {
    precondition_failed(format!("invalid arg '{key}' for {queue}: {reason}"))
}

fn invalid_for_type(key: &str, queue: &QueueName, kind: Kind) -> Exception {
    precondition_failed(format!("invalid arg '{key}' for {queue} of queue type {}", module(kind)))
}

fn precondition_failed(text: String) -> Exception {
    Exception::new(ReplyCode::PreconditionFailed, text)
}
