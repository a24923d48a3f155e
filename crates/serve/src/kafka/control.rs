//! Supplies the control API with Kafka's oracles and the node groups that selectors can name.

use oracle::{Context, Judge};
use scenario::OracleId;

use crate::Node;

/// The oracles that need no client events. Clients are other programs, which record none.
const ORACLES: [OracleId; 12] = [
    OracleId::CommittedDurability,
    OracleId::LogMatching,
    OracleId::LogShape,
    OracleId::OneLeaderPerEpoch,
    OracleId::HighWatermark,
    OracleId::IsrSafety,
    OracleId::Visibility,
    OracleId::Ensemble,
    OracleId::Quorum,
    OracleId::Idempotence,
    OracleId::Recovery,
    OracleId::ListOffsets,
];

/// The groups of nodes that a selector can name.
pub(crate) const NODE_GROUPS: [&str; 3] = ["brokers", "zookeepers", "controllers"];

/// Creates the judge for a cluster of these nodes.
pub(crate) fn new_judge(nodes: &[Node]) -> Judge {
    let kraft = nodes.iter().any(|node| matches!(node, Node::Controller(_)));
    Judge::new(Context { kraft, ..Context::default() }, &ORACLES.map(OracleId::slug))
}

/// The names of the nodes in `group`, running or not.
pub(crate) fn nodes_in_group(nodes: &[Node], group: &str) -> Vec<String> {
    let is_in_group = |node: &&Node| match node {
        Node::Broker(_) => group == "brokers",
        Node::Member(_) => group == "zookeepers",
        Node::Controller(_) => group == "controllers",
    };
    nodes.iter().filter(is_in_group).map(Node::to_string).collect()
}
