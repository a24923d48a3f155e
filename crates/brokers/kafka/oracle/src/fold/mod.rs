//! Folds events into the cluster state against which invariants are checked.
//!
//! Oracles see the state just before each event. The fold trusts what brokers report; the end-of-run checks compare
//! that with the disks.

mod apply;
mod compare;
mod expiration;
mod group;
mod known_causes;
mod log;
mod member_epochs;
mod replica;
mod transactions;

use judge::Health;
use trace::{Event, EventId, EventKind, Name, Partition, Phase, StopReason};

pub(crate) use compare::{Difference, MatchedOffsets};
pub(crate) use group::{Group, Member};
pub(crate) use log::{Batch, BatchLookup};
pub(crate) use member_epochs::MemberEpochs;
pub(crate) use replica::{Decision, Loss, LossCause, PartitionFold, Replica, Role, Term};
pub(crate) use transactions::{TransactionStatus, Transactions};

use crate::deletions::Deletions;
use crate::invariant::timing::Timing;
use crate::sparse::{HintedTable, Table};

/// A node's process and, for a broker, its registration.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// The broker id, if the node is a broker.
    pub broker: Option<i32>,
    pub alive: bool,
    pub incarnation: u32,
    pub last_stop: Option<StopReason>,
    /// Whether the last process that had loaded a log on this node crashed or panicked before closing its logs. A power
    /// loss does not count.
    pub crashed_with_logs: bool,
    /// Whether the process has closed its logs, so that killing it cannot damage them.
    pub closed_logs: bool,
    /// Whether a `bit-rot` fault hit the node, so that its logs prove nothing about the broker's code.
    pub bad_disk: bool,
    /// Whether this incarnation is currently registered.
    pub registered: bool,
    pub broker_epoch: i64,
    /// Whether the session of the last registration is alive. It may outlast the process.
    pub in_session: bool,
    session: u64,
    /// Whether a fault has ever made the node's writes fail.
    pub had_disk_error: bool,
    /// The last `BrokerRegistered` event.
    registration: EventId,
    /// Whether a fault has changed the clock.
    has_moved_clock: bool,
    /// The last `new-address` fault on the node.
    moved: Option<EventId>,
    /// Whether this process has registered, and whether KRaft has stored a newer registration since. The process never
    /// registers again.
    has_registered: bool,
    is_superseded: bool,
}

/// The state of all nodes, partitions, groups and transactions, folded from events.
#[derive(Default)]
pub(crate) struct World {
    pub phase: Option<Phase>,
    /// The start of settle, in nanoseconds.
    pub settle_at: Option<u64>,
    /// Gets only the events of faults, because `nodes` has the processes.
    pub faults: Health,
    /// Whether a node has taken a role in KRaft's quorum.
    is_kraft: bool,
    /// Whether the brokers are Apache Kafka's own processes. Their events come from their files, log lines and
    /// responses, and lack the decisions that only their memory has.
    pub is_original: bool,
    /// Whether any fault has begun.
    has_faults: bool,
    /// Whether a clock has jumped or drifted, so that a producer may expire at any time.
    pub has_wrong_clock: bool,
    pub causes: known_causes::Causes,
    deletions: Deletions,
    /// By broker and topic name, the topic id under which the broker last created a replica. A KRaft broker with stale
    /// metadata may create a replica of a topic that is already deleted.
    topic_ids: Table<(Name, Name), u64>,
    /// Whether any partition was recreated after its topic was deleted.
    pub has_recreated_partitions: bool,
    pub partitions: Vec<PartitionFold>,
    /// Consumer groups by name.
    pub groups: Table<Name, Group>,
    pub transactions: Transactions,
    pub timing: Timing,
    nodes: HintedTable<Name, Node>,
    /// Each broker's index in `nodes`, by broker id.
    brokers: HintedTable<i32, usize>,
    partition_indexes: HintedTable<Partition, usize>,
}

impl World {
    /// The node with this name, if it has emitted an event.
    pub fn node(&self, name: Name) -> Option<&Node> {
        self.nodes.get(&name)
    }

    /// The node of broker `id`.
    pub fn broker(&self, id: i32) -> Option<&Node> {
        self.nodes.get_index(*self.brokers.get(&id)?).map(|(_, node)| node)
    }

    /// The name of broker `id`.
    pub fn broker_name(&self, id: i32) -> Option<Name> {
        self.nodes.get_index(*self.brokers.get(&id)?).map(|(name, _)| *name)
    }

    /// The names of all brokers seen so far.
    pub fn broker_names(&self) -> impl Iterator<Item = Name> + '_ {
        self.brokers.values().filter_map(|index| self.nodes.get_index(*index).map(|(name, _)| *name))
    }

    /// Whether a record sent at `event` may have a sequence number for a deleted topic of the same name, because the
    /// new topic did not exist yet or not every broker knew of it.
    pub fn may_target_former_topic(&self, partition: Partition, event: EventId) -> bool {
        let Some(fold) = self.partition(partition) else { return false };
        let Some(former) = fold.former else { return false };
        let had_former =
            |replica: &Replica| !replica.deleted || replica.losses.last().is_some_and(|loss| loss.event > event);
        fold.recreated > Some(event) || self.partitions[former].replicas.iter().any(had_former)
    }

    /// The partition's newest fold.
    pub fn partition(&self, partition: Partition) -> Option<&PartitionFold> {
        self.find(partition).map(|(_, fold)| fold)
    }

    /// The partition's newest fold with its index.
    pub fn find(&self, partition: Partition) -> Option<(usize, &PartitionFold)> {
        self.partition_indexes.get(&partition).map(|index| (*index, &self.partitions[*index]))
    }

    /// Whether the topic was deleted, even if it was recreated since. Its earlier offsets are then meaningless.
    pub fn was_ever_deleted(&self, partition: Partition) -> bool {
        let deleted =
            |fold: &PartitionFold| fold.recreated.is_some() || fold.replicas.iter().any(|replica| replica.deleted);
        self.was_deleted(partition.topic) || self.partition(partition).is_some_and(deleted)
    }

    /// Whether the topic was deleted once, or is being deleted.
    pub fn was_deleted(&self, topic: Name) -> bool {
        self.deletions.contains(topic)
    }

    /// Whether the topic is being deleted, or was deleted and the partition has not been recreated.
    pub fn is_deleted(&self, partition: Partition) -> bool {
        if self.deletions.is_empty() {
            return false;
        }
        let recreated = self.partition(partition).and_then(|fold| fold.recreated);
        self.deletions.is_in_progress(partition.topic) || self.deletions.completed(partition.topic) > recreated
    }

    /// The batch that any replica is known to have at `offset`.
    /// A deposed leader may still have another batch there, so that of the latest leader epoch counts.
    pub fn batch_at(&self, partition: Partition, offset: i64) -> Option<Batch> {
        let batches = self.partition(partition)?.replicas.iter().filter_map(|replica| match replica.log.at(offset) {
            BatchLookup::Batch(batch) => Some(*batch),
            _ => None,
        });
        batches.max_by_key(|batch| batch.epoch)
    }

    /// The offset at which the leader that wrote `offset` had begun to replicate, if that was after a full truncation. That
    /// leader knew no producer's earlier batches.
    pub fn replication_start_of_writer(&self, partition: Partition, offset: i64) -> Option<i64> {
        let (fold, batch) = (self.partition(partition)?, self.batch_at(partition, offset)?);
        let term = fold.terms.iter().find(|term| term.epoch == batch.epoch)?;
        let mut losses = fold.replica(term.broker)?.losses.iter().filter(|loss| loss.event < term.event);
        losses.rfind(|loss| loss.to > loss.from || loss.to == 0).map(|loss| loss.to)
    }

    /// Whether any topic was deleted.
    pub fn has_deleted_topics(&self) -> bool {
        self.has_recreated_partitions || !self.deletions.is_empty()
    }

    /// Whether `event` concerns a deleted topic: the partition is deleted, or was recreated after the event.
    pub fn predates_deletion(&self, partition: Partition, event: EventId) -> bool {
        if !self.has_deleted_topics() {
            return false;
        }
        self.is_deleted(partition) || self.partition(partition).is_some_and(|fold| fold.recreated > Some(event))
    }

    /// The partition of `__consumer_offsets` that stores a group.
    pub fn offsets_partition(&self, group: Name) -> Option<Partition> {
        self.coordinator_partition("__consumer_offsets", group)
    }

    /// The partition of an internal topic that stores a group or a transactional id.
    fn coordinator_partition(&self, topic: &str, key: Name) -> Option<Partition> {
        let topic = Name::new(topic);
        let count = self.partition_indexes.keys().filter(|partition| partition.topic == topic).count() as i32;
        Some(Partition { topic, index: state::partition_for(key.as_str(), count)? })
    }

    /// Whether the event comes from a transaction coordinator that has been replaced and does not know it yet.
    pub fn is_of_former_coordinator(&self, event: &Event) -> bool {
        let EventKind::TransactionStored { id, .. } = &event.kind else { return false };
        let state_partition = self
            .coordinator_partition("__transaction_state", *id)
            .and_then(|state_partition| self.partition_indexes.get(&state_partition));
        state_partition.is_some_and(|index| self.is_deposed(*index, event))
    }

    /// Whether the fold at `index` is its partition's newest.
    pub fn is_current(&self, index: usize) -> bool {
        self.partition_indexes.get(&self.partitions[index].partition) == Some(&index)
    }

    /// Every partition's newest fold.
    pub fn current(&self) -> impl Iterator<Item = (usize, &PartitionFold)> {
        self.partition_indexes.values().map(|index| (*index, &self.partitions[*index]))
    }

    /// The node's replica of the partition at `index`.
    pub fn replica(&self, index: usize, node: Name) -> Option<&Replica> {
        self.partitions[index].replica(self.node(node)?.broker?)
    }

    /// Whether the event's broker still acts in a leader epoch that has been superseded. Its appends will be truncated.
    pub fn is_deposed(&self, index: usize, event: &Event) -> bool {
        let own_epoch = match &event.kind {
            EventKind::BecameLeader { leader_epoch, .. } => *leader_epoch,
            _ => self.replica(index, event.node).map_or(-1, |replica| replica.role.epoch()),
        };
        self.partitions[index].newest_term().is_some_and(|term| term.epoch > own_epoch)
    }

    /// Whether `broker` is alive, registered, and still has the broker epoch that it had when `decision` was stored.
    pub fn runs_as_member(&self, broker: i32, decision: &Decision) -> bool {
        let Some(node) = self.broker(broker) else { return false };
        let stored_epoch = decision.isr.iter().position(|member| member == broker).map(|index| decision.members[index]);
        node.alive && node.registered && stored_epoch == Some(node.broker_epoch)
    }

    /// The index of the event's partition. Adds a fold for a new or recreated partition.
    pub fn locate(&mut self, event: &Event) -> Option<usize> {
        let partition = partition_of(&event.kind)?;
        if let Some(index) = self.deleted_index(partition, event) {
            return Some(index);
        }
        if let Some(index) = self.partition_indexes.get(&partition)
            && !self.is_recreation(&self.partitions[*index], event)
        {
            return Some(self.former_index(*index, event).unwrap_or(*index));
        }
        let known = self.partition_indexes.get(&partition).copied();
        // A recreated topic may have partitions that the deleted one lacked.
        let follows_deletion = self.deletions.completed(partition.topic).is_some()
            && self.deletion_of_applied(event.node, partition.topic).is_none();
        let recreated = (known.is_some() || follows_deletion).then_some(event.id);
        let former = known.filter(|_| self.deletions.is_immediate(partition.topic));
        self.has_recreated_partitions |= recreated.is_some();
        let deleted = known.filter(|_| former.is_none()).map(|index| &self.partitions[index]);
        let stray_logs = deleted.map(PartitionFold::undeleted_logs).unwrap_or_default();
        let had_records = |replica: &&Replica| replica.losses.iter().any(|loss| loss.from > 0);
        let former_followers = deleted.iter().flat_map(|fold| &fold.replicas).filter(had_records);
        let former_followers = former_followers.map(|replica| replica.broker).collect();
        self.partitions.push(PartitionFold {
            recreated,
            former,
            stray_logs,
            former_followers,
            ..PartitionFold::new(partition)
        });
        self.partition_indexes.insert(partition, self.partitions.len() - 1);
        Some(self.partitions.len() - 1)
    }

    /// The event that deleted the topic of which `broker` last created a replica.
    fn deletion_of_applied(&self, broker: Name, topic: Name) -> Option<EventId> {
        self.deletions.of_topic_id(*self.topic_ids.get(&(broker, topic))?)
    }

    /// The index of the deleted topic's partition, if the event's broker leads or follows under that topic's id.
    fn deleted_index(&self, partition: Partition, event: &Event) -> Option<usize> {
        if !matches!(event.kind, EventKind::BecameLeader { .. } | EventKind::BecameFollower { .. }) {
            return None;
        }
        let deletion = self.deletion_of_applied(event.node, partition.topic)?;
        let newest = self.partition_indexes.get(&partition).copied();
        let mut indexes = std::iter::successors(newest, |index| self.partitions[*index].former);
        indexes.find(|index| self.partitions[*index].recreated < Some(deletion))
    }

    /// The index of the deleted topic's partition, if the event's broker still has it because it has not seen the
    /// deletion.
    fn former_index(&self, index: usize, event: &Event) -> Option<usize> {
        // A node may be a controller and a broker at once.
        if is_controller_decision(&event.kind) {
            return None;
        }
        let former = |index: &usize| self.partitions[*index].former;
        let mut former_indexes = std::iter::successors(Some(former(&index)?), former);
        // A power loss can remove the old replica without an event.
        let applied = self.topic_ids.get(&(event.node, self.partitions[index].partition.topic));
        if applied.is_some_and(|id| self.deletions.of_topic_id(*id).is_none()) {
            return None;
        }
        former_indexes.find(|index| self.replica(*index, event.node).is_some_and(|replica| !replica.deleted))
    }

    /// Whether this is the first event of a recreated partition. A controller that dies before its write is confirmed
    /// emits no `PartitionCreated`. The first event then comes from a replica, or from the next controller's leader
    /// election. Replica events during a deletion do not count, because a new controller makes even deleted replicas
    /// lead and follow.
    fn is_recreation(&self, fold: &PartitionFold, event: &Event) -> bool {
        let topic = fold.partition.topic;
        let is_deletion_complete =
            || !self.deletions.is_in_progress(topic) && self.deletions.completed(topic) > fold.recreated;
        match &event.kind {
            // A decision stored before the deletion concerns the deleted topic, however late the controller reports it.
            EventKind::LeadershipDecided { partition_epoch, .. } => {
                // With KRaft, another node may apply the deletion before the controller reports an earlier decision.
                let continues = self.deletions.is_immediate(topic)
                    && fold.decided.is_some_and(|decided| *partition_epoch > decided.partition_epoch);
                is_deletion_complete() && self.deletions.completed(topic) < Some(event.cause) && !continues
            }
            EventKind::PartitionCreated { .. } => {
                is_deletion_complete() || fold.replicas.iter().any(|replica| replica.deleted)
            }
            // A KRaft broker deletes its old replica before it creates the new one. Until then its metadata is stale.
            EventKind::BecameLeader { .. } | EventKind::BecameFollower { .. } => {
                let replica = || fold.replica(self.node(event.node)?.broker?);
                let is_stale = || self.deletions.is_immediate(topic) && replica().is_some_and(|it| !it.deleted);
                // With ZooKeeper, a request about the deleted topic may arrive at any later time.
                let exists = self.deletions.is_immediate(topic) || self.deletions.is_stored_again(fold.partition);
                is_deletion_complete() && exists && !is_stale()
            }
            _ => false,
        }
    }
}

fn is_controller_decision(kind: &EventKind) -> bool {
    matches!(
        kind,
        EventKind::PartitionCreated { .. }
            | EventKind::LeadershipDecided { .. }
            | EventKind::ReplicasPlaced { .. }
            | EventKind::EligibleReplicasStored { .. }
    )
}

/// The batch of an `Appended` event.
pub(crate) fn appended_batch(kind: &EventKind) -> Option<Batch> {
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

/// The partition that a cluster event concerns. Client and coordinator events are folded elsewhere, and a rejected
/// Produce may name a partition that does not exist.
fn partition_of(kind: &EventKind) -> Option<Partition> {
    let is_folded_elsewhere =
        kind.is_client_event() || kind.is_coordinator_event() || matches!(kind, EventKind::ProduceRefused { .. });
    if is_folded_elsewhere { None } else { kind.partition() }
}
