//! Derives the guarantees of programs from the events of their requests, since a plan does not have their settings.

use std::collections::{BTreeMap, BTreeSet};

use plan::Plan;
use trace::{Event, EventKind, Name, NodeName, Partition, QueueType};

use super::aspects::*;
use super::{Guarantees, switch};

/// The number of a partition's latest batches among which an acknowledgement is looked up.
const MAX_BATCHES: usize = 1024;

/// The weakest settings with which records were written.
#[derive(Clone, Copy)]
struct Write {
    /// 0, 1, or 2 for `all`.
    acks: usize,
    is_idempotent: bool,
}

/// A service, and a topic, queue or exchange.
type Use = (&'static str, &'static str);

/// A fold over the events of a run with programs.
#[derive(Default)]
pub struct Requests {
    services: BTreeSet<&'static str>,
    /// The queues of the plan. The name of any other may be random.
    named_queues: BTreeSet<&'static str>,
    /// The latest batches of each partition, by base offset.
    batches: BTreeMap<Partition, BTreeMap<i64, Write>>,
    writes: BTreeMap<Use, Write>,
    transactional: BTreeSet<&'static str>,
    /// The destination of each message without an outcome.
    publishes: BTreeMap<(Name, u64), &'static str>,
    /// Whether any publish was confirmed.
    confirms: BTreeMap<Use, bool>,
    /// Whether any subscription has `no-ack`.
    auto_acks: BTreeMap<Use, bool>,
    /// The last declaration of each provisional queue: its type, and whether it is durable.
    declared: BTreeMap<&'static str, Option<(QueueType, bool)>>,
}

impl Requests {
    /// `None` if the plan has no programs.
    pub fn new(plan: &Plan) -> Option<Requests> {
        let intern = |name: &String| Name::new(name).as_str();
        (plan.has_programs()).then(|| Requests {
            services: plan.programs().map(|it| intern(&it.service)).collect(),
            named_queues: plan
                .queueing()
                .queues
                .iter()
                .map(|it| &it.name)
                .chain(&plan.undeclared)
                .map(intern)
                .collect(),
            declared: plan
                .queueing()
                .queues
                .iter()
                .filter(|it| it.is_provisional)
                .map(|it| (intern(&it.name), None))
                .collect(),
            ..Requests::default()
        })
    }

    #[cfg(test)]
    pub(super) fn with_service(self, service: &'static str) -> Requests {
        Requests { services: [service].into(), ..self }
    }

    /// The guarantees of the programs in a trace.
    pub fn guarantees_in(plan: &Plan, events: &[Event]) -> Guarantees {
        let Some(mut requests) = Requests::new(plan) else { return Guarantees::default() };
        events.iter().for_each(|event| requests.observe(event));
        requests.guarantees()
    }

    fn service(&self, node: Name) -> Option<&'static str> {
        self.services.get(NodeName::of(node).group()).copied()
    }

    /// Applies the next event.
    pub fn observe(&mut self, event: &Event) {
        match event.kind {
            EventKind::Appended { partition, base_offset, producer_id, leading: true, .. } => {
                let batches = self.batches.entry(partition).or_default();
                // A new leader may have a shorter log.
                batches.split_off(&base_offset);
                batches.insert(base_offset, Write { acks: 0, is_idempotent: producer_id >= 0 });
                if batches.len() > MAX_BATCHES {
                    batches.pop_first();
                }
            }
            EventKind::ProduceAcked { partition, base_offset, acks, .. } => {
                let batch = self.batches.get_mut(&partition).and_then(|batches| batches.get_mut(&base_offset));
                batch.into_iter().for_each(|batch| batch.acks = if acks == 1 { 1 } else { 2 });
            }
            EventKind::RecordAcked { partition, offset, .. } => self.on_record_acked(event.node, partition, offset),
            EventKind::TransactionBegan { .. } => self.transactional.extend(self.service(event.node)),
            EventKind::MessagePublished { message, exchange, routing_key, .. }
                if self.service(event.node).is_some() =>
            {
                let queue = self.named_queues.get(routing_key.as_str()).copied();
                let destination = if exchange.as_str().is_empty() { queue } else { Some(exchange.as_str()) };
                self.publishes.extend(destination.map(|name| ((event.node, message), name)));
            }
            EventKind::MessageConfirmed { message } | EventKind::MessageSentUnconfirmed { message } => {
                if let Some(key) = self.service(event.node).zip(self.publishes.remove(&(event.node, message))) {
                    *self.confirms.entry(key).or_default() |= matches!(event.kind, EventKind::MessageConfirmed { .. });
                }
            }
            EventKind::ConsumerAdded { queue, client, auto_ack, .. } => {
                if let Some(key) = self.service(client).zip(self.named_queues.get(queue.as_str()).copied()) {
                    *self.auto_acks.entry(key).or_default() |= auto_ack;
                }
            }
            EventKind::QueueDeclared { queue, queue_type, durable, .. } => {
                self.declared.get_mut(queue.as_str()).into_iter().for_each(|it| *it = Some((queue_type, durable)));
            }
            _ => {}
        }
    }

    fn on_record_acked(&mut self, node: Name, partition: Partition, offset: i64) {
        let Some(service) = self.service(node) else { return };
        let write = match offset {
            // Without a response there is no offset.
            ..0 => Some(Write { acks: 0, is_idempotent: false }),
            _ => self.batches.get(&partition).and_then(|batches| {
                batches.range(..=offset).next_back().map(|(_, write)| *write).filter(|write| write.acks > 0)
            }),
        };
        if let Some(write) = write {
            let weakest = self.writes.entry((service, partition.topic.as_str())).or_insert(write);
            (weakest.acks, weakest.is_idempotent) =
                (weakest.acks.min(write.acks), weakest.is_idempotent && write.is_idempotent);
        }
    }

    /// The guarantees that the events so far show.
    pub fn guarantees(&self) -> Guarantees {
        let mut all = Guarantees::default();
        for (queue, declaration) in &self.declared {
            if let Some((queue_type, durable)) = declaration.filter(|(it, _)| *it != QueueType::Shared) {
                all.add(&format!("queue {queue}"), QUEUE_TYPE, queue_type);
                all.add(&format!("queue {queue}"), DURABLE, switch(durable));
            }
        }
        for ((service, queue), is_auto) in &self.auto_acks {
            all.add(&format!("{service} reads {queue}"), ACK, if *is_auto { "auto" } else { "manual" });
        }
        for ((service, topic), write) in &self.writes {
            let subject = format!("{service} writes {topic}");
            all.add(&subject, ACKS, ["0", "1", "all"][write.acks]);
            all.add(&subject, IDEMPOTENCE, switch(write.is_idempotent));
            all.add(&subject, TRANSACTIONS, switch(write.is_idempotent && self.transactional.contains(service)));
        }
        for ((service, destination), confirms) in &self.confirms {
            all.add(&format!("{service} writes {destination}"), CONFIRMS, switch(*confirms));
        }
        all
    }
}
