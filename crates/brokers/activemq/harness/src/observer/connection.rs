//! Follows a program's connection of OpenWire or STOMP, and finds its events and its steps.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;

use activemq_broker::DEAD_LETTER_QUEUE;
use bytes::Bytes;
use harness::judge::flows::Publish;
use queue_harness::message::MessageInfo;
use queue_harness::observer::{Decoder, Observation, Transaction, Unconfirmed};
use queue_harness::step_label;
use steps::labels::{MAX_ENTRIES, Mode};
use steps::{Item, ProtocolError, Role, Step, StepName, StepReader, Stream};
use trace::{Name, PublishFailure, Settlement};

use super::command::{AckMode, Message, Notice, Range, Reader, Request, Source};
use super::{ids, queue, queue_name, route, topic_name};

/// Unsettled deliveries, by their tags.
type Deliveries = BTreeMap<u64, Delivery>;

/// The state that outlives a connection of the Java client, which keeps its consumers through a failover.
#[derive(Default)]
pub struct Client {
    /// The unsettled deliveries of each consumer's last broken connection. The client may acknowledge one before the next
    /// broker's copy has arrived.
    interrupted: RefCell<Deliveries>,
    /// The latest tag, stream or index of an item.
    last_number: Cell<u64>,
}

struct Delivery {
    consumer: Rc<str>,
    key: String,
    queue: Name,
    message: u64,
    /// Whether events have reported the delivery as settled at its arrival.
    is_final: bool,
}

struct Consumer {
    source: Source,
    queue: Name,
    /// The stream of its deliveries in steps.
    stream: Stream,
    is_started: bool,
}

/// An open transaction, or a commit without a response.
struct Work {
    transaction: Transaction,
    /// The deliveries that it settles. They are unsettled again after a rollback.
    settled: Deliveries,
    /// The stream of its steps.
    stream: Stream,
}

/// A request without a response.
enum Pending {
    Subscribe(Rc<str>),
    /// A send or a commit, with the deliveries that it settles.
    Write(Unconfirmed, Deliveries),
    /// The transaction and the message.
    TransactedSend(String, u64),
    /// A settlement outside a transaction. Its deliveries are unsettled again if the broker refuses it.
    Settle(Deliveries),
    /// A request whose response has no effect.
    Other,
}

/// One connection. Each use needs an instance of its own, and discards the other kind of result.
pub struct Connection {
    reader: Box<dyn Reader>,
    node: Name,
    consumers: BTreeMap<Rc<str>, Consumer>,
    deliveries: Deliveries,
    /// The [keys](Connection::delivery_key) that settlements outside transactions have named, unless their response is still due.
    settled: BTreeSet<u64>,
    client: Rc<Client>,
    transactions: BTreeMap<String, Work>,
    /// Each with the step of its response, oldest first. A STOMP client may use one receipt for several requests.
    pending: BTreeMap<String, VecDeque<(Pending, Option<Step>)>>,
}

/// The stream of the requests outside transactions.
const REQUESTS: Stream = Stream::Connection(0);

impl Connection {
    pub fn new(reader: Box<dyn Reader>, node: Name, client: Rc<Client>) -> Connection {
        let (consumers, deliveries, transactions, pending) = Default::default();
        Connection { reader, node, consumers, deliveries, settled: BTreeSet::new(), client, transactions, pending }
    }

    /// See [`Step::delivery_key`].
    fn delivery_key(&self, key: &str) -> Option<u64> {
        self.reader.forbids_second_settlement().then(|| trace::message_id(key.as_bytes()))
    }

    /// Notes the last of the deliveries that a settlement has ended, which is the one that it has named.
    fn on_settled(&mut self, deliveries: &Deliveries) {
        if self.settled.len() < MAX_ENTRIES {
            let key = deliveries.values().next_back().and_then(|last| self.delivery_key(&last.key));
            self.settled.extend(key);
        }
    }

    fn next_number(&self) -> u64 {
        self.client.last_number.update(|it| it + 1);
        self.client.last_number.get()
    }

    fn work(&mut self, transaction: &str) -> &mut Work {
        let stream = Stream::Connection(self.next_number());
        let new = || Work { transaction: Transaction::default(), settled: Deliveries::new(), stream };
        self.transactions.entry(transaction.to_owned()).or_insert_with(new)
    }

    fn item(&self, stream: Stream, message: Option<&Message>) -> Item {
        let mut parts: Vec<&[u8]> = Vec::new();
        if let Some(Message { id, correlation_id, properties, body, .. }) = message {
            // The numbers in a generated id would be taken for those of flows.
            let chosen = [id, correlation_id].into_iter().flatten().filter(|it| !ids::is_generated(it));
            parts.extend(chosen.map(String::as_bytes).chain(properties.iter().map(|it| &*it.1)).chain([&**body]));
        }
        Item::new(stream, self.next_number() as i64, &parts)
    }

    fn on_request(&mut self, frame: &Bytes, out: &mut Vec<Observation>) -> Option<Step> {
        let (request, id) = self.reader.on_sent(frame)?;
        let (step, pending) = self.apply(request, out).unwrap_or((None, Pending::Other));
        let Some(id) = id else {
            let is_silent = matches!(pending, Pending::Write(..));
            self.end_without_response(pending, out);
            return step.map(|step| if is_silent { step.with_mode(Mode::WithoutConfirms) } else { step });
        };
        let has_response_step = !matches!(pending, Pending::Settle(_) | Pending::Other);
        let response = step.as_ref().filter(|_| has_response_step).map(Step::response);
        self.pending.entry(id).or_default().push_back((pending, response));
        step
    }

    /// `None` if the request has no step, and its response no effect.
    fn apply(&mut self, request: Request, out: &mut Vec<Observation>) -> Option<(Option<Step>, Pending)> {
        let names = self.reader.names();
        let (step, pending) = match request {
            Request::Send { message, transaction } => self.send(*message, transaction, out),
            Request::Subscribe { consumer, source } => self.subscribe(consumer.into(), source, out),
            Request::Unsubscribe(id) => {
                let is_ended = |it: &str| it.strip_prefix(&id).is_some_and(|it| it.is_empty() || it.starts_with(':'));
                self.deliveries.retain(|_, it| !is_ended(&it.consumer));
                self.unsubscribe(&is_ended, "closed", out);
                return None;
            }
            Request::Unreadable(frame) => {
                out.push(Observation::Unreadable(frame));
                return None;
            }
            Request::Other => return None,
            Request::Settle { range, outcome, transaction } => return self.settle(&range, outcome, transaction, out),
            Request::Commit(transaction) => {
                let Work { transaction, settled, stream } = self.transactions.remove(&transaction)?;
                let step = Step::new(StepName::new(names.commit), Role::Commit).covering(stream, 0..=i64::MAX);
                (step.with_item(self.item(REQUESTS, None)), Pending::Write(transaction.commit(out), settled))
            }
            Request::Rollback(transaction) => {
                let Work { settled, stream, .. } = self.transactions.remove(&transaction)?;
                self.deliveries.extend(settled);
                (
                    Step::new(StepName::new(names.rollback), Role::Rollback).covering(stream, 0..=i64::MAX),
                    Pending::Other,
                )
            }
        };
        Some((Some(step), pending))
    }

    fn end_without_response(&mut self, pending: Pending, out: &mut Vec<Observation>) {
        match pending {
            Pending::Subscribe(consumer) => self.start(&consumer, out),
            Pending::Write(unconfirmed, _) => unconfirmed.end_without_response(out),
            Pending::Settle(deliveries) => self.on_settled(&deliveries),
            Pending::TransactedSend(..) | Pending::Other => {}
        }
    }

    fn send(&mut self, sent: Message, transaction: Option<String>, out: &mut Vec<Observation>) -> (Step, Pending) {
        let stream = transaction.as_ref().map_or(REQUESTS, |it| self.work(it).stream.clone());
        let name = StepName::new(self.reader.names().send).with_destination(&label(&sent.address));
        let step = Step::new(name, Role::Write);
        let (step, message) = (step.with_item(self.item(stream, Some(&sent))), ids::of_sent(&sent));
        let (exchange, routing_key) = route(&sent.address);
        let content = Publish {
            node: self.node,
            exchange,
            routing_key,
            message_id: sent.id.map(Bytes::from),
            correlation_id: sent.correlation_id.as_deref().map(ids::of_correlation),
            headers: sent.properties,
            body: sent.body,
        };
        let published =
            Observation::Published { message, content, is_persistent: sent.is_persistent, expires: sent.expires };
        let Some(transaction) = transaction else {
            out.push(published);
            return (step, Pending::Write(Unconfirmed::send(message), Deliveries::new()));
        };
        self.work(&transaction).transaction.push(published);
        (step.with_mode(Mode::InTransaction), Pending::TransactedSend(transaction, message))
    }

    fn subscribe(&mut self, id: Rc<str>, source: Source, out: &mut Vec<Observation>) -> (Step, Pending) {
        self.unsubscribe(&|it| it == &*id, "closed", out);
        let name = StepName::new(self.reader.names().subscribe).with_destination(&label(&source.address));
        let step = Step::new(name, Role::Control);
        let address = members(&source.address).find(|it| is_topic(it)).unwrap_or_else(|| source.address.clone());
        let (queue, stream) = (queue(&address, &source.client_id, &source.name), self.next_number());
        let consumer = Consumer { source, queue, stream: Stream::Connection(stream), is_started: false };
        self.consumers.insert(id.clone(), consumer);
        (step.with_item(self.item(REQUESTS, None)), Pending::Subscribe(id))
    }

    /// Reports a subscription at its response or its first delivery, whichever comes first.
    fn start(&mut self, id: &str, out: &mut Vec<Observation>) {
        if let Some(Consumer { source, queue, is_started: is_started @ false, .. }) = self.consumers.get_mut(id) {
            *is_started = true;
            out.extend(
                queues(source, *queue)
                    .map(|queue| Observation::Subscribed { queue, has_selector: source.has_selector }),
            );
        }
    }

    fn unsubscribe(&mut self, is_ended: &dyn Fn(&str) -> bool, reason: &'static str, out: &mut Vec<Observation>) {
        for (_, ended) in self.consumers.extract_if(.., |id, _| is_ended(id)).filter(|it| it.1.is_started) {
            out.extend(queues(&ended.source, ended.queue).map(|queue| Observation::Unsubscribed(queue, reason)));
        }
    }

    fn settle(
        &mut self,
        range: &Range,
        outcome: Settlement,
        transaction: Option<String>,
        out: &mut Vec<Observation>,
    ) -> Option<(Option<Step>, Pending)> {
        let current = take(&mut self.deliveries, range, &self.consumers);
        // The items of steps belong to one connection.
        let tags = current.first_key_value().zip(current.last_key_value());
        let cover = tags.and_then(|((first, it), (last, _))| {
            Some((self.consumers.get(&it.consumer)?.stream.clone(), *first as i64..=*last as i64))
        });
        let is_current = !current.is_empty();
        let interrupted = || take(&mut self.client.interrupted.borrow_mut(), range, &self.consumers);
        let taken = if is_current { current } else { interrupted() };
        let names = self.reader.names();
        let mut step = match outcome {
            Settlement::Reject => Step::new(StepName::new(names.reject), Role::Reject).with_mode(Mode::NoRequeue),
            _ => Step::new(StepName::new(names.acknowledge), Role::Acknowledge),
        };
        step.delivery_key = self.delivery_key(&range.last);
        // The range may be that of a browser.
        if taken.is_empty() {
            step.protocol_error = Some(ProtocolError::SettledTwice);
            return self.settled.contains(&step.delivery_key?).then_some((Some(step), Pending::Other));
        }
        let events = taken
            .iter()
            .filter(|(_, it)| !it.is_final)
            .map(|(tag, it)| Observation::settled(it.queue, it.message, *tag, outcome));
        let pending = match transaction {
            None => {
                out.extend(events);
                // After a failover, the refusal may be due to an earlier attempt that has succeeded.
                if is_current { Pending::Settle(taken) } else { Pending::Other }
            }
            Some(transaction) => {
                let work = self.work(&transaction);
                events.for_each(|event| work.transaction.push(event));
                work.settled.extend(taken.into_iter().filter(|_| is_current));
                let stream = work.stream.clone();
                step = step.with_mode(Mode::InTransaction).with_item(self.item(stream, None));
                Pending::Other
            }
        };
        let step = cover.into_iter().fold(step, |step, it| step.covering(it.0, it.1));
        // A client drops an expired message before its application sees it.
        Some(((outcome != Settlement::Requeue).then_some(step), pending))
    }

    fn on_notice(&mut self, frame: &Bytes, out: &mut Vec<Observation>) -> Option<Step> {
        match self.reader.on_received(frame)? {
            Notice::Deliver { consumer, key, message } => self.deliver(&consumer, key, &message, out),
            Notice::Response { request, error } => {
                let (pending, response) =
                    request.and_then(|it| self.take_pending(&it)).unwrap_or((Pending::Other, None));
                self.on_response(pending, error.is_some(), out);
                match response {
                    Some(response) => Some(response.or_error(error.as_deref())),
                    None => {
                        let name = StepName::new(self.reader.names().error).with_source("the broker");
                        Some(Step::new(name, Role::Control).with_detail(&error?))
                    }
                }
            }
        }
    }

    /// Removes the oldest request with this id, since the broker responds in order.
    fn take_pending(&mut self, id: &str) -> Option<(Pending, Option<Step>)> {
        let requests = self.pending.get_mut(id)?;
        let oldest = requests.pop_front();
        if requests.is_empty() {
            self.pending.remove(id);
        }
        oldest
    }

    fn on_response(&mut self, pending: Pending, is_error: bool, out: &mut Vec<Observation>) {
        match (pending, is_error) {
            (Pending::Subscribe(consumer), false) => self.start(&consumer, out),
            (Pending::Subscribe(consumer), true) => self.unsubscribe(&|it| it == &*consumer, "cancelled", out),
            (Pending::Write(unconfirmed, _), false) => unconfirmed.end(None, out),
            (Pending::Write(unconfirmed, settled), true) => {
                unconfirmed.end(Some(PublishFailure::Nacked), out);
                self.deliveries.extend(settled);
            }
            (Pending::TransactedSend(transaction, message), _) => {
                let work = self.transactions.get_mut(&transaction).filter(|_| is_error);
                work.into_iter().for_each(|work| work.transaction.remove_publish(message));
            }
            (Pending::Settle(deliveries), true) => {
                let reported = deliveries.iter().filter(|(_, it)| !it.is_final);
                out.extend(
                    reported.map(|(tag, it)| Observation::settled(it.queue, it.message, *tag, Settlement::Requeue)),
                );
                self.deliveries.extend(deliveries);
            }
            (Pending::Settle(deliveries), false) => self.on_settled(&deliveries),
            (Pending::Other, _) => {}
        }
    }

    fn deliver(&mut self, id: &str, key: String, delivered: &Message, out: &mut Vec<Observation>) -> Option<Step> {
        self.start(id, out);
        let (consumer, Consumer { source, queue, stream, .. }) = self.consumers.get_key_value(id)?;
        // In a list of topics and queues, only the message shows its origin.
        let is_mixed = members(&source.address).any(|it| is_topic(&it) != is_topic(&source.address));
        let is_from_topic = is_topic(if is_mixed { &delivered.address } else { &source.address });
        let is_list =
            source.address.contains(',') || (is_queue(&source.address) && source.address.contains(['*', '>']));
        let queue = if is_list && !is_from_topic { queue_name(&delivered.address) } else { *queue };
        let name = StepName::new(self.reader.names().deliver).with_source(&label(&source.address));
        let step = Step { delivery_key: self.delivery_key(&key), ..Step::new(name, Role::Input) };
        let (consumer, is_automatic) = (consumer.clone(), source.ack_mode == AckMode::Automatic);
        // A subscription that is not durable never delivers again, and with `DUPS_OK_ACKNOWLEDGE` the Java client
        // acknowledges only after thousands of its messages.
        let is_final = is_automatic || (is_from_topic && !source.is_durable);
        let (message, delivery_count) = (ids::of_delivered(delivered), delivered.delivery_count);
        let item = self.item(stream.clone(), Some(delivered));
        let (tag, deaths) = (item.index as u64, (queue.as_str() == DEAD_LETTER_QUEUE).into());
        let info = MessageInfo { id: message, number: None, delivery_count, deaths };
        out.push(Observation::received(queue, info, tag, delivery_count > 0));
        out.extend(is_final.then(|| Observation::settled(queue, message, tag, Settlement::Ack)));
        if is_automatic {
            return Some(step.with_item(item).with_mode(Mode::AutomaticallyAcknowledged));
        }
        self.deliveries.insert(tag, Delivery { consumer, key, queue, message, is_final });
        Some(step.with_item(item))
    }
}

/// Removes the deliveries of a range. None if its last key is unknown.
fn take(deliveries: &mut Deliveries, range: &Range, consumers: &BTreeMap<Rc<str>, Consumer>) -> Deliveries {
    let is_last =
        |it: &Delivery| it.key == range.last && range.consumer.as_deref().is_none_or(|id| id == &*it.consumer);
    let mut copies = deliveries.iter().filter(|(_, it)| is_last(it));
    let queue = range.source.as_deref().map(queue_name);
    let named = copies.clone().find(|(_, it)| queue.is_none_or(|queue| it.queue == queue));
    let Some((&last, delivery)) = named.or_else(|| copies.next()) else { return Deliveries::new() };
    let consumer = delivery.consumer.clone();
    let is_cumulative = consumers.get(&consumer).is_some_and(|it| it.source.ack_mode == AckMode::Cumulative);
    let first = match &range.first {
        _ if range.is_single => None,
        // The broker applies no range whose first message it does not have. The client has finished the last one.
        Some(key) => deliveries.range(..last).find(|(_, it)| it.consumer == consumer && it.key == *key).map(|it| *it.0),
        None => is_cumulative.then_some(0),
    };
    deliveries.extract_if(first.unwrap_or(last)..=last, |_, it| it.consumer == consumer).collect()
}

fn is_queue(address: &str) -> bool {
    address.starts_with("queue://")
}

/// The members of a list of destinations, or else the one address. A member without a scheme has that of the first.
fn members(address: &str) -> impl Iterator<Item = String> {
    let scheme = address.split_once("://").map_or("queue", |it| it.0);
    let complete = move |it: &str| if it.contains("://") { it.to_owned() } else { format!("{scheme}://{it}") };
    address.split(',').map(str::trim).map(complete)
}

fn is_topic(address: &str) -> bool {
    topic_name(address).is_some()
}

/// The queues from which a consumer takes. All its topics share the one subscription `queue`.
fn queues(source: &Source, queue: Name) -> impl Iterator<Item = Name> {
    let (topics, others): (Vec<String>, Vec<String>) = members(&source.address).partition(|it| is_topic(it));
    others.into_iter().map(|it| queue_name(&it)).chain((!topics.is_empty()).then_some(queue))
}

/// A destination in the name of a step.
fn label(address: &str) -> String {
    step_label(address.strip_prefix("queue://").unwrap_or(address))
}

impl Decoder for Connection {
    fn on_sent(&mut self, frame: &Bytes, out: &mut Vec<Observation>) {
        self.on_request(frame, out);
    }

    fn on_received(&mut self, frame: &Bytes, out: &mut Vec<Observation>) {
        self.on_notice(frame, out);
    }

    fn on_closed(&mut self, out: &mut Vec<Observation>) {
        for (pending, _) in std::mem::take(&mut self.pending).into_values().flatten() {
            if let Pending::Write(unconfirmed, _) = pending {
                unconfirmed.end(Some(PublishFailure::ConnectionLost), out);
            }
        }
        let consumers: BTreeSet<Rc<str>> = self.deliveries.values().map(|it| it.consumer.clone()).collect();
        self.client.interrupted.borrow_mut().retain(|_, it| !consumers.contains(&it.consumer));
        self.client.interrupted.borrow_mut().append(&mut self.deliveries);
        self.unsubscribe(&|_| true, "connection-lost", out);
    }
}

impl StepReader for Connection {
    fn timeout_ms(&self) -> u64 {
        self.reader.timeout_ms()
    }

    fn on_sent(&mut self, frame: &Bytes) -> Vec<Step> {
        self.on_request(frame, &mut Vec::new()).into_iter().collect()
    }

    fn on_received(&mut self, frame: &Bytes) -> Vec<Step> {
        self.on_notice(frame, &mut Vec::new()).into_iter().collect()
    }
}
