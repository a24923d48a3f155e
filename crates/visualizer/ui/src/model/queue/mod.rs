//! The indexes that only queue brokers need: depths, leaders, alarms and messages.

pub(super) mod conditions;
mod entries;
mod facts;
mod messages;
mod periods;

#[cfg(test)]
pub(crate) mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use plan::Plan;
use state::{ClusterState, QueueState, Router, queue_change};
use trace::{Event, EventKind, Name, QuorumRole};

pub use facts::queue_of;
pub(super) use facts::{message_in, severity};
pub(super) use messages::matches_word;
pub use periods::{Period, Periods};

use super::{Model, service_of};

/// The size of a queue after an event that changed it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Depth {
    /// The event's index in the trace.
    pub index: usize,
    /// The messages that wait for a consumer.
    pub ready: u64,
    /// The messages that consumers hold.
    pub unacked: u64,
    /// The messages that have been dead-lettered since the start of the run.
    pub dead_letters: u64,
}

/// One queue over time.
#[derive(Default, Debug)]
pub struct QueueHistory {
    /// The changes of the queue's size, in order.
    pub depths: Vec<Depth>,
    /// The periods in which brokers served the queue.
    pub leaders: Periods,
    /// The indexes of the events that deleted the queue.
    pub deletions: Vec<usize>,
}

/// A queue broker's cluster over time. Empty in a trace of Kafka.
#[derive(Default)]
pub struct Queues {
    /// Every queue that existed at some time.
    pub all: BTreeMap<Name, QueueHistory>,
    /// The leaders of the metadata store.
    pub metadata_leaders: Periods,
    /// The brokers that acted as ActiveMQ's primary.
    pub primaries: Periods,
    /// The brokers that held the lock of ActiveMQ's store.
    pub lock_holders: Periods,
    /// The brokers' alarms, by resource.
    pub alarms: BTreeMap<Name, Periods>,
    /// The periods in which an alarm blocked a publisher's connection.
    pub blocked_publishers: Periods,
    /// The services that publish without confirms.
    pub unconfirmed: BTreeSet<Name>,
    /// The index of each message's first `MessagePublished`, by id.
    published: BTreeMap<u64, usize>,
    /// The messages of each queue.
    pub(crate) entries: BTreeMap<Name, entries::Entries>,
}

impl Queues {
    /// Indexes a new event. `state` must already include it.
    fn push(&mut self, index: usize, event: &Event, state: &ClusterState) {
        self.push_periods(index, event);
        if let Some((queue, _)) = queue_change(&event.kind) {
            self.entries.entry(queue).or_default().push(index, &event.kind);
        }
        match event.kind {
            EventKind::MessagePublished { message, .. } => drop(self.published.entry(message).or_insert(index)),
            EventKind::MessageSentUnconfirmed { .. } => self.unconfirmed.extend(service_of(event.node)),
            EventKind::QueueDeclared { queue, .. }
            | EventKind::QueueDeleted { queue, .. }
            | EventKind::QueueRecovered { queue, .. }
            | EventKind::QueueLeaderStarted { queue, .. }
            | EventKind::QueueLeaderStopped { queue } => self.push_depth(index, queue, state),
            // A change of primary empties queues without an event of their own.
            _ if state.queueing.store.primary_event == event.id => {
                let names: Vec<Name> = self.all.keys().copied().collect();
                names.into_iter().for_each(|queue| self.push_depth(index, queue, state));
            }
            ref kind => queue_change(kind).into_iter().for_each(|(queue, _)| self.push_depth(index, queue, state)),
        }
    }

    fn push_depth(&mut self, index: usize, name: Name, state: &ClusterState) {
        let depth =
            |it: &QueueState| Depth { index, ready: it.ready(), unacked: it.unacked(), dead_letters: it.dead_letters };
        self.all.entry(name).or_default().depths.extend(state.queueing.queues.get(&name).map(depth));
    }

    fn push_periods(&mut self, index: usize, event: &Event) {
        let node = event.node;
        match event.kind {
            EventKind::QueueLeaderStarted { queue, term } => {
                self.all.entry(queue).or_default().leaders.begin(node, term, index);
            }
            EventKind::QueueLeaderStopped { queue } => self.all.entry(queue).or_default().leaders.end(node, index),
            EventKind::QueueDeleted { queue, .. } => {
                let history = self.all.entry(queue).or_default();
                history.leaders.end_all(index);
                history.deletions.push(index);
            }
            EventKind::RaftRoleChanged { group: 0, role: QuorumRole::Leader, term, .. } => {
                self.metadata_leaders.begin(node, term, index);
            }
            EventKind::RaftRoleChanged { group: 0, .. } => self.metadata_leaders.end(node, index),
            EventKind::PrimaryChanged { is_primary } => self.primaries.set(node, is_primary, index),
            EventKind::StoreLockChanged { holder, held, .. } => self.lock_holders.set(holder, held, index),
            EventKind::AlarmChanged { resource, active } => {
                self.alarms.entry(resource).or_default().set(node, active, index);
            }
            EventKind::PublisherBlocked { blocked } => self.blocked_publishers.set(node, blocked, index),
            EventKind::NodeStopped { .. } => {
                let leaders = self.all.values_mut().map(|history| &mut history.leaders);
                let others = self.alarms.values_mut().chain([
                    &mut self.metadata_leaders,
                    &mut self.primaries,
                    &mut self.blocked_publishers,
                ]);
                leaders.chain(others).for_each(|periods| periods.end(node, index));
            }
            _ => {}
        }
    }

    /// The index of a message's first `MessagePublished`, if the trace has it.
    pub fn published(&self, message: u64) -> Option<usize> {
        self.published.get(&message).copied()
    }

    /// The queues in lane order: those whose leader changed come first.
    pub fn by_need(&self) -> Vec<Name> {
        let is_stable = |history: &QueueHistory| matches!(history.leaders.all(), [] | [Period { to: None, .. }]);
        let mut names: Vec<Name> = self.all.keys().copied().collect();
        names.sort_by_key(|name| is_stable(&self.all[name]));
        names
    }
}

/// The cluster before the first event, which knows the plan's exchanges and bindings.
pub(super) fn initial_state(plan: &Plan) -> ClusterState {
    let mut state = ClusterState::default();
    state.queueing.router = Arc::new(Router::of(plan));
    state
}

impl Model {
    /// Indexes a new event of a queue broker's trace, which the state already includes.
    pub(super) fn push_queue(&mut self, index: usize, event: &Event) {
        if let EventKind::MessageConfirmed { message } = event.kind
            && let Some(sent) = self.queues.published(message)
        {
            self.tallies.push_latency(index, event.at.saturating_sub(self.at(sent)));
        }
        self.queues.push(index, event, self.frames.state());
    }

    /// The queues over time.
    pub fn queues(&self) -> &Queues {
        &self.queues
    }
}
