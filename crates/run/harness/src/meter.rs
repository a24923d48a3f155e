//! Folds the events of producers and consumers into [`Measures`].

use std::collections::{BTreeMap, BTreeSet};

use judge::{Fate, FateRow, FreshRead};
use outcome::Measures;
use plan::{Plan, Renderer};
use sorted::Map;
use trace::{Event, EventKind, Name};

use crate::topology::{Topology, nodes_of};

/// A message's producer node, and its number there.
type MessageId = (Name, u64);

struct Message {
    /// The time of the first attempt, or the start of chaos if that is later.
    sent_at: u64,
    /// A hash of the key.
    key: u64,
    is_accepted: bool,
    is_processed: bool,
    is_in_final_read: bool,
}

#[derive(Default)]
struct Subscription {
    /// Whether each processed message was processed more than once.
    is_repeated: BTreeMap<MessageId, bool>,
    /// The highest processed number, by producer node and key.
    newest: BTreeMap<(Name, u64), u64>,
    out_of_order: u64,
    /// The time of each message's first processing, and its [`Message::sent_at`], in the order of processing.
    first_times: Vec<(u64, u64)>,
}

/// The fold of one run. Times are in nanoseconds.
#[derive(Default)]
pub struct Meter {
    chaos_starts: u64,
    /// The source of each producer node's keys, which the events of queues do not have.
    renderers: Map<Name, Renderer>,
    /// The consumer group of each node that has one.
    groups: Map<Name, Name>,
    /// The messages by their id in the events of queues.
    ids: BTreeMap<u64, MessageId>,
    messages: BTreeMap<MessageId, Message>,
    /// The messages whose producer waits for a response.
    pending: BTreeSet<MessageId>,
    longest_wait: u64,
    /// By topic and reader. A queue is its own reader.
    subscriptions: Map<(Name, Name), Subscription>,
}

impl Meter {
    /// Creates the fold for a run of `plan`.
    pub fn new(plan: &Plan) -> Meter {
        let mut meter = Meter { chaos_starts: plan.phases.chaos_starts().nanos(), ..Meter::default() };
        for producer in &plan.producers {
            let renderers = (0..).map(|index| producer.renderer(plan.warmup_seed(), index));
            meter.renderers.extend(nodes_of(plan, &producer.name).into_iter().zip(renderers));
        }
        for consumer in &plan.consumers {
            let Some(group) = &consumer.group else { continue };
            meter.groups.extend(nodes_of(plan, &consumer.name).into_iter().map(|node| (node, Name::new(group))));
        }
        meter
    }

    /// Applies the next event of the run.
    pub fn observe(&mut self, event: &Event) {
        let Event { at, node, .. } = *event;
        match event.kind {
            EventKind::RecordSent { sequence, key, .. } => self.on_sent((node, sequence), key.into(), at),
            EventKind::RecordAcked { sequence, .. } => self.on_outcome((node, sequence), true, at),
            EventKind::RecordFailed { sequence, .. } | EventKind::RecordUnknown { sequence, .. } => {
                self.on_outcome((node, sequence), false, at);
            }
            EventKind::RecordProcessed { partition, producer, sequence, .. }
            | EventKind::ShareRecordProcessed { partition, producer, sequence, succeeded: true, .. } => {
                let reader = self.groups.get(&node).copied().unwrap_or(node);
                self.on_processed((partition.topic, reader), (producer, sequence), at);
            }
            EventKind::MessagePublished { message, sequence, .. } => {
                let key = self.renderers.get_mut(&node).map_or(0, |it| trace::message_id(it.render(sequence).0));
                self.ids.insert(message, (node, sequence));
                self.on_sent((node, sequence), key, at);
            }
            EventKind::NodeStopped { .. } => self.end_waits((node, 0)..=(node, u64::MAX), at),
            _ => _ = self.observe_queues(event),
        }
    }

    /// Handles the events that name a message by its id. The oracles report a message that was never published.
    fn observe_queues(&mut self, event: &Event) -> Option<()> {
        let id = |message| self.ids.get(&message).copied();
        match event.kind {
            EventKind::MessageConfirmed { message } | EventKind::MessageSentUnconfirmed { message } => {
                self.on_outcome(id(message)?, true, event.at);
            }
            EventKind::PublishFailed { message, will_retry: false, .. } => {
                self.on_outcome(id(message)?, false, event.at)
            }
            EventKind::MessageProcessed { queue, message, succeeded: true, .. } => {
                self.on_processed((queue, queue), id(message)?, event.at);
            }
            EventKind::MessageDrained { message, .. } => self.on_found(id(message)?),
            _ => {}
        }
        Some(())
    }

    /// Adds the final read of Kafka, which has no events.
    pub fn observe_reads(&mut self, reads: &[FreshRead]) {
        for &(_, producer, sequence) in reads.iter().flat_map(|read| &read.records) {
            self.on_found((producer, sequence));
        }
    }

    fn on_sent(&mut self, id: MessageId, key: u64, at: u64) {
        let sent_at = at.max(self.chaos_starts);
        let message = Message { sent_at, key, is_accepted: false, is_processed: false, is_in_final_read: false };
        self.messages.entry(id).or_insert(message);
        self.pending.insert(id);
    }

    fn on_outcome(&mut self, id: MessageId, is_accepted: bool, at: u64) {
        self.end_waits(id..=id, at);
        self.messages.entry(id).and_modify(|message| message.is_accepted |= is_accepted);
    }

    fn end_waits(&mut self, ids: impl std::ops::RangeBounds<MessageId>, at: u64) {
        for id in self.pending.extract_if(ids, |_| true) {
            self.longest_wait = self.longest_wait.max(at.saturating_sub(self.messages[&id].sent_at));
        }
    }

    fn on_processed(&mut self, subscription: (Name, Name), id: MessageId, at: u64) {
        let Some(message) = self.messages.get_mut(&id) else { return };
        message.is_processed = true;
        let subscription = self.subscriptions.entry(subscription).or_default();
        if *subscription.is_repeated.entry(id).and_modify(|it| *it = true).or_default() {
            return;
        }
        let (producer, number) = id;
        let newest = subscription.newest.entry((producer, message.key)).or_default();
        subscription.out_of_order += u64::from(number < *newest);
        *newest = number.max(*newest);
        subscription.first_times.push((at, message.sent_at));
    }

    fn on_found(&mut self, id: MessageId) {
        self.messages.entry(id).and_modify(|message| message.is_in_final_read = true);
    }

    /// `fates` tells how many accepted messages each subscription should have processed, and how many of them remain.
    pub fn finish(&mut self, plan: &Plan, cluster: Option<&dyn Topology>, fates: &[FateRow]) -> Measures {
        let end = plan.phases.end().nanos();
        self.end_waits(.., end);
        let count =
            |is_counted: fn(&Message) -> bool| self.messages.values().filter(|it| is_counted(it)).count() as u64;
        let mut measures = Measures::default();
        (measures.accepted, measures.not_accepted) = (count(|it| it.is_accepted), count(|it| !it.is_accepted));
        measures.readable_again = count(|it| it.is_processed && it.is_in_final_read);
        measures.longest_sender_wait_ms = self.longest_wait / 1_000_000;
        let mut longest_pause = 0;
        for subscription in self.subscriptions.values() {
            measures.sent_twice += subscription.is_repeated.values().filter(|it| **it).count() as u64;
            measures.out_of_order += subscription.out_of_order;
            longest_pause = longest_pause.max(subscription.longest_pause());
            let delays = subscription.first_times.iter().map(|(at, sent_at)| at.saturating_sub(*sent_at) / 1_000_000);
            measures.slowest_mail_ms = delays.fold(measures.slowest_mail_ms, u64::max);
        }
        let nothing_processed = Subscription::default();
        for row in fates {
            let Some(cluster) = cluster.filter(|cluster| is_subscription(plan, *cluster, row)) else { continue };
            let reader = cluster.subscription(row);
            let subscription = self.subscriptions.get(&(row.topic, reader)).unwrap_or(&nothing_processed);
            let processed = subscription.is_repeated.keys().filter(|id| self.messages[*id].is_accepted).count() as u64;
            let unprocessed = row.acked.saturating_sub(processed);
            let with = |fate| row.counts.get(&fate).copied().unwrap_or(0);
            let waiting = unprocessed.min(with(Fate::Unread) + with(Fate::DeadLettered));
            measures.waiting += waiting;
            measures.lost += unprocessed - waiting;
            if unprocessed > 0 && with(Fate::Unread) > 0 {
                let last = subscription.first_times.last().map_or(0, |(at, _)| *at);
                longest_pause = longest_pause.max(end.saturating_sub(last.max(self.chaos_starts)));
            }
        }
        measures.longest_without_mail_ms = longest_pause / 1_000_000;
        measures
    }
}

impl Subscription {
    /// The longest time between two first processings, from the moment at which a message that was processed later had been sent.
    fn longest_pause(&self) -> u64 {
        let (mut longest, mut oldest_sent) = (0, u64::MAX);
        for (index, &(at, sent_at)) in self.first_times.iter().enumerate().rev() {
            oldest_sent = oldest_sent.min(sent_at);
            let previous = index.checked_sub(1).map_or(0, |previous| self.first_times[previous].0);
            longest = longest.max(at.saturating_sub(previous.max(oldest_sent)));
        }
        longest
    }
}

/// False for a queue without consumers, such as one for dead letters. Its messages count in the queue that they left.
fn is_subscription(plan: &Plan, cluster: &dyn Topology, row: &FateRow) -> bool {
    plan.queueing().queue(row.topic.as_str()).is_none() || cluster.is_consumed(plan, row)
}
