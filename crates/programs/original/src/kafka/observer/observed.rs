//! Turns the responses of Kafka's processes into the events that simulated nodes emit. Only changes become events.

use plan::OFFSETS_TOPIC;
use sorted::{Map, Set};
use trace::{BrokerList, EventKind, GroupState, Name, Partition, QuorumRole, ZabRole, broker_name};
use wire::kafka::messages::{ListOffsetsResponse, MetadataResponse, OffsetFetchResponse};

use super::groups::GroupDescription;
use crate::kafka::connection::EARLIEST_TIMESTAMP;

/// Events, each with the node that it is about.
pub type NodeEvents = Vec<(Name, EventKind)>;

/// A partition as a Metadata response describes it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct PartitionMetadata {
    leader: i32,
    epoch: i32,
    isr: BrokerList,
    replicas: BrokerList,
}

/// The cluster state that has been reported as events so far.
#[derive(Default)]
pub struct ObservedState {
    /// The last response of each broker that is connected.
    metadata: Map<i32, MetadataResponse>,
    brokers: Set<i32>,
    controller: Option<i32>,
    controller_epoch: i32,
    /// The controller in a KRaft broker's metadata is a random broker.
    is_kraft: bool,
    /// The process and epoch of each ZooKeeper member that led.
    zookeeper_leaders: Set<(u32, u32)>,
    /// The ids of deleted topics, which a broker that is cut off still lists.
    deleted_topic_ids: Set<u128>,
    /// Each partition, and how often it changed.
    partitions: Map<Partition, (PartitionMetadata, i32)>,
    /// The leader and leader epoch that each connected broker reports for its own replicas.
    replicas: Map<(i32, Partition), (i32, i32)>,
    /// The last listed offset, keyed by broker, partition and ListOffsets timestamp.
    offsets: Map<(i32, Partition, i64), i64>,
    /// The coordinator, state and size of each group.
    groups: Map<Name, (i32, GroupState, u32)>,
    commits: Map<(Name, Partition), i64>,
}

impl ObservedState {
    /// Creates an empty state for a KRaft or ZooKeeper cluster.
    pub fn new(is_kraft: bool) -> ObservedState {
        ObservedState { is_kraft, ..ObservedState::default() }
    }

    /// Forgets a broker after its connection is lost. The next connection may reach a new process, whose replicas the
    /// run considers offline.
    pub fn on_disconnect(&mut self, broker: i32) {
        self.metadata.remove(&broker);
        self.replicas.retain(|(id, _), _| *id != broker);
    }

    /// Handles a broker's Metadata response for all topics.
    pub fn on_metadata(&mut self, broker: i32, response: MetadataResponse) -> NodeEvents {
        let mut events = self.on_cluster_metadata(broker, response);
        self.update_replicas(broker, &mut events);
        events
    }

    /// The same without the roles of the broker's own replicas.
    pub(super) fn on_cluster_metadata(&mut self, broker: i32, mut response: MetadataResponse) -> NodeEvents {
        response.topics.retain(|topic| !self.deleted_topic_ids.contains(&topic.topic_id.as_u128()));
        // A broker that does not list itself has not registered yet, or is fenced.
        if response.brokers.iter().all(|it| it.node_id.0 != broker) || self.metadata.get(&broker) == Some(&response) {
            return Vec::new();
        }
        let mut events = Vec::new();
        for broker in response.brokers.iter().map(|broker| broker.node_id.0).filter(|id| self.brokers.insert(*id)) {
            events.push((broker_name(broker), EventKind::BrokerUnfenced { broker, broker_epoch: 0 }));
        }
        self.detect_deletions(broker, &response, &mut events);
        self.metadata.insert(broker, response);
        self.update_controller(&mut events);
        for (partition, info) in newest_partitions(&self.metadata) {
            self.update_partition(partition, info, &mut events);
        }
        events
    }

    /// A topic is deleted when a broker stops listing it, or lists it under another id.
    fn detect_deletions(&mut self, broker: i32, response: &MetadataResponse, events: &mut NodeEvents) {
        let listed: Set<_> = response.topics.iter().map(|topic| (&topic.name, topic.topic_id)).collect();
        let before = self.metadata.remove(&broker).map(|before| before.topics).unwrap_or_default();
        for gone in before.iter().filter(|topic| !listed.contains(&(&topic.name, topic.topic_id))) {
            let Some(topic) = gone.name.as_ref().map(|name| Name::new(name.as_str())) else { continue };
            // Topics have no id before protocol version 2.8.
            self.deleted_topic_ids.extend(Some(gone.topic_id.as_u128()).filter(|id| *id != 0));
            for other in self.metadata.values_mut() {
                other.topics.retain(|it| (&it.name, it.topic_id) != (&gone.name, gone.topic_id));
            }
            self.partitions.retain(|partition, _| partition.topic != topic);
            self.replicas.retain(|(_, partition), _| partition.topic != topic);
            self.offsets.retain(|(_, partition, _), _| partition.topic != topic);
            events.push((Name::new("world"), EventKind::TopicDeleted { topic }));
        }
    }

    /// Takes the controller that most brokers name, since an isolated broker may name a previous one.
    fn update_controller(&mut self, events: &mut NodeEvents) {
        let mut votes: Map<i32, usize> = Map::new();
        self.metadata.values().for_each(|response| *votes.entry(response.controller_id.0).or_default() += 1);
        let majority = votes.into_iter().max_by_key(|(id, count)| (*count, Some(*id) == self.controller));
        if let Some((id, _)) = majority.filter(|(id, _)| !self.is_kraft && *id > 0 && Some(*id) != self.controller) {
            self.controller = Some(id);
            self.controller_epoch += 1;
            events.push((broker_name(id), EventKind::ControllerElected { epoch: self.controller_epoch }));
        }
    }

    fn update_partition(&mut self, partition: Partition, info: PartitionMetadata, events: &mut NodeEvents) {
        let node = Name::new("world");
        let PartitionMetadata { leader, epoch: leader_epoch, isr, replicas } = info;
        let before = self.partitions.get(&partition).copied();
        match before {
            None => events.push((node, EventKind::PartitionCreated { partition, replicas })),
            Some((old, _)) if old.epoch > leader_epoch || old == info => return,
            Some((old, _)) if old.replicas != replicas => {
                let (adding, removing) = Default::default();
                events.push((node, EventKind::ReplicasPlaced { partition, replicas, adding, removing }));
            }
            Some(_) => {}
        }
        let partition_epoch = before.map_or(0, |(_, changes)| changes + 1);
        self.partitions.insert(partition, (info, partition_epoch));
        let decided = EventKind::LeadershipDecided {
            partition,
            leader,
            leader_epoch,
            isr,
            partition_epoch,
            controller_epoch: self.controller_epoch,
            unclean: false,
        };
        events.push((node, decided));
    }

    /// Handles an election that the new leader has logged before any poll has shown it.
    pub(super) fn on_election(&mut self, partition: Partition, leader: i32, epoch: i32, isr: BrokerList) -> NodeEvents {
        let mut events = Vec::new();
        if let Some(&(old, _)) = self.partitions.get(&partition).filter(|(old, _)| old.epoch < epoch) {
            self.update_partition(partition, PartitionMetadata { leader, epoch, isr, ..old }, &mut events);
        }
        events
    }

    pub(super) fn partition_epoch(&self, partition: Partition) -> i32 {
        self.partitions.get(&partition).map_or(0, |(_, changes)| *changes)
    }

    pub(super) fn leader(&self, partition: Partition) -> Option<i32> {
        Some(self.partitions.get(&partition)?.0.leader)
    }

    pub(super) fn is_deleted(&self, topic_id: u128) -> bool {
        self.deleted_topic_ids.contains(&topic_id)
    }

    /// Whether the partition does not exist, or has no replica on the broker.
    pub(super) fn is_moved_off(&self, partition: Partition, broker: i32) -> bool {
        self.partitions.get(&partition).is_none_or(|(info, _)| !info.replicas.contains(broker))
    }

    pub(super) fn topic_name(&self, topic_id: u128) -> Option<Name> {
        let mut topics = self.metadata.values().flat_map(|response| &response.topics);
        Some(Name::new(topics.find(|topic| topic.topic_id.as_u128() == topic_id)?.name.as_ref()?))
    }

    /// The replicas that a broker has by its own metadata, each with its topic id.
    pub(super) fn replicas_listed_by(&self, broker: i32) -> Vec<(Partition, u128)> {
        let mut replicas = Vec::new();
        for topic in self.metadata.get(&broker).into_iter().flat_map(|response| &response.topics) {
            let name = Name::new(topic.name.as_ref().map_or("", |name| name.as_str()));
            let own = topic.partitions.iter().filter(|it| it.replica_nodes.iter().any(|id| id.0 == broker));
            replicas
                .extend(own.map(|it| (Partition { topic: name, index: it.partition_index }, topic.topic_id.as_u128())));
        }
        replicas
    }

    /// Each known broker, whether it lists itself, and the number of other brokers that list it less that of those that
    /// do not. The number is `None` without other brokers.
    pub(super) fn broker_listings(&self) -> impl Iterator<Item = (i32, bool, Option<i32>)> {
        self.brokers.iter().map(|&broker| {
            let others = self.metadata.iter().filter(|(id, _)| **id != broker);
            let votes = others.map(|(_, it)| if it.brokers.iter().any(|it| it.node_id.0 == broker) { 1 } else { -1 });
            (broker, self.metadata.contains_key(&broker), votes.reduce(|sum, vote| sum + vote))
        })
    }

    /// Notes a commit that has been reported, so that no poll reports it again.
    pub(super) fn note_commit(&mut self, group: Name, partition: Partition, offset: i64) {
        self.commits.insert((group, partition), offset);
    }

    /// Reports a replica as running once its own broker describes the partition. `in-sync()` waits for that, because
    /// the ISR may still include a killed process.
    fn update_replicas(&mut self, broker: i32, events: &mut NodeEvents) {
        let Some(response) = self.metadata.get(&broker) else { return };
        let local_partitions = partitions(response).filter(|(_, info)| info.replicas.contains(broker));
        for (partition, PartitionMetadata { leader, epoch: leader_epoch, isr, .. }) in local_partitions {
            if self.replicas.insert((broker, partition), (leader, leader_epoch)) == Some((leader, leader_epoch)) {
                continue;
            }
            // Clients cannot see the log end offset.
            let (log_end, partition_epoch) = (0, self.partitions.get(&partition).map_or(0, |(_, changes)| *changes));
            let role = match leader == broker {
                true => EventKind::BecameLeader { partition, leader_epoch, log_end, isr, partition_epoch },
                false => EventKind::BecameFollower { partition, leader_epoch, leader, log_end },
            };
            events.push((broker_name(broker), role));
        }
    }

    /// The partitions of user topics that a broker leads, sorted.
    pub fn led_by(&self, broker: i32) -> Vec<Partition> {
        let led = self.partitions.iter().filter(|(_, (info, _))| info.leader == broker);
        led.map(|(partition, _)| *partition).filter(|partition| !partition.topic.as_str().starts_with("__")).collect()
    }

    /// The broker that leads the group's partition of the offsets topic.
    pub fn coordinator(&self, group: Name) -> Option<i32> {
        let count = self.partitions.keys().filter(|partition| partition.topic.as_str() == OFFSETS_TOPIC).count();
        let index = state::partition_for(group.as_str(), count as i32)?;
        Some(self.partitions.get(&Partition::new(OFFSETS_TOPIC, index))?.0.leader)
    }

    /// Handles a leader's ListOffsets response for `timestamp`.
    pub fn on_offsets(&mut self, broker: i32, timestamp: i64, response: &ListOffsetsResponse) -> NodeEvents {
        let mut events = Vec::new();
        for topic in &response.topics {
            for listed in topic.partitions.iter().filter(|listed| listed.error_code == 0) {
                let (partition, to) = (Partition::new(topic.name.as_str(), listed.partition_index), listed.offset);
                if self.offsets.insert((broker, partition, timestamp), to).unwrap_or(0) != to {
                    let moved = match timestamp {
                        EARLIEST_TIMESTAMP => EventKind::LogStartMoved { partition, to },
                        _ => EventKind::HighWatermarkMoved {
                            partition,
                            to,
                            leader_epoch: listed.leader_epoch,
                            leading: true,
                        },
                    };
                    events.push((broker_name(broker), moved));
                }
            }
        }
        events
    }

    /// Handles a coordinator's description of a group, which does not include generations or epochs.
    pub fn on_group(&mut self, broker: i32, group: Name, description: GroupDescription) -> NodeEvents {
        let GroupDescription { state, members } = description;
        if self.groups.insert(group, (broker, state, members)) == Some((broker, state, members)) {
            return Vec::new();
        }
        vec![(broker_name(broker), EventKind::GroupStateChanged { group, state, generation: 0, members })]
    }

    /// Handles an OffsetFetch response with a group's committed offsets.
    pub fn on_commits(&mut self, broker: i32, group: Name, response: &OffsetFetchResponse) -> NodeEvents {
        let mut events = Vec::new();
        for topic in &response.topics {
            for commit in topic.partitions.iter().filter(|it| it.error_code == 0 && it.committed_offset >= 0) {
                let partition = Partition::new(topic.name.as_str(), commit.partition_index);
                let (offset, member) = (commit.committed_offset, Name::new(""));
                if self.commits.insert((group, partition), offset) != Some(offset) {
                    let committed =
                        EventKind::OffsetCommitted { group, partition, offset, member, generation: -1, at: -1 };
                    events.push((broker_name(broker), committed));
                }
            }
        }
        events
    }

    /// Handles a KRaft controller's claim to lead. Ignores old epochs, since an isolated controller may keep claiming.
    pub fn on_quorum_leader(&mut self, node: Name, epoch: i32) -> NodeEvents {
        if epoch <= self.controller_epoch {
            return Vec::new();
        }
        self.controller_epoch = epoch;
        let role = EventKind::QuorumRoleChanged { role: QuorumRole::Leader, epoch };
        vec![(node, role), (node, EventKind::ControllerElected { epoch })]
    }

    /// Handles the output of ZooKeeper's `srvr` command.
    pub fn on_zookeeper_status(&mut self, node: Name, process: u32, status: &str) -> NodeEvents {
        let field = |name: &str| status.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_default();
        // The epoch is the upper half of the zxid.
        let epoch = u64::from_str_radix(field("Zxid: 0x"), 16).map_or(0, |zxid| (zxid >> 32) as u32);
        if ["leader", "standalone"].contains(&field("Mode: ")) && self.zookeeper_leaders.insert((process, epoch)) {
            return vec![(node, EventKind::ZabRoleChanged { role: ZabRole::Leading, epoch })];
        }
        Vec::new()
    }
}

/// The partitions as one broker describes them.
fn partitions(response: &MetadataResponse) -> impl Iterator<Item = (Partition, PartitionMetadata)> {
    let named = response.topics.iter().filter_map(|topic| Some((topic.name.as_ref()?, &topic.partitions)));
    named.flat_map(|(name, partitions)| {
        partitions.iter().map(|partition| {
            let info = PartitionMetadata {
                leader: partition.leader_id.0,
                epoch: partition.leader_epoch,
                isr: BrokerList::new(partition.isr_nodes.iter().map(|id| id.0)).sorted(),
                replicas: BrokerList::new(partition.replica_nodes.iter().map(|id| id.0)),
            };
            (Partition::new(name.as_str(), partition.partition_index), info)
        })
    })
}

/// Picks each partition's description with the highest leader epoch. On a tie, prefers the one from the leader itself.
fn newest_partitions(responses: &Map<i32, MetadataResponse>) -> Map<Partition, PartitionMetadata> {
    let mut all: Map<Partition, PartitionMetadata> = Map::new();
    for (broker, response) in responses {
        for (partition, info) in partitions(response) {
            let is_better = |best: &PartitionMetadata| (info.epoch, info.leader == *broker) > (best.epoch, false);
            if all.get(&partition).is_none_or(is_better) {
                all.insert(partition, info);
            }
        }
    }
    all
}

#[cfg(test)]
pub(super) mod tests {
    use state::{ClusterState, ReplicaRole};
    use trace::{Event, EventId, StopReason};
    use wire::kafka::messages::metadata_response::{
        MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
    };
    use wire::kafka::{BrokerId, StrBytes, TopicName};

    use super::*;

    pub fn metadata_response(leader: i32, epoch: i32, isr: &[i32]) -> MetadataResponse {
        let ids = |ids: &[i32]| ids.iter().map(|id| BrokerId(*id)).collect::<Vec<_>>();
        let partition = MetadataResponsePartition::default()
            .with_leader_id(BrokerId(leader))
            .with_leader_epoch(epoch)
            .with_replica_nodes(ids(&[1, 2, 3]))
            .with_isr_nodes(ids(isr));
        let topic = MetadataResponseTopic::default()
            .with_name(Some(TopicName(StrBytes::from_static_str("orders"))))
            .with_partitions(vec![partition]);
        let brokers = [1, 2, 3].map(|id| MetadataResponseBroker::default().with_node_id(BrokerId(id)));
        MetadataResponse::default()
            .with_controller_id(BrokerId(2))
            .with_brokers(brokers.into())
            .with_topics(vec![topic])
    }

    fn leaders(events: &[(Name, EventKind)]) -> Vec<(i32, usize)> {
        let led = events.iter().filter_map(|(_, kind)| match kind {
            EventKind::LeadershipDecided { leader, isr, .. } => Some((*leader, isr.len())),
            _ => None,
        });
        led.collect()
    }

    fn apply_events(state: &mut ClusterState, events: NodeEvents) {
        for (node, kind) in events {
            state.apply(&Event { id: EventId(state.last.0 + 1), at: 0, node, cause: EventId::ROOT, kind });
        }
    }

    #[test]
    fn stale_metadata_from_an_isolated_broker_is_ignored() {
        let mut observed = ObservedState::new(false);
        let first = observed.on_metadata(1, metadata_response(1, 0, &[1, 2, 3]));
        assert_eq!(leaders(&first), [(1, 3)]);
        assert!(first.contains(&(Name::new("broker-2"), EventKind::ControllerElected { epoch: 1 })));
        assert_eq!(leaders(&observed.on_metadata(2, metadata_response(2, 1, &[2, 3]))), [(2, 2)]);
        observed.on_disconnect(2);
        assert_eq!(leaders(&observed.on_metadata(1, metadata_response(1, 0, &[1]))), []);
    }

    #[test]
    fn a_replica_is_online_only_after_its_brokers_current_process_responds() {
        let (mut observed, mut state) = (ObservedState::new(true), ClusterState::default());
        let role =
            |state: &ClusterState| state.partitions[&Partition::new("orders", 0)].replicas.get(&3).map(|it| it.role);
        apply_events(&mut state, observed.on_metadata(1, metadata_response(1, 0, &[1, 2, 3])));
        assert_eq!(role(&state), None);
        for _ in 0..2 {
            apply_events(&mut state, observed.on_metadata(3, metadata_response(1, 0, &[1, 2, 3])));
            assert_eq!(role(&state), Some(ReplicaRole::Follower(1)));
            apply_events(&mut state, vec![(broker_name(3), EventKind::NodeStopped { reason: StopReason::Crash })]);
            observed.on_disconnect(3);
            apply_events(&mut state, observed.on_metadata(2, metadata_response(1, 0, &[1, 2, 3])));
            assert_eq!(role(&state), Some(ReplicaRole::Offline));
        }
    }

    #[test]
    fn the_kraft_controller_is_the_quorum_leader_and_not_the_broker_that_metadata_names() {
        let (mut observed, mut state) = (ObservedState::new(true), ClusterState::default());
        apply_events(&mut state, observed.on_metadata(1, metadata_response(1, 0, &[1, 2, 3])));
        assert_eq!(state.controller, None);
        let (new, deposed) = (Name::new("controller-3"), Name::new("controller-1"));
        apply_events(&mut state, [observed.on_quorum_leader(new, 5), observed.on_quorum_leader(deposed, 4)].concat());
        assert_eq!((state.controller, state.quorum_leader()), (Some((new, 5)), Some(new)));
    }

    #[test]
    fn a_topic_that_is_deleted_and_created_again_begins_with_a_lower_epoch() {
        let mut observed = ObservedState::new(true);
        observed.on_metadata(1, metadata_response(2, 7, &[1, 2]));
        observed.on_metadata(2, metadata_response(2, 7, &[1, 2]));
        let deleted = observed.on_metadata(1, metadata_response(2, 7, &[]).with_topics(Vec::new()));
        assert_eq!(deleted, [(Name::new("world"), EventKind::TopicDeleted { topic: Name::new("orders") })]);
        assert_eq!(leaders(&observed.on_metadata(1, metadata_response(1, 0, &[1, 2, 3]))), [(1, 3)]);
    }

    #[test]
    fn the_zookeeper_leader_is_read_from_the_srvr_command() {
        let (mut observed, node) = (ObservedState::new(false), Name::new("zk-2"));
        for other in
            ["Zxid: 0x300000002\nMode: follower\n", "This ZooKeeper instance is not currently serving requests", ""]
        {
            assert_eq!(observed.on_zookeeper_status(node, 7, other), []);
        }
        let leads = observed.on_zookeeper_status(node, 7, "Outstanding: 0\nZxid: 0x300000002\nMode: leader\n");
        assert_eq!(leads, [(node, EventKind::ZabRoleChanged { role: ZabRole::Leading, epoch: 3 })]);
    }
}
