//! The family `topology`: the nodes, the version of Kafka, and the numbers of partitions and log directories.

use plan::{Plan, Quorum};

use super::parts::{cluster, has_groups, has_transactions, is_kraft};
use crate::draw::swarm::Draw;

/// Draws the metadata nodes and the number of brokers.
pub(super) fn draw_nodes(plan: &Plan, draw: &mut Draw<'_>) {
    // A program's library may need a recent Kafka, and only the program knows.
    let may_have_zookeeper = !plan.has_programs();
    // A voter with a new disk can lose committed metadata (scenarios/hazards/metadata-lost.toml).
    let may_combine = !draw.gives("chaos.weights.replace-disk");
    let count = *draw.stream.pick(&[1, 3, 3, 3, 5]);
    match draw.stream.below(8) {
        0..3 if may_have_zookeeper => draw.choice().set("cluster.zookeepers", count),
        3 if may_combine => draw.choice().set_text("cluster.controllers", Quorum::COMBINED),
        _ => draw.choice().set("cluster.controllers", count),
    };
    let brokers = *draw.stream.pick(&[3, 3, 4, 4, 5]);
    draw.choice().set("cluster.brokers", brokers);
}

/// Draws the version, the log directories and the partitions.
pub(super) fn draw_layout(plan: &Plan, draw: &mut Draw<'_>) {
    if !plan.has_programs() {
        let versions: &[&str] = match is_kraft(plan) {
            // Share groups are modelled only as in 4.3.
            true if plan.has_share_groups() => &["4.3"],
            true => &["3.6", "3.9", "4.0", "4.1", "4.3", "4.3"],
            false => &["2.6", "2.6", "2.7", "3.6"],
        };
        draw.one_of(cluster("inter.broker.protocol.version"), versions);
    }
    if draw.stream.one_in(3) {
        draw.choice().set_text(cluster("log.dirs"), "/disk-1,/disk-2");
    }
    if !draw.gives(&cluster("num.partitions")) {
        for topic in plan.topics().iter().filter(|topic| !topic.is_internal()) {
            // Many partitions are rare, because they make a run slow.
            let (low, high) = if draw.stream.one_in(8) { (8, 32) } else { (1, 4) };
            draw.number(format!("topic.{}.partitions", topic.name), low, high);
        }
    }
    let internal = [
        ("offsets.topic.num.partitions", has_groups(plan)),
        ("transaction.state.log.num.partitions", has_transactions(plan)),
        ("share.coordinator.state.topic.num.partitions", plan.has_share_groups()),
    ];
    for (setting, _) in internal.into_iter().filter(|(_, is_used)| *is_used) {
        draw.number(cluster(setting), 1, 3);
    }
}
