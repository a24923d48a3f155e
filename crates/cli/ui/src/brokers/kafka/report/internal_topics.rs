//! Builds the timeline lanes of internal topics. These may have 50 partitions, so each topic gets one lane that shows
//! its worst partition.

use sorted::Map;
use trace::{BrokerList, Name, Partition};

use crate::report::lanes::{Bar, Lane, LaneBuilder};

/// A partition's replication state, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Health {
    InSync,
    UnderReplicated,
    Leaderless,
}

#[derive(Default)]
struct Topic {
    partitions: Map<i32, Health>,
    lane: LaneBuilder,
}

/// Builds one lane per internal topic.
#[derive(Default)]
pub struct InternalTopicLanes(Map<Name, Topic>);

impl InternalTopicLanes {
    /// Records a partition's ISR. `leader` is `None` if only the ISR changed, and `replicas` is the replication factor.
    pub fn on_isr(&mut self, at: u64, partition: Partition, leader: Option<i32>, isr: BrokerList, replicas: usize) {
        let topic = self.0.entry(partition.topic).or_default();
        let health = match leader {
            Some(..0) => Health::Leaderless,
            _ if isr.len() < replicas => Health::UnderReplicated,
            _ => Health::InSync,
        };
        topic.partitions.insert(partition.index, health);
        let tooltip = |description: &str| format!("{}: {description}", partition.topic);
        let served = |class: &str, description: &str| Bar::of_list(class, 1, description, tooltip(description));
        let bar = match topic.partitions.values().max() {
            Some(Health::Leaderless) => {
                let description = "some partitions have no leader";
                Bar::down(description, tooltip(description))
            }
            Some(Health::UnderReplicated) => served("short", "some partitions lack a replica"),
            _ => served("whole", "every replica is in sync"),
        };
        topic.lane.transition(at, Some(bar));
    }

    /// Closes the lanes at the end of the run.
    pub fn finish(self, at: u64) -> impl Iterator<Item = Lane> {
        self.0.into_iter().map(move |(name, topic)| Lane::of_bars(name.to_string(), topic.lane.finish(at)))
    }
}
