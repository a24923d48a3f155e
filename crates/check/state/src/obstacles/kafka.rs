//! Finds the reason why a partition or a consumer group is unavailable.

use plan::{Plan, Scope};
use trace::{EventId, GroupState, Name, Partition, broker_name};

use crate::fold::ClusterState;
use crate::fold::kafka::SharePartition;
use crate::obstacles::{Diagnosis, Obstacle};

impl ClusterState {
    /// The most serious reason why a partition cannot accept `acks=all` writes or is under-replicated.
    pub fn obstacle_of_partition(&self, partition: Partition, min_insync: usize) -> Option<Obstacle> {
        self.diagnose_leader(partition)
            .or_else(|| self.describe_isr(partition, min_insync))
            .map(Diagnosis::into_obstacle)
    }

    pub(crate) fn diagnose_leader(&self, partition: Partition) -> Option<Diagnosis> {
        let Some(state) = self.partitions.get(&partition).filter(|state| !state.deleted) else {
            return Some(Diagnosis::new(EventId::ROOT, format!("{partition} does not exist")));
        };
        let Some(leader) = state.leader.map(broker_name) else {
            let (candidates, label) = match state.isr.len() {
                0 => (state.assignment, "replicas are"),
                _ => (state.isr, "ISR is"),
            };
            let label = if state.assignment.len() == 1 { "only replica is" } else { label };
            let last = candidates.iter().map(broker_name).find_map(|broker| self.obstacle_of_node(broker));
            let reason_suffix =
                last.as_ref().map_or(String::new(), |last| format!(", and its {label} {candidates}: {}", last.words));
            let event = last.map_or(state.event, |last| last.event);
            let diagnosis = Diagnosis::new(event, format!("{partition} has no leader{reason_suffix}"));
            let has_candidate = state.assignment.iter().any(|id| self.node_problem(broker_name(id)).is_none());
            return Some(if has_candidate {
                diagnosis.decided_by(Scope::Topic, "unclean.leader.election.enable")
            } else {
                diagnosis
            });
        };
        let (event, problem) = self.node_problem(leader)?;
        Some(Diagnosis::new(event, format!("{leader}, which leads {partition}, {problem}")))
    }

    /// Describes an ISR that is too small for writes with `acks=all`.
    pub(crate) fn diagnose_isr(&self, partition: Partition, plan: &Plan) -> Option<Diagnosis> {
        let state = self.partitions.get(&partition)?;
        let config = match plan.topics().iter().find(|it| it.name == partition.topic.as_str()) {
            Some(topic) => topic.effective_config(plan.machines()),
            None => plan.machines().broker_config(1),
        };
        // From Kafka 3.7 the setting is capped at the number of replicas (KAFKA-15583).
        let cap = if plan.machines().is_at_least(3, 7) { state.assignment.len() } else { usize::MAX };
        let min_insync = usize::try_from(config.integer("min.insync.replicas")).unwrap_or(1).min(cap);
        self.describe_isr(partition, min_insync).filter(|_| state.isr.len() < min_insync)
    }

    fn describe_isr(&self, partition: Partition, min_insync: usize) -> Option<Diagnosis> {
        let state = self.partitions.get(&partition)?;
        let (isr, replica_count) = (state.isr.sorted(), state.assignment.len());
        let problem = match state.isr.len() {
            size if size < min_insync => {
                format!("{partition} has the ISR {isr}, which is below min.insync.replicas={min_insync}")
            }
            size if size < replica_count => {
                format!("{partition} has the ISR {isr}, not all of its {replica_count} replicas")
            }
            _ => return None,
        };
        let missing = state.assignment.iter().filter(|id| !state.isr.contains(*id)).map(broker_name);
        let missing: Vec<Obstacle> = missing.filter_map(|broker| self.obstacle_of_node(broker)).collect();
        // Blames the replica that failed last.
        if let Some(last) = missing.iter().map(|obstacle| obstacle.event).max() {
            let reasons: Vec<&str> = missing.iter().map(|obstacle| obstacle.words.as_str()).collect();
            return Some(Diagnosis::new(last, format!("{problem}: {}", reasons.join(", "))));
        }
        // No missing replica's node has a problem, so one is stuck. Its last event shows where.
        let stuck = state.replicas.iter().find(|(id, _)| state.assignment.contains(**id) && !state.isr.contains(**id));
        Some(Diagnosis::new(stuck.map_or(state.event, |(_, replica)| replica.event), problem))
    }

    /// The reason why a coordinator that runs cannot store a group's assignment and offsets.
    pub fn obstacle_of_offsets_topic(&self, group: Name, plan: &Plan) -> Option<Obstacle> {
        self.diagnose_offsets_topic(group, plan).map(Diagnosis::into_obstacle)
    }

    pub(crate) fn diagnose_offsets_topic(&self, group: Name, plan: &Plan) -> Option<Diagnosis> {
        // A stable group reads on without commits.
        self.groups.get(&group).filter(|it| it.state != GroupState::Stable && it.size > 0)?;
        let partition = self.offsets_partition(group).filter(|it| self.diagnose_leader(*it).is_none())?;
        let Diagnosis { event, words, .. } = self.diagnose_isr(partition, plan)?;
        Some(Diagnosis::new(
            event,
            format!("storing the assignment of group {group} fails with NOT_ENOUGH_REPLICAS, because {words}"),
        ))
    }

    /// The reason why a group is not working: it has no coordinator, has no members or is rebalancing, or a member's
    /// node has a problem.
    pub fn obstacle_of_group(&self, group: Name) -> Option<Obstacle> {
        self.diagnose_group(group).map(Diagnosis::into_obstacle)
    }

    fn diagnose_group(&self, group: Name) -> Option<Diagnosis> {
        let Some(offsets_partition) = self.offsets_partition(group) else {
            let reason = format!("no broker coordinates group {group}, because __consumer_offsets does not exist");
            return Some(Diagnosis::new(EventId::ROOT, reason));
        };
        if let Some(cause) = self.diagnose_leader(offsets_partition) {
            let words = format!("no broker coordinates group {group}: {}", cause.words);
            return Some(Diagnosis::new(cause.event, words));
        }
        let Some(state) = self.groups.get(&group) else {
            return Some(Diagnosis::new(EventId::ROOT, format!("no consumer has joined group {group}")));
        };
        let mut members = state.members.values().map(|member| member.client);
        if let Some((member, (event, problem))) = members.find_map(|member| Some((member, self.node_problem(member)?)))
        {
            return Some(Diagnosis::new(event, format!("{member}, a member of group {group}, {problem}")));
        }
        match state.state {
            GroupState::Stable => None,
            GroupState::Empty | GroupState::Dead => {
                Some(Diagnosis::new(state.event, format!("group {group} has no members")))
            }
            _ => Some(Diagnosis::new(state.event, format!("group {group} has not finished its rebalance"))),
        }
    }

    /// The reason why a group is not consuming a partition: the group is not working, no member owns the partition, a
    /// record's lock has expired, or the owner is stuck.
    pub fn obstacle_of_reader(&self, group: Name, partition: Partition) -> Option<Obstacle> {
        self.diagnose_reader(group, partition).map(Diagnosis::into_obstacle).or_else(|| {
            let state = self.groups.get(&group)?;
            let owner = state.members.values().find(|member| member.assigned.contains(&partition))?.client;
            let event = self.clients.get(&owner).map_or(state.event, |client| client.event);
            Some(Obstacle::new(
                event,
                format!("{owner}, which owns {partition}, makes no progress, and no event says why"),
            ))
        })
    }

    pub(crate) fn diagnose_reader(&self, group: Name, partition: Partition) -> Option<Diagnosis> {
        if let Some(diagnosis) = self.diagnose_group(group) {
            return Some(diagnosis);
        }
        let state = self.groups.get(&group).filter(|state| !state.has_unknown_members())?;
        if !state.members.values().any(|member| member.assigned.contains(&partition)) {
            return Some(Diagnosis::new(state.event, format!("no member of group {group} owns {partition}")));
        }
        let share = self.share_groups.get(&group).and_then(|it| it.partitions.get(&partition));
        let (offset, event) = share.and_then(SharePartition::first_expired_lock)?;
        let reason = format!(
            "the lock of offset {offset} in {partition} expired before an acknowledgement (share.record.lock.duration.ms)"
        );
        Some(Diagnosis::new(event, reason))
    }
}

#[cfg(test)]
mod tests {
    use trace::{BrokerList, Event, EventKind, StopReason};

    use super::*;

    /// Applies (node, event) pairs. The first event has id 1.
    fn fold(story: Vec<(&str, EventKind)>) -> ClusterState {
        let mut state = ClusterState::default();
        for (i, (node, kind)) in story.into_iter().enumerate() {
            let id = EventId(i as u64 + 1);
            state.apply(&Event { id, at: id.0, node: Name::new(node), cause: EventId::ROOT, kind });
        }
        state
    }

    fn partition() -> Partition {
        Partition::new("orders", 0)
    }

    /// Three running brokers, with broker-1 as the partition's leader.
    fn cluster() -> Vec<(&'static str, EventKind)> {
        let all = BrokerList::new([1, 2, 3]);
        let started = || EventKind::NodeStarted { incarnation: 0 };
        let created = EventKind::PartitionCreated { partition: partition(), replicas: all };
        let brokers =
            [("broker-1", started()), ("broker-2", started()), ("broker-3", started()), ("broker-1", created)];
        [&brokers[..], &[decided(1, &[1, 2, 3])]].concat()
    }

    fn decided(leader: i32, isr: &[i32]) -> (&'static str, EventKind) {
        let kind = EventKind::LeadershipDecided {
            partition: partition(),
            leader,
            leader_epoch: 0,
            isr: BrokerList::new(isr.iter().copied()),
            partition_epoch: 0,
            controller_epoch: 1,
            unclean: false,
        };
        ("broker-2", kind)
    }

    fn crash(node: &'static str) -> (&'static str, EventKind) {
        (node, EventKind::NodeStopped { reason: StopReason::Crash })
    }

    fn obstacle_after(more: Vec<(&'static str, EventKind)>) -> Option<(u64, String)> {
        let state = fold([cluster(), more].concat());
        state.obstacle_of_partition(partition(), 2).map(|obstacle| (obstacle.event.0, obstacle.words))
    }

    #[test]
    fn a_healthy_partition_has_no_obstacle() {
        assert_eq!(obstacle_after(Vec::new()), None);
    }

    #[test]
    fn a_crashed_leader_is_reported_with_its_stop_event() {
        let (event, words) = obstacle_after(vec![crash("broker-1")]).unwrap();
        assert_eq!((event, words.as_str()), (6, "broker-1, which leads orders/0, is down"));
    }

    #[test]
    fn a_leaderless_partition_reports_its_last_isr_member() {
        let (event, words) = obstacle_after(vec![decided(1, &[1]), crash("broker-1"), decided(-1, &[1])]).unwrap();
        assert_eq!(event, 7);
        assert_eq!(words, "orders/0 has no leader, and its ISR is 1: broker-1 is down");
    }

    #[test]
    fn an_isr_below_the_minimum_names_the_broker_that_is_missing() {
        let (event, words) = obstacle_after(vec![crash("broker-3"), decided(1, &[1])]).unwrap();
        assert_eq!(event, 6);
        assert_eq!(words, "orders/0 has the ISR 1, which is below min.insync.replicas=2: broker-3 is down");
    }

    #[test]
    fn an_isolated_leader_is_reported_until_the_fault_ends() {
        let (fault, kind, target) = (Name::new("cut"), Name::new("isolate"), Name::new("broker-1"));
        let target = trace::FaultTarget::parse(kind, target);
        let cut = ("world", EventKind::FaultBegan { fault, kind, target });
        let (event, words) = obstacle_after(vec![cut.clone()]).unwrap();
        assert_eq!((event, words.as_str()), (6, "broker-1, which leads orders/0, is cut off"));
        assert_eq!(obstacle_after(vec![cut, ("world", EventKind::FaultEnded { fault })]), None);
    }

    #[test]
    fn a_group_has_no_coordinator_without_the_offsets_topic() {
        let obstacle = fold(cluster()).obstacle_of_group(Name::new("mail")).unwrap();
        assert_eq!(obstacle.event, EventId::ROOT);
        assert!(obstacle.words.contains("__consumer_offsets does not exist"), "{}", obstacle.words);
    }

    #[test]
    fn an_empty_group_is_reported_with_the_event_that_emptied_it_and_one_with_unknown_members_is_not() {
        let offsets = Partition::new("__consumer_offsets", 0);
        let created = EventKind::PartitionCreated { partition: offsets, replicas: BrokerList::new([1]) };
        let isr = BrokerList::new([1]);
        let became_leader =
            EventKind::BecameLeader { partition: offsets, leader_epoch: 1, log_end: 0, isr, partition_epoch: 0 };
        let group = Name::new("mail");
        let empty = EventKind::GroupStateChanged { group, state: GroupState::Empty, generation: 2, members: 0 };
        let mut state =
            fold([cluster(), vec![("broker-1", created), ("broker-1", became_leader), ("broker-1", empty)]].concat());
        let obstacle = state.obstacle_of_group(group).unwrap();
        assert_eq!((obstacle.event.0, obstacle.words.as_str()), (8, "group mail has no members"));

        // An original broker reports only the number of members.
        let stable = EventKind::GroupStateChanged { group, state: GroupState::Stable, generation: 3, members: 1 };
        state.apply(&Event { id: EventId(9), at: 9, node: Name::new("broker-1"), cause: EventId::ROOT, kind: stable });
        assert!(state.obstacle_of_reader(group, partition()).is_none());
    }
}
