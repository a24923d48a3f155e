//! The world as events tell it: what invariants compare events with.
//!
//! Oracles see it as it stood just before an event. It believes what brokers report; that the disks agree is checked at the end.

mod apply;
mod compare;
mod group;
mod log;
mod replica;
mod transactions;

use trace::{Event, EventId, EventKind, Name, Partition, Phase, StopReason};

pub(crate) use compare::{Difference, Matched};
pub(crate) use group::{Group, Member};
pub(crate) use log::{Batch, Held};
pub(crate) use replica::{Decision, Loss, LossCause, PartitionFold, Replica, Role, Term};
pub(crate) use transactions::{Fate, Transactions};

use crate::faults::Faults;
use crate::kafka::deletions::Deletions;
use crate::sparse::{Busy, Table};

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
