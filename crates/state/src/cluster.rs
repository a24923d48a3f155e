//! The fold: `ClusterState::apply` turns events into all that one would want to see.

use sorted::Map;
use trace::{
    BrokerList, Event, EventId, EventKind, EventRange, Name, Partition, Phase, QuorumRole, StopReason, ZabRole,
    broker_id, broker_name,
};

use crate::Blocked;
use crate::groups::{self, ConsumerGroup, Membership};
use crate::replica::{BatchState, ReplicaRole, ReplicaState};
use crate::table::{Hints, Table};
use crate::transactions::{self, Transaction, partition_for};

/// A node's process.
#[derive(Clone, Debug, Default)]
pub struct NodeState {
    /// Whether it runs.
    pub up: bool,
    /// Whether it stands still.
    pub paused: bool,
    /// How often it was started before.
    pub incarnation: u32,
    /// Why it last ended.
    pub stopped: Option<StopReason>,
    /// The event that made it so: its last start, stop, pause or resumption.
    pub event: EventId,
}

/// A fault that has begun.
#[derive(Clone, Debug)]
pub struct FaultState {
    /// Its kind in the grammar.
    pub kind: Name,
    /// What it hit.
    pub target: Name,
    /// Its `FaultBegan`.
    pub event: EventId,
    /// When it began, ns.
    pub began: u64,
    /// When it was healed, ns.
    pub ended: Option<u64>,
}

/// A member of the ensemble.
#[derive(Clone, Copy, Debug)]
pub struct MemberState {
    /// What it does.
    pub role: ZabRole,
    /// Its epoch.
    pub epoch: u32,
    /// The last transaction in its tree.
    pub zxid: u64,
}

/// A replica of KRaft's metadata log: a controller, or a broker that follows it.
#[derive(Clone, Copy, Debug)]
pub struct QuorumMember {
    /// What it does.
    pub role: QuorumRole,
    /// Its epoch.
    pub epoch: i32,
    /// Up to where it knows the log to be committed.
    pub committed: i64,
}

/// A ZooKeeper session.
#[derive(Clone, Copy, Debug)]
pub struct SessionState {
    /// Timeout in ms.
    pub timeout: u32,
    /// The client that holds it, once it said so.
    pub client: Option<Name>,
}

/// A partition, as the controller stored it, and its replicas, as they believe.
#[derive(Clone, Debug, Default)]
pub struct PartitionState {
    /// Its replicas, preferred leader first.
    pub assignment: BrokerList,
    /// The stored leader, if there is one.
    pub leader: Option<i32>,
    /// The stored leader epoch.
    pub leader_epoch: i32,
    /// The stored ISR.
    pub isr: BrokerList,
    /// Version of its state znode.
    pub partition_epoch: i32,
    /// Its replicas by broker id.
    pub replicas: Map<i32, ReplicaState>,
    /// The event that told the stored leader and ISR.
    pub event: EventId,
    /// Since when (ns) the stored leader is missing or its process is down.
    pub leaderless_since: Option<u64>,
    /// Whether it is deleted with its topic, and was not created again since.
    pub deleted: bool,
}

impl PartitionState {
    /// The replica that leads by the stored state.
    pub fn leading_replica(&self) -> Option<&ReplicaState> {
        self.replicas.get(&self.leader?)
    }

    /// Whether the partition is on other brokers than this one.
    fn was_moved_off(&self, node: Name) -> bool {
        !self.assignment.is_empty() && broker_id(node).is_some_and(|id| !self.assignment.contains(id))
    }

    /// It is leaderless while no leader is stored or the stored one's process does not run.
    fn note_leader(&mut self, is_led: bool, at: u64) {
        self.leaderless_since = if is_led { None } else { self.leaderless_since.or(Some(at)) };
    }
}

fn runs(nodes: &Map<Name, NodeState>, broker: i32) -> bool {
    nodes.get(&broker_name(broker)).is_some_and(|node| node.up && !node.paused)
}

/// A producer or consumer.
#[derive(Clone, Debug, Default)]
pub struct ClientState {
    /// Records given to the producer.
    pub sent: u64,
    /// Records acknowledged.
    pub acked: u64,
    /// Records surely not written.
    pub failed: u64,
    /// Records of unknown outcome.
    pub unknown: u64,
    /// Records polled, repeats included.
    pub polled: u64,
    /// Records processed, repeats included.
    pub processed: u64,
    /// The same by partition, sorted.
    pub partitions: Table<Partition, ClientPartition>,
    /// A group's member: what it believes.
    pub membership: Membership,
    /// The last event that it told.
    pub event: EventId,
}

/// What a client did with one partition.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClientPartition {
    /// Records acknowledged.
    pub acked: u64,
    /// Records polled, repeats included.
    pub polled: u64,
    /// The offset after the last record polled; `None` before the first.
    pub position: Option<i64>,
    /// The offset after the last record processed.
    pub processed_to: i64,
    /// A producer's records without an outcome, and for how long none was acknowledged.
    pub blocked: Blocked,
}

/// What a broker's registration names in a KRaft cluster, where there are no sessions.
const NO_SESSION: u64 = 0;

/// Up to where the ensemble's transactions were folded.
///
/// A later leader delivers old transactions again, and repeats their events; only the first delivery counts.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Delivered {
    zxid: u64,
    by: Option<Name>,
}

impl Delivered {
    /// Whether an event of the transaction `zxid`, told by `node`, is news.
    pub(crate) fn is_news(&mut self, zxid: u64, node: Name) -> bool {
        let news = zxid > self.zxid || (zxid == self.zxid && self.by == Some(node));
        if news {
            *self = Delivered { zxid, by: Some(node) };
        }
        news
    }
}

/// The transaction of an event that only a leader of the ensemble tells.
pub(crate) fn transaction(kind: &EventKind) -> Option<u64> {
    match kind {
        EventKind::ZnodeChanged { zxid, .. }
        | EventKind::SessionOpened { zxid, .. }
        | EventKind::SessionEnded { zxid, .. } => Some(*zxid),
        _ => None,
    }
}

/// All that one would want to see of a cluster at an instant.
#[derive(Clone, Debug, Default)]
pub struct ClusterState {
    /// Time of the last event, ns.
    pub at: u64,
    /// The last event.
    pub last: EventId,
    /// The phase, and since when.
    pub phase: Option<(Phase, u64)>,
    /// All nodes.
    pub nodes: Map<Name, NodeState>,
    /// All faults by id.
    pub faults: Map<Name, FaultState>,
    /// The ensemble.
    pub ensemble: Map<Name, MemberState>,
    /// The replicas of KRaft's metadata log.
    pub quorum: Map<Name, QuorumMember>,
    /// Live sessions.
    pub sessions: Map<u64, SessionState>,
    /// The last elected controller that did not resign, with its epoch.
    pub controller: Option<(Name, i32)>,
    /// Live registrations: broker id to owning session (0 with KRaft, where these are the brokers that are not fenced).
    pub registered: Map<i32, u64>,
    /// All partitions.
    pub partitions: Map<Partition, PartitionState>,
    /// All clients that sent or polled something, sorted.
    pub clients: Table<Name, ClientState>,
    hints: Hints,
    /// All consumer groups.
    pub groups: Map<Name, ConsumerGroup>,
    /// The last transaction of every `transactional.id`.
    pub transactions: Map<Name, Transaction>,
    /// Violations: the event and the oracle.
    pub violations: Vec<(EventId, Name)>,
    /// Up to where the ensemble's transactions were folded.
    delivered: Delivered,
}

impl ClusterState {
    /// The broker that coordinates a `transactional.id`: the leader of the partition that keeps it.
    pub fn transaction_coordinator(&self, id: &str) -> Option<Name> {
        let topic = Name::new("__transaction_state");
        let count = self.partitions.keys().filter(|partition| partition.topic == topic).count() as i32;
        let partition = Partition { topic, index: partition_for(id, count)? };
        self.partitions.get(&partition)?.leader.map(broker_name)
    }

    /// Folds one event. Events must come in order.
    pub fn apply(&mut self, event: &Event) {
        self.apply_range(EventRange::of(event));
    }

    /// Folds the events of a range, as [`ClusterState::apply`] would one by one.
    #[inline]
    pub fn apply_range(&mut self, range: EventRange<'_>) {
        let event = range.first();
        self.at = event.at;
        self.last = range.last_id();
        match &event.kind {
            EventKind::FrameSent(_)
            | EventKind::FrameDelivered(_)
            | EventKind::Served { .. }
            | EventKind::ProduceAcked { .. } => {}
            EventKind::RecordSent { partition, .. }
            | EventKind::RecordAcked { partition, .. }
            | EventKind::RecordPolled { partition, .. }
            | EventKind::RecordProcessed { partition, .. } => self.apply_client(range, *partition),
            EventKind::Appended { .. } | EventKind::HighWatermarkMoved { .. } => self.apply_replica(event),
            _ => self.apply_rare(event),
        }
    }

    fn apply_rare(&mut self, event: &Event) {
        if transaction(&event.kind).is_some_and(|zxid| !self.delivered.is_news(zxid, event.node)) {
            return;
        }
        match &event.kind {
            EventKind::PhaseBegan { phase } => self.phase = Some((*phase, event.at)),
            EventKind::NodeStarted { .. }
            | EventKind::NodeStopped { .. }
            | EventKind::NodePaused
            | EventKind::NodeResumed => self.apply_node(event),
            EventKind::FaultBegan { fault, kind, target } => {
                let state = FaultState { kind: *kind, target: *target, event: event.id, began: event.at, ended: None };
                self.faults.insert(*fault, state);
            }
            EventKind::FaultEnded { fault } => {
                if let Some(state) = self.faults.get_mut(fault) {
                    state.ended = Some(event.at);
                }
            }
            EventKind::Violation { oracle, .. } => self.violations.push((event.id, *oracle)),
            EventKind::TransactionStored { .. } => transactions::apply(&mut self.transactions, event),
            kind if kind.of_coordinator() => groups::apply(&mut self.groups, event),
            EventKind::GroupJoined { .. }
            | EventKind::PartitionsAssigned { .. }
            | EventKind::PartitionsRevoked { .. } => {
                let client = self.hints.slot(&mut self.clients, event.node);
                client.membership.apply(&event.kind);
                client.event = event.id;
            }
            _ => {
                self.apply_ensemble(event);
                self.apply_controller(event);
                self.apply_replica(event);
                if let Some(partition) = event.kind.partition().filter(|_| event.kind.of_client()) {
                    self.apply_client(EventRange::of(event), partition);
                }
            }
        }
    }

    fn apply_node(&mut self, event: &Event) {
        let node = self.nodes.entry(event.node).or_default();
        match &event.kind {
            EventKind::NodeStarted { incarnation } => {
                *node = NodeState { up: true, paused: false, incarnation: *incarnation, ..*node };
            }
            EventKind::NodeStopped { reason } => {
                if let Some(client) = self.clients.get_mut(&event.node) {
                    client.membership = Membership { group: client.membership.group, ..Membership::default() };
                    // Nobody waits any more for what a dead producer sent.
                    client.partitions.values_mut().for_each(|own| own.blocked.stopped(event.at));
                }
                *node = NodeState { up: false, paused: false, stopped: Some(*reason), ..*node };
                self.ensemble.remove(&event.node);
                self.quorum.remove(&event.node);
                if let Some(id) = broker_id(event.node) {
                    for partition in self.partitions.values_mut() {
                        if let Some(replica) = partition.replicas.get_mut(&id) {
                            replica.role = ReplicaRole::Offline;
                        }
                    }
                }
            }
            EventKind::NodePaused => node.paused = true,
            EventKind::NodeResumed => node.paused = false,
            _ => {}
        }
        node.event = event.id;
        if let Some(id) = broker_id(event.node) {
            let (runs, led) = (runs(&self.nodes, id), self.partitions.values_mut().filter(|it| it.leader == Some(id)));
            led.for_each(|partition| partition.note_leader(runs, event.at));
        }
    }

    fn apply_ensemble(&mut self, event: &Event) {
        match &event.kind {
            EventKind::ZabRoleChanged { role, epoch } => {
                let zxid = self.ensemble.get(&event.node).map_or(0, |member| member.zxid);
                self.ensemble.insert(event.node, MemberState { role: *role, epoch: *epoch, zxid });
            }
            EventKind::ZabDelivered { zxid, .. } | EventKind::ZabSynchronized { zxid } => {
                if let Some(member) = self.ensemble.get_mut(&event.node) {
                    member.zxid = *zxid;
                }
            }
            EventKind::SessionOpened { session, timeout, .. } => {
                self.sessions.insert(*session, SessionState { timeout: *timeout, client: None });
            }
            EventKind::SessionEstablished { session, .. } => {
                if let Some(state) = self.sessions.get_mut(session) {
                    state.client = Some(event.node);
                }
            }
            EventKind::SessionEnded { session, .. } => {
                self.sessions.remove(session);
                self.registered.retain(|_, owner| owner != session);
            }
            EventKind::QuorumRoleChanged { role, epoch } => {
                let committed = self.quorum.get(&event.node).map_or(0, |member| member.committed);
                self.quorum.insert(event.node, QuorumMember { role: *role, epoch: *epoch, committed });
            }
            EventKind::MetadataCommitted { to, .. } => {
                if let Some(member) = self.quorum.get_mut(&event.node) {
                    member.committed = *to;
                }
            }
            EventKind::BrokerUnfenced { broker, .. } => {
                self.registered.insert(*broker, NO_SESSION);
            }
            EventKind::BrokerFenced { broker, .. } => {
                self.registered.remove(broker);
            }
            // In a KRaft cluster it counts once it is unfenced.
            EventKind::BrokerRegistered { session: NO_SESSION, .. } => {}
            EventKind::BrokerRegistered { session, .. } => {
                if let Some(id) = broker_id(event.node) {
                    self.registered.insert(id, *session);
                }
            }
            _ => {}
        }
    }

    fn apply_controller(&mut self, event: &Event) {
        match &event.kind {
            EventKind::ControllerElected { epoch } => self.controller = Some((event.node, *epoch)),
            EventKind::ControllerResigned { epoch } if self.controller == Some((event.node, *epoch)) => {
                self.controller = None;
            }
            EventKind::PartitionCreated { partition, replicas } => {
                let state = self.partitions.entry(*partition).or_default();
                state.assignment = *replicas;
                state.leaderless_since = Some(event.at);
                state.deleted = false;
            }
            EventKind::ReplicasPlaced { partition, replicas, .. } => {
                self.partitions.entry(*partition).or_default().assignment = *replicas;
            }
            EventKind::TopicDeleted { topic } => {
                let all = self.partitions.iter_mut().filter(|(partition, _)| partition.topic == *topic);
                all.for_each(|(_, state)| state.deleted = true);
            }
            // With ZooKeeper no one says that a topic is deleted. With KRaft this may be what is left of a former topic of that name.
            EventKind::ReplicaStopped { partition, deleted: true } if self.quorum.is_empty() => {
                let state = self.partitions.entry(*partition).or_default();
                state.deleted |= !state.was_moved_off(event.node);
            }
            EventKind::LeadershipDecided { partition, leader, leader_epoch, isr, partition_epoch, .. } => {
                let state = self.partitions.entry(*partition).or_default();
                state.leader = (*leader >= 0).then_some(*leader);
                state.leader_epoch = *leader_epoch;
                state.isr = *isr;
                state.partition_epoch = *partition_epoch;
                state.event = event.id;
                state.note_leader(state.leader.is_some_and(|id| runs(&self.nodes, id)), event.at);
            }
            // A decision whose controller lost its office before it heard that it was stored: nobody told it, and the leader obeys it.
            EventKind::BecameLeader { partition, leader_epoch, isr, partition_epoch, .. } => {
                let state = self.partitions.entry(*partition).or_default();
                if std::mem::take(&mut state.deleted) || *leader_epoch > state.leader_epoch {
                    state.leader = broker_id(event.node);
                    (state.leader_epoch, state.isr, state.partition_epoch) = (*leader_epoch, *isr, *partition_epoch);
                    state.event = event.id;
                    state.note_leader(state.leader.is_some_and(|id| runs(&self.nodes, id)), event.at);
                }
            }
            EventKind::IsrChanged { partition, isr, leader_epoch, partition_epoch } => {
                let state = self.partitions.entry(*partition).or_default();
                if state.leader_epoch == *leader_epoch {
                    state.isr = *isr;
                    state.partition_epoch = *partition_epoch;
                    state.event = event.id;
                }
                if let Some(replica) = broker_id(event.node).and_then(|id| state.replicas.get_mut(&id)) {
                    replica.isr = *isr;
                }
            }
            _ => {}
        }
    }

    fn replica(&mut self, node: Name, partition: Partition) -> Option<&mut ReplicaState> {
        let id = broker_id(node)?;
        Some(self.partitions.entry(partition).or_default().replicas.entry(id).or_default())
    }

    fn apply_replica(&mut self, event: &Event) {
        let Some(partition) = replica_partition(&event.kind) else { return };
        if let EventKind::ReplicaStopped { deleted: true, .. } = event.kind
            && let Some(state) = self.partitions.get_mut(&partition).filter(|state| state.was_moved_off(event.node))
        {
            state.replicas.retain(|id, _| Some(*id) != broker_id(event.node));
            return;
        }
        let Some(replica) = self.replica(event.node, partition) else { return };
        replica.event = event.id;
        match &event.kind {
            EventKind::LogLoaded { log_start, log_end, high_watermark, .. } => {
                replica.truncate(*log_end);
                replica.log_start = *log_start;
                replica.high_watermark = *high_watermark;
            }
            EventKind::BecameLeader { leader_epoch, isr, .. } => {
                replica.role = ReplicaRole::Leader;
                replica.leader_epoch = *leader_epoch;
                replica.isr = *isr;
            }
            EventKind::BecameFollower { leader_epoch, leader, .. } => {
                replica.role = ReplicaRole::Follower(*leader);
                replica.leader_epoch = *leader_epoch;
            }
            EventKind::ReplicaStopped { deleted, .. } => {
                replica.role = ReplicaRole::Offline;
                if *deleted {
                    *replica = ReplicaState::default();
                }
            }
            EventKind::Appended { base_offset, records, leader_epoch, crc, .. } => replica.append(BatchState {
                base_offset: *base_offset,
                records: *records,
                leader_epoch: *leader_epoch,
                crc: *crc,
            }),
            EventKind::Truncated { to, .. } => replica.truncate(*to),
            EventKind::LogStartMoved { to, .. } => replica.log_start = *to,
            EventKind::LogCleaned { upto, .. } => replica.cleaned = replica.cleaned.max(*upto),
            EventKind::Flushed { to, .. } => replica.recovery_point = *to,
            EventKind::HighWatermarkMoved { to, .. } => replica.high_watermark = *to,
            _ => {}
        }
    }

    #[inline(always)]
    fn apply_client(&mut self, range: EventRange<'_>, partition: Partition) {
        let (event, count) = (range.first(), range.count() as u64);
        let client = self.hints.slot(&mut self.clients, event.node);
        client.event = range.last_id();
        let own = self.hints.slot(&mut client.partitions, partition);
        match &event.kind {
            EventKind::RecordSent { .. } => {
                client.sent += 1;
                own.blocked.sent(event.at);
            }
            EventKind::RecordAcked { .. } => {
                client.acked += count;
                own.acked += count;
                own.blocked.acked_together(event.at, count);
            }
            EventKind::RecordFailed { .. } => {
                client.failed += 1;
                own.blocked.given_up(event.at);
            }
            EventKind::RecordUnknown { .. } => {
                client.unknown += 1;
                own.blocked.given_up(event.at);
            }
            EventKind::ProducerFull { .. } => {
                client.partitions.values_mut().for_each(|own| own.blocked.filled(event.at));
            }
            EventKind::ProducerFreed { .. } => {
                client.partitions.values_mut().for_each(|own| own.blocked.freed(event.at));
            }
            EventKind::RecordPolled { offset, .. } => {
                client.polled += count;
                own.polled += count;
                own.position = Some(range.end(*offset));
            }
            EventKind::PositionReset { to, .. } => own.position = Some(*to),
            EventKind::RecordProcessed { offset, .. } => {
                client.processed += count;
                own.processed_to = range.end(*offset);
            }
            _ => {}
        }
    }

    /// The member that leads the ensemble: of several that believe so, the one with the highest epoch.
    pub fn quorum_leader(&self) -> Option<Name> {
        let leaders = self.quorum.iter().filter(|(_, member)| member.role == QuorumRole::Leader);
        leaders.max_by_key(|(_, member)| member.epoch).map(|(name, _)| *name)
    }

    /// The leader of the ZooKeeper ensemble.
    pub fn zookeeper_leader(&self) -> Option<Name> {
        let leading = self.ensemble.iter().filter(|(_, member)| member.role == ZabRole::Leading);
        leading.max_by_key(|(_, member)| member.epoch).map(|(name, _)| *name)
    }
}

/// The partition of an event that a replica emitted.
fn replica_partition(kind: &EventKind) -> Option<Partition> {
    match kind {
        EventKind::LogLoaded { partition, .. }
        | EventKind::BecameLeader { partition, .. }
        | EventKind::BecameFollower { partition, .. }
        | EventKind::ReplicaStopped { partition, .. }
        | EventKind::Appended { partition, .. }
        | EventKind::Truncated { partition, .. }
        | EventKind::LogStartMoved { partition, .. }
        | EventKind::LogCleaned { partition, .. }
        | EventKind::Flushed { partition, .. }
        | EventKind::HighWatermarkMoved { partition, .. } => Some(*partition),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Folds a story of (node, what happened), one event a second.
    fn fold(story: Vec<(&str, EventKind)>) -> ClusterState {
        let mut state = ClusterState::default();
        for (i, (node, kind)) in story.into_iter().enumerate() {
            let id = EventId(i as u64 + 1);
            let event = Event { id, at: id.0 * 1_000_000_000, node: Name::new(node), cause: EventId::ROOT, kind };
            state.apply(&event);
        }
        state
    }

    fn decided(leader: i32, leader_epoch: i32, isr: &[i32]) -> EventKind {
        EventKind::LeadershipDecided {
            partition: Partition::new("email", 0),
            leader,
            leader_epoch,
            isr: BrokerList::new(isr.iter().copied()),
            partition_epoch: leader_epoch,
            controller_epoch: 1,
            unclean: false,
        }
    }

    #[test]
    fn a_partition_is_leaderless_from_its_leaders_crash_to_the_next_decision() {
        let crash = EventKind::NodeStopped { reason: StopReason::Crash };
        let started = || EventKind::NodeStarted { incarnation: 0 };
        let mut story = vec![
            ("broker-1", started()),
            ("broker-2", started()),
            ("broker-1", decided(1, 0, &[1, 2])),
            ("broker-1", crash),
        ];
        let partition = Partition::new("email", 0);
        let state = fold(story.clone());
        assert_eq!(state.partitions[&partition].leaderless_since, Some(4_000_000_000));
        story.push(("broker-2", decided(2, 1, &[2])));
        let state = fold(story);
        assert_eq!(state.partitions[&partition].leaderless_since, None);
        assert_eq!(state.partitions[&partition].leader, Some(2));
    }

    #[test]
    fn a_decision_that_nobody_told_shows_when_it_is_obeyed() {
        let (partition, isr) = (Partition::new("email", 0), BrokerList::new([1]));
        let leads =
            |leader_epoch| EventKind::BecameLeader { partition, leader_epoch, log_end: 0, isr, partition_epoch: 9 };
        let state = fold(vec![("broker-2", decided(-1, 7, &[1])), ("broker-1", leads(8))]);
        let told = &state.partitions[&partition];
        assert_eq!((told.leader, told.leader_epoch, told.partition_epoch), (Some(1), 8, 9));
        let state = fold(vec![("broker-2", decided(2, 7, &[2])), ("broker-1", leads(6))]);
        assert_eq!(state.partitions[&partition].leader, Some(2), "a deposed leader decides nothing");
    }

    #[test]
    fn a_deleted_partition_is_there_again_once_it_is_created_or_led() {
        let partition = Partition::new("email", 0);
        let stopped = |deleted| ("broker-1", EventKind::ReplicaStopped { partition, deleted });
        let deleted = |story| fold(story).partitions[&partition].deleted;
        let first = || ("broker-2", decided(1, 7, &[1]));
        assert!(!deleted(vec![first(), stopped(false)]) && deleted(vec![first(), stopped(true)]));
        let created = EventKind::PartitionCreated { partition, replicas: BrokerList::new([1]) };
        assert!(!deleted(vec![first(), stopped(true), ("broker-2", created)]));
        let isr = BrokerList::new([1]);
        let leads = EventKind::BecameLeader { partition, leader_epoch: 0, log_end: 0, isr, partition_epoch: 0 };
        let state = fold(vec![first(), stopped(true), ("broker-1", leads)]);
        let anew = &state.partitions[&partition];
        assert_eq!((anew.deleted, anew.leader_epoch), (false, 0), "it begins anew, though nobody told of its creation");
    }

    #[test]
    fn nobody_waits_for_what_a_dead_producer_sent() {
        let partition = Partition::new("email", 0);
        let sent = EventKind::RecordSent { partition, sequence: 0, key: 0, text: trace::Text::default() };
        let stopped = EventKind::NodeStopped { reason: StopReason::Crash };
        let waiting = |story| fold(story).clients[&Name::new("shop-0")].partitions[&partition].blocked.pending();
        assert_eq!(waiting(vec![("shop-0", sent.clone())]), 1);
        assert_eq!(waiting(vec![("shop-0", sent), ("shop-0", stopped)]), 0);
    }

    #[test]
    fn a_registration_ends_with_its_session() {
        let state = fold(vec![
            ("zk-1", EventKind::SessionOpened { session: 7, timeout: 6000, zxid: 1 }),
            ("broker-1", EventKind::BrokerRegistered { broker_epoch: 2, session: 7 }),
            ("zk-1", EventKind::SessionEnded { session: 7, expired: true, zxid: 3 }),
        ]);
        assert!(state.registered.is_empty() && state.sessions.is_empty());
    }

    #[test]
    fn a_new_leader_that_repeats_old_transactions_changes_nothing() {
        let state = fold(vec![
            ("zk-1", EventKind::SessionOpened { session: 7, timeout: 6000, zxid: 1 }),
            ("zk-1", EventKind::SessionEnded { session: 7, expired: true, zxid: 2 }),
            ("zk-1", EventKind::SessionOpened { session: 8, timeout: 6000, zxid: 3 }),
            ("zk-2", EventKind::SessionOpened { session: 7, timeout: 6000, zxid: 1 }),
            ("zk-2", EventKind::SessionEnded { session: 7, expired: true, zxid: 2 }),
        ]);
        assert_eq!(state.sessions.keys().copied().collect::<Vec<_>>(), [8]);
    }

    #[test]
    fn a_replicas_log_follows_appends_truncations_and_reloads() {
        let partition = Partition::new("email", 0);
        let append = |base_offset, leader_epoch| EventKind::Appended {
            partition,
            base_offset,
            producer_id: -1,
            records: 5,
            leader_epoch,
            crc: 1,
            sequence: -1,
            producer_epoch: -1,
            leading: false,
        };
        let state = fold(vec![
            ("broker-2", append(0, 0)),
            ("broker-2", append(5, 0)),
            ("broker-2", EventKind::Truncated { partition, to: 5, from: 10 }),
            ("broker-2", append(5, 1)),
        ]);
        let replica = &state.partitions[&partition].replicas[&2];
        assert_eq!((replica.log_end, replica.batches.len()), (10, 2));
        assert_eq!(replica.batch_at(7).unwrap().leader_epoch, 1);
    }
}
