//! Folds the events that flows need: appends, commits, the copies in queues and the stops of services.

use std::collections::{BTreeMap, BTreeSet};

use scenario::{FlowEnd, Plan};
use sorted::{Map, Set};
use state::ClusterState;
use trace::{
    Abandonment, DeadLetter, DrainOutcome, Event, EventKind, Name, Partition, Phase, RemovalReason, StopReason,
};

use super::item::Stamp;
use crate::failing::RecordId;
use crate::service_rows::service_of;

/// The history of the topics or queues that flows name.
#[derive(Default)]
pub struct History {
    ends: Set<Name>,
    /// The beginning of the final read.
    pub verify: Option<Stamp>,
    /// The ends of processes before the final read.
    pub stops: Vec<Stop>,
    pub partitions: Map<Partition, PartitionHistory>,
    /// By queue and message id.
    pub messages: BTreeMap<(Name, u64), MessageHistory>,
    /// The publisher and the id of each confirmed message.
    pub confirmed: BTreeSet<(Name, u64)>,
    /// The result of each queue's final read.
    pub drains: Map<Name, DrainOutcome>,
    /// The destination of each record that a consumer has dead-lettered, by service and [`RecordId::hash`].
    pub dead_letters: BTreeMap<(&'static str, u64), (Name, Stamp)>,
}

/// The end of a node's process.
#[derive(Clone, Copy)]
pub struct Stop {
    pub node: Name,
    pub reason: StopReason,
    pub stamp: Stamp,
}

#[derive(Default)]
pub struct PartitionHistory {
    /// The leaders' appends, by leader epoch and base offset.
    pub appends: BTreeMap<(i32, i64), Stamp>,
    /// By group: each commit before the final read that was higher than all earlier ones.
    pub commits: Map<Name, Vec<(i64, Stamp)>>,
    /// The batches that each service fetched: the end offset by the base offset.
    served: Map<&'static str, BTreeMap<i64, i64>>,
    /// The first reason why the log lacks records that consumers could read.
    pub gap: Option<String>,
    high_watermark: i64,
    leader_epoch: i32,
}

/// The history of one message id in one queue.
#[derive(Default)]
pub struct MessageHistory {
    pub entries: Vec<Entry>,
    /// Whether the final read found the message.
    pub is_drained: bool,
}

/// One copy of a message in a queue.
pub struct Entry {
    id: u64,
    pub enqueued: Stamp,
    /// Whether the queue delivered or removed the copy, which proves that it was not lost before.
    pub was_seen: bool,
    /// The removal, unless the final read caused it.
    pub removal: Option<(RemovalReason, DeadLetter, Stamp)>,
}

impl History {
    pub fn new(plan: &Plan) -> History {
        let ends = plan.flows.iter().flat_map(|flow| [&flow.from, &flow.to]).filter_map(|end| match end {
            FlowEnd::Messages(name) => Some(Name::new(name)),
            FlowEnd::Facts(_) => None,
        });
        History { ends: ends.collect(), ..History::default() }
    }

    /// Folds in an event. `state` is the state before it.
    pub fn observe(&mut self, event: &Event, state: &ClusterState) {
        let stamp = Stamp::of(event);
        match event.kind {
            EventKind::PhaseBegan { phase: Phase::Verify } => self.verify = Some(stamp),
            EventKind::NodeStopped { reason } if self.verify.is_none() => {
                self.stops.push(Stop { node: event.node, reason, stamp });
            }
            EventKind::MessageConfirmed { message } => drop(self.confirmed.insert((event.node, message))),
            EventKind::QueueDrained { queue, outcome } => drop(self.drains.insert(queue, outcome)),
            EventKind::RecordAbandoned { producer, sequence, action: Abandonment::DeadLettered, to, .. } => {
                self.dead_letters.insert((service_of(event.node), RecordId::of(producer, sequence).hash), (to, stamp));
            }
            EventKind::MessageAbandoned { message, action: Abandonment::DeadLettered, to, .. } => {
                self.dead_letters.insert((service_of(event.node), message), (to, stamp));
            }
            trace::queue_events!() if state.queueing.is_repeated(&event.kind) => {}
            trace::queue_events!() => self.observe_queue(&event.kind, stamp),
            _ => {
                if let Some(partition) = event.kind.partition().filter(|it| self.ends.contains(&it.topic)) {
                    self.partitions.entry(partition).or_default().observe(partition, event, self.verify.is_some());
                }
            }
        }
    }

    fn observe_queue(&mut self, kind: &EventKind, stamp: Stamp) {
        let new_entry = |id| Entry { id, enqueued: stamp, was_seen: false, removal: None };
        match *kind {
            EventKind::MessageEnqueued { queue, entry, message, .. } if self.ends.contains(&queue) => {
                self.messages.entry((queue, message)).or_default().entries.push(new_entry(entry));
            }
            // A broker can end between storing a message and reporting it.
            EventKind::QueueRecovered { queue, ref entries } if self.ends.contains(&queue) => {
                for &(entry, message) in entries {
                    let known = &mut self.messages.entry((queue, message)).or_default().entries;
                    if known.iter().all(|it| it.id != entry) {
                        known.push(new_entry(entry));
                    }
                }
            }
            EventKind::MessageAssigned { queue, entry, message, .. } => self.see(queue, message, entry, None),
            EventKind::MessageRemoved { queue, entry, message, reason, dead_letter, .. } => {
                self.see(queue, message, entry, Some((reason, dead_letter, stamp)));
            }
            EventKind::MessageDrained { queue, message } => {
                self.messages.get_mut(&(queue, message)).into_iter().for_each(|it| it.is_drained = true);
            }
            _ => {}
        }
    }

    fn see(&mut self, queue: Name, message: u64, entry: u64, removal: Option<(RemovalReason, DeadLetter, Stamp)>) {
        let Some(MessageHistory { entries, is_drained }) = self.messages.get_mut(&(queue, message)) else { return };
        if let Some(entry) = entries.iter_mut().rfind(|it| it.id == entry) {
            entry.was_seen = true;
            entry.removal = entry.removal.or(removal.filter(|_| !*is_drained));
        }
    }
}

impl PartitionHistory {
    /// Whether a broker sent the record at `offset` to a node of the service.
    pub fn was_served(&self, service: &str, offset: i64) -> bool {
        let batch = self.served.get(service).and_then(|batches| batches.range(..=offset).next_back());
        batch.is_some_and(|(_, end)| offset < *end)
    }

    fn observe(&mut self, partition: Partition, event: &Event, is_verifying: bool) {
        let stamp = Stamp::of(event);
        match event.kind {
            EventKind::Appended { leading: true, leader_epoch, base_offset, .. } => {
                self.appends.insert((leader_epoch, base_offset), stamp);
            }
            EventKind::Served { client, base_offset, records, .. } => {
                let end = self.served.entry(service_of(client)).or_default().entry(base_offset).or_default();
                *end = (*end).max(base_offset + i64::from(records));
            }
            EventKind::OffsetCommitted { group, offset, .. } if !is_verifying => {
                let commits = self.commits.entry(group).or_default();
                if commits.last().is_none_or(|(highest, _)| offset > *highest) {
                    commits.push((offset, stamp));
                }
            }
            EventKind::HighWatermarkMoved { to, leading: true, .. } => {
                self.high_watermark = self.high_watermark.max(to)
            }
            // A deposed leader may still apply an older decision.
            EventKind::BecameLeader { leader_epoch, log_end, .. } if leader_epoch >= self.leader_epoch => {
                self.leader_epoch = leader_epoch;
                if log_end < self.high_watermark {
                    self.add_gap(format!("{partition} lost records when {} became its leader at {stamp}", event.node));
                }
            }
            EventKind::PartitionCreated { .. } if self.high_watermark > 0 => {
                self.add_gap(format!("{partition} lost its records, and was created again at {stamp}"));
            }
            EventKind::LogStartMoved { to: 1.., .. } => self.add_gap(format!(
                "records of {partition} were deleted at {stamp}; raise the topic's retention.ms and retention.bytes"
            )),
            EventKind::LogCleaned { removed: 1.., .. } => self.add_gap(format!(
                "compaction removed records of {partition} at {stamp}; set the topic's cleanup.policy to `delete`"
            )),
            _ => {}
        }
    }

    fn add_gap(&mut self, gap: String) {
        self.gap.get_or_insert(gap);
    }
}
