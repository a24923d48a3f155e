//! Finds a cause that Kafka's events do not record: the election of a new leader.

use trace::{Event, EventKind};

use super::Causes;

impl<'a> Causes<'a> {
    /// If a broker became the leader, returns the controller's decision, and the fencings in the same batch. The recorded causes miss
    /// these, because a broker learns of KRaft's decisions through a fetch that it sent earlier.
    pub(crate) fn find_election(&self, event: &Event) -> Vec<&'a Event> {
        let EventKind::BecameLeader { partition, leader_epoch: epoch @ 1.., .. } = &event.kind else {
            return Vec::new();
        };
        let before = self.before(event);
        let is_election = |other: &&Event| matches!(&other.kind, EventKind::LeadershipDecided { partition: it, leader_epoch, .. } if it == partition && leader_epoch == epoch);
        // ZooKeeper's controller sends its decisions, so the recorded causes have them.
        let is_recorded = |decided: &Event| super::chain(self.events, event.id).iter().any(|it| it.id == decided.id);
        let Some(decided) = before.iter().rfind(is_election).filter(|decided| !is_recorded(decided)) else {
            return Vec::new();
        };
        let start = before.partition_point(|other| other.at < decided.at);
        let batch = before[start..].iter().take_while(|other| other.at == decided.at);
        let fencings =
            batch.filter(|other| other.node == decided.node && matches!(other.kind, EventKind::BrokerFenced { .. }));
        std::iter::once(decided).chain(fencings).collect()
    }
}

/// Whether an event only passes a ZooKeeper transaction along, so that explanations collapse it as they do frames.
pub(crate) fn is_transport(kind: &EventKind) -> bool {
    matches!(kind, EventKind::ZabProposed { .. } | EventKind::ZabDelivered { .. } | EventKind::SessionView { .. })
}
