//! Supplies the control API with Kafka's oracles, and decides when the cluster is in sync.

use std::collections::BTreeSet;

use judge::{ClusterJudge, Context};
use kafka_oracle::KafkaJudge;
use plan::OracleId;
use state::ClusterState;
use trace::{Event, EventKind};

use super::losses::KafkaLosses;
use crate::Node;
use crate::control::ClusterRules;
use crate::control::losses::LossCheck;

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

#[derive(Default)]
pub(super) struct KafkaRules {
    /// Restarted brokers that have not registered yet. Until its former session expires, such a broker stays in the
    /// ISR and does not serve.
    unregistered: BTreeSet<Node>,
}

impl ClusterRules for KafkaRules {
    fn new_judge(&self, nodes: &[Node]) -> Box<dyn ClusterJudge> {
        let kraft = nodes.iter().any(|node| matches!(node, Node::Controller(_)));
        Box::new(KafkaJudge::new(Context { kraft, ..Context::default() }, &ORACLES.map(OracleId::slug)))
    }

    fn new_loss_check(&self) -> Box<dyn LossCheck> {
        Box::<KafkaLosses>::default()
    }

    fn observe(&mut self, events: &[Event]) {
        for event in events.iter().filter(|event| matches!(event.kind, EventKind::BrokerRegistered { .. })) {
            self.unregistered.retain(|broker| broker.name() != event.node);
        }
    }

    fn on_restart(&mut self, node: Node) {
        if matches!(node, Node::Broker(_)) {
            self.unregistered.insert(node);
        }
    }

    fn is_in_sync(&self, cluster: &ClusterState, _: &[Node]) -> bool {
        let mut partitions = cluster.partitions.values().filter(|it| !it.deleted);
        self.unregistered.is_empty() && partitions.all(|it| it.leader.is_some() && it.isr.len() == it.assignment.len())
    }
}
