//! `list-offsets` (O19): checks the responses to ListOffsets.
//!
//! - The LATEST offset never decreases, within a leader epoch or across epochs.
//! - A leader returns no LATEST offset until its high watermark has reached the start of its epoch.
//! - No returned offset exceeds the broker's high watermark.
//! - The EARLIEST offset is the broker's log start offset.
//!
//! Sources: KIP-207, KAFKA-2334 (a new leader's high watermark lags its predecessor's).
//! Legal: a deposed leader's response after one of its successor; everything after an unclean election; offsets that a
//! new leader lost in a power loss or with its disk (`committed-durability` reports those).
//! Not checked: lookups by timestamp (events do not have record timestamps); the last stable offset.

use judge::{Findings, ViolationDraft};
use trace::{EventId, EventKind};

use crate::fold::{BatchLookup, LossCause};
use crate::judge::{EventContext, Oracle};
use crate::sparse::Slots;

const LATEST: i64 = -1;
const EARLIEST: i64 = -2;

/// The highest LATEST offset returned in a leader epoch.
#[derive(Clone, Copy)]
struct ListedEnd {
    epoch: i32,
    end: i64,
    event: EventId,
}

#[derive(Default)]
pub(crate) struct ListOffsets {
    /// In epoch order.
    listed: Slots<Vec<ListedEnd>>,
}

impl Oracle for ListOffsets {
    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let Some(index) = ctx.partition_index else { return };
        match &ctx.event.kind {
            EventKind::BecameLeader { .. } => self.discard_lost(ctx, index),
            EventKind::OffsetListed { asked, offset, leader_epoch, .. } => {
                let fold = &ctx.world.partitions[index];
                if fold.unclean.is_some() || ctx.world.is_deleted(fold.partition) {
                    return;
                }
                findings.count_check();
                check_bounds(ctx, index, *asked, *offset, findings);
                if *asked == LATEST && !is_last_stable_offset(ctx, index, *offset) {
                    let listed = ListedEnd { epoch: *leader_epoch, end: *offset, event: ctx.event.id };
                    self.check_end(ctx, index, listed, findings);
                }
            }
            _ => {}
        }
    }
}

impl ListOffsets {
    /// Discards the returned offsets that a new leader lost in a power loss or with its disk.
    fn discard_lost(&mut self, ctx: &EventContext, index: usize) {
        let Some(leader) = ctx.world.replica(index, ctx.event.node) else { return };
        let end = leader.log.end;
        let loss = leader.loss_of(end, ctx.event.id).map(|loss| loss.cause);
        if matches!(loss, Some(LossCause::PowerLoss | LossCause::DiskReplaced)) {
            self.listed.at(index).retain(|listed| listed.end <= end);
        }
    }

    fn check_end(&mut self, ctx: &EventContext, index: usize, new: ListedEnd, findings: &mut Findings) {
        let listed = self.listed.at(index);
        let upto = listed.partition_point(|known| known.epoch <= new.epoch);
        if let Some(before) = listed[..upto].iter().max_by_key(|known| known.end).filter(|it| it.end > new.end) {
            let partition = ctx.world.partitions[index].partition;
            let summary = format!(
                "{partition}: {} tells in epoch {} that the end is {}, and in epoch {} a client was told {}",
                ctx.event.node, new.epoch, new.end, before.epoch, before.end
            );
            let kind = if before.epoch < new.epoch { "latest-went-back/after-election" } else { "latest-went-back" };
            findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary).with_evidence([before.event]));
            return;
        }
        match upto.checked_sub(1).filter(|last| listed[*last].epoch == new.epoch) {
            Some(last) => listed[last] = new,
            None => listed.insert(upto, new),
        }
    }
}

/// Whether a transactional batch below the high watermark begins at the offset. A `read_committed` client gets the start of the
/// first open transaction as the end, and the event does not have the client's isolation level.
fn is_last_stable_offset(ctx: &EventContext, index: usize, offset: i64) -> bool {
    let replica = ctx.world.replica(index, ctx.event.node).filter(|replica| offset < replica.hw);
    let batch = replica.map(|replica| replica.log.at(offset));
    matches!(batch, Some(BatchLookup::Batch(batch)) if batch.base == offset && ctx.world.transactions.get(batch.producer_id).is_some())
}

fn check_bounds(ctx: &EventContext, index: usize, timestamp: i64, offset: i64, findings: &mut Findings) {
    let partition = ctx.world.partitions[index].partition;
    let Some(replica) = ctx.world.replica(index, ctx.event.node) else { return };
    let (start, hw, name) = (replica.log.start, replica.hw, ctx.event.node);
    if offset > hw {
        let summary = format!("{partition}: {name} told offset {offset}, and its high watermark is {hw}");
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), "above-high-watermark", summary));
    }
    let term = ctx.world.partitions[index].terms.iter().rfind(|term| term.epoch == replica.role.epoch());
    if let Some(term) = term.filter(|term| timestamp == LATEST && hw < term.start.min(replica.log.end)) {
        let summary = format!(
            "{partition}: {name} told that the end is {offset}, before its high watermark had reached the start of its \
             epoch at {}",
            term.start
        );
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), "latest/before-epoch-start", summary));
    }
    if timestamp == EARLIEST && offset != start {
        let summary = format!("{partition}: {name} told that its log starts at {offset}; it starts at {start}");
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), "earliest/not-log-start", summary));
    }
}

#[cfg(test)]
mod tests {
    use super::{EARLIEST, LATEST};
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("list-offsets")
    }

    #[test]
    fn latest_offset_that_never_decreases_passes_across_an_election() {
        let mut run = new_run();
        run.commit(2).list(1, LATEST, 2).list(1, LATEST, 2).commit(1).list(1, LATEST, 3).list(1, EARLIEST, 0);
        run.list(1, 1_000, 2).list(1, 9_000, -1).crash(1).elect(2, &[2, 3]).hw(2, 3).list(2, LATEST, 3).assert_passes();
    }

    #[test]
    fn lower_latest_offset_from_a_new_leader_is_reported() {
        let mut run = new_run();
        run.commit(1).hw(2, 1).commit(1).list(1, LATEST, 2).crash(1).elect(2, &[2, 3]).list(2, LATEST, 1);
        run.assert_violations(&["latest-went-back/after-election"]);
    }

    #[test]
    fn latest_offset_before_the_start_of_the_epoch_is_reported_even_if_no_client_saw_a_higher_one() {
        let mut run = new_run();
        run.commit(1).produce(1, 1).replicate(1, 2).replicate(1, 3).crash(1).elect(2, &[2, 3]).list(2, LATEST, 1);
        run.assert_violations(&["latest/before-epoch-start"]);
    }

    #[test]
    fn lower_latest_offset_within_an_epoch_is_reported() {
        new_run().commit(2).list(1, LATEST, 2).list(1, LATEST, 1).assert_violations(&["latest-went-back"]);
    }

    #[test]
    fn start_of_an_open_transaction_may_follow_a_higher_end_and_an_earlier_offset_may_not() {
        let listed = |offset| {
            let mut run = TestRun::with_transactions("list-offsets");
            run.commit(1).add_to_transaction(&[0]).produce_in_transaction(1, 1).replicate_all().hw(1, 2);
            run.list(1, LATEST, 2).list(1, LATEST, offset);
            run
        };
        listed(1).assert_passes();
        listed(0).assert_violations(&["latest-went-back"]);
    }

    #[test]
    fn deposed_leader_may_return_a_lower_offset_than_its_successor() {
        let mut run = new_run();
        run.commit(1).elect(2, &[2, 3]).hw(2, 1).produce(2, 1).replicate(2, 3).hw(2, 2).list(2, LATEST, 2);
        run.list(1, LATEST, 1).assert_passes();
    }

    #[test]
    fn offset_above_the_high_watermark_is_reported() {
        new_run().commit(1).produce(1, 1).list(1, LATEST, 2).assert_violations(&["above-high-watermark"]);
    }

    #[test]
    fn earliest_offset_other_than_the_log_start_is_reported() {
        let mut run = new_run();
        run.commit(2).log_start(1, 1).list(1, EARLIEST, 1).assert_passes();
        run.list(1, EARLIEST, 0).assert_violations(&["earliest/not-log-start"]);
    }

    #[test]
    fn latest_offset_may_decrease_after_a_power_loss() {
        let mut run = new_run();
        run.commit(2).list(1, LATEST, 2).power_loss(1).restart(1, 0).elect(1, &[1]).list(1, LATEST, 0).assert_passes();
    }

    #[test]
    fn latest_offset_may_decrease_after_an_unclean_election() {
        let mut run = new_run();
        run.isr(1, &[1, 2]).produce(1, 1).replicate(1, 2).hw(1, 1).list(1, LATEST, 1).crash(1);
        run.elect_unclean(3).list(3, LATEST, 0).assert_passes();
    }
}
