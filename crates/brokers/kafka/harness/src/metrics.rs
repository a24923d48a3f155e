//! Evaluates Kafka's condition functions on the cluster state.

use std::cell::LazyCell;
use std::ops::RangeInclusive;

use harness::topology::nodes_of;
use plan::{Consumer, Function, Plan, Target};
use sorted::Set;
use state::{ClientState, ClusterState, ConsumerGroup, PartitionState, ReplicaRole, ReplicaState};
use trace::{Name, Partition};

use crate::context;
use crate::fold::KafkaFold;

/// The input for evaluating a function.
pub(crate) struct KafkaView<'a> {
    pub plan: &'a Plan,
    pub state: &'a ClusterState,
    pub history: &'a KafkaFold,
    /// The current time in nanoseconds.
    pub now: u64,
}

impl KafkaView<'_> {
    fn partition(&self, topic: &str, index: u32) -> Option<&PartitionState> {
        self.state.partitions.get(&Partition::new(topic, index as i32))
    }

    /// Whether the topic exists or has existed.
    pub(super) fn has_partitions(&self, topic: &str) -> bool {
        self.partition(topic, 0).is_some()
    }

    /// Whether only programs read the target. Their polls are unknown, because their libraries fetch ahead and discard.
    fn is_read_by_programs(&self, target: &Target) -> bool {
        let (Target::Name(name) | Target::Partition(name, _)) = target else { return false };
        let mut readers = self.plan.consumers.iter().filter(|it| it.topics.contains(name)).peekable();
        self.plan.program(name).is_some() || readers.peek().is_some() && readers.all(|it| it.program.is_some())
    }

    /// The clients of the producer or consumer `name`.
    fn clients_of(&self, name: &str) -> impl Iterator<Item = &ClientState> {
        nodes_of(self.plan, name).into_iter().filter_map(|node| self.state.clients.get(&node))
    }

    /// Sums a counter over all clients, for a topic or one of its partitions.
    fn sum(&self, topic: &str, index: Option<u32>, count: impl Fn(&state::ClientPartition) -> u64) -> i64 {
        let is_match = |partition: &Partition| {
            partition.topic.as_str() == topic && index.is_none_or(|index| partition.index == index as i32)
        };
        let clients = self.state.clients.values();
        let counts = clients.flat_map(|client| client.partitions.iter()).filter(|(partition, _)| is_match(partition));
        counts.map(|(_, counters)| count(counters)).sum::<u64>() as i64
    }

    /// Counts the sent, acknowledged or polled records of a topic, a partition or a client.
    fn records(
        &self,
        target: &Target,
        of_client: impl Fn(&ClientState) -> u64,
        of_partition: impl Fn(&state::ClientPartition) -> u64,
    ) -> Option<i64> {
        match target {
            Target::Partition(topic, index) => Some(self.sum(topic, Some(*index), of_partition)),
            Target::Name(name) if self.plan.topics().iter().any(|topic| topic.name == *name) => {
                Some(self.sum(name, None, of_partition))
            }
            Target::Name(name) => Some(self.clients_of(name).map(of_client).sum::<u64>() as i64),
            _ => None,
        }
    }

    /// Counts the records that producers gave up on, for a topic, a partition or a client.
    fn failed(&self, target: &Target, is_counted: impl Fn(&Name) -> bool) -> u64 {
        let topics = self.plan.topics();
        let nodes = match target {
            Target::Name(name) if !topics.iter().any(|topic| topic.name == *name) => self.plan.group(name),
            _ => None,
        };
        self.history.failed(|client, partition, error| {
            let is_match = match &nodes {
                Some(nodes) => nodes.iter().any(|node| client.as_str() == node),
                None => is_in(target, partition),
            };
            is_match && is_counted(error)
        })
    }

    /// Whether all replicas of these partitions run and are in sync; `None` while a topic has no partition.
    fn in_sync(&self, target: &Target) -> Option<i64> {
        let matching = self.state.partitions.iter().filter(|(partition, _)| is_in(target, partition));
        let mut synced =
            matching.map(|(_, state)| !state.assignment.iter().any(|id| awaits_replica(state, id))).peekable();
        if synced.peek().is_none() && *target != Target::Cluster {
            return None;
        }
        Some(i64::from(synced.all(|synced| synced)))
    }

    fn group(&self, name: &str) -> Option<&ConsumerGroup> {
        self.state.groups.get(&Name::new(name))
    }

    /// Counts the records between `position` and the high watermark in these topics, without the offsets that `reader`
    /// skips.
    fn lag_from(&self, reader: &Consumer, topics: &Set<&str>, position: impl Fn(&Partition) -> i64) -> Option<i64> {
        // Lazy, because looking a setting up by name is slow and rarely needed.
        let reads_committed = LazyCell::new(|| {
            // A program's level is unknown, so aborted records are not held against it.
            self.plan.program(&reader.name).is_some() || context::reads_committed(reader)
        });
        // Kafka's tools count every offset, so the marker behind a transaction's last record remains as a lag of 1.
        let counts_all = reader.commit_offset == plan::CommitOffset::LastRecord;
        let mut lag = 0;
        for (partition, state) in &self.state.partitions {
            if topics.contains(partition.topic.as_str()) {
                let (from, to) = (position(partition), self.history.takeovers.committed_end(partition, state)?);
                if from < to {
                    let skipped = &self.history.skipped_offsets;
                    let skipped = if counts_all || skipped.is_empty() {
                        0
                    } else {
                        skipped.count_in(partition, (from, to), *reads_committed)
                    };
                    lag += (to - from - skipped).max(0);
                }
            }
        }
        (lag > 0 || topics.is_empty() || topics.iter().any(|topic| self.has_partitions(topic))).then_some(lag)
    }

    /// The records that a group has not committed. For a consumer without a group, the unprocessed records of its
    /// slowest instance.
    fn lag(&self, name: &str) -> Option<i64> {
        let mut members =
            self.plan.consumers.iter().filter(|consumer| consumer.group.as_deref() == Some(name)).peekable();
        if let Some(member) = members.peek().copied() {
            let topics = members.flat_map(|consumer| &consumer.topics).map(String::as_str).collect();
            let group = self.group(name);
            let committed = |partition: &Partition| group?.committed.get(partition).map(|it| it.offset);
            return self.lag_from(member, &topics, |partition| committed(partition).unwrap_or(0));
        }
        if let Some(group) = self.plan.consumer(name).and_then(plan::Consumer::share_group) {
            return self.share_value("lag", group);
        }
        // The position of a program is known only by the commits of its group.
        let consumer = self.plan.consumers.iter().find(|it| it.name == name && self.plan.program(name).is_none())?;
        let topics = consumer.topics.iter().map(String::as_str).collect();
        let lag_of = |node: &String| {
            let client = self.state.clients.get(&Name::new(node));
            let counters =
                |partition: &Partition| client?.partitions.get(partition).map(|counters| counters.processed_to);
            self.lag_from(consumer, &topics, |partition| counters(partition).unwrap_or(0))
        };
        self.plan.group(name)?.iter().map(lag_of).try_fold(0, |worst, lag| Some(worst.max(lag?)))
    }

    /// The partitions of a topic, or the one that `target` names.
    fn partitions_of(&self, target: &Target) -> Option<RangeInclusive<Partition>> {
        let (topic, first, last) = match target {
            Target::Name(topic) => (topic, 0, i32::MAX),
            Target::Partition(topic, index) => (topic, *index as i32, *index as i32),
            _ => return None,
        };
        let partitions = Partition::new(topic, first)..=Partition::new(topic, last);
        self.state.partitions.range(partitions.clone()).next().map(|_| partitions)
    }

    fn leaderless(&self, target: &Target) -> Option<i64> {
        let partitions = self.state.partitions.range(self.partitions_of(target)?);
        let since = partitions.filter_map(|(_, state)| state.leaderless_since).min();
        Some(since.map_or(0, |since| self.now.saturating_sub(since)) as i64)
    }

    fn blocked(&self, target: &Target) -> Option<i64> {
        let (first, last) = self.partitions_of(target)?.into_inner();
        let is_match = |it: &Partition| it.topic == first.topic && (first.index..=last.index).contains(&it.index);
        // A reader may have thousands of partitions, and no wait.
        let writers = self.state.clients.values().filter(|client| client.sent > 0);
        let counters = writers.flat_map(|client| &client.partitions).filter(|(partition, _)| is_match(partition));
        Some(counters.map(|(_, counters)| counters.blocked.open_duration(self.now)).max().unwrap_or(0) as i64)
    }

    /// The value of a function; `None` while it is unknown.
    pub fn value(&self, function: &Function, target: &Target) -> Option<i64> {
        let (target, error) = match target {
            Target::Error(of, error) => (&**of, Some(error.as_str())),
            _ => (target, None),
        };
        let is_counted = |it: &Name| error.is_none_or(|error| it.as_str() == error);
        let of_partition = |value: fn(&PartitionState) -> Option<i64>| match target {
            Target::Partition(topic, index) => value(self.partition(topic, *index)?),
            _ => None,
        };
        let of_name = |value: &dyn Fn(&str) -> Option<i64>| match target {
            Target::Name(name) => value(name),
            _ => None,
        };
        match function.name {
            "in-sync" => self.in_sync(target),
            // A partition has no ISR and no epoch between its creation and its first election.
            "isr" => of_partition(|state| (state.event != trace::EventId::ROOT).then_some(state.isr.len() as i64)),
            "leader-epoch" => {
                of_partition(|state| (state.event != trace::EventId::ROOT).then_some(i64::from(state.leader_epoch)))
            }
            "hw" => of_partition(|state| Some(leader_log(state)?.high_watermark)),
            "leo" => of_partition(|state| Some(leader_log(state)?.log_end)),
            "log-start" => of_partition(|state| Some(leader_log(state)?.log_start)),
            "log-size" => of_partition(|state| leader_log(state).map(|log| log.log_end - log.log_start)),
            "cleaned" => of_partition(|state| Some(leader_log(state)?.cleaned)),
            "lag" if matches!(target, Target::Name(name) if self.plan.is_share_group(name)) => {
                of_name(&|name| self.share_value("lag", name))
            }
            "ready" | "unacked" | "redelivered" => of_name(&|name| self.share_value(function.name, name)),
            "lag" => of_name(&|name| self.lag(name)),
            // A group that no member has joined yet has 0 generations and 0 members.
            "generations" => of_name(&|name| Some(self.group(name).map_or(0, |group| group.generations as i64))),
            "members" => of_name(&|name| Some(self.group(name).map_or(0, |group| i64::from(group.size)))),
            "blocked" => self.blocked(target),
            "leaderless" => self.leaderless(target),
            "acked" => self.records(target, |client| client.acked, |counters| counters.acked),
            "failed" => Some(self.failed(target, is_counted) as i64),
            "refused" => {
                Some(self.history.refused(|partition, error| is_counted(error) && is_in(target, partition)) as i64)
            }
            "delivered" if self.is_read_by_programs(target) => None,
            "delivered" => self.records(target, |client| client.polled, |counters| counters.polled),
            "sessions" => Some(self.state.sessions.len() as i64),
            _ => None,
        }
    }
}

/// The topic's partition count, including partitions added during the run.
pub fn partition_count(plan: &Plan, state: &ClusterState, topic: &str) -> Option<u32> {
    let initial = plan.topics().iter().find(|known| known.name == topic)?.partitions;
    let counters = state.partitions.range(Partition::new(topic, 0)..=Partition::new(topic, i32::MAX));
    let last = counters.rev().find(|(_, partition)| !partition.deleted);
    let seen = last.map_or(0, |(last, _)| last.index + 1);
    Some(initial.max(seen as u32))
}

/// The leader's replica. That of a deleted partition has no offsets.
fn leader_log(partition: &PartitionState) -> Option<&ReplicaState> {
    partition.leading_replica().filter(|_| !partition.deleted)
}

/// Whether `target` is this partition, its topic or the whole cluster.
fn is_in(target: &Target, partition: &Partition) -> bool {
    match target {
        Target::Cluster => true,
        Target::Partition(topic, index) => partition.topic.as_str() == topic && partition.index == *index as i32,
        Target::Name(topic) => partition.topic.as_str() == topic,
        Target::EveryPartition(_) | Target::Error(..) | Target::Events(..) => false,
    }
}

/// Whether broker `id` has a replica of the partition that is not back in the ISR yet.
///
/// Until the controller has sent a restarted broker its roles, the stored ISR describes the previous incarnation: while
/// the old session is alive, the ISR still lists a broker whose disk may be new and empty.
pub fn awaits_replica(partition: &PartitionState, id: i32) -> bool {
    let has_role = partition.replicas.get(&id).is_some_and(|it| it.role != ReplicaRole::Offline);
    !partition.deleted && partition.assignment.contains(id) && !(has_role && partition.isr.contains(id))
}

#[cfg(test)]
mod tests {
    use trace::BrokerList;

    use super::*;

    #[test]
    fn partition_awaits_a_replica_until_it_rejoins_or_the_topic_is_deleted() {
        let both = BrokerList::new([1, 2]);
        let leader = ReplicaState { role: ReplicaRole::Leader, ..ReplicaState::default() };
        let replicas = [(1, leader)].into();
        let mut partition = PartitionState { assignment: both, isr: both, replicas, ..PartitionState::default() };
        assert!(!awaits_replica(&partition, 1) && awaits_replica(&partition, 2) && !awaits_replica(&partition, 3));
        partition.deleted = true;
        assert!(!awaits_replica(&partition, 2));
    }
}
