//! Creates and deletes queues, topics and subscriptions.

use std::collections::VecDeque;
use std::rc::Rc;

use activemq_selector::Selector;
use trace::{EventKind, Name, QueueType};

use super::address::{TEMPORARY_TOPIC, composite_members, virtual_topic_of};
use super::{
    ConnectionId, Declaration, Destination, Destinations, Entry, Groups, Output, Queue, QueueId, Ready, Refusal,
};
use crate::journal::Record;
use crate::message::Message;

impl Declaration {
    pub fn topic(&self) -> Option<&str> {
        match self {
            Declaration::Queue(name) => virtual_topic_of(name),
            Declaration::Subscription { topic, .. } => Some(topic),
        }
    }

    fn is_consumer_queue(&self) -> bool {
        matches!(self, Declaration::Queue(_)) && self.topic().is_some()
    }
}

impl Destinations {
    /// Creates a queue or a topic at its first use, and returns the queues that receive its messages.
    pub fn resolve(&mut self, destination: &Destination) -> Result<Vec<QueueId>, Refusal> {
        match (destination, self.named.get(destination)) {
            (_, Some(id)) => Ok(vec![*id]),
            (Destination::Topic(name), _) => Ok(self.topic(name).clone()),
            (Destination::Queue(name), _) => Ok(vec![self.create_queue(Declaration::Queue(name.clone()), true, None)]),
            (Destination::Composite(names), _) => {
                let members = composite_members(names).into_iter().map(|name| Destination::Queue(name.into()));
                members.map(|queue| Ok(self.resolve(&queue)?[0])).collect()
            }
            (Destination::TemporaryTopic(name), _) if self.temporaries.contains_key(destination) => {
                Ok(self.topic(name).clone())
            }
            (Destination::Temporary(name) | Destination::TemporaryTopic(name), _) => {
                Err(Refusal::missing_destination(name))
            }
        }
    }

    pub(super) fn topic(&mut self, name: &str) -> &mut Vec<QueueId> {
        if !self.topics.contains_key(name) {
            let (exchange, exchange_type) = (Name::bounded(name), Name::new("fanout"));
            self.emit(EventKind::ExchangeChanged { exchange, exchange_type, exists: true, index: 0 });
        }
        self.topics.entry(name.into()).or_default()
    }

    pub(super) fn create_queue(
        &mut self,
        declaration: Declaration,
        is_durable: bool,
        filter: Option<Selector>,
    ) -> QueueId {
        let id = self.next_id();
        self.outputs.extend(declaration.is_consumer_queue().then_some(Output::ConsumerQueueCreated));
        self.open_queue(id, declaration, is_durable, filter, Vec::new());
        id
    }

    pub(super) fn open_queue(
        &mut self,
        id: QueueId,
        declaration: Declaration,
        is_durable: bool,
        filter: Option<Selector>,
        entries: Vec<(u64, Rc<Message>)>,
    ) -> &mut Queue {
        let (name, source) = match &declaration {
            Declaration::Queue(name) => {
                let kind = if is_durable { Destination::Queue } else { Destination::Temporary };
                self.named.insert(kind(name.clone()), id);
                (Name::bounded(name), kind(name.clone()))
            }
            Declaration::Subscription { client, name, topic, .. } => {
                self.durable.extend(is_durable.then(|| ((client.clone(), name.clone()), id)));
                let kind =
                    if topic.starts_with(TEMPORARY_TOPIC) { Destination::TemporaryTopic } else { Destination::Topic };
                (Name::bounded(&format!("{client}:{name}")), kind(topic.clone()))
            }
        };
        let (queue_type, members) = (QueueType::Shared, self.config.brokers);
        self.emit(EventKind::QueueDeclared { queue: name, queue_type, durable: is_durable, members, index: 0 });
        if let Some(topic) = declaration.topic() {
            self.topic(topic).push(id);
            let (exchange, routing_key) = (Name::bounded(topic), Name::new(""));
            self.emit(EventKind::BindingChanged {
                exchange,
                destination: name,
                to_exchange: false,
                routing_key,
                exists: true,
                index: 0,
            });
        }
        // Also for a new queue, which may have had non-persistent messages on an earlier primary.
        self.emit(EventKind::QueueRecovered {
            queue: name,
            entries: entries.iter().map(|it| (it.0, it.1.id)).collect(),
        });
        self.emit(EventKind::QueueLeaderStarted { queue: name, term: 0 });
        entries.iter().for_each(|(_, message)| self.count_copy(message));
        let mut ready = Ready::default();
        entries.into_iter().for_each(|(entry, message)| ready.insert(entry, Entry::new(message)));
        let queue = Queue {
            name,
            declaration,
            source: Rc::new(source),
            is_durable,
            is_stored: false,
            filter,
            no_local: None,
            ready,
            has_evicted: false,
            consumers: VecDeque::new(),
            is_ranked: false,
            exclusive: None,
            groups: Groups::default(),
        };
        self.queues.entry(id).or_insert(queue)
    }

    /// Adds a queue's declaration to the journal, unless it is there.
    pub(super) fn store_queue(&mut self, id: QueueId) {
        let queue = self.queue(id);
        if !std::mem::replace(&mut queue.is_stored, true) {
            let record = Record::Declare(id, queue.declaration.clone());
            self.batch.records.push(record);
        }
    }

    /// Adds the consumer queues of virtual topics to the journal. KahaDB stores every queue at a checkpoint, but any
    /// other is created again at its first use.
    pub fn store_consumer_queues(&mut self) {
        let queues = self.queues.iter().filter(|(_, queue)| queue.declaration.is_consumer_queue());
        queues.map(|(id, _)| *id).collect::<Vec<_>>().into_iter().for_each(|id| self.store_queue(id));
    }

    /// Deletes a durable subscription of the connection's client.
    pub fn delete_subscription(&mut self, connection: ConnectionId, name: &str) -> Result<(), Refusal> {
        let client = self.client_id(connection);
        let Some(&id) = self.durable.get(&(client.into(), name.into())) else {
            let text = format!("No durable subscription exists for clientID: {client} and subscriptionName: {name}");
            return Err(Refusal::jms(text).invalid_destination());
        };
        if !self.queues[&id].consumers.is_empty() {
            return Err(Refusal::jms("Durable consumer is in use"));
        }
        self.delete_queue(id, "client");
        Ok(())
    }

    pub(super) fn delete_queue(&mut self, id: QueueId, reason: &str) {
        while let Some(&consumer) = self.queue(id).consumers.front() {
            self.cancel_consumer(consumer);
        }
        let queue = self.queues.remove(&id).expect("the queue exists");
        queue.ready.entries().values().for_each(|entry| self.uncount_copy(&entry.message));
        if let Some(topic) = queue.declaration.topic() {
            self.topic(topic).retain(|other| *other != id);
        }
        if let (Declaration::Subscription { client, name, .. }, true) = (queue.declaration, queue.is_durable) {
            self.durable.remove(&(client, name));
            self.batch.records.push(Record::Delete(id));
        }
        self.emit(EventKind::QueueDeleted { queue: queue.name, reason: Name::new(reason), index: 0 });
    }
}
