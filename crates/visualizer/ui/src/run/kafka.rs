//! Chooses the partition and the broker in the example of a fault for Kafka.

use plan::Plan;
use trace::Partition;

use super::template::{CountedPartition, FaultExamples};

pub(crate) const FAULT_EXAMPLES: FaultExamples = FaultExamples {
    new_scenario: include_str!("new/kafka.toml"),
    api: "Produce",
    partition,
    leader: |partition| partition.map_or("broker-1".to_owned(), |partition| format!("leader({partition})")),
    disk: str::to_owned,
    can_slow_down: |consumer| consumer.group.is_some(),
};

/// The selected partition if a topic of the user has it, or else the first partition of the first such topic.
fn partition(plan: &Plan, selected: Option<Partition>) -> Option<CountedPartition> {
    let topics = || plan.topics().iter().filter(|topic| !topic.name.starts_with("__"));
    let selected = selected.and_then(|it| {
        let topic = topics().find(|topic| topic.name == it.topic.as_str())?;
        (it.index < topic.partitions as i32).then_some((it, topic.partitions))
    });
    selected.or_else(|| topics().next().map(|topic| (Partition::new(&topic.name, 0), topic.partitions)))
}
