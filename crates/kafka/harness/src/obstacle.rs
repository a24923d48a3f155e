//! Explains obstacles that depend on Kafka's settings.

use state::Obstacle;
use trace::Partition;

use crate::view::View;

/// The brokers' internal topics, each with the setting for its replication factor.
const INTERNAL_TOPICS: [(&str, &str); 3] = [
    (scenario::OFFSETS_TOPIC, "offsets.topic.replication.factor"),
    ("__transaction_state", "transaction.state.log.replication.factor"),
    ("__share_group_state", "share.coordinator.state.topic.replication.factor"),
];

/// Appends the replication factor setting if the obstacle is an internal topic that needs more brokers than there are.
pub(crate) fn with_setting(obstacle: Obstacle, view: &View<'_>) -> Obstacle {
    let Some((topic, setting)) = INTERNAL_TOPICS.iter().find(|(topic, _)| obstacle.words.contains(topic)) else {
        return obstacle;
    };
    let (replicas, brokers) = (view.plan.cluster.broker_config(1).integer(setting), view.plan.cluster.brokers);
    let exists = view.state.partitions.keys().any(|partition| partition.topic.as_str() == *topic);
    if exists || obstacle.words.contains(setting) || replicas <= i64::from(brokers) {
        return obstacle;
    }
    Obstacle { words: format!("{} ({setting}={replicas}, brokers: {brokers})", obstacle.words), ..obstacle }
}

/// Finds the obstacle that keeps a partition from working, given its topic's `min.insync.replicas`.
pub(crate) fn partition_obstacle(partition: Partition, view: &View<'_>) -> Option<Obstacle> {
    let topic = view.plan.topics.iter().find(|topic| topic.name == partition.topic.as_str());
    let config = topic.map(|topic| topic.effective_config(&view.plan.cluster));
    let min_insync = config.map_or(1, |config| config.integer("min.insync.replicas"));
    let found = view.state.obstacle_of_partition(partition, min_insync.max(1) as usize);
    found.map(|obstacle| with_setting(obstacle, view))
}
