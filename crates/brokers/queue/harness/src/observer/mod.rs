//! Records the publishes, deliveries and settlements of a program, which it reads from the program's frames.

pub(crate) mod forced_close;
mod nacks;
mod transaction;
pub mod v10;

use std::collections::BTreeMap;

use amqp::v091;
use bytes::{Bytes, BytesMut};
use harness::context::{Observer, RunContext};
use harness::judge::flows::Publish;
use harness::services::excerpt;
use host::Host;
use queue_oracle::{EXPIRATION, NOT_PERSISTENT, SELECTOR};
use sorted::{Map, Set};
use trace::{EventId, EventKind, Name, PublishFailure, RecordText, Settlement, Text};

use self::nacks::Nacks;
pub use self::transaction::{Transaction, Unconfirmed};
use super::message::MessageInfo;

/// The ends of a connection.
#[derive(Clone, Copy)]
pub struct Peers {
    /// The program's node.
    pub node: Name,
    /// The broker's node.
    pub broker: Name,
}

/// The meaning of a frame.
#[derive(Debug)]
pub enum Observation {
    /// The program has sent a message.
    Published {
        /// The message's id in events.
        message: u64,
        /// The parts that flows compare.
        content: Publish,
        /// Whether the message asks to be stored on disk.
        is_persistent: bool,
        /// Whether the message has a time to live.
        expires: bool,
    },
    /// The program declares this queue with a dead-letter exchange.
    DeclaredDeadLetters(Name),
    /// A subscription of the program has started.
    Subscribed {
        /// The queue that delivers.
        queue: Name,
        /// Whether a selector may hide messages from the subscription.
        has_selector: bool,
    },
    /// The queue, and the `reason` of `SubscriptionEnded`.
    Unsubscribed(Name, &'static str),
    /// The broker has refused a declaration, because it differs from an earlier one.
    Conflict {
        /// `queue` or `exchange`.
        kind: String,
        /// The name of the queue or exchange.
        name: String,
        /// The broker's reply.
        reply: String,
    },
    /// The program has sent the frame with this description, whose effect is unknown.
    Unreadable(&'static str),
    /// An event that is recorded as it is.
    Event(EventKind),
}

impl Observation {
    /// The arrival of a message at the program.
    pub fn received(queue: Name, info: MessageInfo, delivery_tag: u64, redelivered: bool) -> Observation {
        let MessageInfo { id: message, delivery_count, deaths, .. } = info;
        Observation::Event(EventKind::MessageReceived {
            queue,
            message,
            delivery_tag,
            redelivered,
            delivery_count,
            deaths,
        })
    }

    /// The program's settlement of a delivery.
    pub fn settled(queue: Name, message: u64, delivery_tag: u64, outcome: Settlement) -> Observation {
        Observation::Event(EventKind::MessageSettled { queue, message, delivery_tag, outcome })
    }

    /// The end of an attempt to publish. The wire does not show whether the program will try again.
    pub fn outcome(message: u64, failure: Option<PublishFailure>) -> Observation {
        Observation::Event(match failure {
            None => EventKind::MessageConfirmed { message },
            Some(reason) => EventKind::PublishFailed { message, reason, will_retry: false },
        })
    }
}

/// Follows one connection in one protocol.
pub trait Decoder {
    /// Reads a frame that the program sends.
    fn on_sent(&mut self, frame: &Bytes, out: &mut Vec<Observation>);

    /// Reads a frame that the program gets.
    fn on_received(&mut self, frame: &Bytes, out: &mut Vec<Observation>);

    /// Takes the settings of the plan, before the first frame.
    fn configure(&mut self, _: &plan::Plan) {}

    /// Notes that either side has ended the connection.
    fn on_closed(&mut self, out: &mut Vec<Observation>);
}

/// Creates the decoder of a connection, given the protocol header with which the program begins it.
pub type NewDecoder = fn(Peers, &[u8]) -> Box<dyn Decoder>;

/// A [`NewDecoder`] that may keep state for all connections of one process.
pub type Decoders = Box<dyn Fn(Peers, &[u8]) -> Box<dyn Decoder>>;

/// Decodes a frame of AMQP 0-9-1.
pub fn decode_v091(frame: &Bytes) -> Option<v091::Frame> {
    v091::Frame::take(&mut BytesMut::from(&frame[..]), v091::MAX_FRAME_LENGTH as u32).ok()?
}

/// Creates the observer for a process of a program.
pub fn observer(run: &RunContext, host: &Host, new_decoder: Decoders) -> Box<dyn Observer> {
    let (connections, subscriptions, warnings) = Default::default();
    Box::new(QueueObserver { run: run.clone(), host: host.clone(), new_decoder, connections, subscriptions, warnings })
}

struct Connection {
    broker: Name,
    /// `None` before the protocol header.
    decoder: Option<Box<dyn Decoder>>,
    /// `None` unless the connection has AMQP 0-9-1, and the plan the fault `error-response`.
    nacks: Option<Nacks>,
    /// Whether the fault has begun to close the connection.
    is_closing: bool,
}

struct QueueObserver {
    run: RunContext,
    host: Host,
    new_decoder: Decoders,
    connections: BTreeMap<u32, Connection>,
    /// The number of subscriptions to each queue. Events report the start of the first and the end of the last.
    subscriptions: Map<Name, u32>,
    /// The problems that this process has reported.
    warnings: Set<&'static str>,
}

impl QueueObserver {
    /// Records what `decode` observes on the connection.
    fn observe(
        &mut self,
        id: u32,
        cause: EventId,
        decode: &dyn Fn(&mut dyn Decoder, &mut Vec<Observation>),
    ) -> EventId {
        let Some(Connection { broker, decoder: Some(decoder), .. }) = self.connections.get_mut(&id) else {
            return cause;
        };
        let (broker, mut observations) = (*broker, Vec::new());
        decode(&mut **decoder, &mut observations);
        observations.into_iter().fold(cause, |last, observation| {
            let events = self.events_of(observation, broker, last);
            events.into_iter().flatten().fold(last, |_, kind| self.host.emit(cause, kind))
        })
    }

    fn events_of(&mut self, observation: Observation, broker: Name, last: EventId) -> [Option<EventKind>; 3] {
        match observation {
            Observation::Event(kind) => [None, None, Some(kind)],
            Observation::Unreadable(frame) => {
                program_harness::on_unreadable(&self.run, &self.host, frame, last);
                [None, None, None]
            }
            Observation::DeclaredDeadLetters(queue) => {
                self.run.state.contents.queues_with_dead_letters.borrow_mut().insert(queue);
                [None, None, None]
            }
            Observation::Conflict { kind, name, reply } => {
                program_harness::on_conflict(&self.run, self.host.name(), (&kind, &name), &reply, last);
                [None, None, None]
            }
            Observation::Published { message, content, is_persistent, expires } => {
                let target = if content.exchange.as_str().is_empty() { content.routing_key } else { content.exchange };
                // A built-in broker reports each message that expires.
                let expiration = self.warning(expires && self.run.plan.original.is_selected(), EXPIRATION, target);
                // The oracles need this event for each message. Reports show it once for each node and target.
                let transient = (!is_persistent)
                    .then(|| EventKind::ProgramWarned { problem: Name::new(NOT_PERSISTENT), subject: target });
                [expiration, transient, Some(self.published(message, content))]
            }
            Observation::Subscribed { queue, has_selector } => {
                let count = self.subscriptions.entry(queue).or_default();
                *count += 1;
                let started = (*count == 1).then_some(EventKind::SubscriptionStarted { queue, broker });
                [None, self.warning(has_selector, SELECTOR, queue), started]
            }
            Observation::Unsubscribed(queue, reason) => {
                let count =
                    self.subscriptions.get_mut(&queue).expect("a decoder ends only a subscription that it has started");
                *count -= 1;
                [None, None, (*count == 0).then(|| EventKind::SubscriptionEnded { queue, reason: Name::new(reason) })]
            }
        }
    }

    /// The first report of a problem, if it applies.
    fn warning(&mut self, applies: bool, problem: &'static str, subject: Name) -> Option<EventKind> {
        (applies && self.warnings.insert(problem))
            .then(|| EventKind::ProgramWarned { problem: Name::new(problem), subject })
    }

    fn published(&self, message: u64, content: Publish) -> EventKind {
        let key = || excerpt(content.message_id.as_deref().unwrap_or_default());
        let text = || Box::new(RecordText { key: key(), value: excerpt(&content.body), timestamp: self.host.wall() });
        let text = Text(self.host.wants_text().then(text));
        let Publish { exchange, routing_key, .. } = content;
        let sequence = self.run.state.take_number(&self.host);
        self.run.state.contents.add_publish(&self.run.plan, message, || content);
        EventKind::MessagePublished { message, sequence, exchange, routing_key, attempt: 0, text }
    }
}

impl Observer for QueueObserver {
    fn on_opened(&mut self, connection: u32, broker: Name, cause: EventId) -> EventId {
        self.connections.insert(connection, Connection { broker, decoder: None, nacks: None, is_closing: false });
        cause
    }

    fn on_sent(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId {
        if let Some(Connection { broker, decoder: decoder @ None, nacks, .. }) = self.connections.get_mut(&connection) {
            let has_fault =
                self.run.plan.faults.iter().any(|it| it.kind.fault_type() == plan::FaultType::ErrorResponse);
            *nacks =
                (has_fault && frame.starts_with(b"AMQP") && !amqp::framing::is_v10_header(frame)).then(Nacks::default);
            *decoder = Some((self.new_decoder)(Peers { node: self.host.name(), broker: *broker }, frame));
            decoder.iter_mut().for_each(|decoder| decoder.configure(&self.run.plan));
        }
        self.observe(connection, cause, &|decoder, out| decoder.on_sent(frame, out))
    }

    fn intercept_sent(&mut self, connection: u32, broker: Name, frame: &Bytes) -> Option<Bytes> {
        let Some(Connection { nacks: Some(nacks), is_closing, .. }) = self.connections.get_mut(&connection) else {
            return Some(frame.clone());
        };
        let faults = &self.run.state.request_faults;
        let ends = (self.host.name(), broker);
        if *is_closing {
            return None;
        } else if forced_close::is_request(frame) && faults.refuse_with(ends, "connection.close", forced_close::CODE) {
            *is_closing = true;
            return Some(forced_close::substitute());
        }
        // A nack has no code.
        let is_withheld = nacks.withholds(frame, || faults.refuse(ends, "basic.publish", &[0]).is_some());
        if is_withheld { None } else { Some(frame.clone()) }
    }

    fn take_response(&mut self, connection: u32) -> Option<Bytes> {
        self.connections.get_mut(&connection)?.nacks.as_mut()?.take_due()
    }

    fn intercept_received(&mut self, connection: u32, frame: &mut Bytes) {
        let Some(Connection { nacks: Some(nacks), is_closing, .. }) = self.connections.get_mut(&connection) else {
            return;
        };
        if let Some(confirm) = nacks.on_received(frame) {
            *frame = confirm;
        } else if *is_closing && let Some(close) = forced_close::replace_response(frame) {
            *frame = close;
        }
    }

    fn on_received(&mut self, connection: u32, frame: &Bytes, cause: EventId) -> EventId {
        self.observe(connection, cause, &|decoder, out| decoder.on_received(frame, out))
    }

    fn on_closed(&mut self, connection: u32, cause: EventId) -> EventId {
        let last = self.observe(connection, cause, &|decoder, out| decoder.on_closed(out));
        self.connections.remove(&connection);
        last
    }
}

/// Describes observations for tests, with each message's id replaced by the text in `ids` that has it.
pub fn describe(observations: &mut Vec<Observation>, ids: &[&str]) -> Vec<String> {
    let name = |id: u64| ids.iter().find(|it| trace::message_id(it.as_bytes()) == id).copied().unwrap_or("?");
    let describe = |observation| match observation {
        Observation::Conflict { kind, name, .. } => format!("conflict {kind} {name}"),
        Observation::Published { message, content, .. } => {
            format!("published {} to {}/{}", name(message), content.exchange, content.routing_key)
        }
        Observation::DeclaredDeadLetters(queue) => format!("{queue} has dead letters"),
        Observation::Unreadable(frame) => frame.to_owned(),
        Observation::Subscribed { queue, .. } => format!("subscribed to {queue}"),
        Observation::Unsubscribed(queue, reason) => format!("{queue} {reason}"),
        Observation::Event(EventKind::MessageConfirmed { message }) => format!("confirmed {}", name(message)),
        Observation::Event(EventKind::MessageSentUnconfirmed { message }) => format!("unconfirmed {}", name(message)),
        Observation::Event(EventKind::PublishFailed { message, reason, .. }) => format!("{reason} {}", name(message)),
        Observation::Event(EventKind::MessageReceived { queue, message, .. }) => {
            format!("received {} from {queue}", name(message))
        }
        Observation::Event(EventKind::MessageSettled { message, outcome, .. }) => {
            format!("{outcome} {}", name(message))
        }
        Observation::Event(other) => other.name().to_owned(),
    };
    observations.drain(..).map(describe).collect()
}
