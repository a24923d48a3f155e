//! `log-matching` (O2): checks that two replicas with the same offset and epoch have the same batch there and before
//! it, and that they are equal below both high watermarks, whatever the epochs.
//!
//! Each append is compared with the other replicas, so by induction whole prefixes match. The induction assumes that a
//! follower truncates in each epoch before it copies that epoch's records (KIP-320), so it may append no batch of a newer
//! epoch than the one in which it follows.
//!
//! Sources: Raft's Log Matching; `LogMatching` in Vanlightly/kafka-tlaplus; violated by the bugs of KIP-101, KIP-279,
//! KAFKA-7164 and KAFKA-7415.
//! Legal:
//! - ranges that are unknown after a power loss, or below a log start offset;
//! - differences below a high watermark from an earlier leader epoch, or below any after an unclean election;
//! - in the compacted part of a log, gaps, and batches that lack records but keep their offset and epoch;
//! - everything after a leader resumed its epoch following a power loss (in ZooKeeper mode, a new controller does not
//!   bump it).
//!
//! Not checked: which records compaction removes (see `retention`).

use judge::{Findings, Traffic, ViolationDraft};
use trace::EventKind;

use crate::fold::{Batch, BatchLookup, Difference, MatchedOffsets, PartitionFold, Replica, Role, appended_batch};
use crate::judge::{EventContext, Oracle};
use crate::sparse::Slots;

#[derive(Default)]
pub(crate) struct LogMatching {
    matched: Slots<MatchedOffsets>,
}

impl Oracle for LogMatching {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Appended | Traffic::HighWatermarkMoved)
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let Some(index) = ctx.partition_index else { return };
        let fold = &ctx.world.partitions[index];
        // A new controller makes the deleted replicas of a topic lead again, with empty logs.
        if fold.rewritten.is_some() || ctx.world.is_deleted(fold.partition) {
            return;
        }
        match &ctx.event.kind {
            EventKind::Appended { .. } => {
                let batch = appended_batch(&ctx.event.kind).expect("the event is Appended");
                check_follower_epoch(ctx, index, &batch, findings);
                compare_append(ctx, fold, &batch, findings);
            }
            EventKind::HighWatermarkMoved { to, leader_epoch, .. } if fold.unclean.is_none() => {
                self.compare_covered(ctx, fold, (*to, *leader_epoch), findings);
            }
            EventKind::Truncated { to: offset, .. } | EventKind::LogLoaded { log_end: offset, .. } => {
                if let Some(replica) = ctx.world.replica(index, ctx.event.node) {
                    self.matched.at(index).truncate(replica.broker, *offset);
                }
            }
            _ => {}
        }
    }
}

impl LogMatching {
    fn compare_covered(
        &mut self,
        ctx: &EventContext,
        fold: &PartitionFold,
        (to, epoch): (i64, i32),
        findings: &mut Findings,
    ) {
        let index = ctx.partition_index.expect("the event has a partition");
        let Some(own_replica) = ctx.world.replica(index, ctx.event.node) else { return };
        let in_epoch = |other: &&Replica| {
            other.broker != own_replica.broker && other.role.epoch() == epoch && other.hw_epoch == epoch
        };
        for other in fold.replicas.iter().filter(in_epoch) {
            findings.count_check();
            let upto = to.min(other.hw);
            let matched = self.matched.at(index);
            let found = matched.compare(
                epoch,
                (upto, fold.cleaned),
                (own_replica.broker, &own_replica.log),
                (other.broker, &other.log),
            );
            if let Some(Difference { present, other: other_batch }) = found {
                let other_text = other_batch.map_or("none".to_owned(), |batch| describe(&batch));
                let summary = format!(
                    "{}: below the high watermark of both, at offset {}, broker {} holds {} and broker {} holds {other_text}",
                    fold.partition,
                    present.base,
                    own_replica.broker,
                    describe(&present),
                    other.broker
                );
                let kind = "diverged/below-high-watermark";
                findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), kind, summary));
            }
        }
    }
}

fn describe(batch: &Batch) -> String {
    format!("a batch of {} at {} of epoch {} (crc {:08x})", batch.records, batch.base, batch.epoch, batch.crc)
}

fn check_follower_epoch(ctx: &EventContext, index: usize, batch: &Batch, findings: &mut Findings) {
    let (node, partition) = (ctx.event.node, ctx.world.partitions[index].partition);
    if let Some(Role::Follower { epoch }) = ctx.world.replica(index, node).map(|replica| replica.role)
        && batch.epoch > epoch
        && !ctx.world.was_ever_deleted(partition)
    {
        let summary = format!("{partition}: {node} follows in epoch {epoch}, and appended {}", describe(batch));
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), "unfenced-follower", summary));
    }
}

fn compare_append(ctx: &EventContext, fold: &PartitionFold, batch: &Batch, findings: &mut Findings) {
    let broker = ctx.world.node(ctx.event.node).and_then(|node| node.broker);
    let own_replica = broker.and_then(|broker| fold.replica(broker));
    for other in fold.replicas.iter().filter(|other| Some(other.broker) != broker) {
        let BatchLookup::Batch(other_batch) = other.log.at(batch.base) else { continue };
        if other_batch.epoch != batch.epoch || batch.base < other.log.start {
            continue;
        }
        findings.count_check();
        if !other_batch.matches(batch, fold.cleaned) {
            let kind = "diverged/same-epoch";
            let summary = format!(
                "{}: {} appended {}, and broker {} holds {}",
                fold.partition,
                ctx.event.node,
                describe(batch),
                other.broker,
                describe(other_batch)
            );
            findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), kind, summary));
            continue;
        }
        let before = own_replica
            .filter(|own_replica| own_replica.log.end == batch.base)
            .and_then(|own_replica| own_replica.log.before(batch.base));
        if let (Some(before), Some(other_before)) = (before, other.log.before(batch.base))
            && !before.matches(other_before, fold.cleaned)
        {
            let summary = format!(
                "{}: {} and broker {} agree on offset {} of epoch {}, but before it one holds {} and the other {}",
                fold.partition,
                ctx.event.node,
                other.broker,
                batch.base,
                batch.epoch,
                describe(before),
                describe(other_before)
            );
            findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), "diverged/prefix", summary));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("log-matching")
    }

    #[test]
    fn replicas_that_copy_their_leader_match() {
        new_run()
            .commit(3)
            .commit(2)
            .crash(1)
            .elect(2, &[2, 3])
            .produce(2, 1)
            .replicate(2, 3)
            .hw(2, 6)
            .hw(3, 6)
            .assert_passes();
    }

    #[test]
    fn follower_that_copies_a_batch_of_a_newer_epoch_than_its_own_is_reported() {
        let mut run = new_run();
        run.decide(1, &[1, 2]).become_leader(1).become_follower(2).produce(1, 1).replicate(1, 2).assert_passes();
        run.replicate(1, 3).assert_violations(&["unfenced-follower"]);
    }

    #[test]
    fn different_batch_at_the_same_offset_and_epoch_is_reported() {
        new_run().produce(1, 2).append(2, 0, 2, 0, 0xbad).assert_violations(&["diverged/same-epoch"]);
    }

    #[test]
    fn follower_that_keeps_a_diverged_prefix_is_reported() {
        // fast-failover-divergence, KIP-279: broker 2 wrote in epoch 1 alone, broker 3 in epoch 2.
        let mut run = new_run();
        run.commit(1).crash(1).elect(2, &[2, 3]).produce(2, 1).crash(2).elect(3, &[3]);
        run.produce(3, 1).produce(3, 1).restart(2, 2).become_follower(2).replicate(3, 2);
        run.assert_violations(&["diverged/prefix"]);
    }

    #[test]
    fn difference_below_both_high_watermarks_is_reported() {
        let mut run = new_run();
        run.commit(1).crash(1).elect(2, &[2, 3]).produce(2, 1).crash(2).elect(3, &[3]);
        run.produce(3, 1).hw(3, 2).restart(2, 2).become_follower(2).hw(2, 2);
        run.assert_violations(&["diverged/below-high-watermark"]);
    }

    #[test]
    fn leader_that_resumes_its_epoch_after_a_power_loss_may_rewrite_offsets() {
        let mut run = new_run();
        run.commit(1).produce(1, 1).replicate(1, 2).power_loss(1).restart(1, 1).become_leader(1);
        run.append(1, 1, 1, 0, 0xbad).assert_passes();
    }

    #[test]
    fn a_follower_that_truncates_first_matches() {
        let mut run = new_run();
        run.commit(1).crash(1).elect(2, &[2, 3]).produce(2, 1).crash(2).elect(3, &[3]);
        run.produce(3, 1)
            .hw(3, 2)
            .restart(2, 2)
            .become_follower(2)
            .truncate(2, 1)
            .replicate(3, 2)
            .hw(2, 2)
            .assert_passes();
    }

    #[test]
    fn high_watermark_from_an_earlier_epoch_is_not_compared() {
        let mut run = new_run();
        run.commit(1).isr(1, &[1, 3]).elect(2, &[2]).produce(2, 1).hw(2, 2).elect(3, &[3]);
        run.produce(3, 1).become_follower(2).hw(3, 2).assert_passes();
        run.hw(2, 2).assert_violations(&["diverged/below-high-watermark"]);
    }

    #[test]
    fn compacted_copy_may_lack_records_but_must_keep_batch_offsets() {
        let copied = |upto: i64, base: i64, records: u32| {
            let mut run = new_run();
            run.produce(1, 2).produce(1, 2).produce(1, 2).hw(1, 6).clean(1, upto).append(2, base, records, 0, 0xc1ea);
            run.replicate(1, 2).hw(2, 6);
            run
        };
        copied(4, 2, 2).assert_passes();
        copied(2, 2, 2).assert_violations(&["diverged/same-epoch", "diverged/prefix", "diverged/below-high-watermark"]);
        copied(4, 2, 1).assert_violations(&["diverged/same-epoch", "diverged/below-high-watermark"]);
    }

    #[test]
    fn logs_may_differ_below_the_high_watermarks_after_an_unclean_election() {
        let mut run = new_run();
        run.isr(1, &[1, 2]).produce(1, 1).replicate(1, 2).hw(1, 1).hw(2, 1).crash(1).crash(2);
        run.elect_unclean(3).produce(3, 1).hw(3, 1).restart(2, 1).become_follower(2).hw(2, 1).assert_passes();
    }
}
