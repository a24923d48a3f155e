//! `log-shape` (O3): checks the structure of every log.
//!
//! - Offsets strictly increase, and epochs never decrease.
//! - Reported log end offsets agree with the appended batches.
//! - After a start, the leader epoch cache has exactly the epochs of the log's batches.
//! - At the end, the disk holds exactly the reported batches.
//!
//! Sources: KAFKA-10778, KAFKA-7866 (reused offsets), KAFKA-3919 (overlapping batches), KAFKA-10432 (epochs).
//! Legal:
//! - in the compacted part of a log, gaps, batches that lack records, and epochs that begin later;
//! - ranges that are unknown after a power loss;
//! - disks that a fault replaced or corrupted, or that lost power and were not loaded since;
//! - segments below the log start offset that are not deleted yet;
//! - dropping an epoch without batches at a start.
//!
//! Not checked: the leader epoch cache while the broker runs; indexes.

use judge::{Findings, ScannedReplica, Traffic, ViolationDraft};
use trace::{EventKind, Partition};

use crate::fold::{Batch, BatchLookup, Replica, appended_batch};
use crate::judge::{EventContext, FinalContext, Oracle};

#[derive(Default)]
pub(crate) struct LogShape;

impl Oracle for LogShape {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::Appended
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let Some(index) = ctx.partition_index else { return };
        let Some(replica) = ctx.world.replica(index, ctx.event.node).filter(|replica| replica.loaded) else {
            return;
        };
        let partition = ctx.world.partitions[index].partition;
        let mut report = |kind: &str, summary: String| {
            findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary));
        };
        let name = ctx.event.node;
        match &ctx.event.kind {
            EventKind::Appended { leading, .. } => {
                let batch = appended_batch(&ctx.event.kind).expect("the event is Appended");
                if let Some((kind, summary)) = append_problem(partition, replica, &batch, *leading) {
                    report(kind, format!("{partition}: {name} {summary}"));
                }
                findings.count_check();
            }
            EventKind::EpochsLoaded { epochs, .. } => {
                let trusted = ctx.world.node(name).is_some_and(|node| !node.bad_disk);
                if trusted && replica.log.is_known() {
                    if let Some(detail) = epoch_cache_mismatch(epochs, replica, ctx.world.partitions[index].cleaned) {
                        report("epoch-cache", format!("{partition}: {name} {detail}"));
                    }
                    findings.count_check();
                }
            }
            EventKind::BecameLeader { log_end: end, .. }
            | EventKind::BecameFollower { log_end: end, .. }
            | EventKind::Truncated { from: end, .. } => {
                if *end != replica.log.end {
                    let known = replica.log.end;
                    report("log-end", format!("{partition}: {name} says its log ends at {end}; it ends at {known}"));
                }
                findings.count_check();
            }
            _ => {}
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        for scanned in &ctx.end.disks {
            let node = ctx.world.node(scanned.node);
            let broker = node.filter(|node| !node.bad_disk).and_then(|node| node.broker);
            let fold = ctx.world.partition(scanned.partition);
            let replica = fold.zip(broker).and_then(|(fold, id)| fold.replica(id));
            let Some(replica) = replica.filter(|replica| !replica.is_disk_uncertain()) else { continue };
            let cleaned = fold.map_or(0, |fold| fold.cleaned);
            if let Some((kind, detail)) = disk_mismatch(scanned, replica, cleaned) {
                let summary = format!("{} on {}: {detail}", scanned.partition, scanned.node);
                findings
                    .raise(ViolationDraft::at_end(ctx.end, Some(scanned.partition), kind, summary).about(scanned.node));
            }
            findings.count_checks(scanned.batches.len());
        }
    }
}

fn append_problem(
    partition: Partition,
    replica: &Replica,
    batch: &Batch,
    leading: bool,
) -> Option<(&'static str, String)> {
    let end = replica.log.end;
    let Batch { base, epoch, records, .. } = batch;
    if *records == 0 {
        return Some(("empty-batch", format!("appended a batch without records at {base}")));
    }
    if *base < end || (leading && *base != end) {
        let kind = if *base < end { "offset-reused" } else { "offset-gap" };
        return Some((kind, format!("appended at offset {base}, and its log of {partition} ended at {end}")));
    }
    let last = replica.log.last().map_or(-1, |last| last.epoch);
    (*epoch < last)
        .then(|| ("epoch-decreased", format!("appended offset {base} of epoch {epoch} after a batch of epoch {last}")))
}

/// Describes the first mismatch between an epoch cache and the log. Below `cleaned`, some or all batches of an epoch
/// may be gone.
fn epoch_cache_mismatch(epochs: &[(i32, i64)], replica: &Replica, cleaned: i64) -> Option<String> {
    let batches = || replica.log.batches().iter().filter(|batch| batch.base >= replica.log.start);
    // Kafka moves the first entry to the log start (`truncateFromStart`), where compaction may have left no batch.
    let starts_in_gap = replica.log.start < cleaned && batches().next().is_none_or(|it| it.base > replica.log.start);
    let moved = epochs.first().filter(|(_, start)| starts_in_gap && *start == replica.log.start);
    let mut log = Vec::from_iter(moved.copied());
    let known = |epoch: i32| epochs.iter().find(|(known, _)| *known == epoch).map(|(_, start)| *start);
    for batch in batches() {
        if log.last().is_some_and(|(epoch, _)| *epoch == batch.epoch) {
            continue;
        }
        let is_compacted_away = batch.base < cleaned && known(batch.epoch).is_none_or(|start| start > batch.base);
        if !is_compacted_away {
            log.push((batch.epoch, batch.base));
        }
    }
    let mut pairs = (0..log.len().max(epochs.len())).map(|index| (log.get(index), epochs.get(index)));
    let (in_log, known) = pairs.find(|(in_log, known)| in_log != known)?;
    let describe = |entry: Option<&(i32, i64)>| {
        entry.map_or("no further epoch".to_owned(), |(epoch, start)| format!("epoch {epoch} from offset {start} on"))
    };
    Some(format!("has {} in its log, and its epoch cache {}", describe(in_log), describe(known)))
}

/// Describes the first mismatch between a disk and the reported log, allowing for compaction below `cleaned`.
fn disk_mismatch(scanned: &ScannedReplica, replica: &Replica, cleaned: i64) -> Option<(&'static str, String)> {
    let mut end = 0;
    for batch in &scanned.batches {
        let base = batch.base_offset;
        if !batch.crc_ok {
            return Some(("disk/corrupt", format!("the batch at offset {base} has another CRC than its header")));
        }
        if base < end {
            return Some(("disk/overlap", format!("a batch begins at offset {base}, inside the one before")));
        }
        end = base.saturating_add(i64::from(batch.records));
    }
    // The scanner also lists those two defects as problems, so they are checked first.
    if let Some(problem) = scanned.problems.first() {
        return Some(("disk/unreadable", problem.clone()));
    }
    for (index, batch) in scanned.batches.iter().enumerate() {
        let base = batch.base_offset;
        if base < replica.log.start {
            continue;
        }
        let folded = match replica.log.at_or_near(base, index) {
            BatchLookup::Unknown => continue,
            BatchLookup::Batch(folded) => folded,
            BatchLookup::Absent => {
                return Some(("disk/unreported", format!("offset {base} is on the disk and was never reported")));
            }
        };
        let same = (folded.base, folded.records, folded.epoch) == (base, batch.records, batch.leader_epoch)
            && (folded.crc == batch.crc || base < cleaned);
        if !same {
            let detail = format!(
                "at offset {base} the disk has epoch {} (crc {:08x}), reported was epoch {} (crc {:08x})",
                batch.leader_epoch, batch.crc, folded.epoch, folded.crc
            );
            return Some(("disk/different", detail));
        }
    }
    let uncompacted = scanned.batches.iter().filter(|batch| batch.base_offset >= cleaned);
    let stored: i64 = uncompacted.map(|batch| i64::from(batch.records)).sum();
    let reported = replica.log.batches().iter().filter(|batch| batch.base >= replica.log.start.max(cleaned));
    let reported: i64 = reported.map(|batch| i64::from(batch.records)).sum();
    let folded = replica.log.batches().last().map_or(0, |last| last.end());
    let missing = (end < folded && reported > 0) || stored < reported;
    missing.then(|| {
        (
            "disk/missing",
            format!(
                "the disk has {stored} records up to offset {end}, reported were {reported} up to {}",
                replica.log.end
            ),
        )
    })
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("log-shape")
    }

    #[test]
    fn logs_stored_as_reported_pass() {
        new_run().commit(2).produce(1, 1).crash(1).elect(2, &[2, 3]).produce(2, 3).scan_all().assert_passes();
    }

    #[test]
    fn reused_offset_is_reported() {
        new_run().commit(2).append(1, 1, 1, 0, 7).assert_violations(&["offset-reused"]);
    }

    #[test]
    fn offset_gap_is_reported_on_a_leader_but_not_on_a_follower() {
        new_run().commit(2).append(1, 5, 1, 0, 7).assert_violations(&["offset-gap"]);
        new_run().commit(2).append(2, 5, 1, 0, 7).assert_passes();
    }

    #[test]
    fn decreasing_epoch_is_reported() {
        let mut run = new_run();
        run.commit(1)
            .crash(1)
            .elect(2, &[2, 3])
            .produce(2, 1)
            .append(2, 2, 1, 0, 7)
            .assert_violations(&["epoch-decreased"]);
    }

    #[test]
    fn wrong_log_end_offset_is_reported() {
        new_run().commit(2).truncate_claiming(2, 1, 5).assert_violations(&["log-end"]);
    }

    #[test]
    fn epoch_cache_that_differs_from_the_log_is_reported() {
        let two_epochs = || {
            let mut run = new_run();
            run.commit(2).crash(1).elect(2, &[2, 3]).produce(2, 1).replicate(2, 3).crash(3).restart(3, 3);
            run
        };
        two_epochs().epoch_cache(3, &[(0, 0), (1, 2)]).assert_passes();
        // KAFKA-10432.
        two_epochs().epoch_cache(3, &[(1, 2)]).assert_violations(&["epoch-cache"]);
        two_epochs().epoch_cache(3, &[(0, 0), (1, 1)]).assert_violations(&["epoch-cache"]);
        two_epochs().epoch_cache(3, &[(0, 0), (1, 2), (4, 3)]).assert_violations(&["epoch-cache"]);
    }

    #[test]
    fn first_epoch_may_begin_at_a_log_start_in_a_gap_of_compaction() {
        let with_cache = |upto: i64, start: i64| {
            let mut run = new_run();
            run.commit(2).append(2, 5, 1, 0, 7).clean(1, upto).log_start(2, 3).epoch_cache(2, &[(0, start)]);
            run
        };
        with_cache(5, 3).assert_passes();
        with_cache(5, 4).assert_violations(&["epoch-cache"]);
        with_cache(2, 3).assert_violations(&["epoch-cache"]);
    }

    #[test]
    fn compacted_epoch_may_begin_later_or_be_missing() {
        let cleaned = |upto: i64| {
            let mut run = new_run();
            run.commit(1).commit(1).crash(1).elect(2, &[2, 3]).produce(2, 1).replicate(2, 3).clean(2, upto);
            run.crash(3).restart(3, 3);
            run
        };
        cleaned(2).epoch_cache(3, &[(1, 2)]).assert_passes();
        cleaned(1).epoch_cache(3, &[(0, 1), (1, 2)]).assert_passes();
        cleaned(1).epoch_cache(3, &[(1, 2)]).assert_violations(&["epoch-cache"]);
        cleaned(2).epoch_cache(3, &[(0, 0)]).assert_violations(&["epoch-cache"]);
    }

    #[test]
    fn disk_may_differ_only_in_the_compacted_range() {
        new_run().commit(1).clean(2, 1).scan_with_crc(2, 0xbad).assert_passes();
        new_run().commit(1).commit(1).clean(2, 1).scan_with_crc(2, 0xbad).assert_violations(&["disk/different"]);
        new_run().commit(1).commit(1).clean(2, 1).scan(2, 1).assert_violations(&["disk/missing"]);
    }

    #[test]
    fn range_restored_by_an_undone_truncation_may_have_any_epoch() {
        let mut run = new_run();
        run.produce(1, 2)
            .produce(1, 2)
            .truncate(1, 2)
            .power_loss(1)
            .restart(1, 4)
            .epoch_cache(1, &[(7, 0)])
            .assert_passes();
    }

    #[test]
    fn batch_missing_from_the_disk_is_reported() {
        new_run().commit(1).commit(1).scan(2, 1).assert_violations(&["disk/missing"]);
        new_run().commit(1).scan(2, 0).assert_violations(&["disk/missing"]);
    }

    #[test]
    fn disk_that_lost_power_is_checked_only_after_a_restart() {
        new_run().commit(1).commit(1).power_loss(2).scan(2, 1).assert_passes();
        new_run().commit(1).commit(1).power_loss(2).restart(2, 2).scan(2, 1).assert_violations(&["disk/missing"]);
    }

    #[test]
    fn different_batch_on_disk_is_reported_unless_bit_rot_hit_it() {
        new_run().commit(1).scan_with_crc(2, 0xbad).assert_violations(&["disk/different"]);
        new_run().commit(1).fault("bit-rot", "broker-2").scan_with_crc(2, 0xbad).commit(1).assert_passes();
    }

    #[test]
    fn broker_that_follows_a_deleted_topic_from_stale_metadata_does_not_recreate_it() {
        let mut run = TestRun::new("log-shape");
        run.commit(2).delete_topic_kraft().become_follower(3).recreate_kraft().assert_passes();
    }
}
