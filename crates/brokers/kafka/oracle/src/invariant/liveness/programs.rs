//! Part of `liveness`: checks the lag of programs, by the offsets that their groups have committed.
//!
//! Legal: a program that commits nothing of a topic; a few uncommitted records at the end, since a program may commit after every
//! so many records. These must have been fetched, and be at most twice as many as the largest commit of the group covered.
//! A member may also move an offset back. The records above it are finished, and only come again after the next rebalance.

use judge::{Context, Findings, ViolationDraft};
use trace::Event;

use super::Liveness;
use crate::fold::{Batch, PartitionFold, TransactionStatus, World};
use crate::programs::Reading;
use crate::records::Records;

impl Liveness {
    pub(super) fn check_commits(
        &mut self,
        (world, records): (&World, &Records),
        context: &Context,
        event: &Event,
        reading: &Reading,
        findings: &mut Findings,
    ) {
        let live_member = reading.clients.iter().find(|name| world.node(**name).is_some_and(|node| node.alive));
        let Some((group, &member)) = reading.group.zip(live_member) else { return };
        for (_, fold) in world.current().filter(|(_, fold)| fold.partition.topic == reading.topic) {
            let (partition, Some(leader)) = (fold.partition, fold.leader()) else { continue };
            findings.count_check();
            let committed = records.committed(group, partition).filter(|it| fold.recreated < Some(it.event));
            let position = committed
                .map_or_else(|| reading.start(partition), |it| it.offset.max(reading.highest_commit(partition)));
            let behind = readable(world, fold, leader.log.range(position.max(leader.log.start), leader.hw));
            let count: i64 = behind.iter().map(|batch| batch.end() - batch.base.max(position)).sum();
            let is_fetched = behind.iter().all(|batch| reading.was_sent(partition, batch.end() - 1));
            if (is_fetched && count <= reading.largest_step().saturating_mul(2))
                || self.try_excuse(world, context, partition, findings)
                || self.try_excuse_lag(world, context, member, fold, findings)
            {
                continue;
            }
            let state = committed.map_or("nothing".to_owned(), |it| format!("offset {}", it.offset));
            let summary = format!(
                "{partition}: group {group} of {member} has committed {state}, and the high watermark is {}",
                leader.hw
            );
            let draft = ViolationDraft::at(event, Some(partition), "lag", summary).about(member);
            findings.raise(draft.with_evidence(committed.map(|it| it.event)));
        }
    }
}

/// The batches that a consumer gets under either `isolation.level`, which is unknown for a program.
fn readable<'a>(world: &World, fold: &PartitionFold, batches: &'a [Batch]) -> Vec<&'a Batch> {
    let with_status = batches.iter().map(|batch| (batch, world.transaction_status(fold.partition, batch.base)));
    let stable = with_status.take_while(|(_, status)| *status != Some(TransactionStatus::Open));
    let records = stable.filter(|(batch, status)| !batch.is_control() && *status != Some(TransactionStatus::Aborted));
    records.map(|(batch, _)| batch).collect()
}
