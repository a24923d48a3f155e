//! Describes a Kafka cluster in one line.

use plan::Plan;
use state::{LISTED_WHEN_TRUNCATED, MAX_LISTED};
use strings::counted;

/// The first line of the digest.
pub(super) fn title(plan: &Plan) -> String {
    let topics = plan.topics.iter().filter(|topic| !topic.is_internal()).map(|topic| {
        let min = topic.effective_config(&plan.cluster).integer("min.insync.replicas");
        let (partitions, replicas) = (counted(topic.partitions, "partition"), counted(topic.replication, "replica"));
        format!("{}: {partitions}, {replicas}, min ISR {min}", topic.name)
    });
    let mut topics: Vec<String> = topics.collect();
    if topics.len() > MAX_LISTED {
        let rest = topics.split_off(LISTED_WHEN_TRUNCATED).len();
        topics.push(format!("{rest} more topics"));
    }
    let topics: String = topics.iter().flat_map(|topic| ["; ", topic]).collect();
    let (brokers, metadata) = (plan.cluster.brokers, plan.cluster.metadata_nodes());
    let flaws = match plan.cluster.flaws.as_slice() {
        [] => String::new(),
        flaws => format!("; with flaw {}", flaws.join(", ")),
    };
    let metadata_nodes = match plan.cluster.combined {
        true => format!("{} of them controllers", metadata.count),
        false if plan.cluster.zookeepers > 0 => counted(metadata.count, "ZooKeeper node"),
        false => counted(metadata.count, "controller"),
    };
    let nodes = format!("{}, {metadata_nodes}", counted(brokers, "broker"));
    format!("{nodes}{topics}{flaws}")
}
