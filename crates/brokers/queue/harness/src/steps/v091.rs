//! Finds the steps on a connection of AMQP 0-9-1.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};

use amqp::v091::{Assembler, Command, Content, Frame, Method, Payload};
use bytes::Bytes;
use steps::labels::{MAX_ENTRIES, Mode, expect};
use steps::{Item, ProtocolError, Role, Step, StepName, StepReader, Stream};

use super::label;
use crate::observer::decode_v091;
use crate::observer::forced_close;

/// The highest `max_message_size` of RabbitMQ, in bytes.
const MAX_MESSAGE_BYTES: u64 = 512 << 20;

#[derive(Default)]
pub struct Connection {
    timeout_ms: u64,
    channels: BTreeMap<u16, Channel>,
    /// The number of channels so far. A reopened channel has new streams, since its delivery tags begin again.
    opened: u64,
}

/// The label of a queue, and whether its deliveries need no acknowledgement.
type Source = (String, bool);

#[derive(Default)]
struct Channel {
    number: u64,
    sent: Assembler,
    received: Assembler,
    /// By consumer tag.
    consumers: BTreeMap<String, Source>,
    /// The sources of the `basic.consume` and `basic.get` requests without a response.
    requested: VecDeque<Source>,
    /// The responses that synchronous methods await.
    responses: VecDeque<Step>,
    /// The responses that publishes await, by sequence number. Each has the hash by which a return is matched.
    publishes: BTreeMap<u64, (Step, u64)>,
    sequence: u64,
    has_confirms: bool,
    /// The index of the latest item that the program has sent.
    last_index: i64,
    /// The index at which the open transaction begins, after `tx.select`.
    transaction: Option<i64>,
    tags: Tags,
}

/// The delivery tags of a channel, as far as they show that the program has settled a delivery twice.
#[derive(Default)]
struct Tags {
    last: u64,
    unsettled: BTreeSet<u64>,
    has_manual_delivery: bool,
    /// Whether a tag may be valid although it was settled: a rollback restores it, or its delivery had no step.
    is_uncertain: bool,
}

impl Tags {
    fn on_delivery(&mut self, tag: u64, is_automatic: bool) {
        self.last = tag;
        if !is_automatic {
            self.has_manual_delivery = true;
            self.unsettled.insert(tag);
        }
    }

    /// Tag 0 leaves the tags as they are, since it also settles deliveries that the program's handlers have not got yet.
    fn settle(&mut self, tag: u64, multiple: bool) -> Option<ProtocolError> {
        let was_unsettled = self.unsettled.remove(&tag);
        if multiple {
            self.unsettled = self.unsettled.split_off(&tag);
        }
        if was_unsettled || self.is_uncertain || !(1..=self.last).contains(&tag) {
            return None;
        }
        Some(if self.has_manual_delivery { ProtocolError::SettledTwice } else { ProtocolError::SettledAutomatic })
    }
}

/// The step of a method that is only an error.
fn breach(method: &Method, error: ProtocolError) -> Step {
    Step { protocol_error: Some(error), ..Step::new(StepName::new(method.name()), Role::Control) }
}

impl Connection {
    fn on_frame(&mut self, frame: &Bytes, is_sent: bool) -> Option<Vec<Step>> {
        let Frame { channel: id, payload } = decode_v091(frame)?;
        if let Payload::Method(Method::ConnectionTuneOk { heartbeat, .. }) = payload {
            // The broker and some clients notice two missed heartbeats only at their third check.
            self.timeout_ms = 3_000 * u64::from(heartbeat);
        }
        if matches!(payload, Payload::Method(Method::ChannelOpen { .. })) {
            self.opened += 1;
            self.channels.insert(id, Channel { number: self.opened, ..Channel::default() });
        }
        let channel = self.channels.get_mut(&id)?;
        if let Payload::Method(method @ Method::BasicPublish { .. }) = &payload
            && !matches!(channel.sent, Assembler::Method)
        {
            channel.sent = Assembler::Method;
            return Some(vec![breach(method, ProtocolError::InterleavedPublishes)]);
        }
        let assembler = if is_sent { &mut channel.sent } else { &mut channel.received };
        let command = assembler.push(payload, MAX_MESSAGE_BYTES).ok()??;
        if is_sent { channel.on_sent(command).map(|step| vec![step]) } else { channel.on_received(command) }
    }
}

impl StepReader for Connection {
    fn timeout_ms(&self) -> u64 {
        self.timeout_ms
    }

    fn on_sent(&mut self, frame: &Bytes) -> Vec<Step> {
        self.on_frame(frame, true).unwrap_or_default()
    }

    fn on_received(&mut self, frame: &Bytes) -> Vec<Step> {
        self.on_frame(frame, false).unwrap_or_default()
    }
}

fn hash(exchange: &str, routing_key: &str, content: &Content) -> u64 {
    let mut hasher = DefaultHasher::new();
    (exchange, routing_key, content.body.len(), &content.body[..content.body.len().min(256)]).hash(&mut hasher);
    hasher.finish()
}

impl Channel {
    fn deliveries(&self) -> Stream {
        Stream::Connection(2 * self.number)
    }

    fn requests(&self) -> Stream {
        Stream::Connection(2 * self.number + 1)
    }

    fn item(&mut self, parts: &[&[u8]]) -> Item {
        self.last_index += 1;
        Item::new(self.requests(), self.last_index, parts)
    }

    fn request(&mut self, name: StepName, role: Role, nowait: bool) -> Step {
        let step = Step::new(name, role).with_item(self.item(&[]));
        if !nowait {
            expect(&mut self.responses, step.response());
        }
        step
    }

    fn on_sent(&mut self, Command { method, content }: Command) -> Option<Step> {
        let name = StepName::new(method.name());
        let requeue_mode = |requeue| if requeue { Mode::Requeue } else { Mode::NoRequeue };
        let (tag, multiple, role, mode) = match method {
            Method::BasicAck { delivery_tag, multiple } => (
                delivery_tag,
                multiple,
                Role::Acknowledge,
                self.transaction.map_or(Mode::Plain, |_| Mode::InTransaction),
            ),
            Method::BasicNack { delivery_tag, multiple, requeue } => {
                (delivery_tag, multiple, Role::Reject, requeue_mode(requeue))
            }
            Method::BasicReject { delivery_tag, requeue } => (delivery_tag, false, Role::Reject, requeue_mode(requeue)),
            Method::BasicPublish { exchange, routing_key, mandatory, .. } => {
                return Some(self.publish(exchange.as_str(), routing_key.as_str(), mandatory, &content?));
            }
            other => return self.on_request(name, other),
        };
        let protocol_error = self.tags.settle(tag, multiple);
        let delivery_key = Some(tag);
        let tag = i64::try_from(tag).ok()?;
        let tags = if multiple { 1..=if tag == 0 { i64::MAX } else { tag } } else { tag..=tag };
        let step = Step { close_code: Some(forced_close::CODE), delivery_key, protocol_error, ..Step::new(name, role) };
        let step = step.with_mode(mode).covering(self.deliveries(), tags);
        Some(if self.transaction.is_some() { step.with_item(self.item(&[])) } else { step })
    }

    fn on_request(&mut self, name: StepName, method: Method) -> Option<Step> {
        match method {
            Method::ConfirmSelect { .. } if self.transaction.is_some() => {
                return Some(breach(&method, ProtocolError::MixedModes));
            }
            Method::TxSelect if self.has_confirms => return Some(breach(&method, ProtocolError::MixedModes)),
            Method::ConfirmSelect { .. } if !self.has_confirms => {
                (self.has_confirms, self.sequence, self.publishes) = (true, 0, BTreeMap::new());
            }
            Method::TxSelect => {
                self.transaction.get_or_insert(self.last_index + 1);
                self.tags.is_uncertain = true;
            }
            Method::BasicGet { queue, no_ack, .. } => expect(&mut self.requested, (label(queue.as_str()), no_ack)),
            Method::BasicConsume { queue, consumer_tag, no_ack, nowait, .. } => {
                let queue = label(queue.as_str());
                let step = self.request(name.with_source(&queue), Role::Control, nowait);
                match nowait {
                    true => self.add_consumer(consumer_tag.as_str(), (queue, no_ack)),
                    false => expect(&mut self.requested, (queue, no_ack)),
                }
                return Some(step);
            }
            Method::BasicCancel { nowait, .. } | Method::QueueDeclare { nowait, .. } => {
                return Some(self.request(name, Role::Control, nowait));
            }
            Method::TxCommit | Method::TxRollback => {
                let role = if method == Method::TxCommit { Role::Commit } else { Role::Rollback };
                let indexes = self.transaction?..=self.last_index;
                let step = (!indexes.is_empty()).then(|| self.request(name, role, false));
                self.transaction = Some(self.last_index + 1);
                return step.map(|step| step.covering(self.requests(), indexes));
            }
            _ => {}
        }
        None
    }

    fn add_consumer(&mut self, tag: &str, source: Source) {
        if self.consumers.len() < MAX_ENTRIES {
            self.consumers.insert(tag.to_owned(), source);
        }
    }

    fn publish(&mut self, exchange: &str, routing_key: &str, is_mandatory: bool, content: &Content) -> Step {
        let destination = label(if exchange.is_empty() { routing_key } else { exchange });
        let name = StepName::new("basic.publish").with_destination(&destination);
        let mode = match self.transaction {
            Some(_) => Mode::InTransaction,
            None if self.has_confirms => Mode::Plain,
            None => Mode::WithoutConfirms,
        };
        let item = self.item(&[routing_key.as_bytes(), &content.properties, &content.body]);
        let step =
            Step { is_refusable: self.has_confirms, ..Step::new(name, Role::Write) }.with_mode(mode).with_item(item);
        self.sequence += 1;
        if self.has_confirms || is_mandatory {
            self.publishes.insert(self.sequence, (step.response(), hash(exchange, routing_key, content)));
        }
        if self.publishes.len() > MAX_ENTRIES {
            self.publishes.pop_first();
        }
        step
    }

    /// `source` is `None` for a consumer that has been cancelled.
    fn delivery(&mut self, source: Option<Source>, tag: u64, routing_key: &str, content: &Content) -> Option<Step> {
        self.tags.is_uncertain |= source.is_none();
        let (queue, no_ack) = source?;
        self.tags.on_delivery(tag, no_ack);
        let parts = [routing_key.as_bytes(), &content.properties, &content.body];
        let step = Step::new(StepName::new("basic.deliver").with_source(&queue), Role::Input);
        let step = Step { delivery_key: Some(tag), ..step };
        let step = step.with_item(Item::new(self.deliveries(), tag.try_into().ok()?, &parts));
        Some(step.with_mode(if no_ack { Mode::AutomaticallyAcknowledged } else { Mode::Plain }))
    }

    fn confirm(&mut self, tag: u64, multiple: bool, error: Option<&str>) -> Vec<Step> {
        let tags = if multiple { 0..=if tag == 0 { u64::MAX } else { tag } } else { tag..=tag };
        self.publishes.extract_if(tags, |_, _| true).map(|(_, (response, _))| response.or_error(error)).collect()
    }

    fn on_received(&mut self, Command { method, content }: Command) -> Option<Vec<Step>> {
        let step = match method {
            Method::BasicDeliver { consumer_tag, delivery_tag, routing_key, .. } => {
                let source = self.consumers.get(consumer_tag.as_str()).cloned();
                self.delivery(source, delivery_tag, routing_key.as_str(), &content?)
            }
            Method::BasicGetOk { delivery_tag, routing_key, .. } => {
                let source = self.requested.pop_front();
                self.delivery(source, delivery_tag, routing_key.as_str(), &content?)
            }
            Method::BasicGetEmpty { .. } => self.requested.pop_front().and(None),
            Method::BasicConsumeOk { consumer_tag } => {
                let source = self.requested.pop_front()?;
                self.add_consumer(consumer_tag.as_str(), source);
                self.responses.pop_front()
            }
            Method::BasicCancelOk { consumer_tag } => {
                self.consumers.remove(consumer_tag.as_str());
                self.responses.pop_front()
            }
            Method::QueueDeclareOk { .. } | Method::TxCommitOk | Method::TxRollbackOk => self.responses.pop_front(),
            Method::BasicAck { delivery_tag, multiple } => return Some(self.confirm(delivery_tag, multiple, None)),
            Method::BasicNack { delivery_tag, multiple, .. } => {
                return Some(self.confirm(delivery_tag, multiple, Some("basic.nack")));
            }
            // The confirm that follows a return is no second response.
            Method::BasicReturn { exchange, routing_key, .. } => {
                let returned = hash(exchange.as_str(), routing_key.as_str(), &content?);
                let sequence = *self.publishes.iter().find(|(_, (_, hash))| *hash == returned)?.0;
                return Some(self.confirm(sequence, false, Some("basic.return")));
            }
            Method::BasicCancel { consumer_tag, .. } => {
                self.consumers.remove(consumer_tag.as_str());
                Some(Step::new(StepName::new("basic.cancel").with_source("the broker"), Role::Control))
            }
            Method::ChannelClose { reply_text, .. } => {
                let error = Some(reply_text.as_str());
                let mut steps = if self.has_confirms { self.confirm(0, true, error) } else { Vec::new() };
                steps.extend(self.responses.drain(..).map(|response| response.or_error(error)));
                let closed = Step::new(StepName::new("channel.close").with_source("the broker"), Role::Control);
                steps.push(closed.with_detail(reply_text.as_str()));
                return Some(steps);
            }
            _ => None,
        };
        step.map(|step| vec![step])
    }
}
