//! Infers the copies of messages in queues from the events of clients, since an original broker reports none.
//!
//! A copy exists if a client or the final read got it, or if its message was routed to the queue. Where the events fit
//! one copy as well as two, there is one, so a duplicate can be missed but is not made up.

use std::collections::BTreeMap;

use harness::judge::flows::Stamp;
use harness::topology::service_of;
use plan::{Ack, Plan, Queue, Queueing};
use sorted::Set;
use state::ClusterState;
use trace::{DeadLetter, Event, EventKind, Name, RemovalReason, Settlement};

use super::{Entry, MessageHistory};

/// The number of deliveries after which a quorum queue of RabbitMQ 4 removes a message, unless it has another limit.
const DEFAULT_DELIVERY_LIMIT: i64 = 20;

/// The publishes and the reads of the messages in the queues that flows name.
pub(super) struct FromClients {
    queueing: Queueing,
    consumers: Vec<plan::Consumer>,
    /// The attempts to publish each message id.
    attempts: BTreeMap<u64, Vec<Stamp>>,
    /// By queue and message id.
    messages: BTreeMap<(Name, u64), Seen>,
}

/// The events about one message id in one queue.
#[derive(Default)]
struct Seen {
    /// The attempts that the scenario's bindings route to the queue.
    attempts: Vec<Stamp>,
    copies: Vec<StoredCopy>,
    /// The highest number of earlier deliveries that a delivery has shown.
    delivery_count: u32,
}

#[derive(Clone, Copy)]
struct StoredCopy {
    /// The node and the tag of the latest delivery; `None` after the final read has found the copy.
    holder: Option<(Name, u64)>,
    /// The acknowledgement or rejection of that delivery.
    settled: Option<(RemovalReason, Stamp)>,
    read: Stamp,
}

impl FromClients {
    pub fn new(plan: &Plan) -> FromClients {
        FromClients {
            queueing: plan.queueing().clone(),
            consumers: plan.consumers.clone(),
            attempts: BTreeMap::new(),
            messages: BTreeMap::new(),
        }
    }

    /// Applies an event. `before` is the cluster state before that event, and `ends` has the queues that flows name.
    pub fn observe(&mut self, event: &Event, before: &ClusterState, ends: &Set<Name>) {
        let (node, stamp) = (event.node, Stamp::of(event));
        match event.kind {
            EventKind::MessagePublished { message, sequence, exchange, routing_key, .. } => {
                self.attempts.entry(message).or_default().push(stamp);
                let router = &before.queueing.router;
                let queues = match exchange.as_str() {
                    "" => vec![routing_key],
                    _ => router.route(exchange, routing_key, &router.headers(node, sequence)),
                };
                for queue in queues.into_iter().filter(|queue| ends.contains(queue)) {
                    if before.queue(queue.as_str()).is_some() && self.gets_every_message(queue.as_str()) {
                        self.messages.entry((queue, message)).or_default().attempts.push(stamp);
                    }
                }
            }
            EventKind::MessageReceived { queue, message, delivery_tag, redelivered, delivery_count, deaths }
                if ends.contains(&queue) =>
            {
                let consumer = self.consumers.iter().find(|it| it.name == service_of(node));
                let is_auto = consumer.and_then(|it| it.subscriber.as_ref()).is_some_and(|it| it.ack == Ack::Auto);
                let settled = is_auto.then_some((RemovalReason::Acked, stamp));
                let (attempts, seen) = self.seen(queue, message);
                seen.delivery_count = seen.delivery_count.max(delivery_count);
                let is_new = !redelivered && deaths == 0 && seen.copies.len() < attempts;
                seen.read(StoredCopy { holder: Some((node, delivery_tag)), settled, read: stamp }, is_new);
            }
            EventKind::MessageSettled { queue, message, delivery_tag, outcome } => {
                let reason = if outcome == Settlement::Ack { RemovalReason::Acked } else { RemovalReason::Rejected };
                let copies = self.messages.get_mut(&(queue, message)).into_iter().flat_map(|it| &mut it.copies);
                let mut held = copies.filter(|copy| copy.holder == Some((node, delivery_tag)));
                // A requeue also withdraws the acknowledgement of a commit that has failed.
                let settled = (outcome != Settlement::Requeue).then_some((reason, stamp));
                held.next_back().into_iter().for_each(|copy| copy.settled = settled);
            }
            EventKind::MessageDrained { queue, message } if ends.contains(&queue) => {
                let (attempts, seen) = self.seen(queue, message);
                let is_new = seen.copies.iter().all(|copy| copy.holder.is_none()) && seen.copies.len() < attempts;
                seen.read(StoredCopy { holder: None, settled: None, read: stamp }, is_new);
            }
            _ => {}
        }
    }

    /// Whether a queue that exists gets each message that the scenario's bindings lead to it.
    fn gets_every_message(&self, queue: &str) -> bool {
        self.queueing.queue(queue).is_none_or(|it| it.owner.is_none()) && !self.queueing.is_chosen_at_random(queue)
    }

    /// The number of attempts that can have put the message into the queue, and its events there.
    fn seen(&mut self, queue: Name, message: u64) -> (usize, &mut Seen) {
        let seen = self.messages.entry((queue, message)).or_default();
        let all = self.attempts.get(&message).map_or(0, Vec::len);
        (if seen.attempts.is_empty() { all } else { seen.attempts.len() }, seen)
    }

    /// The history of each message in a queue, by its id.
    pub fn messages(&self, queue: Name) -> Vec<(u64, MessageHistory)> {
        let (spec, messages) =
            (self.queueing.queue(queue.as_str()), self.messages.range((queue, 0)..=(queue, u64::MAX)));
        let history = |(&(_, id), seen): (&(Name, u64), &Seen)| {
            let attempts = self.attempts.get(&id).filter(|_| seen.attempts.is_empty()).unwrap_or(&seen.attempts);
            (id, seen.history(attempts, spec))
        };
        messages.map(history).collect()
    }
}

impl Seen {
    /// Records a read of a new copy, or else of the likeliest known one. A settlement that the queue never got is
    /// undone.
    fn read(&mut self, copy: StoredCopy, is_new: bool) {
        let known = self.copies.iter_mut().max_by_key(|it| (it.holder.is_some(), it.settled.is_none()));
        match known.filter(|_| !is_new) {
            Some(known) => *known = StoredCopy { read: known.read, ..copy },
            None => self.copies.push(copy),
        }
    }

    /// Each copy counts as stored by the latest attempt before its first read that no later copy needs.
    fn history(&self, attempts: &[Stamp], spec: Option<&Queue>) -> MessageHistory {
        let has_dead_letters = spec.is_some_and(|it| it.text("x-dead-letter-exchange").is_some());
        let removal = |reason, stamp| {
            let is_dead_letter = has_dead_letters && reason != RemovalReason::Acked;
            (reason, if is_dead_letter { DeadLetter::AtMostOnce } else { DeadLetter::No }, stamp)
        };
        let by_rule = |stamp| Some(removal(self.rule_of_removal(spec?)?, stamp));
        let mut attempts = attempts.iter().copied().rev();
        if self.copies.is_empty() {
            let unseen = |enqueued| Entry { id: 0, enqueued, was_seen: false, removal: by_rule(enqueued) };
            return MessageHistory { entries: attempts.next().map(unseen).into_iter().collect(), is_drained: false };
        }
        let entry = |(id, copy): (usize, &StoredCopy)| Entry {
            id: id as u64,
            enqueued: attempts.find(|attempt| *attempt < copy.read).unwrap_or(copy.read),
            was_seen: true,
            removal: match copy.settled {
                Some((reason, stamp)) => Some(removal(reason, stamp)),
                None => copy.holder.and_then(|_| by_rule(copy.read)),
            },
        };
        let mut entries: Vec<Entry> = self.copies.iter().enumerate().rev().map(entry).collect();
        entries.reverse();
        MessageHistory { entries, is_drained: self.copies.iter().any(|copy| copy.holder.is_none()) }
    }

    /// The rule of the queue that explains a copy which no consumer settled and the final read did not find.
    fn rule_of_removal(&self, queue: &Queue) -> Option<RemovalReason> {
        let limit = queue.integer("x-delivery-limit").unwrap_or(DEFAULT_DELIVERY_LIMIT);
        let has = |argument| queue.integer(argument).is_some();
        let drops_head = queue.text("x-overflow").is_none_or(|overflow| overflow == "drop-head");
        let rules = [
            (
                RemovalReason::DeliveryLimit,
                !self.copies.is_empty() && (0..=self.delivery_count.into()).contains(&limit),
            ),
            (RemovalReason::Expired, has("x-message-ttl")),
            (RemovalReason::MaxLength, drops_head && (has("x-max-length") || has("x-max-length-bytes"))),
        ];
        rules.into_iter().find(|(_, applies)| *applies).map(|(reason, _)| reason)
    }
}
