//! Names the metrics that warn of a problem, as far as the cluster's version has them.

use deployment::rabbitmq::Cluster;

pub(super) const BACKLOG: &str = "rabbitmq_queue_messages_ready rises while rabbitmq_queue_consumers is 0";

pub(super) fn node_down(cluster: &Cluster) -> String {
    match cluster.is_at_least(&[3, 12, 5]) {
        true => "rabbitmq_unreachable_cluster_peers_count > 0".into(),
        false => format!("count(rabbitmq_identity_info) < {}", cluster.nodes.value),
    }
}

/// The rate of a counter of messages. Before 3.9, only channels have them.
pub(super) fn rate(cluster: &Cluster, counter: &str) -> String {
    let scope = if cluster.is_at_least(&[3, 9]) { "global" } else { "channel" };
    format!("rate(rabbitmq_{scope}_messages_{counter}_total[5m])")
}

/// Messages that exceed a limit are counted from 3.10.
pub(super) fn dead_lettered(cluster: &Cluster, reasons: &str, condition: &str) -> String {
    match cluster.is_at_least(&[3, 10]) {
        true => format!("{} > 0{condition}", rate(cluster, &format!("dead_lettered_{reasons}"))),
        false => BACKLOG.into(),
    }
}
