//! What administrators order: leaders are elected, and replicas move to other brokers (KIP-455).

use trace::{EventId, EventKind, Partition};
use wire::kafka::ErrorCode;

use super::active::Active;
use super::requests::Batch;
use super::store::{Lost, Write};
use crate::metadata::election;
use crate::metadata::image::{Image, Occasion};
use crate::metadata::reassignment::Placement;
use crate::metadata::store::Outcomes;
use crate::util::broker_list;

impl Active {
    /// Elects leaders where the one that is wanted does not lead yet.
    pub(super) async fn elect_leaders(
        &mut self,
        partitions: &[Partition],
        unclean: bool,
        cause: EventId,
    ) -> Result<(Outcomes, EventId), Lost> {
        let has_leader = |image: &Image| -> Vec<bool> {
            partitions.iter().map(|partition| image.has_wanted_leader(*partition, unclean)).collect()
        };
        let before = has_leader(&self.image);
        let lacking = partitions.iter().zip(&before).filter(|(_, has_leader)| !**has_leader);
        let lacking = lacking.map(|(partition, _)| *partition).collect();
        let mut batch = Batch::default();
        self.decide_for(lacking, Occasion::Ordered { unclean }, &mut batch, cause).await?;
        self.send(batch, cause);
        let unavailable =
            if unclean { ErrorCode::EligibleLeadersNotAvailable } else { ErrorCode::PreferredLeaderNotAvailable };
        let outcomes = before.into_iter().zip(has_leader(&self.image)).map(|(before, after)| match (before, after) {
            (true, _) => Err(ErrorCode::ElectionNotNeeded.into()),
            (false, true) => Ok(()),
            (false, false) => Err(unavailable.into()),
        });
        Ok((outcomes.collect(), cause))
    }

    /// Begins to move replicas, or takes a reassignment back.
    pub(super) async fn reassign(
        &mut self,
        wanted: Vec<(Partition, Option<Vec<i32>>)>,
        cause: EventId,
    ) -> Result<(Outcomes, EventId), Lost> {
        let (mut outcomes, mut batch) = (Vec::new(), Batch::default());
        for (partition, target) in wanted {
            outcomes.push(match self.image.reassigned(partition, target.as_deref()) {
                Ok(placement) => {
                    self.place(partition, placement, &mut batch, cause).await?;
                    Ok(())
                }
                Err(refused) => Err(refused),
            });
        }
        self.end_moves(&mut batch, cause).await?;
        self.send(batch, cause);
        Ok((outcomes, cause))
    }

    /// Ends the reassignments whose new replicas are in sync.
    pub(super) async fn end_moves(&mut self, batch: &mut Batch, cause: EventId) -> Result<(), Lost> {
        for (partition, placement) in self.image.settled_moves() {
            self.place(partition, placement, batch, cause).await?;
        }
        Ok(())
    }

    /// Places a partition's replicas so. Its leadership is stored first: a controller that takes over in between goes on from there.
    async fn place(
        &mut self,
        partition: Partition,
        placement: Placement,
        batch: &mut Batch,
        cause: EventId,
    ) -> Result<(), Lost> {
        loop {
            self.refresh(&[partition], cause).await?;
            let Some(current) = self.image.leadership.get(&partition) else { break };
            let decision = election::placed(&placement.replicas, current, self.image.epoch, |id| self.image.live(id));
            // Without a leader it has to wait for one.
            let Some(decision) = decision else { break };
            if let Write::Stored(version, stored) = self.store.write(cause, partition, &decision.next).await? {
                self.decided(partition, decision.next, version, false, stored);
                break;
            }
        }
        let stored = self.store.place(cause, partition, &placement).await?;
        let placed = EventKind::ReplicasPlaced {
            partition,
            replicas: broker_list(&placement.replicas),
            adding: broker_list(&placement.adding),
            removing: broker_list(&placement.removing),
        };
        self.zookeeper.local.host.emit(stored, placed);
        let before = self.image.replicas(partition).to_vec();
        let gone: Vec<i32> = before.into_iter().filter(|id| !placement.replicas.contains(id)).collect();
        if let Some(topic) = self.image.topics.get_mut(&partition.topic) {
            topic.placements.insert(partition.index, placement);
        }
        batch.leadership(&self.image, partition, false);
        for broker in gone {
            batch.stop(broker, partition, true);
        }
        Ok(())
    }
}
