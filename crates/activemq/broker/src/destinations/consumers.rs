//! Adds and removes consumers, dispatches messages to them, and applies their outcomes.

use std::cell::Cell;
use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use activemq_selector::Selector;
use trace::{EventKind, Name, RemovalReason};

use super::{ConnectionId, ConsumerId, Declaration, Destination, Destinations, Entry, Output, QueueId, Refusal};
use crate::message::QueueHeaders;

pub struct ConsumerOptions {
    pub connection: ConnectionId,
    pub peer: Name,
    pub client_id: String,
    pub link_name: String,
    /// Empty for none.
    pub selector: String,
    pub is_durable: bool,
    pub is_presettled: bool,
    pub is_openwire: bool,
}

pub enum Outcome {
    Accepted,
    /// The same consumer gets the message again.
    Returned {
        has_failed: bool,
    },
    /// OpenWire's poison ack, with its cause.
    Poisoned(String),
    /// The message expired in the prefetch buffer of an OpenWire client.
    Expired,
}

/// The way in which a consumer ends, which decides whose delivery counts rise.
#[derive(Clone, Copy, PartialEq)]
pub enum Departure {
    /// The session or the connection ended: all counts rise.
    Lost,
    /// The link was detached. Closing it also ends a durable subscription.
    Detached { is_closed: bool, is_openwire: bool },
}

/// The state that the consumers of one link share.
struct Flow {
    selector: Option<Selector>,
    credit: Cell<u32>,
}

pub(super) struct Consumer {
    pub queue: QueueId,
    pub connection: ConnectionId,
    flow: Rc<Flow>,
    is_presettled: bool,
    is_openwire: bool,
    /// Each entry with its failed deliveries to this consumer, of which the queue knows nothing.
    held: BTreeMap<u64, (Entry, u32)>,
    /// The held entries that wait for credit.
    unsent: VecDeque<u64>,
    last_acknowledged: Option<u64>,
    dispatched_count: u64,
}

pub(super) fn parse_selector(text: &str) -> Result<Option<Selector>, Refusal> {
    let parsed = (!text.trim().is_empty()).then(|| Selector::parse(text));
    parsed.transpose().map_err(|error| Refusal::new("amqp:invalid-field", error.to_string()))
}

impl Destinations {
    /// Adds a link's consumer to each queue of its source.
    pub fn add_consumers(
        &mut self,
        source: &Destination,
        options: &ConsumerOptions,
    ) -> Result<Vec<ConsumerId>, Refusal> {
        let mut selector = parse_selector(&options.selector)?;
        if let Some(name) = selector.iter().flat_map(Selector::names).find(|it| it.starts_with("JMSActiveMQBroker")) {
            return Err(Refusal::not_modelled(&format!("selectors on {name}")));
        }
        let queues = match source {
            Destination::Topic(topic) => vec![self.subscribe(topic, options, selector.take())?],
            _ => self.resolve(source)?,
        };
        let flow = Rc::new(Flow { selector, credit: Cell::new(0) });
        Ok(queues.into_iter().map(|queue| self.add_consumer(queue, flow.clone(), options)).collect())
    }

    fn add_consumer(&mut self, queue: QueueId, flow: Rc<Flow>, options: &ConsumerOptions) -> ConsumerId {
        let (id, &ConsumerOptions { connection, peer, is_presettled, is_openwire, .. }) = (self.next_id(), options);
        let (held, unsent) = Default::default();
        let consumer = Consumer {
            queue,
            connection,
            flow,
            is_presettled,
            is_openwire,
            held,
            unsent,
            last_acknowledged: None,
            dispatched_count: 0,
        };
        self.consumers.insert(id, consumer);
        self.queue(queue).consumers.push_back(id);
        let page_size = self.page_size(queue);
        self.queue(queue).ready.page_in(page_size);
        let queue = self.queues[&queue].name;
        self.emit(EventKind::ConsumerAdded { queue, consumer: id, client: peer, prefetch: 0, auto_ack: is_presettled });
        id
    }

    /// Returns the topic and the selector of a durable subscription.
    pub fn find_subscription(&self, client: &str, name: &str) -> Option<(String, String)> {
        match &self.queues[self.durable.get(&(client.into(), name.into()))?].declaration {
            Declaration::Subscription { topic, selector, .. } => Some((topic.clone(), selector.clone())),
            Declaration::Queue(_) => None,
        }
    }

    fn subscribe(
        &mut self,
        topic: &str,
        options: &ConsumerOptions,
        filter: Option<Selector>,
    ) -> Result<QueueId, Refusal> {
        let (client, name) = (options.client_id.clone(), options.link_name.clone());
        let existing = self.durable.get(&(client.clone(), name.clone())).copied().filter(|_| options.is_durable);
        if existing.is_some_and(|id| !self.queues[&id].consumers.is_empty()) {
            let text = format!("Durable consumer is in use for client: {client} and subscriptionName: {name}");
            return Err(Refusal::new("amqp:internal-error", text));
        }
        let declaration =
            Declaration::Subscription { client, name, topic: topic.into(), selector: options.selector.clone() };
        match existing {
            Some(id) if self.queues[&id].declaration == declaration => {
                self.queue(id).ready.reset_cursor();
                return Ok(id);
            }
            Some(id) => self.delete_queue(id, "client"),
            None => {}
        }
        let id = self.create_queue(declaration, options.is_durable, filter);
        if options.is_durable {
            self.store_queue(id);
        }
        Ok(id)
    }

    pub fn remove_consumer(&mut self, id: ConsumerId, departure: Departure) {
        let Some(queue_id) = self.detach_consumer(id, departure) else { return };
        let queue = &self.queues[&queue_id];
        match (&queue.declaration, departure) {
            (Declaration::Subscription { .. }, _) if !queue.is_durable => self.delete_queue(queue_id, "auto-delete"),
            (Declaration::Subscription { .. }, Departure::Detached { is_closed: true, .. }) => {
                self.delete_queue(queue_id, "client")
            }
            _ => self.dispatch(queue_id),
        }
    }

    /// Makes the consumer's messages ready again, and returns its queue.
    pub(super) fn detach_consumer(&mut self, id: ConsumerId, departure: Departure) -> Option<QueueId> {
        let consumer = self.consumers.remove(&id)?;
        let queue = self.queue(consumer.queue);
        let count = queue.consumers.len();
        queue.consumers.retain(|other| *other != id);
        assert_eq!(queue.consumers.len() + 1, count, "a queue lists each of its consumers once");
        let (name, is_subscription) = (queue.name, matches!(queue.declaration, Declaration::Subscription { .. }));
        let mut returned: Vec<_> = consumer.held.into_iter().collect();
        returned.sort_by_key(|(_, (held, _))| held.dispatch_index);
        for (entry, (mut held, failures)) in returned {
            let is_counted = match departure {
                Departure::Lost => true,
                Departure::Detached { is_openwire: true, .. } => failures > 0,
                Departure::Detached { .. } => {
                    is_subscription && consumer.last_acknowledged.is_none_or(|last| entry <= last)
                }
            };
            held.delivery_count = held.delivery_count.saturating_add(is_counted.into());
            self.usage.dispatched -= held.message.size();
            self.emit(EventKind::MessageRequeued {
                queue: name,
                entry,
                message: held.message.id,
                by_consumer: false,
                change: 0,
            });
            let ready = &mut self.queue(consumer.queue).ready;
            if is_subscription { ready.insert(entry, held) } else { ready.insert_redelivery(entry, held) }
        }
        assert!(!self.consumers.is_empty() || self.usage.dispatched == 0, "only held messages count as dispatched");
        self.emit(EventKind::ConsumerRemoved { queue: name, consumer: id });
        Some(consumer.queue)
    }

    /// Replaces the credit that the consumers of one link share, and uses as much of it as possible.
    pub fn set_credit(&mut self, consumers: &[ConsumerId], credit: u32) {
        consumers.iter().filter_map(|id| self.consumers.get(id)).for_each(|it| it.flow.credit.set(credit));
        for id in consumers {
            let Some(queue) = self.consumers.get(id).map(|it| it.queue) else { continue };
            self.deliver(*id);
            self.dispatch(queue);
        }
    }

    pub fn settle(&mut self, id: ConsumerId, entry: u64, outcome: Outcome) {
        let Some(consumer) = self.consumers.get_mut(&id) else { return };
        let Some((held, failures)) = consumer.held.get_mut(&entry) else { return };
        let (queue, message) = (&self.queues[&consumer.queue], held.message.clone());
        let (reason, cause) = match outcome {
            Outcome::Accepted => (RemovalReason::Acked, None),
            Outcome::Expired => (RemovalReason::Expired, Some(message.expiry_cause())),
            Outcome::Poisoned(cause) => {
                let has_dead_letters = queue.is_durable || matches!(queue.declaration, Declaration::Queue(_));
                (RemovalReason::Rejected, has_dead_letters.then_some(cause))
            }
            Outcome::Returned { has_failed } => {
                *failures = failures.saturating_add(has_failed.into());
                consumer.unsent.push_back(entry);
                let (queue, message) = (queue.name, message.id);
                self.emit(EventKind::MessageRequeued { queue, entry, message, by_consumer: true, change: 0 });
                self.emit(EventKind::MessageAssigned { queue, entry, message, consumer: id, change: 0 });
                return self.deliver(id);
            }
        };
        let is_stored_ack = reason == RemovalReason::Acked && queue.is_durable && message.is_persistent;
        self.batch.openwire_acks += usize::from(is_stored_ack && consumer.is_openwire);
        consumer.held.remove(&entry);
        consumer.last_acknowledged = Some(entry);
        self.usage.dispatched -= message.size();
        let queue = consumer.queue;
        self.remove(queue, entry, &message, reason, cause);
    }

    /// The number of a queue's waiting messages whose order of dispatch is decided now.
    fn page_size(&self, id: QueueId) -> usize {
        let queue = &self.queues[&id];
        match queue.declaration {
            // Temporary queues and plain subscriptions keep both kinds of message in one list.
            _ if !queue.is_durable => usize::MAX,
            Declaration::Queue(_) if !queue.consumers.is_empty() => self.config.settings.max_page_size,
            _ => queue.consumers.iter().any(|id| self.consumers[id].flow.credit.get() > 0).into(),
        }
    }

    /// Gives ready messages to the consumers in turn. A page of messages that no selector matches hides the rest.
    pub(super) fn dispatch(&mut self, id: QueueId) {
        let (mut next, mut skipped) = (0, 0);
        while skipped < self.config.settings.max_page_size {
            let page_size = self.page_size(id);
            self.queue(id).ready.page_in(page_size);
            let queue = &self.queues[&id];
            let mut willing = queue
                .consumers
                .iter()
                .map(|id| &self.consumers[id])
                .enumerate()
                .filter(|it| it.1.flow.credit.get() > 0);
            let (Some((position, entry, ready)), Some(_)) = (queue.ready.paged_from(next), willing.clone().next())
            else {
                return;
            };
            next = position + 1;
            if ready.message.is_expired(self.wall) {
                self.expire(id, entry);
                continue;
            }
            let headers = QueueHeaders { queue: &queue.declaration, delivery_count: ready.delivery_count };
            match willing.find(|(_, consumer)| {
                consumer.flow.selector.as_ref().is_none_or(|it| ready.message.matches(it, &headers))
            }) {
                Some((index, _)) => self.assign(id, entry, index),
                None => skipped += 1,
            }
        }
    }

    fn assign(&mut self, id: QueueId, entry: u64, consumer_index: usize) {
        let queue = self.queue(id);
        let mut held = queue.ready.remove(entry).expect("the entry is ready");
        let consumer = queue.consumers.remove(consumer_index).expect("the consumer is the queue's");
        queue.consumers.push_back(consumer);
        let queue = queue.name;
        self.emit(EventKind::MessageAssigned { queue, entry, message: held.message.id, consumer, change: 0 });
        self.usage.dispatched += held.message.size();
        let state = self.consumers.get_mut(&consumer).expect("the consumer exists");
        assert_eq!(state.queue, id, "a consumer holds only messages of its own queue");
        assert!(state.flow.credit.get() > 0, "a message is assigned only to a consumer with credit");
        held.dispatch_index = state.dispatched_count;
        state.dispatched_count += 1;
        let previous = state.held.insert(entry, (held, 0));
        assert!(previous.is_none(), "an entry is never both ready and held");
        state.unsent.push_back(entry);
        self.deliver(consumer);
    }

    /// Sends the consumer's unsent messages as far as its credit goes.
    fn deliver(&mut self, id: ConsumerId) {
        while let Some(consumer) = self.consumers.get_mut(&id).filter(|it| it.flow.credit.get() > 0)
            && let Some(entry) = consumer.unsent.pop_front()
        {
            assert!(
                consumer.unsent.len() < consumer.held.len(),
                "each unsent entry is held, and waits for credit once"
            );
            consumer.flow.credit.set(consumer.flow.credit.get() - 1);
            let (held, failures) = &consumer.held[&entry];
            let (message, delivery_count) = (held.message.clone(), held.delivery_count.saturating_add(*failures));
            self.outputs.push_back(Output::Deliver {
                connection: consumer.connection,
                consumer: id,
                entry,
                message,
                delivery_count,
            });
            if consumer.is_presettled {
                self.settle(id, entry, Outcome::Accepted);
            }
        }
    }
}
