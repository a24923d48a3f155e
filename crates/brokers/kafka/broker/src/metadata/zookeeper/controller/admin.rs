//! Handles administrators' leader elections and partition reassignments (KIP-455).

use trace::{EventId, Partition};
use wire::kafka::ErrorCode;

use super::active::ActiveController;
use super::requests::RequestBatch;
use super::store::{ResignReason, WriteResult};
use crate::metadata::controller_context::{ControllerContext, ElectionTrigger};
use crate::metadata::election;
use crate::metadata::reassignment::Placement;
use crate::metadata::store::PartitionResults;

impl ActiveController {
    /// Handles ElectLeaders for the partitions that do not have the desired leader yet.
    pub(super) async fn elect_leaders(
        &mut self,
        partitions: &[Partition],
        unclean: bool,
        cause: EventId,
    ) -> Result<(PartitionResults, EventId), ResignReason> {
        let has_leader = |context: &ControllerContext| -> Vec<bool> {
            partitions.iter().map(|partition| context.has_desired_leader(*partition, unclean)).collect()
        };
        let before = has_leader(&self.context);
        let needing_election = partitions.iter().zip(&before).filter(|(_, has_leader)| !**has_leader);
        let needing_election = needing_election.map(|(partition, _)| *partition).collect();
        let mut batch = RequestBatch::default();
        self.decide_for(needing_election, ElectionTrigger::Admin { unclean }, &mut batch, cause).await?;
        self.send(batch, cause);
        let unavailable =
            if unclean { ErrorCode::EligibleLeadersNotAvailable } else { ErrorCode::PreferredLeaderNotAvailable };
        let outcomes = before.into_iter().zip(has_leader(&self.context)).map(|(before, after)| match (before, after) {
            (true, _) => Err(ErrorCode::ElectionNotNeeded.into()),
            (false, true) => Ok(()),
            (false, false) => Err(unavailable.into()),
        });
        Ok((outcomes.collect(), cause))
    }

    /// Starts or cancels reassignments.
    pub(super) async fn reassign(
        &mut self,
        requested: Vec<(Partition, Option<Vec<i32>>)>,
        cause: EventId,
    ) -> Result<(PartitionResults, EventId), ResignReason> {
        let (mut outcomes, mut batch) = (Vec::new(), RequestBatch::default());
        for (partition, target) in requested {
            outcomes.push(match self.context.plan_reassignment(partition, target.as_deref()) {
                Ok(placement) => {
                    self.update_placement(partition, placement, &mut batch, cause).await?;
                    Ok(())
                }
                Err(refused) => Err(refused),
            });
        }
        self.complete_reassignments(&mut batch, cause).await?;
        self.send(batch, cause);
        Ok((outcomes, cause))
    }

    /// Completes the reassignments whose target replicas are all in sync.
    pub(super) async fn complete_reassignments(
        &mut self,
        batch: &mut RequestBatch,
        cause: EventId,
    ) -> Result<(), ResignReason> {
        for (partition, placement) in self.context.completed_reassignments() {
            self.update_placement(partition, placement, batch, cause).await?;
        }
        Ok(())
    }

    /// Changes a partition's replicas. Stores the leader and ISR first, so that the next controller can resume after a
    /// failover.
    async fn update_placement(
        &mut self,
        partition: Partition,
        placement: Placement,
        batch: &mut RequestBatch,
        cause: EventId,
    ) -> Result<(), ResignReason> {
        loop {
            self.refresh(&[partition], cause).await?;
            let Some(current) = self.context.leadership.get(&partition) else { break };
            let decision = election::elect_for_reassignment(&placement.replicas, current, self.context.epoch, |id| {
                self.context.is_live(id)
            });
            // No replica can lead, so the partition stays offline for now.
            let Some(decision) = decision else { break };
            if let WriteResult::Stored(version, stored) = self.store.write(cause, partition, &decision.next).await? {
                self.record_decision(partition, decision.next, version, false, stored);
                break;
            }
        }
        let stored = self.store.write_placement(cause, partition, &placement).await?;
        self.emit_placement(partition, &placement, stored);
        let before = self.context.replicas(partition).to_vec();
        let removed_replicas: Vec<i32> = before.into_iter().filter(|id| !placement.replicas.contains(id)).collect();
        if let Some(topic) = self.context.topics.get_mut(&partition.topic) {
            topic.placements.insert(partition.index, placement);
        }
        batch.add_leader_and_isr(&self.context, partition, false);
        for broker in removed_replicas {
            batch.add_stop_replica(broker, partition, true);
        }
        Ok(())
    }
}
