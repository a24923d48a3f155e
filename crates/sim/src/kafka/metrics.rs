//! Evaluates Kafka's condition functions on the folded state.

use std::cell::LazyCell;

use scenario::{Consumer, Function, Metrics, Target};
use sorted::Set;
use state::{ClientState, ConsumerGroup, PartitionState, ReplicaRole};
use trace::{Name, Partition};

use crate::view::View;

impl View<'_> {
    fn partition(&self, topic: &str, index: u32) -> Option<&PartitionState> {
        self.state.partitions.get(&Partition::new(topic, index as i32))
    }

    /// The clients of the producer or consumer `name`.
    fn clients_of(&self, name: &str) -> impl Iterator<Item = &ClientState> {
        let nodes = self.plan.group(name).unwrap_or_default();
        nodes.into_iter().filter_map(|node| self.state.clients.get(&Name::new(&node)))
    }

    /// A sum over all clients of what they did with a topic or one of its partitions.
    fn sum(&self, topic: &str, index: Option<u32>, count: impl Fn(&state::ClientPartition) -> u64) -> i64 {
        let wanted = |partition: &Partition| {
            partition.topic.as_str() == topic && index.is_none_or(|index| partition.index == index as i32)
        };
        let clients = self.state.clients.values();
        let counts = clients.flat_map(|client| client.partitions.iter()).filter(|(partition, _)| wanted(partition));
        counts.map(|(_, own)| count(own)).sum::<u64>() as i64
    }

    /// Records sent, acknowledged or polled: of a topic, a partition, or a client.
    fn records(
        &self,
        target: &Target,
        of_client: impl Fn(&ClientState) -> u64,
        of_partition: impl Fn(&state::ClientPartition) -> u64,
    ) -> Option<i64> {
        match target {
            Target::Partition(topic, index) => Some(self.sum(topic, Some(*index), of_partition)),
            Target::Name(name) if self.plan.topics.iter().any(|topic| topic.name == *name) => {
                Some(self.sum(name, None, of_partition))
            }
            Target::Name(name) => Some(self.clients_of(name).map(of_client).sum::<u64>() as i64),
            _ => None,
        }
    }

    /// Records that producers gave up on: of a topic, a partition, or a client.
    fn failed(&self, target: &Target, is_counted: impl Fn(&Name) -> bool) -> u64 {
        let topics = &self.plan.topics;
        let nodes = match target {
            Target::Name(name) if !topics.iter().any(|topic| topic.name == *name) => self.plan.group(name),
            _ => None,
        };
        self.past.failed(|client, partition, error| {
            let is_meant = match &nodes {
                Some(nodes) => nodes.iter().any(|node| client.as_str() == node),
                None => is_in(target, partition),
            };
            is_meant && is_counted(error)
        })
    }

    /// Whether all replicas of these partitions run and are in sync; `None` while a topic has no partition.
    fn in_sync(&self, target: &Target) -> Option<i64> {
        let meant = self.state.partitions.iter().filter(|(partition, _)| is_in(target, partition));
        let mut synced = meant.map(|(_, state)| !state.assignment.iter().any(|id| is_missed(state, id))).peekable();
        if synced.peek().is_none() && *target != Target::Cluster {
            return None;
        }
        Some(i64::from(synced.all(|synced| synced)))
    }

    fn group(&self, name: &str) -> Option<&ConsumerGroup> {
        self.state.groups.get(&Name::new(name))
    }

    /// Records below the high watermark of these topics that a reader has not done with, `done` being the offset of the next one.
    fn behind(&self, reader: &Consumer, topics: &Set<&str>, done: impl Fn(&Partition) -> i64) -> Option<i64> {
        // Looked up only where something is open: settings are found by their text.
        let reads_committed =
            LazyCell::new(|| reader.config.text("isolation.level").as_deref() == Some("read_committed"));
        let mut lag = 0;
        for (partition, state) in &self.state.partitions {
            if topics.contains(partition.topic.as_str()) {
                let (from, to) = (done(partition), state.leading_replica()?.high_watermark);
                if from < to {
                    let hidden = &self.past.hidden;
                    let hidden =
                        if hidden.is_empty() { 0 } else { hidden.within(partition, (from, to), *reads_committed) };
                    lag += (to - from - hidden).max(0);
                }
            }
        }
        Some(lag)
    }

    /// What a group has not committed; what a consumer without a group has not processed, the worst of its instances.
    fn lag(&self, name: &str) -> Option<i64> {
        let mut members =
            self.plan.consumers.iter().filter(|consumer| consumer.group.as_deref() == Some(name)).peekable();
        if let Some(member) = members.peek().copied() {
            let topics = members.flat_map(|consumer| &consumer.topics).map(String::as_str).collect();
            let group = self.group(name);
            let committed = |partition: &Partition| group?.committed.get(partition).map(|it| it.offset);
            return self.behind(member, &topics, |partition| committed(partition).unwrap_or(0));
        }
        let consumer = self.plan.consumers.iter().find(|consumer| consumer.name == name)?;
        let topics = consumer.topics.iter().map(String::as_str).collect();
        let lag_of = |node: &String| {
            let client = self.state.clients.get(&Name::new(node));
            let own = |partition: &Partition| client?.partitions.get(partition).map(|own| own.processed_to);
            self.behind(consumer, &topics, |partition| own(partition).unwrap_or(0))
        };
        self.plan.group(name)?.iter().map(lag_of).try_fold(0, |worst, lag| Some(worst.max(lag?)))
    }

    /// The longest over the partitions of `target`.
    fn longest(&self, target: &Target, of: impl Fn(&Partition, &PartitionState) -> u64) -> Option<i64> {
        let partitions = self.state.partitions.iter().filter(|(partition, _)| is_in(target, partition));
        partitions.map(|(partition, state)| of(partition, state) as i64).max()
    }

    fn blocked(&self, partition: &Partition) -> u64 {
        let producers = self.state.clients.values().filter_map(|client| client.partitions.get(partition));
        producers.map(|own| own.blocked.lasts(self.now)).max().unwrap_or(0)
    }
}

impl Metrics for View<'_> {
    fn value(&self, function: &Function, target: &Target) -> Option<i64> {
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
            // A partition has no ISR between its creation and its first election.
            "isr" => of_partition(|state| (state.event != trace::EventId::ROOT).then_some(state.isr.len() as i64)),
            "leader-epoch" => of_partition(|state| Some(i64::from(state.leader_epoch))),
            "hw" => of_partition(|state| Some(state.leading_replica()?.high_watermark)),
            "leo" => of_partition(|state| Some(state.leading_replica()?.log_end)),
            "cleaned" => of_partition(|state| Some(state.leading_replica()?.cleaned)),
            "lag" => of_name(&|name| self.lag(name)),
            // A group that nobody has joined yet has neither.
            "generations" => of_name(&|name| Some(self.group(name).map_or(0, |group| group.generations as i64))),
            "members" => of_name(&|name| Some(self.group(name).map_or(0, |group| i64::from(group.size)))),
            "blocked" => self.longest(target, |partition, _| self.blocked(partition)),
            "leaderless" => self
                .longest(target, |_, state| state.leaderless_since.map_or(0, |since| self.now.saturating_sub(since))),
            "acked" => self.records(target, |client| client.acked, |own| own.acked),
            "failed" => Some(self.failed(target, is_counted) as i64),
            "refused" => {
                Some(self.past.refused(|partition, error| is_counted(error) && is_in(target, partition)) as i64)
            }
            "delivered" => self.records(target, |client| client.polled, |own| own.polled),
            "sessions" => Some(self.state.sessions.len() as i64),
            "reached" => of_name(&|mark| Some(i64::from(self.past.marks.has(mark)))),
            "done" => of_name(&|fault| {
                let state = self.state.faults.get(&Name::new(fault));
                Some(i64::from(state.is_some_and(|fault| fault.ended.is_some())))
            }),
            _ => None,
        }
    }

    /// How many partitions a topic has: those that it began with, and those that were added.
    fn partitions(&self, topic: &str) -> Option<u32> {
        let began = self.plan.topics.iter().find(|known| known.name == topic)?.partitions;
        let own = self.state.partitions.range(Partition::new(topic, 0)..=Partition::new(topic, i32::MAX));
        let last = own.rev().find(|(_, partition)| !partition.deleted);
        let seen = last.map_or(0, |(last, _)| last.index + 1);
        Some(began.max(seen as u32))
    }
}

/// Whether `target` means this partition, or its whole topic, or everything.
fn is_in(target: &Target, partition: &Partition) -> bool {
    match target {
        Target::Cluster => true,
        Target::Partition(topic, index) => partition.topic.as_str() == topic && partition.index == *index as i32,
        Target::Name(topic) => partition.topic.as_str() == topic,
        Target::EveryPartition(_) | Target::Error(..) => false,
    }
}

/// Whether a partition that has a replica on this broker waits for it to be back in the ISR.
///
/// Until the controller has told a new process what it leads and follows, stored ISRs speak of the one before: while the
/// old session lives they still hold a broker whose disk may be new and empty.
pub fn is_missed(partition: &PartitionState, id: i32) -> bool {
    let told = partition.replicas.get(&id).is_some_and(|it| it.role != ReplicaRole::Offline);
    !partition.deleted && partition.assignment.contains(id) && !(told && partition.isr.contains(id))
}

#[cfg(test)]
mod tests {
    use state::ReplicaState;
    use trace::BrokerList;

    use super::*;

    #[test]
    fn a_partition_misses_its_broker_until_it_is_back_or_the_topic_is_deleted() {
        let both = BrokerList::new([1, 2]);
        let leader = ReplicaState { role: ReplicaRole::Leader, ..ReplicaState::default() };
        let replicas = [(1, leader)].into();
        let mut partition = PartitionState { assignment: both, isr: both, replicas, ..PartitionState::default() };
        assert!(!is_missed(&partition, 1) && is_missed(&partition, 2) && !is_missed(&partition, 3));
        partition.deleted = true;
        assert!(!is_missed(&partition, 2));
    }
}
