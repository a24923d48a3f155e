//! The cluster as its controller knows it, and what follows from each change for all partitions.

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
    /// Where it is reached.
    pub address: Address,
    /// Its broker epoch: the registration's czxid.
    pub epoch: i64,
    /// Its rack.
    pub rack: Option<String>,
}

/// A topic.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Topic {
    /// Its id.
    pub id: Uuid,
    /// Where the replicas of each partition are.
    pub placements: Map<i32, Placement>,
    /// `unclean.leader.election.enable`.
    pub unclean: bool,
}

/// How registrations changed.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct BrokerChanges {
    /// Those that are new.
    pub joined: Set<i32>,
    /// Those that are gone.
    pub left: Set<i32>,
    /// Those that are registered again: they died unnoticed in between.
    pub bounced: Set<i32>,
}

/// Replicas that are to be deleted: of which partition, and on which broker.
pub type Doomed = Set<(Partition, i32)>;

/// Why the controller looks at partitions again.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Occasion {
    /// Leaders may have died.
    DeadLeaders,
    /// Members of ISRs may have died.
    DeadMembers,
    /// Leaderships may have drifted: brokers that lack more than so many percent of theirs get them back.
    Drift(i64),
    /// This broker is about to stop.
    Stopping(i32),
    /// An administrator orders an election.
    Ordered {
        /// Whether any replica may lead a partition without a leader; else the preferred replica is to lead.
        unclean: bool,
    },
}

/// The controller's picture of the cluster.
#[derive(Clone, Debug, Default)]
pub struct Image {
    /// The controller epoch.
    pub epoch: i32,
    /// Registered brokers.
    pub brokers: Map<i32, LiveBroker>,
    /// Those among them that asked to be relieved before they stop: they are given no leadership.
    pub stopping: Set<i32>,
    /// All topics.
    pub topics: Map<Name, Topic>,
    /// Replicas on live brokers whose log directories have failed.
    pub lost: Set<(i32, Partition)>,
    /// Partitions that have a stored leadership.
    pub leadership: Map<Partition, LeaderAndIsr>,
    /// Topics being deleted: no one is elected for them any more.
    pub deleting: Set<Name>,
    /// Replicas that topics being deleted still have.
    pub undeleted: Map<Name, Doomed>,
}

impl Image {
    /// Whether the broker may lead.
    pub fn live(&self, broker: i32) -> bool {
        self.brokers.contains_key(&broker) && !self.stopping.contains(&broker)
    }

    /// Whether the broker is there and has its replica of the partition.
    fn has_replica(&self, broker: i32, partition: Partition) -> bool {
        self.brokers.contains_key(&broker) && !self.lost.contains(&(broker, partition))
    }

    /// Whether the broker may lead the partition.
    pub fn may_lead(&self, broker: i32, partition: Partition) -> bool {
        self.live(broker) && self.has_replica(broker, partition)
    }

    /// The partition's replicas that are not to be had.
    pub fn offline_replicas(&self, partition: Partition) -> Vec<i32> {
        self.replicas(partition).iter().copied().filter(|id| !self.has_replica(*id, partition)).collect()
    }

    /// The partitions with a leadership that have a replica on this broker.
    pub fn partitions_on(&self, broker: i32) -> Vec<Partition> {
        let stays = |it: &Partition| self.replicas(*it).contains(&broker) && !self.deleting.contains(&it.topic);
        self.leadership.keys().copied().filter(stays).collect()
    }

    /// The partition's replicas, none if it is unknown.
    pub fn replicas(&self, partition: Partition) -> &[i32] {
        let topic = self.topics.get(&partition.topic);
        topic.and_then(|topic| topic.placements.get(&partition.index)).map_or(&[], |it| &it.replicas)
    }

    /// The partition's replicas on registered brokers.
    pub fn live_replicas(&self, partition: Partition) -> impl Iterator<Item = i32> + '_ {
        self.replicas(partition).iter().copied().filter(|id| self.brokers.contains_key(id))
    }

    /// All partitions of all topics.
    pub fn partitions(&self) -> impl Iterator<Item = Partition> + '_ {
        let of = |(topic, it): (&Name, &'_ Topic)| {
            let topic = *topic;
            it.placements.keys().map(move |index| Partition { topic, index: *index }).collect::<Vec<_>>()
        };
        self.topics.iter().flat_map(of)
    }

    /// Compares the registrations found with those known.
    pub fn changes(&self, found: &Map<i32, LiveBroker>) -> BrokerChanges {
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

    /// The partitions that an occasion concerns.
    pub fn concerned(&self, occasion: Occasion) -> Vec<Partition> {
        let mut partitions = match occasion {
            Occasion::DeadLeaders => self.offline_partitions(),
            Occasion::DeadMembers => self.partitions_with_dead_isr_members(),
            Occasion::Drift(percentage) => self.imbalanced(percentage),
            Occasion::Stopping(broker) => self.partitions_of(broker),
            Occasion::Ordered { unclean } => {
                self.leadership.keys().copied().filter(|it| !self.has_wanted_leader(*it, unclean)).collect()
            }
        };
        // A broker that has deleted its replica would make it again for the new leader.
        partitions.retain(|partition| !self.deleting.contains(&partition.topic));
        partitions
    }

    /// What an occasion makes of each of these partitions, given their leaderships as they are known now.
    pub fn step(&self, occasion: Occasion, partitions: &[Partition]) -> Vec<(Partition, Decision)> {
        let decide = |partition: &Partition| {
            let current = self.leadership.get(partition)?;
            let decision = match occasion {
                Occasion::DeadLeaders => self.elect_offline(*partition, current, false),
                Occasion::Ordered { unclean: true } => self.elect_offline(*partition, current, true),
                Occasion::DeadMembers => self.without_dead_isr_member(*partition, current),
                Occasion::Drift(_) | Occasion::Ordered { unclean: false } => self.elect_preferred(*partition, current),
                Occasion::Stopping(broker) => self.relieve(broker, *partition, current),
            };
            Some((*partition, decision?))
        };
        partitions.iter().filter_map(decide).collect()
    }

    /// The partition that a leader means.
    pub fn find(&self, topic: Uuid, index: i32) -> Option<Partition> {
        let (name, _) = self.topics.iter().find(|(_, known)| known.id == topic)?;
        Some(Partition { topic: *name, index }).filter(|partition| self.leadership.contains_key(partition))
    }

    /// Partitions without a stored leadership: new ones.
    pub fn new_partitions(&self) -> Vec<Partition> {
        let new = |it: &Partition| !self.leadership.contains_key(it) && !self.deleting.contains(&it.topic);
        self.partitions().filter(new).collect()
    }

    /// Partitions whose leader is not registered or has lost its replica, or that have none.
    fn offline_partitions(&self) -> Vec<Partition> {
        let offline = |(partition, it): &(&Partition, &LeaderAndIsr)| {
            !self.has_replica(it.leader, **partition) && !self.deleting.contains(&partition.topic)
        };
        self.leadership.iter().filter(offline).map(|(partition, _)| *partition).collect()
    }

    /// Partitions with a member of their ISR that is gone and has to go (not one that must stay as the last).
    fn partitions_with_dead_isr_members(&self) -> Vec<Partition> {
        let has = |(partition, it): &(&Partition, &LeaderAndIsr)| {
            !self.deleting.contains(&partition.topic) && self.without_dead_isr_member(**partition, it).is_some()
        };
        self.leadership.iter().filter(has).map(|(partition, _)| *partition).collect()
    }

    /// A new partition's first leadership.
    pub fn initial(&self, partition: Partition) -> Option<LeaderAndIsr> {
        election::initial(self.replicas(partition), self.epoch, |id| self.may_lead(id, partition))
    }

    /// A leader for a partition whose leader is dead; none if it has a live one, or no one is eligible.
    fn elect_offline(&self, partition: Partition, current: &LeaderAndIsr, any: bool) -> Option<Decision> {
        if self.has_replica(current.leader, partition) {
            return None;
        }
        let unclean = any || self.topics.get(&partition.topic).is_some_and(|topic| topic.unclean);
        election::offline(self.replicas(partition), current, self.epoch, unclean, |id| self.may_lead(id, partition))
    }

    /// Puts one member out of an ISR that is gone.
    fn without_dead_isr_member(&self, partition: Partition, current: &LeaderAndIsr) -> Option<Decision> {
        let dead = current.isr.iter().filter(|id| !self.has_replica(**id, partition));
        dead.filter_map(|id| election::removed_from_isr(*id, current, self.epoch)).next()
    }

    /// Moves leadership, or at least ISR membership, off a stopping broker.
    fn relieve(&self, broker: i32, partition: Partition, current: &LeaderAndIsr) -> Option<Decision> {
        if current.leader == broker {
            return election::moved_off(broker, self.replicas(partition), current, self.epoch, |id| {
                self.may_lead(id, partition)
            });
        }
        election::removed_from_isr(broker, current, self.epoch)
    }

    /// Whether a partition has the leader that an administrator's order is to give it.
    pub fn has_wanted_leader(&self, partition: Partition, unclean: bool) -> bool {
        let Some(leader) = self.leadership.get(&partition).map(|stored| stored.leader) else { return false };
        if unclean { self.has_replica(leader, partition) } else { self.replicas(partition).first() == Some(&leader) }
    }

    /// Where a partition's replicas are to be after an administrator's order: on the way to these brokers, or back.
    ///
    /// # Errors
    /// `UNKNOWN_TOPIC_OR_PARTITION`, `INVALID_REPLICA_ASSIGNMENT`, `NO_REASSIGNMENT_IN_PROGRESS`.
    pub fn reassigned(&self, partition: Partition, target: Option<&[i32]>) -> Result<Placement, ApiError> {
        let topic = self.topics.get(&partition.topic).filter(|_| !self.deleting.contains(&partition.topic));
        let placement = topic.and_then(|topic| topic.placements.get(&partition.index));
        let placement =
            placement.ok_or_else(|| ApiError::new(ErrorCode::UnknownTopicOrPartition, "there is no such partition"))?;
        reassignment::ordered(placement, target, |id| self.live(id) || placement.replicas.contains(&id))
    }

    /// The reassignments under way.
    pub fn moves(&self) -> impl Iterator<Item = (Partition, &Placement)> {
        let stay = self.topics.iter().filter(|(topic, _)| !self.deleting.contains(*topic));
        let all =
            stay.flat_map(|(topic, it)| it.placements.iter().map(|(index, placement)| (*topic, *index, placement)));
        let moving = all.filter(|(_, _, placement)| placement.is_moving());
        moving.map(|(topic, index, placement)| (Partition { topic, index }, placement))
    }

    /// The reassignments that are over, and where the replicas are then.
    pub fn settled_moves(&self) -> Vec<(Partition, Placement)> {
        let settled = |(partition, placement): (Partition, &Placement)| {
            let (placement, _) = placement.settled(&self.leadership.get(&partition)?.isr)?;
            Some((partition, placement))
        };
        self.moves().filter_map(settled).collect()
    }

    /// Gives a partition back to its preferred leader.
    fn elect_preferred(&self, partition: Partition, current: &LeaderAndIsr) -> Option<Decision> {
        election::preferred(self.replicas(partition), current, self.epoch, |id| self.may_lead(id, partition))
    }

    /// Partitions to give back: those of preferred leaders that lack more than `percentage` of their partitions.
    fn imbalanced(&self, percentage: i64) -> Vec<Partition> {
        let mut by_preferred: Map<i32, (i64, Vec<Partition>)> = Map::new();
        for (partition, it) in &self.leadership {
            let Some(preferred) = self.replicas(*partition).first() else { continue };
            if self.deleting.contains(&partition.topic) || !self.live(*preferred) {
                continue;
            }
            let (all, away) = by_preferred.entry(*preferred).or_default();
            *all += 1;
            if it.leader != *preferred {
                away.push(*partition);
            }
        }
        let imbalanced = by_preferred.into_values().filter(|(all, away)| away.len() as i64 * 100 > all * percentage);
        imbalanced.flat_map(|(_, away)| away).collect()
    }

    /// Partitions with more than one replica, one of them on this broker.
    fn partitions_of(&self, broker: i32) -> Vec<Partition> {
        let replicated = |it: &Partition| {
            let replicas = self.replicas(*it);
            replicas.contains(&broker) && replicas.len() > 1
        };
        self.leadership.keys().copied().filter(replicated).collect()
    }

    /// Whether a partition is led by this broker.
    pub fn leads(&self, broker: i32, partition: Partition) -> bool {
        self.leadership.get(&partition).is_some_and(|stored| stored.leader == broker)
    }

    /// A topic is to be deleted: returns its partitions and all replicas that must go first, or none if it is known already.
    pub fn begin_deletion(&mut self, topic: Name) -> Option<(Vec<Partition>, Doomed)> {
        if !self.deleting.insert(topic) {
            return None;
        }
        let partitions: Vec<Partition> = self.partitions().filter(|partition| partition.topic == topic).collect();
        let of = |partition: &Partition| {
            let partition = *partition;
            self.replicas(partition).iter().map(move |replica| (partition, *replica)).collect::<Vec<_>>()
        };
        let replicas: Doomed = partitions.iter().flat_map(of).collect();
        self.undeleted.insert(topic, replicas.clone());
        Some((partitions, replicas))
    }

    /// A broker has deleted replicas: returns the topics of which none is left.
    pub fn replicas_deleted(&mut self, broker: i32, deleted: &[Partition]) -> Vec<Name> {
        for partition in deleted {
            if let Some(undeleted) = self.undeleted.get_mut(&partition.topic) {
                undeleted.remove(&(*partition, broker));
            }
        }
        self.undeleted.iter().filter(|(_, left)| left.is_empty()).map(|(topic, _)| *topic).collect()
    }

    /// The replicas that a broker still has to delete.
    pub fn undeleted_on(&self, broker: i32) -> impl Iterator<Item = Partition> + '_ {
        self.undeleted
            .values()
            .flatten()
            .filter(move |(_, replica)| *replica == broker)
            .map(|(partition, _)| *partition)
    }

    /// Forgets a topic.
    pub fn forget(&mut self, topic: Name) {
        self.topics.remove(&topic);
        self.deleting.remove(&topic);
        self.undeleted.remove(&topic);
        self.leadership.retain(|partition, _| partition.topic != topic);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn broker(epoch: i64) -> LiveBroker {
        LiveBroker { address: Address::new("broker", 9092), epoch, rack: None }
    }

    /// Replicas; leader and ISR if they are stored.
    type Placed<'a> = (&'a [i32], Option<(i32, &'a [i32])>);

    fn image(live: &[i32], partitions: &[Placed]) -> Image {
        let mut image = Image { epoch: 3, ..Image::default() };
        image.brokers = live.iter().map(|id| (*id, broker(i64::from(*id)))).collect();
        let mut topic = Topic { id: Uuid::nil(), placements: Map::new(), unclean: false };
        for (index, (replicas, stored)) in partitions.iter().enumerate() {
            topic.placements.insert(index as i32, Placement::new(replicas.to_vec()));
            if let Some((leader, isr)) = stored {
                let stored = LeaderAndIsr { leader: *leader, isr: isr.to_vec(), ..LeaderAndIsr::default() };
                image.leadership.insert(Partition::new("orders", index as i32), stored);
            }
        }
        image.topics.insert(Name::new("orders"), topic);
        image
    }

    fn indexes(partitions: Vec<Partition>) -> Vec<i32> {
        partitions.iter().map(|partition| partition.index).collect()
    }

    #[test]
    fn a_bounced_broker_is_told_by_its_epoch() {
        let known = image(&[1, 2, 3], &[]);
        let found = Map::from([(1, broker(1)), (2, broker(77)), (4, broker(4))]);
        let changes = known.changes(&found);
        assert_eq!((changes.joined, changes.left), (Set::from([4]), Set::from([3])));
        assert_eq!(changes.bounced, Set::from([2]));
    }

    #[test]
    fn new_offline_and_dead_are_told_apart() {
        let image = image(
            &[2, 3],
            &[
                (&[1, 2, 3], None),
                (&[1, 2, 3], Some((1, &[1, 2, 3]))),
                (&[2, 1, 3], Some((2, &[2, 1]))),
                (&[1, 2, 3], Some((-1, &[1]))),
                (&[2, 3], Some((2, &[2, 3]))),
            ],
        );
        assert_eq!(indexes(image.new_partitions()), [0]);
        assert_eq!(indexes(image.offline_partitions()), [1, 3]);
        assert_eq!(indexes(image.partitions_with_dead_isr_members()), [1, 2]);
        let partition = Partition::new("orders", 1);
        let decision = image.elect_offline(partition, &image.leadership[&partition], false).unwrap();
        assert_eq!((decision.next.leader, decision.next.isr), (2, vec![2, 3]));
    }

    #[test]
    fn a_stopping_broker_keeps_what_it_leads_until_moved_but_gets_nothing_new() {
        let mut image = image(&[1, 2], &[(&[1, 2], Some((1, &[1, 2]))), (&[1, 2], Some((-1, &[1])))]);
        image.stopping.insert(1);
        let first = Partition::new("orders", 0);
        assert_eq!(image.elect_offline(first, &image.leadership[&first], false), None, "its leader is alive");
        let relieved = image.relieve(1, first, &image.leadership[&first]).unwrap();
        assert_eq!((relieved.next.leader, relieved.next.isr), (2, vec![2]));
        let second = Partition::new("orders", 1);
        assert_eq!(image.elect_offline(second, &image.leadership[&second], false), None);
    }

    #[test]
    fn no_occasion_concerns_a_topic_that_is_being_deleted() {
        let mut image = image(&[2, 3], &[(&[1, 2, 3], Some((1, &[1, 2, 3]))), (&[3, 2], Some((2, &[2, 3])))]);
        let occasions = [
            Occasion::DeadLeaders,
            Occasion::DeadMembers,
            Occasion::Drift(0),
            Occasion::Stopping(2),
            Occasion::Ordered { unclean: false },
        ];
        assert!(occasions.into_iter().all(|occasion| !image.concerned(occasion).is_empty()));
        image.begin_deletion(Name::new("orders"));
        assert!(occasions.into_iter().all(|occasion| image.concerned(occasion).is_empty()));
    }

    #[test]
    fn each_occasion_decides_for_the_partitions_that_it_concerns() {
        let image = image(
            &[1, 2],
            &[(&[1, 2, 3], Some((3, &[1, 2, 3]))), (&[2, 1], Some((2, &[2, 1]))), (&[1, 2], Some((2, &[1, 2])))],
        );
        let decided = |occasion| {
            let decisions = image.step(occasion, &image.concerned(occasion));
            decisions.into_iter().map(|(it, to)| (it.index, to.next.leader, to.next.isr)).collect::<Vec<_>>()
        };
        assert_eq!(decided(Occasion::DeadLeaders), [(0, 1, vec![1, 2])]);
        assert_eq!(decided(Occasion::DeadMembers), [(0, -1, vec![1, 2])]);
        assert_eq!(decided(Occasion::Drift(10)), [(0, 1, vec![1, 2, 3]), (2, 1, vec![1, 2])]);
        assert_eq!(decided(Occasion::Stopping(2)), [(0, 3, vec![1, 3]), (1, 1, vec![1]), (2, 1, vec![1])]);
    }

    #[test]
    fn a_topic_is_deleted_when_no_replica_is_left() {
        let mut image = image(&[1, 2], &[(&[1, 2], Some((1, &[1, 2])))]);
        let (topic, partition) = (Name::new("orders"), Partition::new("orders", 0));
        let (partitions, replicas) = image.begin_deletion(topic).unwrap();
        assert_eq!((partitions, replicas), (vec![partition], Set::from([(partition, 1), (partition, 2)])));
        assert!(image.begin_deletion(topic).is_none(), "once is enough");
        assert!(image.replicas_deleted(1, &[partition]).is_empty());
        assert_eq!(image.undeleted_on(2).collect::<Vec<_>>(), [partition]);
        assert_eq!(image.replicas_deleted(2, &[partition]), [topic]);
        image.forget(topic);
        assert!(image.replicas_deleted(2, &[partition]).is_empty());
    }

    #[test]
    fn a_replica_whose_log_directory_failed_is_as_gone_as_one_on_a_dead_broker() {
        let mut image = image(&[1, 2], &[(&[1, 2], Some((1, &[1, 2]))), (&[1, 2], Some((1, &[1, 2])))]);
        image.lost.insert((1, Partition::new("orders", 0)));
        assert_eq!(indexes(image.concerned(Occasion::DeadLeaders)), [0]);
        let elected = image.step(Occasion::DeadLeaders, &image.concerned(Occasion::DeadLeaders));
        assert_eq!((elected[0].1.next.leader, image.offline_replicas(Partition::new("orders", 0))), (2, vec![1]));
        assert!(image.offline_replicas(Partition::new("orders", 1)).is_empty());
    }

    #[test]
    fn only_brokers_that_lack_many_of_their_leaderships_get_them_back() {
        let mut partitions: Vec<Placed> = vec![(&[1, 2], Some((1, &[1, 2]))); 9];
        partitions.push((&[1, 2], Some((2, &[1, 2]))));
        partitions.push((&[2, 1], Some((1, &[1, 2]))));
        let image = image(&[1, 2], &partitions);
        assert_eq!(indexes(image.imbalanced(10)), [10], "1 lacks exactly 10 %, 2 lacks all");
        assert_eq!(indexes(image.imbalanced(9)), [9, 10]);
    }

    #[test]
    fn a_reassignment_is_over_when_its_new_replicas_are_in_sync() {
        let (topic, partition) = (Name::new("orders"), Partition::new("orders", 0));
        let mut image = image(&[1, 2, 3], &[(&[1, 2], Some((1, &[1, 2])))]);
        let moved = image.reassigned(partition, Some(&[3, 1])).unwrap();
        image.topics.get_mut(&topic).unwrap().placements.insert(0, moved);
        assert_eq!((image.moves().count(), image.settled_moves()), (1, vec![]));
        image.leadership.get_mut(&partition).unwrap().isr = vec![1, 2, 3];
        assert_eq!(image.settled_moves(), [(partition, Placement::new(vec![3, 1]))]);
        image.deleting.insert(topic);
        assert_eq!(image.moves().count(), 0);
        let refused = image.reassigned(partition, None).unwrap_err().error;
        assert_eq!(refused, ErrorCode::UnknownTopicOrPartition, "its topic is being deleted");
    }

    #[test]
    fn replicas_move_only_to_live_brokers_and_stay_where_they_are_otherwise() {
        let image = image(&[1, 2], &[(&[1, 3], Some((1, &[1])))]);
        let errors = [Some(&[1, 2][..]), Some(&[3, 1]), Some(&[4, 1]), None]
            .map(|target| image.reassigned(Partition::new("orders", 0), target).err().map(|refused| refused.error));
        let (invalid, idle) = (ErrorCode::InvalidReplicaAssignment, ErrorCode::NoReassignmentInProgress);
        assert_eq!(errors, [None, None, Some(invalid), Some(idle)]);
    }
}
