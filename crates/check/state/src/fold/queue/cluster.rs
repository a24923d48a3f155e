//! Routes events to the parts of a queue broker's state that they change.

use std::sync::Arc;

use sorted::{Map, Set};
use trace::{Detector, Event, EventKind, Name};

use super::clients::PendingMessage;
use super::{PublisherState, QueueConsumer, QueueState, RaftGroup, Router, queue_change};
use crate::fold::{ClusterState, NodeState, SharedStore};
use crate::table::Table;

/// The state of a queue broker's cluster. Empty in a run on Kafka.
#[derive(Clone, Debug, Default)]
pub struct QueueCluster {
    /// All queues, including deleted ones.
    pub queues: Map<Name, QueueState>,
    /// The exchanges and bindings. Set it to [`Router::of`] the plan before the first event, if there is a plan.
    pub router: Arc<Router>,
    /// The Raft groups by id: 0 for the metadata store, otherwise [`QueueState::index`].
    pub raft: Map<u64, RaftGroup>,
    /// The views of the running brokers. A broker that never had a problem has no entry.
    pub brokers: Map<Name, BrokerView>,
    /// ActiveMQ's primary and the lock of its store.
    pub store: SharedStore,
    /// The publishers, by node. Their other counts are in [`ClusterState::clients`].
    pub publishers: Map<Name, PublisherState>,
    /// The published messages that have no outcome yet, by id.
    pub(super) pending: Table<u64, PendingMessage>,
    metadata_index: u64,
}

/// The problems that one broker has noticed.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct BrokerView {
    /// The peers that a failure detector counts as down.
    pub unreachable: Set<(Name, Detector)>,
    /// The resources for which the broker has raised an alarm.
    pub alarms: Set<Name>,
    /// Whether the broker has stopped serving because it is in a minority.
    pub is_paused_as_minority: bool,
}

impl QueueCluster {
    /// Whether the event reports a change again that the state already reflects, as a new leader may.
    pub fn is_repeated(&self, kind: &EventKind) -> bool {
        if !self.broker().replicates_changes {
            return false;
        }
        if let Some((queue, change)) = queue_change(kind) {
            return self.queues.get(&queue).is_some_and(|queue| queue.has_applied(change));
        }
        // One entry of the metadata log may make several changes, so an equal index proves nothing by itself.
        let is_older = |index: u64| index != 0 && index < self.metadata_index;
        match *kind {
            EventKind::QueueDeclared { queue, index, .. } => {
                let is_known = |it: &QueueState| it.queue_type.is_some() && !it.deleted && it.index == index;
                is_older(index) || self.queues.get(&queue).is_some_and(is_known)
            }
            EventKind::QueueDeleted { queue, index, .. } => {
                is_older(index) || self.queues.get(&queue).is_some_and(|it| it.deleted)
            }
            EventKind::ExchangeChanged { index, .. } | EventKind::BindingChanged { index, .. } => is_older(index),
            _ => false,
        }
    }

    pub(super) fn queue(&mut self, name: Name) -> &mut QueueState {
        self.queues.entry(name).or_default()
    }

    fn apply_broker(&mut self, event: &Event, nodes: &Map<Name, NodeState>) {
        let node = event.node;
        match event.kind {
            EventKind::RaftApplied { name, group, index, .. } => {
                self.raft.entry(group).or_insert_with(|| RaftGroup::new(name)).set_applied(node, index, event.at);
            }
            EventKind::RaftRoleChanged { name, group, role, term, .. } => {
                self.raft.entry(group).or_insert_with(|| RaftGroup::new(name)).set_role(node, role, term, event.id);
            }
            EventKind::QueueDeclared { queue, queue_type, durable, members, index } => {
                self.apply_metadata(&event.kind, index);
                self.update(queue, event, nodes, |it| it.declare(queue_type, durable, members, index));
            }
            EventKind::QueueDeleted { queue, index, .. } if !self.broker().replicates_changes => {
                self.apply_metadata(&event.kind, index);
                self.update(queue, event, nodes, |it| it.delete_on(node));
            }
            EventKind::QueueDeleted { queue, index, .. } => {
                self.apply_metadata(&event.kind, index);
                self.raft.retain(|id, group| *id == 0 || group.name != queue);
                self.update(queue, event, nodes, QueueState::delete);
            }
            EventKind::ExchangeChanged { index, .. } | EventKind::BindingChanged { index, .. } => {
                self.apply_metadata(&event.kind, index);
            }
            EventKind::QueueLeaderStarted { queue, term } => {
                self.update(queue, event, nodes, |it| it.start_leader(node, term));
            }
            EventKind::QueueLeaderStopped { queue } => self.update(queue, event, nodes, |it| it.stop_leader(node)),
            EventKind::MirrorChanged { queue, is_synchronised, .. } => {
                set_membership(&mut self.queue(queue).unsynchronised, node, !is_synchronised);
            }
            EventKind::QueueRecovered { queue, ref entries } => {
                self.update(queue, event, nodes, |it| it.recover(node, entries.len() as u64));
            }
            EventKind::ConsumerAdded { queue, consumer, client, prefetch, auto_ack } => {
                self.queue(queue)
                    .consumers
                    .insert(consumer, QueueConsumer { client, broker: node, prefetch, auto_ack });
            }
            EventKind::ConsumerRemoved { queue, consumer } => {
                self.queue(queue).consumers.remove(&consumer);
            }
            EventKind::PeerStatusChanged { peer, detector, reachable } => {
                set_membership(&mut self.brokers.entry(node).or_default().unreachable, (peer, detector), !reachable);
            }
            EventKind::AlarmChanged { resource, active } => {
                set_membership(&mut self.brokers.entry(node).or_default().alarms, resource, active);
            }
            EventKind::MinorityPauseChanged { paused } => {
                if paused {
                    self.raft.values_mut().for_each(|group| _ = group.members.remove(&node));
                }
                let view = self.brokers.entry(node).or_default();
                view.is_paused_as_minority = paused;
                view.unreachable.retain(|(_, detector)| *detector == Detector::NetTick);
            }
            ref kind => {
                if let Some((queue, change)) = queue_change(kind) {
                    let queue = self.queue(queue);
                    queue.apply_change(event, change);
                    queue.event = event.id;
                }
            }
        }
    }

    fn apply_metadata(&mut self, kind: &EventKind, index: u64) {
        self.metadata_index = index;
        if !self.router.is_planned() {
            Arc::make_mut(&mut self.router).apply(kind);
        }
    }

    pub(crate) fn update(
        &mut self,
        name: Name,
        event: &Event,
        nodes: &Map<Name, NodeState>,
        change: impl FnOnce(&mut QueueState),
    ) {
        let queue = self.queue(name);
        change(queue);
        queue.event = event.id;
        update_leaderless_since(queue, nodes, event.at);
    }
}

fn set_membership<T: Ord>(set: &mut Set<T>, value: T, is_member: bool) {
    if is_member {
        set.insert(value);
    } else {
        set.remove(&value);
    }
}

fn update_leaderless_since(queue: &mut QueueState, nodes: &Map<Name, NodeState>, at: u64) {
    let is_led = queue.leader.is_some_and(|leader| nodes.get(&leader).is_none_or(|node| !node.paused));
    queue.leaderless_since = if is_led || queue.deleted { None } else { queue.leaderless_since.or(Some(at)) };
}

impl ClusterState {
    /// Applies one of the events that only queue brokers and their clients have.
    #[inline(never)]
    pub(crate) fn apply_queue(&mut self, event: &Event) {
        self.apply_activemq(event);
        if event.kind.is_client_event() {
            self.apply_queue_client(event);
        } else if !self.queueing.is_repeated(&event.kind) {
            self.queueing.apply_broker(event, &self.nodes);
        }
    }

    /// Updates the queues after a node started, stopped, paused or resumed. `self.nodes` already reflects the event.
    pub(crate) fn apply_queue_node(&mut self, event: &Event) {
        self.apply_activemq(event);
        let (cluster, node) = (&mut self.queueing, event.node);
        let has_stopped = matches!(event.kind, EventKind::NodeStopped { .. });
        if has_stopped {
            cluster.stop_publisher(node, event.at);
        }
        if trace::broker_id(node).is_none() {
            return;
        }
        if has_stopped {
            cluster.brokers.remove(&node);
            for group in cluster.raft.values_mut() {
                group.members.remove(&node);
            }
        }
        for queue in cluster.queues.values_mut() {
            let is_affected = queue.leader == Some(node);
            if has_stopped {
                queue.stop_leader(node);
                queue.consumers.retain(|_, consumer| consumer.broker != node);
            }
            if is_affected {
                queue.event = event.id;
                update_leaderless_since(queue, &self.nodes, event.at);
            }
        }
    }
}
