//! The ZooKeeper controller's state of the cluster, and the elections that each change requires. Does no I/O.

use host::Address;
use sorted::{Map, Set};
use trace::{Name, Partition};
use uuid::Uuid;
use wire::kafka::ErrorCode;

use super::election::{self, Decision, LeaderAndIsr};
use super::reassignment::{self, Placement};
use crate::request::ApiError;

/// A registered broker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LiveBroker {
    pub address: Address,
    /// The broker epoch: the czxid of the registration znode.
    pub epoch: i64,
    pub rack: Option<String>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Topic {
    pub id: Uuid,
    /// The replicas of each partition.
    pub placements: Map<i32, Placement>,
    /// `unclean.leader.election.enable`.
    pub unclean: bool,
}

/// The difference between two sets of broker registrations.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct BrokerChanges {
    pub joined: Set<i32>,
    pub left: Set<i32>,
    /// Brokers that registered again with a new epoch before their failure was noticed.
    pub bounced: Set<i32>,
}

/// Replicas to delete, as partition and broker id.
pub type ReplicasToDelete = Set<(Partition, i32)>;

/// The reason for an election or an ISR change.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ElectionTrigger {
    /// Leaders may have died.
    OfflineLeaders,
    /// Members of ISRs may have died.
    OfflineIsrMembers,
    /// Preferred leader election for brokers whose leader imbalance exceeds this percentage.
    Imbalance(i64),
    /// This broker is in controlled shutdown.
    ControlledShutdown(i32),
    /// An administrator sent ElectLeaders.
    Admin {
        /// True for an unclean election of partitions without a leader, false for a preferred leader election.
        unclean: bool,
    },
}

/// The controller's state of the cluster, like Kafka's `ControllerContext`.
#[derive(Clone, Debug, Default)]
pub struct ControllerContext {
    pub epoch: i32,
    pub brokers: Map<i32, LiveBroker>,
    /// Brokers in controlled shutdown, which are not elected.
    pub stopping: Set<i32>,
    pub topics: Map<Name, Topic>,
    /// Replicas on live brokers whose log directories have failed.
    pub lost: Set<(i32, Partition)>,
    /// The leader and ISR of each partition that has a state znode.
    pub leadership: Map<Partition, LeaderAndIsr>,
    /// Topics being deleted, which get no more elections.
    pub deleting: Set<Name>,
    /// The remaining replicas of topics being deleted.
    pub pending_deletions: Map<Name, ReplicasToDelete>,
}

impl ControllerContext {
    /// Whether the broker is registered and not in controlled shutdown.
    pub fn is_live(&self, broker: i32) -> bool {
        self.brokers.contains_key(&broker) && !self.stopping.contains(&broker)
    }

    /// Whether the broker is registered and its replica is not in a failed log directory.
    fn has_replica(&self, broker: i32, partition: Partition) -> bool {
        self.brokers.contains_key(&broker) && !self.lost.contains(&(broker, partition))
    }

    /// Whether the broker may lead the partition.
    pub fn may_lead(&self, broker: i32, partition: Partition) -> bool {
        self.is_live(broker) && self.has_replica(broker, partition)
    }

    /// The partition's replicas on dead brokers or in failed log directories.
    pub fn offline_replicas(&self, partition: Partition) -> Vec<i32> {
        self.replicas(partition).iter().copied().filter(|id| !self.has_replica(*id, partition)).collect()
    }

    /// The partitions that have a state and a replica on this broker, except those being deleted.
    pub fn partitions_on(&self, broker: i32) -> Vec<Partition> {
        let is_hosted = |it: &Partition| self.replicas(*it).contains(&broker) && !self.deleting.contains(&it.topic);
        self.leadership.keys().copied().filter(is_hosted).collect()
    }

    /// The partition's replicas; empty if the partition is unknown.
    pub fn replicas(&self, partition: Partition) -> &[i32] {
        let topic = self.topics.get(&partition.topic);
        topic.and_then(|topic| topic.placements.get(&partition.index)).map_or(&[], |it| &it.replicas)
    }

    /// The partition's replicas on registered brokers.
    pub fn live_replicas(&self, partition: Partition) -> impl Iterator<Item = i32> + '_ {
        self.replicas(partition).iter().copied().filter(|id| self.brokers.contains_key(id))
    }

    pub fn partitions(&self) -> impl Iterator<Item = Partition> + '_ {
        let partitions_of = |(topic, it): (&Name, &'_ Topic)| {
            let topic = *topic;
            it.placements.keys().map(move |index| Partition { topic, index: *index }).collect::<Vec<_>>()
        };
        self.topics.iter().flat_map(partitions_of)
    }

    /// Compares the registrations in ZooKeeper with the known ones.
    pub fn broker_changes(&self, found: &Map<i32, LiveBroker>) -> BrokerChanges {
        let mut changes = BrokerChanges::default();
        for (id, broker) in found {
            match self.brokers.get(id) {
                None => changes.joined.insert(*id),
                Some(known) if known.epoch != broker.epoch => changes.bounced.insert(*id),
                Some(_) => false,
            };
        }
        changes.left = self.brokers.keys().copied().filter(|id| !found.contains_key(id)).collect();
        changes
    }

    /// The partitions that `trigger` may change.
    pub fn affected_partitions(&self, trigger: ElectionTrigger) -> Vec<Partition> {
        let mut partitions = match trigger {
            ElectionTrigger::OfflineLeaders => self.offline_partitions(),
            ElectionTrigger::OfflineIsrMembers => self.partitions_with_dead_isr_members(),
            ElectionTrigger::Imbalance(percentage) => self.imbalanced_partitions(percentage),
            ElectionTrigger::ControlledShutdown(broker) => self.replicated_partitions_on(broker),
            ElectionTrigger::Admin { unclean } => {
                self.leadership.keys().copied().filter(|it| !self.has_desired_leader(*it, unclean)).collect()
            }
        };
        // A broker that has deleted its replica would recreate it to follow the new leader.
        partitions.retain(|partition| !self.deleting.contains(&partition.topic));
        partitions
    }

    /// Decides the new leader and ISR of these partitions from their current state. Omits those that do not change.
    pub fn decide(&self, trigger: ElectionTrigger, partitions: &[Partition]) -> Vec<(Partition, Decision)> {
        let decide = |partition: &Partition| {
            let current = self.leadership.get(partition)?;
            let decision = match trigger {
                ElectionTrigger::OfflineLeaders => self.elect_offline(*partition, current, false),
                ElectionTrigger::Admin { unclean: true } => self.elect_offline(*partition, current, true),
                ElectionTrigger::OfflineIsrMembers => self.without_dead_isr_member(*partition, current),
                ElectionTrigger::Imbalance(_) | ElectionTrigger::Admin { unclean: false } => {
                    self.elect_preferred(*partition, current)
                }
                ElectionTrigger::ControlledShutdown(broker) => {
                    self.decide_controlled_shutdown(broker, *partition, current)
                }
            };
            Some((*partition, decision?))
        };
        partitions.iter().filter_map(decide).collect()
    }

    /// Looks up a partition by topic id. `None` if it has no state yet.
    pub fn find_partition(&self, topic: Uuid, index: i32) -> Option<Partition> {
        let (name, _) = self.topics.iter().find(|(_, known)| known.id == topic)?;
        Some(Partition { topic: *name, index }).filter(|partition| self.leadership.contains_key(partition))
    }

    /// Partitions that have no state yet.
    pub fn new_partitions(&self) -> Vec<Partition> {
        let new = |it: &Partition| !self.leadership.contains_key(it) && !self.deleting.contains(&it.topic);
        self.partitions().filter(new).collect()
    }

    /// Partitions that have no leader, or whose leader's replica is offline.
    fn offline_partitions(&self) -> Vec<Partition> {
        let offline = |(partition, it): &(&Partition, &LeaderAndIsr)| {
            !self.has_replica(it.leader, **partition) && !self.deleting.contains(&partition.topic)
        };
        self.leadership.iter().filter(offline).map(|(partition, _)| *partition).collect()
    }

    /// Partitions with an offline replica to remove from the ISR. The last member is never removed.
    fn partitions_with_dead_isr_members(&self) -> Vec<Partition> {
        let has_dead_member = |(partition, it): &(&Partition, &LeaderAndIsr)| {
            !self.deleting.contains(&partition.topic) && self.without_dead_isr_member(**partition, it).is_some()
        };
        self.leadership.iter().filter(has_dead_member).map(|(partition, _)| *partition).collect()
    }

    /// A new partition's first leader and ISR.
    pub fn initial_leader_and_isr(&self, partition: Partition) -> Option<LeaderAndIsr> {
        election::initial_leader_and_isr(self.replicas(partition), self.epoch, |id| self.may_lead(id, partition))
    }

    /// Elects a leader for an offline partition. `None` if the leader is alive or no replica is eligible.
    fn elect_offline(&self, partition: Partition, current: &LeaderAndIsr, force_unclean: bool) -> Option<Decision> {
        if self.has_replica(current.leader, partition) {
            return None;
        }
        let unclean = force_unclean || self.topics.get(&partition.topic).is_some_and(|topic| topic.unclean);
        election::elect_offline(self.replicas(partition), current, self.epoch, unclean, |id| {
            self.may_lead(id, partition)
        })
    }

    /// Removes one offline replica from the ISR.
    fn without_dead_isr_member(&self, partition: Partition, current: &LeaderAndIsr) -> Option<Decision> {
        let dead = current.isr.iter().filter(|id| !self.has_replica(**id, partition));
        dead.filter_map(|id| election::remove_from_isr(*id, current, self.epoch)).next()
    }

    /// Removes a broker in controlled shutdown from the ISR, and moves leadership if it leads.
    fn decide_controlled_shutdown(
        &self,
        broker: i32,
        partition: Partition,
        current: &LeaderAndIsr,
    ) -> Option<Decision> {
        if current.leader == broker {
            return election::elect_for_controlled_shutdown(
                broker,
                self.replicas(partition),
                current,
                self.epoch,
                |id| self.may_lead(id, partition),
            );
        }
        election::remove_from_isr(broker, current, self.epoch)
    }

    /// Whether the partition already has the leader that an ElectLeaders request would give it.
    pub fn has_desired_leader(&self, partition: Partition, unclean: bool) -> bool {
        let Some(leader) = self.leadership.get(&partition).map(|stored| stored.leader) else { return false };
        if unclean { self.has_replica(leader, partition) } else { self.replicas(partition).first() == Some(&leader) }
    }

    /// The partition's placement after starting a reassignment to `target`, or after cancelling one if `target` is
    /// `None`.
    ///
    /// # Errors
    /// `UNKNOWN_TOPIC_OR_PARTITION`, `INVALID_REPLICA_ASSIGNMENT`, `NO_REASSIGNMENT_IN_PROGRESS`.
    pub fn plan_reassignment(&self, partition: Partition, target: Option<&[i32]>) -> Result<Placement, ApiError> {
        let topic = self.topics.get(&partition.topic).filter(|_| !self.deleting.contains(&partition.topic));
        let placement = topic.and_then(|topic| topic.placements.get(&partition.index));
        let placement =
            placement.ok_or_else(|| ApiError::new(ErrorCode::UnknownTopicOrPartition, "there is no such partition"))?;
        reassignment::alter_reassignment(placement, target, |id| self.is_live(id) || placement.replicas.contains(&id))
    }

    /// The reassignments in progress.
    pub fn reassignments(&self) -> impl Iterator<Item = (Partition, &Placement)> {
        let live_topics = self.topics.iter().filter(|(topic, _)| !self.deleting.contains(*topic));
        let all = live_topics
            .flat_map(|(topic, it)| it.placements.iter().map(|(index, placement)| (*topic, *index, placement)));
        let reassigning = all.filter(|(_, _, placement)| placement.is_reassigning());
        reassigning.map(|(topic, index, placement)| (Partition { topic, index }, placement))
    }

    /// The reassignments that can complete, each with its final placement.
    pub fn completed_reassignments(&self) -> Vec<(Partition, Placement)> {
        let try_complete = |(partition, placement): (Partition, &Placement)| {
            let (placement, _) = placement.maybe_complete(&self.leadership.get(&partition)?.isr)?;
            Some((partition, placement))
        };
        self.reassignments().filter_map(try_complete).collect()
    }

    /// Moves leadership back to the preferred replica.
    fn elect_preferred(&self, partition: Partition, current: &LeaderAndIsr) -> Option<Decision> {
        election::elect_preferred(self.replicas(partition), current, self.epoch, |id| self.may_lead(id, partition))
    }

    /// Partitions not led by their preferred replica, for brokers where these exceed `percentage` of the preferred
    /// partitions.
    fn imbalanced_partitions(&self, percentage: i64) -> Vec<Partition> {
        let mut by_preferred: Map<i32, (i64, Vec<Partition>)> = Map::new();
        for (partition, it) in &self.leadership {
            let Some(preferred) = self.replicas(*partition).first() else { continue };
            if self.deleting.contains(&partition.topic) || !self.is_live(*preferred) {
                continue;
            }
            let (all, misplaced) = by_preferred.entry(*preferred).or_default();
            *all += 1;
            if it.leader != *preferred {
                misplaced.push(*partition);
            }
        }
        let imbalanced =
            by_preferred.into_values().filter(|(all, misplaced)| misplaced.len() as i64 * 100 > all * percentage);
        imbalanced.flat_map(|(_, misplaced)| misplaced).collect()
    }

    /// Partitions with more than one replica, one of them on this broker.
    fn replicated_partitions_on(&self, broker: i32) -> Vec<Partition> {
        let replicated = |it: &Partition| {
            let replicas = self.replicas(*it);
            replicas.contains(&broker) && replicas.len() > 1
        };
        self.leadership.keys().copied().filter(replicated).collect()
    }

    pub fn is_leader(&self, broker: i32, partition: Partition) -> bool {
        self.leadership.get(&partition).is_some_and(|stored| stored.leader == broker)
    }

    /// Starts deleting a topic. Returns its partitions and the replicas to delete first, or `None` if deletion has
    /// already started.
    pub fn begin_deletion(&mut self, topic: Name) -> Option<(Vec<Partition>, ReplicasToDelete)> {
        if !self.deleting.insert(topic) {
            return None;
        }
        let partitions: Vec<Partition> = self.partitions().filter(|partition| partition.topic == topic).collect();
        let partitions_of = |partition: &Partition| {
            let partition = *partition;
            self.replicas(partition).iter().map(move |replica| (partition, *replica)).collect::<Vec<_>>()
        };
        let replicas: ReplicasToDelete = partitions.iter().flat_map(partitions_of).collect();
        self.pending_deletions.insert(topic, replicas.clone());
        Some((partitions, replicas))
    }

    /// Records that a broker has deleted replicas. Returns the topics that have no replica left.
    pub fn on_replicas_deleted(&mut self, broker: i32, deleted: &[Partition]) -> Vec<Name> {
        for partition in deleted {
            if let Some(pending_deletions) = self.pending_deletions.get_mut(&partition.topic) {
                pending_deletions.remove(&(*partition, broker));
            }
        }
        self.pending_deletions.iter().filter(|(_, left)| left.is_empty()).map(|(topic, _)| *topic).collect()
    }

    /// The replicas that a broker still has to delete.
    pub fn pending_deletions_on(&self, broker: i32) -> impl Iterator<Item = Partition> + '_ {
        self.pending_deletions
            .values()
            .flatten()
            .filter(move |(_, replica)| *replica == broker)
            .map(|(partition, _)| *partition)
    }

    pub fn remove_topic(&mut self, topic: Name) {
        self.topics.remove(&topic);
        self.deleting.remove(&topic);
        self.pending_deletions.remove(&topic);
        self.leadership.retain(|partition, _| partition.topic != topic);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broker(epoch: i64) -> LiveBroker {
        LiveBroker { address: Address::new("broker", 9092), epoch, rack: None }
    }

    /// A partition's replicas and, if it has a state, its leader and ISR.
    type PartitionFixture<'a> = (&'a [i32], Option<(i32, &'a [i32])>);

    fn context(live: &[i32], partitions: &[PartitionFixture]) -> ControllerContext {
        let mut context = ControllerContext { epoch: 3, ..ControllerContext::default() };
        context.brokers = live.iter().map(|id| (*id, broker(i64::from(*id)))).collect();
        let mut topic = Topic { id: Uuid::nil(), placements: Map::new(), unclean: false };
        for (index, (replicas, stored)) in partitions.iter().enumerate() {
            topic.placements.insert(index as i32, Placement::new(replicas.to_vec()));
            if let Some((leader, isr)) = stored {
                let stored = LeaderAndIsr { leader: *leader, isr: isr.to_vec(), ..LeaderAndIsr::default() };
                context.leadership.insert(Partition::new("orders", index as i32), stored);
            }
        }
        context.topics.insert(Name::new("orders"), topic);
        context
    }

    fn indexes(partitions: Vec<Partition>) -> Vec<i32> {
        partitions.iter().map(|partition| partition.index).collect()
    }

    #[test]
    fn a_changed_broker_epoch_is_detected_as_a_bounce() {
        let known = context(&[1, 2, 3], &[]);
        let found = Map::from([(1, broker(1)), (2, broker(77)), (4, broker(4))]);
        let changes = known.broker_changes(&found);
        assert_eq!((changes.joined, changes.left), (Set::from([4]), Set::from([3])));
        assert_eq!(changes.bounced, Set::from([2]));
    }

    #[test]
    fn partitions_are_classified_as_new_offline_or_with_dead_isr_members() {
        let context = context(
            &[2, 3],
            &[
                (&[1, 2, 3], None),
                (&[1, 2, 3], Some((1, &[1, 2, 3]))),
                (&[2, 1, 3], Some((2, &[2, 1]))),
                (&[1, 2, 3], Some((-1, &[1]))),
                (&[2, 3], Some((2, &[2, 3]))),
            ],
        );
        assert_eq!(indexes(context.new_partitions()), [0]);
        assert_eq!(indexes(context.offline_partitions()), [1, 3]);
        assert_eq!(indexes(context.partitions_with_dead_isr_members()), [1, 2]);
        let partition = Partition::new("orders", 1);
        let decision = context.elect_offline(partition, &context.leadership[&partition], false).unwrap();
        assert_eq!((decision.next.leader, decision.next.isr), (2, vec![2, 3]));
    }

    #[test]
    fn a_stopping_broker_leads_until_replaced_but_is_not_elected() {
        let mut context = context(&[1, 2], &[(&[1, 2], Some((1, &[1, 2]))), (&[1, 2], Some((-1, &[1])))]);
        context.stopping.insert(1);
        let first = Partition::new("orders", 0);
        assert_eq!(context.elect_offline(first, &context.leadership[&first], false), None, "its leader is alive");
        let decision = context.decide_controlled_shutdown(1, first, &context.leadership[&first]).unwrap();
        assert_eq!((decision.next.leader, decision.next.isr), (2, vec![2]));
        let second = Partition::new("orders", 1);
        assert_eq!(context.elect_offline(second, &context.leadership[&second], false), None);
    }

    #[test]
    fn no_trigger_affects_a_topic_that_is_being_deleted() {
        let mut context = context(&[2, 3], &[(&[1, 2, 3], Some((1, &[1, 2, 3]))), (&[3, 2], Some((2, &[2, 3])))]);
        let triggers = [
            ElectionTrigger::OfflineLeaders,
            ElectionTrigger::OfflineIsrMembers,
            ElectionTrigger::Imbalance(0),
            ElectionTrigger::ControlledShutdown(2),
            ElectionTrigger::Admin { unclean: false },
        ];
        assert!(triggers.into_iter().all(|trigger| !context.affected_partitions(trigger).is_empty()));
        context.begin_deletion(Name::new("orders"));
        assert!(triggers.into_iter().all(|trigger| context.affected_partitions(trigger).is_empty()));
    }

    #[test]
    fn each_trigger_changes_only_the_partitions_that_it_affects() {
        let context = context(
            &[1, 2],
            &[(&[1, 2, 3], Some((3, &[1, 2, 3]))), (&[2, 1], Some((2, &[2, 1]))), (&[1, 2], Some((2, &[1, 2])))],
        );
        let decided = |trigger| {
            let decisions = context.decide(trigger, &context.affected_partitions(trigger));
            decisions.into_iter().map(|(it, to)| (it.index, to.next.leader, to.next.isr)).collect::<Vec<_>>()
        };
        assert_eq!(decided(ElectionTrigger::OfflineLeaders), [(0, 1, vec![1, 2])]);
        assert_eq!(decided(ElectionTrigger::OfflineIsrMembers), [(0, -1, vec![1, 2])]);
        assert_eq!(decided(ElectionTrigger::Imbalance(10)), [(0, 1, vec![1, 2, 3]), (2, 1, vec![1, 2])]);
        assert_eq!(
            decided(ElectionTrigger::ControlledShutdown(2)),
            [(0, 3, vec![1, 3]), (1, 1, vec![1]), (2, 1, vec![1])]
        );
    }

    #[test]
    fn a_topic_is_deleted_when_no_replica_is_left() {
        let mut context = context(&[1, 2], &[(&[1, 2], Some((1, &[1, 2])))]);
        let (topic, partition) = (Name::new("orders"), Partition::new("orders", 0));
        let (partitions, replicas) = context.begin_deletion(topic).unwrap();
        assert_eq!((partitions, replicas), (vec![partition], Set::from([(partition, 1), (partition, 2)])));
        assert!(context.begin_deletion(topic).is_none(), "deletion starts only once");
        assert!(context.on_replicas_deleted(1, &[partition]).is_empty());
        assert_eq!(context.pending_deletions_on(2).collect::<Vec<_>>(), [partition]);
        assert_eq!(context.on_replicas_deleted(2, &[partition]), [topic]);
        context.remove_topic(topic);
        assert!(context.on_replicas_deleted(2, &[partition]).is_empty());
    }

    #[test]
    fn a_replica_in_a_failed_log_directory_counts_as_offline() {
        let mut context = context(&[1, 2], &[(&[1, 2], Some((1, &[1, 2]))), (&[1, 2], Some((1, &[1, 2])))]);
        context.lost.insert((1, Partition::new("orders", 0)));
        assert_eq!(indexes(context.affected_partitions(ElectionTrigger::OfflineLeaders)), [0]);
        let elected = context
            .decide(ElectionTrigger::OfflineLeaders, &context.affected_partitions(ElectionTrigger::OfflineLeaders));
        assert_eq!((elected[0].1.next.leader, context.offline_replicas(Partition::new("orders", 0))), (2, vec![1]));
        assert!(context.offline_replicas(Partition::new("orders", 1)).is_empty());
    }

    #[test]
    fn only_brokers_above_the_imbalance_percentage_get_leaderships_back() {
        let mut partitions: Vec<PartitionFixture> = vec![(&[1, 2], Some((1, &[1, 2]))); 9];
        partitions.push((&[1, 2], Some((2, &[1, 2]))));
        partitions.push((&[2, 1], Some((1, &[1, 2]))));
        let context = context(&[1, 2], &partitions);
        assert_eq!(indexes(context.imbalanced_partitions(10)), [10], "1 lacks exactly 10 %, 2 lacks all");
        assert_eq!(indexes(context.imbalanced_partitions(9)), [9, 10]);
    }

    #[test]
    fn a_reassignment_completes_when_its_new_replicas_are_in_sync() {
        let (topic, partition) = (Name::new("orders"), Partition::new("orders", 0));
        let mut context = context(&[1, 2, 3], &[(&[1, 2], Some((1, &[1, 2])))]);
        let moved = context.plan_reassignment(partition, Some(&[3, 1])).unwrap();
        context.topics.get_mut(&topic).unwrap().placements.insert(0, moved);
        assert_eq!((context.reassignments().count(), context.completed_reassignments()), (1, vec![]));
        context.leadership.get_mut(&partition).unwrap().isr = vec![1, 2, 3];
        assert_eq!(context.completed_reassignments(), [(partition, Placement::new(vec![3, 1]))]);
        context.deleting.insert(topic);
        assert_eq!(context.reassignments().count(), 0);
        let refused = context.plan_reassignment(partition, None).unwrap_err().error;
        assert_eq!(refused, ErrorCode::UnknownTopicOrPartition, "its topic is being deleted");
    }

    #[test]
    fn a_reassignment_can_add_replicas_only_on_live_brokers() {
        let context = context(&[1, 2], &[(&[1, 3], Some((1, &[1])))]);
        let errors = [Some(&[1, 2][..]), Some(&[3, 1]), Some(&[4, 1]), None].map(|target| {
            context.plan_reassignment(Partition::new("orders", 0), target).err().map(|refused| refused.error)
        });
        let (invalid, idle) = (ErrorCode::InvalidReplicaAssignment, ErrorCode::NoReassignmentInProgress);
        assert_eq!(errors, [None, None, Some(invalid), Some(idle)]);
    }
}
