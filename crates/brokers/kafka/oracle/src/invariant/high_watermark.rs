//! `high-watermark` (O5): checks every move of a high watermark.
//!
//! - A replica's high watermark does not fall, and does not exceed its log end.
//! - A leader's is at most the log end of every member of its maximal ISR (stored and proposed).
//! - A follower's covers no batch that differs from the leader's.
//!
//! Sources: `ValidHighWatermark` in AsyncIsr.tla; Partition.maximalIsr; KAFKA-14704, KAFKA-9491, KAFKA-13141,
//! KAFKA-3924.
//! Legal:
//! - falling at a start (checkpoint), at a truncation, or at a follower's first move in a new leader epoch, whose
//!   leader may lag;
//! - counting offsets that a member had earlier in this epoch and lost in a power loss, since the leader remembers
//!   them;
//! - counting a member whose log was deleted just before the leader's, or by a reassignment that the leader has not
//!   seen yet;
//! - any batch that a follower covers after its leader resumed its epoch following a power loss (see `log-matching`);
//! - everything after an unclean election.
//!
//! Not checked: `min.insync.replicas` (see `isr-safety`).

use judge::{Findings, Traffic, ViolationDraft};
use trace::EventKind;

use crate::fold::{Difference, MatchedOffsets, PartitionFold, Replica, Role};
use crate::judge::{EventContext, Oracle};
use crate::sparse::Slots;

#[derive(Default)]
pub(crate) struct HighWatermark {
    matched: Slots<MatchedOffsets>,
}

impl Oracle for HighWatermark {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::HighWatermarkMoved
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let Some(index) = ctx.partition_index else { return };
        let fold = &ctx.world.partitions[index];
        match &ctx.event.kind {
            EventKind::HighWatermarkMoved { to, leader_epoch, leading, .. } if fold.unclean.is_none() => {
                let Some(replica) = ctx.world.replica(index, ctx.event.node) else { return };
                findings.count_check();
                check_bounds(ctx, fold, replica, *to, findings);
                if *leading && !ctx.world.is_deleted(fold.partition) {
                    check_isr(ctx, fold, replica, *to, findings);
                } else if !*leading && fold.rewritten.is_none() {
                    self.check_covered(ctx, fold, (replica, *to, *leader_epoch), findings);
                }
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

impl HighWatermark {
    fn check_covered(
        &mut self,
        ctx: &EventContext,
        fold: &PartitionFold,
        (follower, to, epoch): (&Replica, i64, i32),
        findings: &mut Findings,
    ) {
        let is_epoch_leader = |other: &&Replica| other.role.is_leader() && other.role.epoch() == epoch;
        let Some(leader) = fold.replicas.iter().find(is_epoch_leader) else { return };
        let matched = self.matched.at(ctx.partition_index.expect("the event has a partition"));
        let found =
            matched.compare(epoch, (to, fold.cleaned), (follower.broker, &follower.log), (leader.broker, &leader.log));
        if let Some(Difference { present, other }) = found {
            let leader_batch_text = other.map_or_else(
                || "nothing".to_owned(),
                |batch| format!("a batch of epoch {} (crc {:08x})", batch.epoch, batch.crc),
            );
            let summary = format!(
                "{}: {} moved its high watermark to {to} over offset {} of epoch {} (crc {:08x}), where its leader, broker {}, has {leader_batch_text}",
                fold.partition, ctx.event.node, present.base, present.epoch, present.crc, leader.broker
            );
            let kind = "follower/covers-other-batch";
            findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), kind, summary));
        }
    }
}

fn check_bounds(ctx: &EventContext, fold: &PartitionFold, replica: &Replica, to: i64, findings: &mut Findings) {
    let name = ctx.event.node;
    if to < replica.hw && !replica.hw_may_fall {
        let summary = format!("{}: the high watermark of {name} fell from {} to {to}", fold.partition, replica.hw);
        findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), "fell", summary));
    }
    if to > replica.log.end {
        let end = replica.log.end;
        let summary = format!("{}: {name} moved its high watermark to {to}, and its log ends at {end}", fold.partition);
        findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), "beyond-log-end", summary));
    }
}

fn check_isr(ctx: &EventContext, fold: &PartitionFold, leader: &Replica, to: i64, findings: &mut Findings) {
    let Role::Leader { isr, pending, .. } = leader.role else { return };
    let stored = isr.iter().filter(|member| *member != leader.broker);
    let proposed = pending.iter().flat_map(|pending| pending.iter().collect::<Vec<i32>>());
    let proposed = proposed.filter(|member| *member != leader.broker && !isr.contains(*member));
    for (member, kind) in stored.map(|m| (m, "leader/isr-behind")).chain(proposed.map(|m| (m, "leader/joiner-behind")))
    {
        // A member may delete its replica together with the topic, after its last fetch.
        let is_deleted =
            || fold.replica(member).is_some_and(|it| it.deleted) && ctx.world.was_deleted(fold.partition.topic);
        if fold.was_moved_off(Some(member)) || is_deleted() {
            continue;
        }
        let reached = fold.replica(member).map_or(0, |replica| replica.max_log_end.max(replica.log.end));
        if to > reached {
            let summary = format!(
                "{}: {} moved its high watermark to {to}, and the log of ISR member {member} only reached {reached}",
                fold.partition, ctx.event.node
            );
            findings.raise(ViolationDraft::at(ctx.event, Some(fold.partition), kind, summary));
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("high-watermark")
    }

    #[test]
    fn high_watermarks_that_follow_replication_pass() {
        new_run()
            .commit(2)
            .commit(3)
            .crash(1)
            .elect(2, &[2, 3])
            .produce(2, 1)
            .replicate(2, 3)
            .hw(2, 6)
            .hw(3, 6)
            .assert_passes();
    }

    #[test]
    fn isr_member_may_be_deleted_before_its_leader_only_during_a_topic_deletion() {
        let mut run = new_run();
        run.commit(2).produce(1, 1).replicate(1, 2).replicate(1, 3).delete_topic();
        run.delete_replica(3).hw(1, 3).assert_passes();
        let mut without_deletion = new_run();
        without_deletion
            .commit(2)
            .produce(1, 1)
            .replicate(1, 2)
            .replicate(1, 3)
            .delete_replica(3)
            .hw(1, 3)
            .assert_violations(&["leader/isr-behind"]);
    }

    #[test]
    fn deposed_leader_may_count_a_member_that_was_reassigned() {
        let mut run = new_run();
        run.commit(2)
            .produce(1, 1)
            .replicate(1, 2)
            .replicate(1, 3)
            .reassigned(&[1, 2, 4])
            .delete_replica(3)
            .hw(1, 3)
            .assert_passes();
    }

    #[test]
    fn late_isr_response_to_a_removed_replica_does_not_affect_the_recreated_topic() {
        let mut run = new_run();
        run.commit(2).reassigned(&[2, 3]).delete_replica(1).isr_refused(1).recreate_kraft().become_follower(1);
        run.produce(2, 1).replicate(2, 1).replicate(2, 3).hw(2, 1).assert_passes();
    }

    #[test]
    fn high_watermark_that_falls_within_an_epoch_is_reported() {
        new_run().commit(2).hw(1, 1).assert_violations(&["fell"]);
        new_run().commit(2).hw(3, 1).assert_violations(&["fell"]);
    }

    #[test]
    fn high_watermark_may_fall_after_a_restart_or_under_a_new_leader() {
        let mut run = new_run();
        run.commit(1).produce(1, 1).replicate(1, 2).replicate(1, 3).hw(1, 2).hw(3, 2);
        run.crash(1).elect(2, &[2, 3]).hw(3, 1).hw(2, 2).hw(3, 2);
        run.restart(1, 2).become_follower(1).hw(1, 1).assert_passes();
    }

    #[test]
    fn follower_high_watermark_may_fall_after_a_late_update_from_the_old_leader() {
        let mut run = new_run();
        run.commit(1)
            .produce(1, 1)
            .replicate(1, 2)
            .replicate(1, 3)
            .decide(2, &[2, 3])
            .become_leader(2)
            .hw(3, 2)
            .become_follower(3);
        run.hw(3, 1).assert_passes();
        run.hw(2, 0).assert_violations(&["fell"]);
    }

    #[test]
    fn follower_high_watermark_may_fall_when_a_restarted_leader_resumes_its_epoch() {
        new_run().commit(1).commit(1).crash(1).restart(1, 2).become_leader(1).hw(1, 1).hw(3, 1).assert_passes();
    }

    #[test]
    fn high_watermark_beyond_the_log_end_is_reported() {
        new_run().commit(2).hw(2, 3).assert_violations(&["beyond-log-end"]);
    }

    #[test]
    fn high_watermark_beyond_an_isr_members_log_is_reported() {
        new_run().produce(1, 1).replicate(1, 2).hw(1, 1).assert_violations(&["leader/isr-behind"]);
        new_run().isr(1, &[1, 2]).produce(1, 1).replicate(1, 2).hw(1, 1).assert_passes();
    }

    #[test]
    fn high_watermark_beyond_a_proposed_members_log_is_reported() {
        // optimistic-isr-hw, AsyncIsr.tla.
        let mut run = new_run();
        run.isr(1, &[1, 2]).propose(1, &[1, 2, 3]).produce(1, 1).replicate(1, 2).hw(1, 1);
        run.assert_violations(&["leader/joiner-behind"]);
    }

    #[test]
    fn leader_may_count_offsets_that_a_member_lost_in_a_power_loss() {
        new_run().produce(1, 1).replicate(1, 2).replicate(1, 3).power_loss(3).restart(3, 0).hw(1, 1).assert_passes();
    }

    #[test]
    fn follower_high_watermark_over_a_diverged_batch_is_reported() {
        // hw-before-truncate, KAFKA-14704.
        let mut run = new_run();
        run.commit(1)
            .produce(1, 1)
            .decide(2, &[2, 3])
            .become_leader(2)
            .become_follower(3)
            .produce(2, 1)
            .replicate(2, 3)
            .hw(2, 2);
        run.become_follower(1).hw(1, 2).assert_violations(&["follower/covers-other-batch"]);
    }

    #[test]
    fn high_watermark_may_fall_after_an_unclean_election() {
        let mut run = new_run();
        run.commit(1).produce(1, 1).replicate(1, 2).crash(1).elect_unclean(3).hw(3, 1).hw(3, 0).assert_passes();
    }

    #[test]
    fn member_that_deleted_its_replica_with_the_topic_is_not_behind() {
        let mut run = TestRun::new("high-watermark");
        run.produce(1, 1)
            .replicate(1, 2)
            .replicate(1, 3)
            .delete_topic_kraft()
            .delete_replica(2)
            .hw(1, 1)
            .assert_passes();
    }
}
