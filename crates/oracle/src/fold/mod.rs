//! The world as events tell it: what invariants compare events with.
//!
//! Oracles see it as it stood just before an event. It believes what brokers report; that the disks agree is checked at the end.

mod compare;
mod faults;
mod group;
mod log;
mod replica;
mod transactions;

use trace::{BrokerList, Event, EventId, EventKind, Name, Partition, Phase, StopReason};

pub(crate) use compare::{Difference, Matched};
pub(crate) use group::{Group, Member};
pub(crate) use log::{Batch, Held};
pub(crate) use replica::{Decision, Loss, LossCause, PartitionFold, Replica, Role, Term};
pub(crate) use transactions::{Fate, Transactions};

use crate::deletions::Deletions;
use crate::sparse::{Busy, Table};
use crate::traffic::Traffic;
use faults::Faults;

/// A node's process and, for a broker, its registration.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// The broker's id, where the node is one.
    pub broker: Option<i32>,
    pub alive: bool,
    pub incarnation: u32,
    pub last_stop: Option<StopReason>,
    /// Whether the last process that had loaded a log here died without ending well, its machine's power still on.
    pub crashed_with_logs: bool,
    /// Whether its process has closed its logs: what kills it then does them no harm.
    pub closed_logs: bool,
    /// Whether a fault made its bits rot: what its logs hold proves nothing about its software.
    pub bad_disk: bool,
    /// Whether the registration of this incarnation stands.
    pub registered: bool,
    pub broker_epoch: i64,
    /// Whether the session of its last registration lives: it may outlast the process.
    pub in_session: bool,
    session: u64,
}

/// Everything folded.
#[derive(Default)]
pub(crate) struct World {
    pub phase: Option<Phase>,
    /// When settle began.
    pub settle_at: Option<u64>,
    /// What faults act on now.
    pub faults: Faults,
    deletions: Deletions,
    /// Whether a partition was created again after its topic was deleted.
    pub recreates: bool,
    pub partitions: Vec<PartitionFold>,
    /// Consumer groups by name.
    pub groups: Table<Name, Group>,
    /// Transactions by their producers.
    pub transactions: Transactions,
    nodes: Busy<Name, Node>,
    /// The place in `nodes` of every broker.
    brokers: Busy<i32, usize>,
    places: Busy<Partition, usize>,
}

impl World {
    /// The node of that name, if it did anything yet.
    pub fn node(&self, name: Name) -> Option<&Node> {
        self.nodes.get(&name)
    }

    /// The node that is broker `id`.
    pub fn broker(&self, id: i32) -> Option<&Node> {
        self.nodes.get_index(*self.brokers.get(&id)?).map(|(_, node)| node)
    }

    /// The name of broker `id`.
    pub fn broker_name(&self, id: i32) -> Option<Name> {
        self.nodes.get_index(*self.brokers.get(&id)?).map(|(name, _)| *name)
    }

    /// Every broker that was heard of.
    pub fn broker_names(&self) -> impl Iterator<Item = Name> + '_ {
        self.brokers.values().filter_map(|place| self.nodes.get_index(*place).map(|(name, _)| *name))
    }

    /// Whether a record sent at `event` may have been numbered for the former topic of that name: the next one did not exist, or not every
    /// broker knew of it.
    pub fn may_concern_the_former(&self, partition: Partition, event: EventId) -> bool {
        let Some(fold) = self.partition(partition) else { return false };
        let Some(former) = fold.former else { return false };
        let had_it =
            |replica: &Replica| !replica.deleted || replica.losses.last().is_some_and(|loss| loss.event > event);
        fold.recreated > Some(event) || self.partitions[former].replicas.iter().any(had_it)
    }

    /// The partition of that name.
    pub fn partition(&self, partition: Partition) -> Option<&PartitionFold> {
        self.find(partition).map(|(_, fold)| fold)
    }

    /// A partition's newest fold, and its place.
    pub fn find(&self, partition: Partition) -> Option<(usize, &PartitionFold)> {
        self.places.get(&partition).map(|place| (*place, &self.partitions[*place]))
    }

    /// Whether the topic was deleted, perhaps to be created again: what was known of its offsets means nothing any more.
    pub fn is_gone(&self, partition: Partition) -> bool {
        let deleted =
            |fold: &PartitionFold| fold.recreated.is_some() || fold.replicas.iter().any(|replica| replica.deleted);
        self.was_deleted(partition.topic) || self.partition(partition).is_some_and(deleted)
    }

    /// Whether the topic was deleted once, or is being deleted.
    pub fn was_deleted(&self, topic: Name) -> bool {
        self.deletions.concern(topic)
    }

    /// Whether the topic is being deleted, or was and the partition was not created again since.
    pub fn is_deleted(&self, partition: Partition) -> bool {
        if self.deletions.is_empty() {
            return false;
        }
        let recreated = self.partition(partition).and_then(|fold| fold.recreated);
        self.deletions.are_under_way(partition.topic) || self.deletions.done(partition.topic) > recreated
    }

    /// Whether any topic was deleted.
    pub fn has_formers(&self) -> bool {
        self.recreates || !self.deletions.is_empty()
    }

    /// Whether what happened at `event` concerns a former topic of that name: the partition is deleted, or was created again since.
    pub fn is_former(&self, partition: Partition, event: EventId) -> bool {
        if !self.has_formers() {
            return false;
        }
        self.is_deleted(partition) || self.partition(partition).is_some_and(|fold| fold.recreated > Some(event))
    }

    /// The partition of `__consumer_offsets` that keeps a group.
    pub fn offsets_partition(&self, group: Name) -> Option<Partition> {
        self.home("__consumer_offsets", group)
    }

    /// The partition of an internal topic that keeps a group or a transactional id.
    fn home(&self, topic: &str, key: Name) -> Option<Partition> {
        let topic = Name::new(topic);
        let count = self.places.keys().filter(|partition| partition.topic == topic).count() as i32;
        Some(Partition { topic, index: state::partition_for(key.as_str(), count)? })
    }

    /// Whether the event is of a coordinator that another has taken over from, and that does not know it.
    pub fn is_of_former_coordinator(&self, event: &Event) -> bool {
        let EventKind::TransactionStored { id, .. } = &event.kind else { return false };
        let home = self.home("__transaction_state", *id).and_then(|home| self.places.get(&home));
        home.is_some_and(|place| self.is_deposed(*place, event))
    }

    /// Whether the partition at this place was not created again since.
    pub fn is_current(&self, place: usize) -> bool {
        self.places.get(&self.partitions[place].partition) == Some(&place)
    }

    /// Every partition's newest fold.
    pub fn current(&self) -> impl Iterator<Item = (usize, &PartitionFold)> {
        self.places.values().map(|place| (*place, &self.partitions[*place]))
    }

    /// The replica that the event is about: its partition's, on its node.
    pub fn replica(&self, place: usize, node: Name) -> Option<&Replica> {
        self.partitions[place].replica(self.node(node)?.broker?)
    }

    /// Whether the event's broker leads in an epoch that is over, and does not know it: what it appends then is cut off again.
    pub fn is_deposed(&self, place: usize, event: &Event) -> bool {
        let own = match &event.kind {
            EventKind::BecameLeader { leader_epoch, .. } => *leader_epoch,
            _ => self.replica(place, event.node).map_or(-1, |replica| replica.role.epoch()),
        };
        self.partitions[place].newest_term().is_some_and(|term| term.epoch > own)
    }

    /// Whether `broker` runs as the ISR member that was meant when `decision` was stored: alive, registered, not restarted since.
    pub fn runs_as_member(&self, broker: i32, decision: &Decision) -> bool {
        let Some(node) = self.broker(broker) else { return false };
        let meant = decision.isr.iter().position(|member| member == broker).map(|place| decision.members[place]);
        node.alive && node.registered && meant == Some(node.broker_epoch)
    }

    /// The place of the event's partition, made on first sight.
    pub fn locate(&mut self, event: &Event) -> Option<usize> {
        let partition = partition_of(&event.kind)?;
        if let Some(place) = self.places.get(&partition)
            && !self.begins_anew(&self.partitions[*place], event)
        {
            return Some(self.before_deletion(*place, event).unwrap_or(*place));
        }
        let known = self.places.get(&partition).copied();
        let recreated = known.map(|_| event.id);
        let former = known.filter(|_| self.deletions.are_at_once(partition.topic));
        self.recreates |= recreated.is_some();
        self.partitions.push(PartitionFold { recreated, former, ..PartitionFold::new(partition) });
        self.places.insert(partition, self.partitions.len() - 1);
        Some(self.partitions.len() - 1)
    }

    /// The partition of a former topic, if that is what the event's broker still has: it has not heard of the deletion.
    fn before_deletion(&self, place: usize, event: &Event) -> Option<usize> {
        if matches!(event.kind, EventKind::PartitionCreated { .. } | EventKind::LeadershipDecided { .. }) {
            return None;
        }
        let former = |place: &usize| self.partitions[*place].former;
        let mut formers = std::iter::successors(former(&place), former);
        formers.find(|place| self.replica(*place, event.node).is_some_and(|replica| !replica.deleted))
    }

    /// Whether this is the first event of a partition that was created again. A controller that dies before it knows that this was
    /// stored leaves no event of it; then the first comes from the replicas, or from the next controller when it elects leaders. While the
    /// topic is being deleted the replicas' events mean nothing new: a controller that takes over has even those lead and follow that are
    /// deleted already.
    fn begins_anew(&self, fold: &PartitionFold, event: &Event) -> bool {
        let topic = fold.partition.topic;
        let is_gone = || !self.deletions.are_under_way(topic) && self.deletions.done(topic) > fold.recreated;
        match &event.kind {
            // One that was stored before the deletion concerns the former topic, however late its controller says so.
            EventKind::LeadershipDecided { .. } => is_gone() && self.deletions.done(topic) < Some(event.cause),
            EventKind::PartitionCreated { .. } => is_gone() || fold.replicas.iter().any(|replica| replica.deleted),
            EventKind::BecameLeader { .. } | EventKind::BecameFollower { .. } => is_gone(),
            _ => false,
        }
    }

    /// Folds an event in.
    #[inline]
    pub fn apply(&mut self, event: &Event, place: Option<usize>) {
        match Traffic::of(&event.kind) {
            // Who sends is there.
            Some(Traffic::Sent) => _ = self.node_mut(event.node),
            Some(Traffic::Resolved | Traffic::Polled | Traffic::Processed) => {}
            _ => self.apply_to_cluster(event, place),
        }
    }

    fn apply_to_cluster(&mut self, event: &Event, place: Option<usize>) {
        let broker = self.node_mut(event.node).broker;
        if matches!(event.kind, EventKind::TransactionStored { .. } | EventKind::TransactionMarked { .. })
            && !self.is_of_former_coordinator(event)
        {
            self.transactions.observe(event, place.filter(|place| !self.is_deposed(*place, event)));
        }
        match (place, broker) {
            (Some(place), broker) if self.apply_to_partition(event, place, broker) => {}
            (Some(place), Some(broker)) => self.apply_to_replica(event, place, broker),
            (Some(_), None) => {}
            (None, _) => self.apply_to_node(event),
        }
    }

    #[inline]
    fn node_mut(&mut self, name: Name) -> &mut Node {
        match self.nodes.get_index_of(&name) {
            Some(place) => &mut self.nodes[place],
            None => self.add_node(name),
        }
    }

    #[cold]
    fn add_node(&mut self, name: Name) -> &mut Node {
        let broker = name.as_str().strip_prefix("broker-").and_then(|id| id.parse().ok());
        if let Some(id) = broker {
            self.brokers.insert(id, self.nodes.len());
        }
        self.nodes.entry(name).or_insert(Node {
            broker,
            alive: true,
            incarnation: 0,
            last_stop: None,
            crashed_with_logs: false,
            closed_logs: false,
            bad_disk: false,
            registered: true,
            broker_epoch: -1,
            in_session: true,
            session: 0,
        })
    }

    fn apply_to_node(&mut self, event: &Event) {
        match &event.kind {
            EventKind::LogsClosed => self.node_mut(event.node).closed_logs = true,
            EventKind::PhaseBegan { phase } => {
                self.phase = Some(*phase);
                if *phase == Phase::Settle {
                    self.settle_at = Some(event.at);
                }
            }
            EventKind::NodeStarted { incarnation } => {
                let node = self.node_mut(event.node);
                node.alive = true;
                node.incarnation = *incarnation;
                node.closed_logs = false;
                node.registered = node.last_stop.is_none();
            }
            EventKind::NodeStopped { reason } => self.stop(event.node, *reason),
            EventKind::UnsyncedLost { .. } => self.lose_power(event.node),
            EventKind::BrokerRegistered { broker_epoch, session } => {
                let node = self.node_mut(event.node);
                (node.registered, node.broker_epoch, node.session) = (true, *broker_epoch, *session);
                node.in_session = true;
            }
            EventKind::SessionEnded { session, .. } => {
                for node in self.nodes.values_mut().filter(|node| node.session == *session && *session != 0) {
                    (node.registered, node.in_session) = (false, false);
                }
            }
            EventKind::FaultEnded { .. } => self.faults.observe(event),
            EventKind::FaultBegan { kind, target, .. } => {
                self.faults.observe(event);
                self.fault(event.id, *kind, *target);
            }
            EventKind::CoordinatorLoaded { partition, .. } => self.reload_groups(*partition, event.node),
            EventKind::ZnodeChanged { .. } | EventKind::TopicDeleted { .. } => self.deletions.observe(event),
            EventKind::BrokerFenced { broker, .. } => self.fence(*broker, true),
            EventKind::BrokerUnfenced { broker, .. } => self.fence(*broker, false),
            _ => group::apply(&mut self.groups, event),
        }
    }

    /// In a KRaft cluster a broker counts as registered while it is not fenced.
    fn fence(&mut self, broker: i32, fenced: bool) {
        let node = self.node_mut(trace::broker_name(broker));
        (node.registered, node.in_session) = (!fenced, !fenced);
    }

    fn reload_groups(&mut self, partition: Partition, broker: Name) {
        let lives_there = |name: &Name| self.offsets_partition(*name) == Some(partition);
        let names: Vec<Name> = self.groups.keys().copied().filter(lives_there).collect();
        names.iter().for_each(|name| self.groups[name].reload(broker));
    }

    fn stop(&mut self, name: Name, reason: StopReason) {
        let node = self.node_mut(name);
        node.alive = false;
        node.registered = false;
        node.last_stop = Some(reason);
        if self.replicas_on(name).any(|replica| replica.loaded) {
            let node = self.node_mut(name);
            node.crashed_with_logs = matches!(reason, StopReason::Crash | StopReason::Panic) && !node.closed_logs;
        }
        for replica in self.replicas_on(name) {
            replica.loaded = false;
            replica.role = Role::None;
        }
        if reason == StopReason::PowerLoss {
            self.lose_power(name);
        }
    }

    fn lose_power(&mut self, name: Name) {
        self.replicas_on(name).for_each(|replica| replica.power_lost = true);
    }

    fn replicas_on(&mut self, name: Name) -> impl Iterator<Item = &mut Replica> {
        let broker = self.node_mut(name).broker;
        let all = self.partitions.iter_mut().flat_map(|partition| &mut partition.replicas);
        all.filter(move |replica| Some(replica.broker) == broker)
    }

    fn fault(&mut self, event: EventId, kind: Name, target: Name) {
        match kind.as_str() {
            "bit-rot" | "replace-disk" => {
                let targets: Vec<&str> = target.as_str().split([',', ' ']).filter(|word| !word.is_empty()).collect();
                for word in targets {
                    let name = Name::new(word);
                    if kind.as_str() == "replace-disk" {
                        self.wipe(event, name);
                    } else {
                        self.node_mut(name).bad_disk = true;
                    }
                }
            }
            _ => {}
        }
    }

    fn wipe(&mut self, event: EventId, name: Name) {
        for replica in self.replicas_on(name) {
            let from = replica.log.end;
            replica.losses.push(Loss { event, to: 0, from, cause: LossCause::DiskReplaced });
            replica.log.wipe();
            replica.amnesiac = true;
            replica.deleted = true;
        }
    }

    /// Folds the events that need no replica: true if this was one.
    fn apply_to_partition(&mut self, event: &Event, place: usize, broker: Option<i32>) -> bool {
        match &event.kind {
            EventKind::PartitionCreated { replicas, .. } | EventKind::ReplicasPlaced { replicas, .. } => {
                self.partitions[place].assigned = *replicas;
            }
            // It was moved to other brokers: no one counts on what was here.
            EventKind::ReplicaStopped { deleted: true, .. } if self.partitions[place].was_moved_off(broker) => {
                self.partitions[place].replicas.retain(|replica| Some(replica.broker) != broker);
            }
            EventKind::LogCleaned { upto, .. } => {
                let cleaned = &mut self.partitions[place].cleaned;
                *cleaned = (*cleaned).max(*upto);
            }
            EventKind::LeadershipDecided { leader, leader_epoch, isr, partition_epoch, unclean, .. } => {
                let decision = self.decision(event.id, *leader, *leader_epoch, *isr, *partition_epoch);
                self.decide(place, decision);
                if *unclean {
                    self.partitions[place].unclean.get_or_insert(event.id);
                }
            }
            EventKind::IsrChanged { isr, leader_epoch, partition_epoch, .. } => {
                let Some(broker) = broker else { return true };
                let decision = self.decision(event.id, broker, *leader_epoch, *isr, *partition_epoch);
                self.decide(place, decision);
                let leader = self.partitions[place].replicas.iter_mut().find(|replica| replica.broker == broker);
                if let Some(Role::Leader { epoch, isr: mine, pending }) = leader.map(|replica| &mut replica.role)
                    && epoch == leader_epoch
                {
                    (*mine, *pending) = (*isr, None);
                }
            }
            _ => return false,
        }
        true
    }

    fn apply_to_replica(&mut self, event: &Event, place: usize, broker: i32) {
        match &event.kind {
            EventKind::LogLoaded { log_start, log_end, high_watermark, .. } => {
                self.load(event.id, place, broker, (*log_start, *log_end));
                let replica = self.partitions[place].replica_mut(broker);
                replica.hw = *high_watermark;
            }
            EventKind::BecameLeader { leader_epoch, log_end, isr, partition_epoch, .. } => {
                self.ensure_loaded(event.id, place, broker, *log_end);
                self.lead(event, place, broker, (*leader_epoch, *isr));
                // A decision whose controller died before it heard that it was stored shows when it is obeyed. Which of its members'
                // incarnations it meant nobody tells.
                let obeyed = Decision {
                    event: event.id,
                    leader: broker,
                    epoch: *leader_epoch,
                    isr: *isr,
                    partition_epoch: *partition_epoch,
                    members: [-1; BrokerList::CAPACITY],
                };
                self.decide(place, obeyed);
            }
            EventKind::BecameFollower { leader_epoch, log_end, .. } => {
                self.ensure_loaded(event.id, place, broker, *log_end);
                let replica = self.partitions[place].replica_mut(broker);
                replica.hw_may_fall |= replica.role.epoch() != *leader_epoch;
                enter_epoch(replica, Role::Follower { epoch: *leader_epoch });
            }
            EventKind::Appended { base_offset, .. } => {
                self.ensure_loaded(event.id, place, broker, *base_offset);
                let batch = appended(&event.kind).expect("an append");
                let replica = self.partitions[place].replica_mut(broker);
                replica.log.append(batch);
                replica.peak = replica.peak.max(replica.log.end);
            }
            EventKind::HighWatermarkMoved { to, leader_epoch, .. } => {
                let partition = &mut self.partitions[place];
                let wanted = partition.leader().map_or(*to, |leader| leader.hw.max(*to));
                let replica = partition.replica_mut(broker);
                (replica.hw, replica.hw_epoch, replica.hw_may_fall) = (*to, *leader_epoch, false);
                replica.amnesiac &= replica.log.end < wanted;
            }
            EventKind::ReplicaStopped { .. } => {
                change_replica(self.partitions[place].replica_mut(broker), event.id, &event.kind);
            }
            // A late answer to a leader whose replica was moved away brings no replica back.
            kind => {
                let replicas = &mut self.partitions[place].replicas;
                if let Some(replica) = replicas.iter_mut().find(|replica| replica.broker == broker) {
                    change_replica(replica, event.id, kind);
                }
            }
        }
    }

    fn decision(&self, event: EventId, leader: i32, epoch: i32, isr: BrokerList, partition_epoch: i32) -> Decision {
        let mut members = [-1; BrokerList::CAPACITY];
        for (slot, member) in members.iter_mut().zip(isr.iter()) {
            *slot = self.broker(member).map_or(-1, |node| node.broker_epoch);
        }
        Decision { event, leader, epoch, isr, partition_epoch, members }
    }

    /// The znode's version tells which of two stored states is newer: their writers may learn of it in any order.
    fn decide(&mut self, place: usize, decision: Decision) {
        let newest = &mut self.partitions[place].decided;
        if newest.is_none_or(|known| decision.partition_epoch > known.partition_epoch) {
            *newest = Some(decision);
        }
    }

    fn ensure_loaded(&mut self, event: EventId, place: usize, broker: i32, end: i64) {
        if !self.partitions[place].replica_mut(broker).loaded {
            self.load(event, place, broker, (0, end));
        }
    }

    fn load(&mut self, event: EventId, place: usize, broker: i32, (start, end): (i64, i64)) {
        let replica = self.partitions[place].replica_mut(broker);
        let before = replica.log.end;
        if end < before {
            let cause = if replica.power_lost { LossCause::PowerLoss } else { LossCause::Restart };
            replica.losses.push(Loss { event, to: end, from: before, cause });
            replica.amnesiac = true;
        }
        replica.log.load(start, end, replica.power_lost && !replica.deleted);
        (replica.loaded, replica.opened_at) = (true, end);
        replica.power_lost = false;
        replica.deleted = false;
        replica.hw = replica.hw.min(end);
        replica.hw_epoch = -1;
        replica.hw_may_fall = true;
    }

    fn lead(&mut self, event: &Event, place: usize, broker: i32, (epoch, isr): (i32, BrokerList)) {
        let partition = &mut self.partitions[place];
        // Followers follow the high watermark of a leader that begins anew, which may lag.
        partition.replicas.iter_mut().for_each(|replica| replica.hw_may_fall |= replica.broker != broker);
        let unclean = partition.unclean.is_some();
        let replica = partition.replica_mut(broker);
        let told_again = replica.role.leads() && replica.role.epoch() == epoch;
        enter_epoch(replica, Role::Leader { epoch, isr, pending: None });
        let start = replica.log.end;
        let last_loss = replica.losses.iter().rev().find(|loss| matches!(loss.cause, LossCause::PowerLoss));
        if let Some(loss) = last_loss.map(|loss| loss.event)
            && partition.terms.iter().any(|term| (term.epoch, term.broker) == (epoch, broker) && term.event < loss)
        {
            partition.rewritten.get_or_insert(event.id);
        }
        if !told_again {
            partition.terms.push(Term { epoch, broker, event: event.id, at: event.at, start, unclean });
        }
    }
}

fn enter_epoch(replica: &mut Replica, role: Role) {
    if role.epoch() != replica.role.epoch() {
        replica.peak = replica.log.end;
    }
    replica.role = role;
}

/// The events that concern one replica only.
fn change_replica(replica: &mut Replica, event: EventId, kind: &EventKind) {
    match kind {
        EventKind::Truncated { to, .. } => {
            let from = replica.log.end;
            replica.losses.push(Loss { event, to: *to, from, cause: LossCause::Truncation });
            replica.log.truncate(*to);
            replica.hw = replica.hw.min(*to);
            replica.hw_may_fall = true;
            replica.peak = *to;
        }
        EventKind::LogStartMoved { to, .. } => replica.log.start = *to,
        EventKind::Flushed { to, .. } => replica.log.flush(*to),
        EventKind::IsrProposed { isr, leader_epoch, .. } => {
            if let Role::Leader { epoch, pending, .. } = &mut replica.role
                && epoch == leader_epoch
            {
                *pending = Some(*isr);
            }
        }
        EventKind::IsrRefused { .. } => {
            if let Role::Leader { pending, .. } = &mut replica.role {
                *pending = None;
            }
        }
        EventKind::ReplicaStopped { deleted, .. } => {
            replica.role = Role::None;
            if *deleted {
                let from = replica.log.end;
                replica.losses.push(Loss { event, to: 0, from, cause: LossCause::Truncation });
                *replica = Replica { losses: std::mem::take(&mut replica.losses), ..Replica::new(replica.broker) };
                replica.deleted = true;
            }
        }
        _ => {}
    }
}

/// The batch of an `Appended` event.
pub(crate) fn appended(kind: &EventKind) -> Option<Batch> {
    let EventKind::Appended { base_offset, producer_id, records, leader_epoch, crc, sequence, producer_epoch, .. } =
        kind
    else {
        return None;
    };
    Some(Batch {
        base: *base_offset,
        producer_id: *producer_id,
        records: *records,
        epoch: *leader_epoch,
        crc: *crc,
        sequence: *sequence,
        producer_epoch: *producer_epoch,
    })
}

/// The partition that an event of the cluster is about; clients' events are folded elsewhere, and a refused Produce may name one
/// that does not exist.
fn partition_of(kind: &EventKind) -> Option<Partition> {
    let elsewhere = kind.of_client() || kind.of_coordinator() || matches!(kind, EventKind::ProduceRefused { .. });
    if elsewhere { None } else { kind.partition() }
}
