//! Follows one AMQP 0-9-1 channel of a program: its publishes with their confirms, and its deliveries with their settlements.

use std::collections::{BTreeMap, VecDeque};
use std::ops::RangeInclusive;

use amqp::v091::{Assembler, Command, Content, Method, Payload, Properties, ShortString};
use bytes::Bytes;
use harness::judge::flows::Publish;
use queue_harness::observer::Observation;
use trace::{EventKind, Name, PublishFailure, Settlement};

use crate::message;

/// The way in which the broker responds to publishes.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Mode {
    #[default]
    Silent,
    Confirms,
    Transactions,
}

/// A message that waits for its confirm or its commit.
struct Unconfirmed {
    message: u64,
    route: (Name, Name),
    is_returned: bool,
}

/// The queue of a Basic.Consume or Basic.Get, and its `no-ack`.
type Source = (Name, bool);

#[derive(Default)]
pub(super) struct Channel {
    sent: Assembler,
    received: Assembler,
    mode: Mode,
    /// The number of publishes since Confirm.Select or Tx.Select.
    publishes: u64,
    unconfirmed: BTreeMap<u64, Unconfirmed>,
    /// The publishes and settlements of the open transaction, which take effect at its commit.
    uncommitted: Vec<Command>,
    /// The value of `publishes` at each Tx.Commit without a response.
    commits: VecDeque<u64>,
    /// The queue that an empty name stands for.
    last_declared: Option<Name>,
    /// The Basic.Consume and Basic.Get requests without a response. Responses come in order.
    requests: VecDeque<Source>,
    /// By consumer tag, each with whether it is still subscribed. Deliveries may follow a cancellation.
    consumers: BTreeMap<String, (Source, bool)>,
    /// The queue and the message of each unsettled delivery, by tag.
    unsettled: BTreeMap<u64, (Name, u64)>,
}

/// The tags that a confirm or a settlement covers. With `multiple`, 0 stands for all.
fn tags(tag: u64, multiple: bool) -> RangeInclusive<u64> {
    match (tag, multiple) {
        (0, true) => 0..=u64::MAX,
        (_, true) => 0..=tag,
        (_, false) => tag..=tag,
    }
}

fn name(text: &ShortString) -> Name {
    Name::bounded(text.as_str())
}

impl Channel {
    pub fn on_sent(&mut self, node: Name, payload: Payload, out: &mut Vec<Observation>) {
        let Ok(Some(command)) = self.sent.push(payload, u64::MAX) else { return };
        let source = |queue: &ShortString, no_ack: bool| {
            (self.last_declared.filter(|_| queue.as_str().is_empty()).unwrap_or_else(|| name(queue)), no_ack)
        };
        if let Method::QueueDeclare { queue, arguments, .. } = &command.method
            && arguments.contains_key("x-dead-letter-exchange")
        {
            out.push(Observation::DeclaredDeadLetters(name(queue)));
        }
        match &command.method {
            Method::ConfirmSelect { .. } => self.mode = Mode::Confirms,
            Method::TxSelect => self.mode = Mode::Transactions,
            Method::TxRollback => self.uncommitted.clear(),
            Method::TxCommit => {
                std::mem::take(&mut self.uncommitted).into_iter().for_each(|it| self.apply(node, it, out));
                self.commits.push_back(self.publishes);
            }
            Method::QueueDeclare { queue, nowait: true, .. } => self.last_declared = Some(name(queue)),
            Method::BasicConsume { queue, no_ack, consumer_tag, nowait: true, .. } => {
                self.subscribe(consumer_tag, source(queue, *no_ack), out);
            }
            Method::BasicConsume { queue, no_ack, .. } | Method::BasicGet { queue, no_ack, .. } => {
                self.requests.push_back(source(queue, *no_ack));
            }
            Method::BasicCancel { consumer_tag, nowait: true } => self.unsubscribe(consumer_tag, "closed", out),
            Method::BasicRecover { .. } | Method::BasicRecoverAsync { .. } => {
                self.settle(tags(0, true), Settlement::Requeue, out)
            }
            _ if self.mode == Mode::Transactions => self.uncommitted.push(command),
            _ => self.apply(node, command, out),
        }
    }

    /// Applies a publish or a settlement.
    fn apply(&mut self, node: Name, Command { method, content }: Command, out: &mut Vec<Observation>) {
        let refusal = |requeue| if requeue { Settlement::Requeue } else { Settlement::Reject };
        match (method, content) {
            (Method::BasicPublish { exchange, routing_key, .. }, Some(content)) => {
                self.publish(node, (name(&exchange), name(&routing_key)), content, out);
            }
            (Method::BasicAck { delivery_tag, multiple }, _) => {
                self.settle(tags(delivery_tag, multiple), Settlement::Ack, out)
            }
            (Method::BasicNack { delivery_tag, multiple, requeue }, _) => {
                self.settle(tags(delivery_tag, multiple), refusal(requeue), out)
            }
            (Method::BasicReject { delivery_tag, requeue }, _) => {
                self.settle(tags(delivery_tag, false), refusal(requeue), out)
            }
            _ => {}
        }
    }

    fn publish(
        &mut self,
        node: Name,
        route @ (exchange, routing_key): (Name, Name),
        content: Content,
        out: &mut Vec<Observation>,
    ) {
        let (message, properties) =
            (message::id(&content), Properties::decode(&content.properties).unwrap_or_default());
        let bytes = |text: Option<ShortString>| text.map(|it| Bytes::copy_from_slice(it.as_str().as_bytes()));
        let (message_id, correlation_id) = (bytes(properties.message_id), bytes(properties.correlation_id));
        let headers = properties.headers.as_ref().map(message::texts).unwrap_or_default();
        let content = Publish { node, exchange, routing_key, message_id, correlation_id, headers, body: content.body };
        let (is_persistent, expires) = (properties.delivery_mode == Some(2), properties.expiration.is_some());
        out.push(Observation::Published { message, content, is_persistent, expires });
        if self.mode == Mode::Silent {
            return out.push(Observation::Event(EventKind::MessageSentUnconfirmed { message }));
        }
        self.publishes += 1;
        self.unconfirmed.insert(self.publishes, Unconfirmed { message, route, is_returned: false });
    }

    fn settle(&mut self, tags: RangeInclusive<u64>, outcome: Settlement, out: &mut Vec<Observation>) {
        for (delivery_tag, (queue, message)) in self.unsettled.extract_if(tags, |_, _| true) {
            out.push(Observation::settled(queue, message, delivery_tag, outcome));
        }
    }

    pub fn on_received(&mut self, payload: Payload, out: &mut Vec<Observation>) {
        let Ok(Some(Command { method, content })) = self.received.push(payload, u64::MAX) else { return };
        match (method, content) {
            (Method::QueueDeclareOk { queue, .. }, _) => self.last_declared = Some(name(&queue)),
            (Method::BasicAck { delivery_tag, multiple }, _) => self.confirm(tags(delivery_tag, multiple), None, out),
            (Method::BasicNack { delivery_tag, multiple, .. }, _) => {
                self.confirm(tags(delivery_tag, multiple), Some(PublishFailure::Nacked), out);
            }
            (Method::TxCommitOk, _) => {
                let last = self.commits.pop_front().unwrap_or(0);
                self.confirm(0..=last, None, out);
            }
            (Method::BasicReturn { exchange, routing_key, .. }, Some(content)) => {
                self.on_returned(message::id(&content), (name(&exchange), name(&routing_key)), out);
            }
            (Method::BasicConsumeOk { consumer_tag }, _) => {
                self.requests.pop_front().into_iter().for_each(|source| self.subscribe(&consumer_tag, source, out));
            }
            (Method::BasicCancel { consumer_tag, .. }, _) => self.unsubscribe(&consumer_tag, "cancelled", out),
            (Method::BasicCancelOk { consumer_tag }, _) => self.unsubscribe(&consumer_tag, "closed", out),
            (Method::BasicDeliver { consumer_tag, delivery_tag, redelivered, .. }, Some(content)) => {
                let source = self.consumers.get(consumer_tag.as_str()).map(|(source, _)| *source);
                source.into_iter().for_each(|source| self.deliver(source, (delivery_tag, redelivered), &content, out));
            }
            (Method::BasicGetOk { delivery_tag, redelivered, .. }, Some(content)) => {
                self.requests
                    .pop_front()
                    .into_iter()
                    .for_each(|source| self.deliver(source, (delivery_tag, redelivered), &content, out));
            }
            (Method::BasicGetEmpty { .. }, _) => drop(self.requests.pop_front()),
            _ => {}
        }
    }

    fn confirm(&mut self, numbers: RangeInclusive<u64>, failure: Option<PublishFailure>, out: &mut Vec<Observation>) {
        for (_, Unconfirmed { message, is_returned, .. }) in self.unconfirmed.extract_if(numbers, |_, _| true) {
            out.push(Observation::outcome(message, failure.or(is_returned.then_some(PublishFailure::Returned))));
        }
    }

    /// The broker confirms a mandatory message after it has returned it.
    fn on_returned(&mut self, message: u64, route: (Name, Name), out: &mut Vec<Observation>) {
        match self.unconfirmed.values_mut().find(|it| (it.message, it.route) == (message, route) && !it.is_returned) {
            Some(unconfirmed) => unconfirmed.is_returned = true,
            None => out.push(Observation::outcome(message, Some(PublishFailure::Returned))),
        }
    }

    fn subscribe(&mut self, tag: &ShortString, source: Source, out: &mut Vec<Observation>) {
        self.unsubscribe(tag, "closed", out);
        self.consumers.insert(tag.to_string(), (source, true));
        out.push(Observation::Subscribed { queue: source.0, has_selector: false });
    }

    fn unsubscribe(&mut self, tag: &ShortString, reason: &'static str, out: &mut Vec<Observation>) {
        if let Some(((queue, _), is_subscribed @ true)) = self.consumers.get_mut(tag.as_str()) {
            *is_subscribed = false;
            out.push(Observation::Unsubscribed(*queue, reason));
        }
    }

    fn deliver(
        &mut self,
        (queue, no_ack): Source,
        (tag, redelivered): (u64, bool),
        content: &Content,
        out: &mut Vec<Observation>,
    ) {
        let info = message::info(content);
        out.push(Observation::received(queue, info, tag, redelivered));
        self.unsettled.insert(tag, (queue, info.id));
        if no_ack {
            self.settle(tag..=tag, Settlement::Ack, out);
        }
    }

    /// Ends the channel's subscriptions, and fails its unconfirmed messages.
    pub fn end(mut self, reason: &'static str, out: &mut Vec<Observation>) {
        self.confirm(tags(0, true), Some(PublishFailure::ConnectionLost), out);
        let subscribed = self.consumers.into_values().filter(|(_, is_subscribed)| *is_subscribed);
        out.extend(subscribed.map(|((queue, _), _)| Observation::Unsubscribed(queue, reason)));
    }
}
