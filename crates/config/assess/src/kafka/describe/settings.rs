//! Describes the brokers' settings that decide safety, including Kafka's defaults.

use deployment::Sourced;
use deployment::kafka::{Cluster, Node};
use plan::Scope;

use super::{Line, group_by};
use crate::kafka::effective::{self, DEFAULT_REPLICATION, MIN_ISR, OFFSETS, TRANSACTIONS, UNCLEAN_ELECTION, brokers};
use crate::kafka::text::{duration, list};

/// Settings that are always listed.
const ALWAYS: [&str; 5] = [DEFAULT_REPLICATION, MIN_ISR, OFFSETS.setting, TRANSACTIONS.setting, UNCLEAN_ELECTION];
/// Settings that are listed if a broker has them.
const IF_SET: [&str; 5] = [
    "transaction.state.log.min.isr",
    "log.flush.interval.messages",
    "log.flush.interval.ms",
    "log.retention.bytes",
    "offsets.retention.minutes",
];

pub(super) fn describe(cluster: &Cluster) -> Vec<Line> {
    let is_set = |name: &&str| brokers(cluster).any(|node| node.settings.get(name).is_some());
    let mut lines = Vec::new();
    for name in ALWAYS.into_iter().chain(IF_SET.into_iter().filter(is_set)) {
        let text =
            |node: &Node| effective::setting(&node.settings, Scope::Broker, name).map(|it| format!("{name}={it}"));
        lines.extend(by_value(cluster, text));
    }
    lines.extend(by_value(cluster, |node| effective::retention(node).map(|ms| format!("retention: {}", duration(ms)))));
    lines
}

/// One line for each distinct text, with its brokers if they differ.
fn by_value(cluster: &Cluster, text: impl Fn(&Node) -> Sourced<String>) -> Vec<Line> {
    let groups = group_by(brokers(cluster), |node| text(node).value);
    let line = |nodes: &Vec<&Node>| {
        let Sourced { value, origin, .. } = text(nodes[0]);
        let names: Vec<&String> = nodes.iter().map(|node| &node.name).collect();
        (if groups.len() == 1 { value } else { format!("{value} on {}", list(&names)) }, origin)
    };
    groups.iter().map(line).collect()
}
