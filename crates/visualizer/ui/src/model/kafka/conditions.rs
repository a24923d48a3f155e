//! Compares each partition's stored ISR with its replicas and with `min.insync.replicas`.

use std::collections::BTreeMap;

use plan::{Config, FaultKind, Plan};
use state::{ClusterState, is_internal};
use trace::{Name, broker_name};

use crate::model::{Channel, ChannelState, Model};

const SETTING: &str = "min.insync.replicas";

/// The values of `min.insync.replicas` in a plan. Without a plan they are all 0.
#[derive(Default)]
pub(in crate::model) struct MinInSync {
    of_topics: BTreeMap<Name, usize>,
    /// The value of a topic that a client creates.
    of_brokers: usize,
    /// The id, the topic and the new value of each fault that changes the setting.
    changes: Vec<(Name, Name, usize)>,
    /// From Kafka 3.7 the setting is capped at the number of replicas (KAFKA-15583).
    is_capped: bool,
}

impl MinInSync {
    pub fn of(plan: &Plan) -> MinInSync {
        if plan.topics().is_empty() {
            return MinInSync::default();
        }
        let value = |config: &Config| usize::try_from(config.integer(SETTING)).unwrap_or(1);
        let topics = plan.topics().iter();
        let changes = plan.faults.iter().filter_map(|fault| match &fault.kind {
            FaultKind::SetConfig { topic, config } if config.gives(SETTING) => {
                Some((Name::new(&fault.id), Name::new(topic), value(config)))
            }
            _ => None,
        });
        MinInSync {
            of_topics: topics.map(|it| (Name::new(&it.name), value(&it.effective_config(plan.machines())))).collect(),
            of_brokers: value(&plan.machines().broker_config(1)),
            changes: changes.collect(),
            is_capped: plan.machines().is_at_least(3, 7),
        }
    }

    fn of_topic(&self, state: &ClusterState, topic: Name) -> usize {
        let changes = self.changes.iter().filter(|(_, changed, _)| *changed == topic);
        let stored = changes.filter_map(|(fault, _, value)| Some((state.faults.get(fault)?.ended?, *value)));
        match stored.max() {
            Some((_, value)) => value,
            None => self.of_topics.get(&topic).copied().unwrap_or(self.of_brokers),
        }
    }
}

pub(super) fn channels(model: &Model, state: &ClusterState) -> Vec<ChannelState> {
    let settings = &model.conditions.min_in_sync;
    let mut channels = Vec::with_capacity(state.partitions.len());
    // The topic of the previous partition, with its minimum unless the topic is internal.
    let mut topic: Option<(Name, Option<usize>)> = None;
    for (partition, stored) in &state.partitions {
        if topic.is_none_or(|(name, _)| name != partition.topic) {
            let minimum = (!is_internal(partition.topic)).then(|| settings.of_topic(state, partition.topic));
            topic = Some((partition.topic, minimum));
        }
        let Some((_, Some(minimum))) = topic else { continue };
        // A partition has no ISR until its first election, and none at all in a trace that lacks its beginning.
        let is_unknown = stored.isr.is_empty() && stored.leader_epoch == 0;
        if stored.deleted || is_unknown {
            continue;
        }
        let replicas = stored.assignment.len().max(stored.isr.len());
        channels.push(ChannelState {
            channel: Channel::Partition(*partition),
            leader: stored.leader.filter(|_| stored.leaderless_since.is_none()).map(broker_name),
            in_sync: stored.isr.len(),
            replicas,
            minimum: if settings.is_capped { minimum.min(replicas) } else { minimum },
        });
    }
    channels
}
