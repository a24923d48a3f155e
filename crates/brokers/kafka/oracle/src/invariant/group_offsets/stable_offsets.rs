//! Part of `group-offsets` (O15): checks that a coordinator serves no offset as stable while an open transaction may
//! change it.
//!
//! Sources: KIP-447.
//! Legal: an offset whose commit is not in the coordinator's log, or has a marker there; offsets that were deleted.

use judge::{Findings, ViolationDraft};
use sorted::Map;
use trace::{EventId, EventKind, Name, Partition};

use crate::fold::{Batch, BatchLookup, Replica};
use crate::judge::EventContext;

#[derive(Default)]
pub(super) struct StableOffsets {
    /// By group and consumed partition, then by producer id: the batch and the event of the last transactional commit.
    staged: Map<(Name, Partition), Map<i64, (Batch, EventId)>>,
}

impl StableOffsets {
    pub fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        match &ctx.event.kind {
            EventKind::OffsetsStaged { group, producer_id, at, partitions } => {
                let Some(BatchLookup::Batch(batch)) = offsets_replica(ctx, *group).map(|it| it.log.at(*at)) else {
                    return;
                };
                for partition in partitions {
                    self.staged.entry((*group, *partition)).or_default().insert(*producer_id, (*batch, ctx.event.id));
                }
            }
            EventKind::OffsetForgotten { group, partition, .. } => _ = self.staged.remove(&(*group, *partition)),
            EventKind::StableOffsetServed { group, partition } if !ctx.world.was_deleted(partition.topic) => {
                let Some(staged) = self.staged.get(&(*group, *partition)) else { return };
                let Some(replica) = offsets_replica(ctx, *group) else { return };
                findings.count_check();
                if let Some((batch, proof)) = staged.values().find(|(batch, _)| is_open(replica, batch)) {
                    let summary = format!(
                        "{partition}: {} serves the offset of group {group} as stable, and the open transaction of \
                         producer id {} has committed another",
                        ctx.event.node, batch.producer_id
                    );
                    let draft = ViolationDraft::at(ctx.event, Some(*partition), "served-unstable", summary);
                    findings.raise(draft.with_evidence([*proof]));
                }
            }
            _ => {}
        }
    }
}

/// The replica of the group's partition of `__consumer_offsets` on the event's node.
fn offsets_replica<'a>(ctx: &EventContext<'a>, group: Name) -> Option<&'a Replica> {
    let (index, _) = ctx.world.find(ctx.world.offsets_partition(group)?)?;
    ctx.world.replica(index, ctx.event.node)
}

/// Whether the replica has the transactional batch, and no marker of its producer after it.
fn is_open(replica: &Replica, batch: &Batch) -> bool {
    let log = &replica.log;
    let is_marker = |later: &Batch| later.is_control() && later.producer_id == batch.producer_id;
    log.is_known_from(batch.base)
        && matches!(log.at(batch.base), BatchLookup::Batch(found) if found == batch)
        && !log.range(batch.end(), log.end).iter().any(is_marker)
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    #[test]
    fn offset_served_as_stable_before_its_marker_is_reported() {
        let new_run = || TestRun::with_group("group-offsets");
        new_run().stage_offset(true).serve_stable_offset().assert_passes();
        new_run().stage_offset(false).serve_stable_offset().assert_violations(&["served-unstable"]);
    }
}
