//! Folds the events that flows need on any cluster: faults, the stops of services, dead letters, requests and queries.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use judge::service_of;
use sorted::{Map, Set};
use trace::{
    Abandonment, Event, EventKind, FaultTarget, Name, Partition, Phase, RemovalReason, Settlement, StopReason,
};

use super::activity::Activity;
use super::calls::Calls;
use super::connections::Connections;
use super::contents::record_hash;
use crate::item::Stamp;

/// The history of the services that work on flows.
#[derive(Default)]
pub struct History {
    /// The beginning of the final read.
    pub(crate) verify: Option<Stamp>,
    /// The ends of processes before the final read.
    pub(crate) stops: Vec<Stop>,
    /// The destination of each record that a consumer has dead-lettered, by service and [`record_hash`].
    pub dead_letters: BTreeMap<(&'static str, u64), (Name, Stamp)>,
    /// The faults in the order of their beginning.
    pub(crate) faults: Vec<FaultSpan>,
    /// The requests of callers.
    pub(crate) calls: Calls,
    /// The output of programs, and the changes of processes.
    pub(crate) activity: Activity,
    /// The queries that ran, with their servers.
    pub(crate) queries: Set<(Name, Name)>,
    /// The nodes of servers.
    pub(crate) servers: Set<Name>,
    /// The time of the last acknowledgement or new commit before the final read, in nanoseconds.
    pub(crate) last_consumed: Option<u64>,
    /// The connections before the final read.
    pub(crate) connections: Connections,
    /// The time at which each node last sent a message or a record, in nanoseconds.
    pub(crate) last_sent: Map<Name, u64>,
    /// The topics and queues with a subscription before the final read.
    pub(crate) subscribed: Set<Name>,
    /// Those from which a client has got a message before the final read.
    pub(crate) delivered: Set<Name>,
    /// Whether a process of an original broker has started.
    has_original: bool,
    /// The highest commits, by group.
    commits: Map<(Name, Partition), i64>,
}

/// A fault and its time.
#[derive(Clone, Copy)]
pub struct FaultSpan {
    pub id: Name,
    pub kind: Name,
    pub target: FaultTarget,
    pub began: Stamp,
    /// In nanoseconds.
    pub ended: Option<u64>,
}

impl FaultSpan {
    /// Whether the fault is active at one of these times, in nanoseconds. A fault without an end counts by its beginning.
    pub fn overlaps(&self, times: &RangeInclusive<u64>) -> bool {
        self.began.at <= *times.end() && self.end() >= *times.start()
    }

    /// The time of the end, or else of the beginning, in nanoseconds.
    pub fn end(&self) -> u64 {
        self.ended.unwrap_or(self.began.at)
    }
}

/// The end of a node's process.
#[derive(Clone, Copy)]
pub struct Stop {
    pub node: Name,
    pub reason: StopReason,
    pub stamp: Stamp,
}

impl History {
    fn observe_readers(&mut self, kind: &EventKind) {
        match kind {
            EventKind::SubscriptionStarted { queue, .. } => _ = self.subscribed.insert(*queue),
            EventKind::MemberAssigned { partitions, .. } | EventKind::TargetAssigned { partitions, .. } => {
                self.subscribed.extend(partitions.iter().map(|partition| partition.topic));
            }
            EventKind::MessageReceived { queue, .. } => _ = self.delivered.insert(*queue),
            EventKind::Served { partition, .. } | EventKind::ShareRecordReceived { partition, .. } => {
                self.delivered.insert(partition.topic);
            }
            _ => {}
        }
    }

    /// Folds in an event.
    pub fn observe(&mut self, event: &Event) {
        let stamp = Stamp::of(event);
        self.calls.observe(event);
        self.activity.observe(event);
        if self.verify.is_none() {
            self.connections.observe(event);
            self.observe_readers(&event.kind);
        }
        match event.kind {
            EventKind::FaultBegan { fault: id, kind, target } => {
                self.faults.push(FaultSpan { id, kind, target, began: stamp, ended: None });
            }
            EventKind::FaultEnded { fault } => {
                for span in self.faults.iter_mut().filter(|span| span.id == fault) {
                    span.ended.get_or_insert(event.at);
                }
            }
            EventKind::MessagePublished { .. } | EventKind::RecordSent { .. } => {
                self.last_sent.insert(event.node, event.at);
            }
            EventKind::ServerReady => {
                self.servers.insert(event.node);
            }
            EventKind::QueryRan { query, .. } => {
                self.queries.insert((query, event.node));
            }
            EventKind::OffsetCommitted { group, partition, offset, .. } if self.verify.is_none() => {
                let highest = self.commits.entry((group, partition)).or_default();
                if offset > *highest {
                    *highest = offset;
                    self.last_consumed = Some(event.at);
                }
            }
            EventKind::MessageRemoved { reason: RemovalReason::Acked, .. } if self.verify.is_none() => {
                self.last_consumed = Some(event.at);
            }
            // An original broker reports no removals.
            EventKind::MessageSettled { outcome: Settlement::Ack, .. }
                if self.has_original && self.verify.is_none() =>
            {
                self.last_consumed = Some(event.at);
            }
            EventKind::ReleaseStarted { .. } => self.has_original = true,
            EventKind::PhaseBegan { phase: Phase::Verify } => self.verify = Some(stamp),
            EventKind::NodeStopped { reason } if self.verify.is_none() => {
                self.stops.push(Stop { node: event.node, reason, stamp });
            }
            EventKind::RecordAbandoned { producer, sequence, action: Abandonment::DeadLettered, to, .. } => {
                self.dead_letters.insert((service_of(event.node), record_hash(producer, sequence)), (to, stamp));
            }
            EventKind::MessageAbandoned { message, action: Abandonment::DeadLettered, to, .. } => {
                self.dead_letters.insert((service_of(event.node), message), (to, stamp));
            }
            _ => {}
        }
    }
}
