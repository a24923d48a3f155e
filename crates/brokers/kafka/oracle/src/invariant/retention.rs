//! `retention` (O17): checks retention and compaction.
//!
//! - Nothing above the high watermark is deleted or compacted.
//! - A replica's log start offset does not decrease.
//! - In a compacted log, the final read returns each key's acknowledged record with the highest offset, or a later one
//!   of that key.
//!
//! Sources: KAFKA-5634 (retention beyond the high watermark), KAFKA-3330 (a stale cleaner checkpoint), KIP-58.
//! Legal: disks that a fault replaced or corrupted; a log start offset that a power loss reverted; a record lost by an
//! unclean election or to a leader that lacked it (`lost-write` and `committed-durability` report that).
//! So is a key whose tombstone is older than `delete.retention.ms`, and after a crash the loss of a log start that a follower
//! took from its leader: Kafka checkpoints that only every `log.flush.start.offset.checkpoint.interval.ms`.
//! Not checked: that a deleted key stays deleted; that compaction removes all that it may.

use judge::{Findings, FreshRead, ViolationDraft};
use trace::{EventKind, Name};

use crate::accounting::Disposition;
use crate::fold::{PartitionFold, Replica, Role};
use crate::judge::{EventContext, FinalContext, Oracle};
use crate::records::{Outcome, Record};
use crate::sparse::Table;

#[derive(Default)]
pub(crate) struct Retention {
    /// By partition index and broker, the log start that survives a crash, if a follower has moved beyond it.
    stored_starts: Table<(usize, Name), i64>,
}

impl Oracle for Retention {
    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        // An original's high watermarks are known only late, and only on leaders.
        let Some(index) = ctx.partition_index.filter(|_| !ctx.world.is_original) else { return };
        let Some(replica) = ctx.world.replica(index, ctx.event.node) else { return };
        let partition = ctx.world.partitions[index].partition;
        let key = (index, ctx.event.node);
        let problem = match &ctx.event.kind {
            EventKind::LogStartMoved { to, .. } => {
                if matches!(replica.role, Role::Follower { .. }) {
                    self.stored_starts.entry(key).or_insert(replica.log.start);
                }
                log_start_problem(replica, *to)
            }
            EventKind::RetentionApplied { to, .. } => {
                self.stored_starts.entry(key).and_modify(|stored| *stored = (*to).max(*stored));
                return;
            }
            EventKind::LogLoaded { log_start, clean, .. } => {
                let stored = self.stored_starts.swap_remove(&key).filter(|_| !clean);
                if replica.log.start == 0 {
                    return;
                }
                let trusted = ctx.world.node(ctx.event.node).is_some_and(|node| !node.bad_disk);
                (*log_start < stored.unwrap_or(i64::MAX).min(replica.log.start) && trusted && !replica.power_lost)
                    .then(|| log_start_decreased(replica, *log_start))
            }
            EventKind::LogCleaned { upto, .. } if *upto > replica.hw => {
                let detail = format!("cleaned its log up to {upto}, and its high watermark is {}", replica.hw);
                Some(("cleaned/above-high-watermark", detail))
            }
            EventKind::LogCleaned { .. } => None,
            _ => return,
        };
        findings.count_check();
        if let Some((kind, detail)) = problem {
            let summary = format!("{partition}: {} {detail}", ctx.event.node);
            findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary));
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        for read in ctx.end.reads.iter().filter(|read| read.error.is_none()) {
            let fold = ctx.world.partition(read.partition).filter(|fold| fold.cleaned > 0 && fold.unclean.is_none());
            if let Some(fold) = fold.filter(|fold| !ctx.world.is_deleted(fold.partition)) {
                check_keys(ctx, fold, read, findings);
            }
        }
    }
}

/// Describes what is wrong with a move of the log start offset, if anything. After a full truncation to the leader's
/// log start, the offset has already moved.
fn log_start_problem(replica: &Replica, to: i64) -> Option<(&'static str, String)> {
    if to < replica.log.start {
        return Some(log_start_decreased(replica, to));
    }
    (to > replica.log.start && to > replica.hw).then(|| {
        let detail = format!("deleted all below {to}, and its high watermark is {}", replica.hw);
        ("deleted/above-high-watermark", detail)
    })
}

fn log_start_decreased(replica: &Replica, to: i64) -> (&'static str, String) {
    ("log-start/went-back", format!("says its log starts at {to}; it started at {}", replica.log.start))
}

/// Checks that each key's latest acknowledged record in the compacted range, or a later one of the key, was read.
fn check_keys(ctx: &FinalContext, fold: &PartitionFold, read: &FreshRead, findings: &mut Findings) {
    let mut latest: Table<u32, (Name, u64, &Record)> = Table::default();
    for (producer, sequence, record) in ctx.records.iter() {
        let is_in_partition = ctx.records.partition(record.partition) == fold.partition;
        if is_in_partition && record.outcome == Outcome::Acked && record.offset >= 0 {
            let known = latest.entry(record.key).or_insert((producer, sequence, record));
            if record.offset > known.2.offset {
                *known = (producer, sequence, record);
            }
        }
    }
    let start = fold.newest_term().and_then(|term| fold.replica(term.broker)).map_or(0, |leader| leader.log.start);
    for (producer, sequence, record) in latest.into_values() {
        let is_lost_in_election = fold.terms.iter().any(|term| term.event > record.sent && term.start <= record.offset);
        if !(start..fold.cleaned).contains(&record.offset) || is_lost_in_election {
            continue;
        }
        findings.count_check();
        let is_gone = last_read(ctx, read, record.key).is_none_or(|offset| offset < record.offset);
        if is_gone && record.disposition != Disposition::Compacted {
            let summary = format!(
                "{}: {producer}'s record {sequence} at offset {}, the latest acknowledged of its key, is gone from the cleaned log",
                fold.partition, record.offset
            );
            let draft = ViolationDraft::at_end(ctx.end, Some(fold.partition), "latest-value/lost", summary);
            findings.raise(draft.with_evidence([record.sent, record.resolved]));
        }
    }
}

/// The highest offset at which a record of the key was read.
fn last_read(ctx: &FinalContext, read: &FreshRead, key: u32) -> Option<i64> {
    let of_key = |producer: Name, sequence: u64| ctx.records.record(producer, sequence).is_some_and(|it| it.key == key);
    let offsets = read.records.iter().filter(|(_, producer, sequence)| of_key(*producer, *sequence));
    offsets.map(|(offset, ..)| *offset).max()
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        let mut run = TestRun::new("retention");
        run.enable_compaction();
        run
    }

    /// Records 0 and 1 have one key and record 2 another, all acknowledged. Then the first two offsets are compacted.
    fn cleaned() -> TestRun {
        let mut run = new_run();
        run.sent_with_key(0, 7).sent_with_key(1, 7).sent_with_key(2, 8).commit(1).commit(1).commit(1);
        run.acked(0, 0).acked(1, 1).acked(2, 2).clean(1, 2);
        run
    }

    #[test]
    fn committed_records_may_be_deleted_and_compacted() {
        new_run().commit(2).commit(1).log_start(1, 2).clean(1, 3).assert_passes();
    }

    #[test]
    fn deletion_above_the_high_watermark_is_reported() {
        // KAFKA-5634.
        new_run().commit(2).produce(1, 2).log_start(1, 4).assert_violations(&["deleted/above-high-watermark"]);
    }

    #[test]
    fn compaction_above_the_high_watermark_is_reported() {
        new_run().commit(2).produce(1, 2).clean(1, 4).assert_violations(&["cleaned/above-high-watermark"]);
    }

    #[test]
    fn an_originals_late_high_watermark_is_not_held_against_its_cleaner() {
        new_run().use_original().commit(2).produce(1, 2).clean(1, 4).assert_vacuous();
        cleaned().use_original().read(&[(2, 2)]).assert_violations(&["latest-value/lost"]);
    }

    #[test]
    fn decreasing_log_start_is_reported() {
        new_run().commit(2).commit(1).log_start(1, 2).log_start(1, 0).assert_violations(&["log-start/went-back"]);
        new_run()
            .commit(2)
            .commit(1)
            .log_start(1, 2)
            .crash(1)
            .restart(1, 3)
            .assert_violations(&["log-start/went-back"]);
    }

    #[test]
    fn log_start_that_a_follower_took_from_its_leader_survives_only_a_clean_shutdown() {
        new_run().commit(2).commit(1).log_start(2, 2).crash(2).restart(2, 3).assert_passes();
        let mut stopped = new_run();
        stopped.commit(2).commit(1).log_start(2, 2).close_logs(2).exit(2).restart_clean(2, 3);
        stopped.assert_violations(&["log-start/went-back"]);
    }

    #[test]
    fn log_start_may_decrease_after_a_power_loss_or_disk_replacement() {
        new_run().commit(2).commit(1).log_start(1, 2).power_loss(1).restart(1, 3).assert_passes();
        let mut replaced = new_run();
        replaced
            .commit(2)
            .commit(1)
            .log_start(1, 2)
            .crash(1)
            .fault("replace-disk", "broker-1")
            .restart(1, 0)
            .assert_passes();
    }

    #[test]
    fn full_truncation_to_the_leaders_log_start_is_no_deletion() {
        new_run().commit(2).truncate(2, 9).log_start(2, 9).assert_passes();
    }

    #[test]
    fn compaction_that_removes_the_latest_value_of_a_key_is_reported() {
        cleaned().read(&[(1, 1), (2, 2)]).assert_passes();
        cleaned().read(&[(0, 0), (2, 2)]).assert_violations(&["latest-value/lost"]);
        cleaned().read(&[(2, 2)]).assert_violations(&["latest-value/lost"]);
    }

    #[test]
    fn unacknowledged_later_record_also_supersedes_a_key() {
        let mut run = cleaned();
        run.sent_with_key(3, 7).commit(1).outcome_unknown(3).read(&[(2, 2), (3, 3)]).assert_passes();
    }

    #[test]
    fn record_lost_in_an_election_is_not_blamed_on_compaction() {
        let mut run = cleaned();
        run.power_loss(1).restart(1, 0).elect(1, &[1]).read(&[]).assert_passes();
    }

    #[test]
    fn records_above_the_compacted_range_are_not_checked() {
        cleaned().read(&[(1, 1)]).assert_passes();
    }

    #[test]
    fn run_without_compaction_or_expiry_is_vacuous() {
        TestRun::new("retention").commit(2).assert_vacuous();
    }
}
