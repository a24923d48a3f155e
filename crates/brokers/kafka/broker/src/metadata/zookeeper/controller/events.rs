//! Emits trace events for the controller's stored decisions.
//!
//! A controller can die between a write and its confirmation. Its successor then traces that write.

use trace::{EventId, EventKind, Partition};

use super::active::ActiveController;
use crate::metadata::election::LeaderAndIsr;
use crate::metadata::reassignment::Placement;
use crate::util::broker_list;

impl ActiveController {
    /// Emits `PartitionCreated`.
    pub(super) fn emit_created(&self, partition: Partition, cause: EventId) -> EventId {
        let replicas = self.context.replicas(partition);
        self.is_first_to_trace(partition, &Placement::new(replicas.to_vec()));
        let created = EventKind::PartitionCreated { partition, replicas: broker_list(replicas) };
        self.zookeeper.local.host.emit(cause, created)
    }

    /// Emits `LeadershipDecided`.
    pub(super) fn emit_decision(&self, partition: Partition, stored: &LeaderAndIsr, unclean: bool, cause: EventId) {
        self.is_first_to_trace(partition, &stored.leader_epoch);
        let decided = EventKind::LeadershipDecided {
            partition,
            leader: stored.leader,
            leader_epoch: stored.leader_epoch,
            isr: broker_list(&stored.isr),
            partition_epoch: stored.partition_epoch,
            controller_epoch: stored.controller_epoch,
            unclean,
        };
        self.zookeeper.local.host.emit(cause, decided);
    }

    /// Emits `ReplicasPlaced`.
    pub(super) fn emit_placement(&self, partition: Partition, placement: &Placement, cause: EventId) {
        self.is_first_to_trace(partition, placement);
        let placed = EventKind::ReplicasPlaced {
            partition,
            replicas: broker_list(&placement.replicas),
            adding: broker_list(&placement.adding),
            removing: broker_list(&placement.removing),
        };
        self.zookeeper.local.host.emit(cause, placed);
    }

    /// Emits the leader epochs and placements that this controller has loaded and that no predecessor has traced.
    pub(super) fn emit_untraced(&self, cause: EventId) {
        for (partition, stored) in &self.context.leadership {
            if self.is_first_to_trace(*partition, &stored.leader_epoch) {
                self.emit_decision(*partition, stored, false, cause);
            }
            let topic = self.context.topics.get(&partition.topic);
            let placement = topic.and_then(|topic| topic.placements.get(&partition.index));
            if let Some(placement) = placement.filter(|it| self.is_first_to_trace(*partition, it)) {
                self.emit_placement(*partition, placement, cause);
            }
        }
    }

    fn is_first_to_trace(&self, partition: Partition, fact: &impl std::fmt::Debug) -> bool {
        let topic_id = self.context.topics.get(&partition.topic).map(|topic| topic.id);
        self.zookeeper.local.host.is_first_to_trace(format!("{partition} {topic_id:?} {fact:?}")) == Some(true)
    }
}
