//! Supplies the control API with Kafka's oracles.

use oracle::{Context, Judge};
use scenario::OracleId;

use crate::Node;

/// The oracles that need no client events. Clients are other programs, which record none.
const ORACLES: [OracleId; 15] = [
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
    OracleId::OneHolder,
    OracleId::ShareWindow,
    OracleId::Delivery,
];

/// Creates the judge for a cluster of these nodes.
pub(crate) fn new_judge(nodes: &[Node]) -> Judge {
    let kraft = nodes.iter().any(|node| matches!(node, Node::Controller(_)));
    Judge::new(Context { kraft, ..Context::default() }, &ORACLES.map(OracleId::slug))
}
