//! `idempotence` (O10): checks the sequence numbers of idempotent producers.
//!
//! - A leader's log holds each (producer id, producer epoch, sequence) at most once, in order and without gaps.
//! - The response to a duplicate batch has the offset of the original.
//! - A record is at its acknowledged offset.
//!
//! Sources: KIP-98, KIP-360, KAFKA-5494 (the last five batches are remembered), KAFKA-14034, Redpanda #3039.
//! Legal: any first sequence of a producer that the log does not know (its records are gone, or its id expired); a new
//! producer epoch starts at 0.
//! Not checked: appends with an older producer epoch (see `producer-fencing`); transactions.

use judge::{Findings, Traffic, ViolationDraft};
use trace::{EventId, EventKind, Name};

use crate::final_read::{PartitionRead, ReadRecord};
use crate::fold::{Batch, BatchLookup, PartitionFold, Replica, appended_batch};
use crate::judge::{EventContext, FinalContext, Oracle};
use crate::records::Outcome;
use crate::sparse::Table;

#[derive(Default)]
pub(crate) struct Idempotence;

impl Oracle for Idempotence {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Appended
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let Some(index) = ctx.partition_index else { return };
        let fold = &ctx.world.partitions[index];
        match &ctx.event.kind {
            // Kafka's group coordinator gives every batch of transactional commits the sequence 0.
            EventKind::Appended { .. } if ctx.world.is_original && state::is_internal(fold.partition.topic) => {}
            EventKind::Appended { leading: true, producer_id: 0.., sequence: 0.., .. } => {
                let batch = appended_batch(&ctx.event.kind).expect("the event is Appended");
                if let Some(replica) = ctx.world.replica(index, ctx.event.node) {
                    findings.count_check();
                    check_append(ctx, fold, replica, &batch, findings);
                }
            }
            EventKind::Deduplicated { base_offset, producer_id, producer_epoch, sequence, .. } => {
                findings.count_check();
                let producer = (*producer_id, *producer_epoch, *sequence);
                check_duplicate(ctx, fold, *base_offset, producer, findings);
            }
            _ => {}
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        for read in ctx.reads.iter().filter(|read| read.is_complete) {
            check_acked_offsets(ctx, read, findings);
        }
    }
}

fn next_sequence(last: &Batch) -> i32 {
    last.last_sequence().checked_add(1).unwrap_or(0)
}

fn check_append(ctx: &EventContext, fold: &PartitionFold, replica: &Replica, batch: &Batch, findings: &mut Findings) {
    let mut earlier =
        replica.log.back_from(batch.base).filter(|old| old.producer_id == batch.producer_id && !old.is_control());
    // After a power loss, the producer's last batch may be unknown.
    let Some(last) = earlier.next().filter(|last| replica.log.is_known_from(last.end())) else { return };
    let expected = match batch.producer_epoch.cmp(&last.producer_epoch) {
        std::cmp::Ordering::Less => return,
        std::cmp::Ordering::Equal => next_sequence(last),
        std::cmp::Ordering::Greater => 0,
    };
    if batch.sequence == expected {
        return;
    }
    let Batch { base, producer_id, producer_epoch, sequence, .. } = batch;
    let same_epoch = |old: &&Batch| old.producer_epoch == *producer_epoch;
    let overlaps = |old: &&Batch| old.sequence <= *sequence && *sequence <= old.last_sequence();
    let original = std::iter::once(last).chain(earlier).filter(same_epoch).find(overlaps);
    let (kind, detail) = match original {
        Some(old) => ("appended-twice", format!("which is at offset {} already", old.base)),
        None => ("sequence-gap", format!("and expected was {expected}")),
    };
    let summary = format!(
        "{}: {} appended producer {producer_id}'s sequence {sequence} of epoch {producer_epoch} at offset {base}, {detail}",
        fold.partition, ctx.event.node
    );
    findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), kind, summary));
}

fn check_duplicate(
    ctx: &EventContext,
    fold: &PartitionFold,
    base: i64,
    (id, epoch, sequence): (i64, i16, i32),
    findings: &mut Findings,
) {
    let replica = ctx.world.replica(ctx.partition_index.expect("the event has a partition"), ctx.event.node);
    let found = match replica.map_or(BatchLookup::Unknown, |replica| replica.log.at(base)) {
        BatchLookup::Unknown => return,
        BatchLookup::Batch(batch)
            if (batch.producer_id, batch.producer_epoch, batch.sequence) == (id, epoch, sequence) =>
        {
            return;
        }
        BatchLookup::Batch(batch) => format!("producer {}'s sequence {}", batch.producer_id, batch.sequence),
        BatchLookup::Absent if replica.is_some_and(|it| base < it.log.start || it.log.may_lack(base, fold.cleaned)) => {
            return;
        }
        BatchLookup::Absent => "nothing".to_owned(),
    };
    let summary = format!(
        "{}: {} took producer {id}'s sequence {sequence} for a duplicate of offset {base}, where it has {found}",
        fold.partition, ctx.event.node
    );
    let kind = "wrong-duplicate";
    findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), kind, summary));
}

/// Checks that each acknowledged record in the log has a copy at its acknowledged offset.
fn check_acked_offsets(ctx: &FinalContext, read: &PartitionRead, findings: &mut Findings) {
    let is_idempotent = |producer: Name| ctx.context.clients.get(&producer).is_some_and(|spec| spec.idempotent);
    if read.stats.is_regular() {
        return findings.count_checks(read.stats.count(is_idempotent));
    }
    let is_checked = |found: &&ReadRecord| {
        found.record.is_some_and(|it| it.outcome == Outcome::Acked && it.offset >= 0) && is_idempotent(found.producer)
    };
    // One copy of each record: the one at the acknowledged offset if there is one.
    let mut copies: Table<(Name, u64), ReadRecord> = Table::default();
    let mut misplaced = Vec::new();
    for found in read.records().iter().filter(is_checked) {
        let is_at_acked_offset = found.record.is_some_and(|record| record.offset == found.offset);
        if read.stats.is_ascending {
            findings.count_check();
            misplaced.extend((!is_at_acked_offset).then_some(*found));
        } else {
            let known = copies.entry((found.producer, found.sequence)).or_insert(*found);
            if is_at_acked_offset {
                *known = *found;
            }
        }
    }
    findings.count_checks(copies.len());
    for ReadRecord { offset, producer, sequence, record, .. } in misplaced.into_iter().chain(copies.into_values()) {
        let record = record.expect("a checked record has a history");
        // A late retry may reach the recreated topic.
        if record.offset != offset && !ctx.world.predates_deletion(read.partition, record.sent) {
            let summary = format!(
                "{}: {producer} was told that its record {sequence} is at offset {}, and it is at {offset}",
                read.partition, record.offset
            );
            let draft = ViolationDraft::at_end(ctx.end, Some(read.partition), "acked-elsewhere", summary);
            findings.raise(draft.with_evidence([record.sent, record.resolved, EventId::ROOT]));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("idempotence")
    }

    #[test]
    fn consecutive_sequences_pass_across_a_failover() {
        let mut run = new_run();
        run.produce_as(1, 2, 9, 0, 0).produce_as(1, 1, 9, 0, 2).replicate(1, 2).produce_as(1, 1, 8, 0, 0);
        run.crash(1).elect(2, &[2, 3]).produce_as(2, 1, 9, 0, 3).produce_as(2, 1, 8, 0, 0).assert_passes();
    }

    #[test]
    fn sequence_appended_twice_is_reported() {
        new_run()
            .produce_as(1, 2, 9, 0, 0)
            .produce_as(1, 2, 9, 0, 2)
            .produce_as(1, 2, 9, 0, 0)
            .assert_violations(&["appended-twice"]);
    }

    #[test]
    fn an_originals_coordinator_may_repeat_a_sequence_but_a_producer_may_not() {
        let commit = |base_offset| trace::EventKind::Appended {
            partition: trace::Partition::new("__consumer_offsets", 0),
            base_offset,
            producer_id: 9,
            records: 1,
            leader_epoch: 0,
            crc: 1,
            sequence: 0,
            producer_epoch: 0,
            leading: true,
        };
        let mut run = new_run();
        run.use_original().emit_on_broker(1, commit(0)).emit_on_broker(1, commit(1));
        run.produce_as(1, 2, 9, 0, 0).assert_passes();
        run.produce_as(1, 2, 9, 0, 0).assert_violations(&["appended-twice"]);
    }

    #[test]
    fn sequence_gap_is_reported() {
        new_run().produce_as(1, 2, 9, 0, 0).produce_as(1, 2, 9, 0, 3).assert_violations(&["sequence-gap"]);
    }

    #[test]
    fn range_unknown_after_a_power_loss_is_no_sequence_gap() {
        let mut run = new_run();
        run.produce_as(1, 1, 9, 0, 0).produce_as(1, 1, 9, 0, 1).truncate(1, 1).produce_as(1, 1, 9, 0, 1);
        // The truncation may not have reached the disk, so offset 1 may hold either batch.
        run.power_loss(1).restart(1, 2).elect(1, &[1]).produce_as(1, 1, 9, 0, 2).assert_passes();
    }

    #[test]
    fn new_producer_epoch_must_start_at_sequence_zero() {
        new_run().produce_as(1, 2, 9, 0, 0).produce_as(1, 2, 9, 1, 0).assert_passes();
        new_run().produce_as(1, 2, 9, 0, 0).produce_as(1, 2, 9, 1, 2).assert_violations(&["sequence-gap"]);
    }

    #[test]
    fn sequence_numbers_wrap_to_zero() {
        new_run().produce_as(1, 1, 9, 0, i32::MAX).produce_as(1, 1, 9, 0, 0).assert_passes();
    }

    #[test]
    fn without_idempotence_batches_may_repeat() {
        new_run()
            .produce_as(1, 1, 9, 0, 0)
            .append_as_leader(1, 1, 1, 0, 7)
            .append_as_leader(1, 2, 1, 0, 7)
            .assert_passes();
    }

    #[test]
    fn duplicate_response_with_the_wrong_offset_is_reported() {
        new_run().produce_as(1, 2, 9, 0, 0).deduplicated(1, 0, 9, 0).assert_passes();
        new_run().produce_as(1, 2, 9, 0, 0).deduplicated(1, 0, 9, 4).assert_violations(&["wrong-duplicate"]);
    }

    #[test]
    fn record_at_another_offset_than_acknowledged_is_reported() {
        new_run().sent(0).acked(0, 0).read(&[(0, 0)]).assert_passes();
        new_run().sent(0).acked(0, 0).read(&[(1, 0)]).assert_violations(&["acked-elsewhere"]);
    }
}
