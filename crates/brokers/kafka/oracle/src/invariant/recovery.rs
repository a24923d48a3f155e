//! `recovery` (O18): checks that a log loaded after a stop is a prefix of what it was. A crash loses nothing, since the
//! page cache survives. A power loss loses nothing that was flushed and, if every message is flushed, nothing that was
//! acknowledged.
//!
//! Sources: KAFKA-3968 (directories are fsynced too), KAFKA-10471 (the clean shutdown marker), crash-consistency work
//! such as ALICE (Pillai et al., OSDI 2014).
//! Legal: a power loss that undoes an unsynced truncation or the deletion of the clean shutdown marker; disks that a
//! fault replaced or corrupted; a marker that outlives a process that died before it loaded any log, or was killed
//! after it closed its logs.
//! Not checked: the producer state, which `preconditions` compares with a replay; checkpoint files.

use judge::{Findings, Traffic, ViolationDraft};
use trace::EventKind;

use crate::judge::{EventContext, Oracle};
use crate::sparse::{Slots, Table};

#[derive(Default)]
pub(crate) struct Recovery {
    /// By partition and broker: the end offset of the acknowledged records that have not been truncated since.
    acknowledged: Slots<Table<i32, i64>>,
}

impl Oracle for Recovery {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        traffic == Traffic::ProduceAcked
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let Some(index) = ctx.partition_index else { return };
        let event = ctx.event;
        match &event.kind {
            EventKind::LogLoaded { log_end, clean, .. } => self.on_loaded(ctx, *log_end, *clean, findings),
            // A broker whose log is missing may emit no `LogLoaded`.
            EventKind::BecameLeader { log_end, .. } | EventKind::BecameFollower { log_end, .. }
                if ctx.world.replica(index, event.node).is_some_and(|replica| !replica.loaded) =>
            {
                self.on_loaded(ctx, *log_end, false, findings);
            }
            EventKind::ProduceAcked { base_offset, records, .. } if ctx.context.flush_every_message => {
                let end = base_offset.saturating_add(i64::from(*records));
                if let Some(broker) = ctx.world.node(event.node).and_then(|node| node.broker) {
                    let known = self.acknowledged.at(index).entry(broker).or_default();
                    *known = end.max(*known);
                }
            }
            // A reassignment may move the replica away and back.
            EventKind::ReplicaStopped { deleted: true, .. } => {
                if let Some(broker) = ctx.world.node(event.node).and_then(|node| node.broker) {
                    self.acknowledged.at(index).swap_remove(&broker);
                }
            }
            EventKind::Truncated { to, .. } => {
                let broker = ctx.world.node(event.node).and_then(|node| node.broker);
                if let Some(known) = broker.and_then(|broker| self.acknowledged.at(index).get_mut(&broker)) {
                    let replica = ctx.world.replica(index, event.node);
                    *known = (*known).min(replica.map_or(*to, |replica| replica.log.kept_by_truncation(*to)));
                }
            }
            _ => {}
        }
    }
}

impl Recovery {
    fn on_loaded(&mut self, ctx: &EventContext, end: i64, clean: bool, findings: &mut Findings) {
        let index = ctx.partition_index.expect("the event has a partition");
        let partition = ctx.world.partitions[index].partition;
        let name = ctx.event.node;
        let Some(node) = ctx.world.node(name).filter(|node| !node.bad_disk) else { return };
        let Some(replica) = ctx.world.replica(index, name) else { return };
        // The deletion of a log fails together with its directory.
        if (replica.log.end == 0 && node.last_stop.is_none())
            || (replica.deleted && !replica.lost_data && node.had_disk_error)
        {
            return;
        }
        findings.count_check();
        let mut report = |kind: &str, problem: String| {
            let summary = format!("{partition}: {name} {problem}");
            findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary));
        };
        if clean && node.crashed_with_logs {
            report("recovery-skipped", "believed its shutdown clean after a crash and recovered nothing".to_owned());
        }
        let (min_end, max_end) = replica.log.loadable_end_range(replica.power_lost);
        let after = if replica.power_lost { "power-loss" } else { "restart" };
        if end < min_end {
            let detail = if replica.power_lost { "was flushed" } else { "was written (the page cache stays)" };
            report(
                &format!("lost/after-{after}"),
                format!("loaded its log up to {end}, and all up to {min_end} {detail}"),
            );
        } else if end > max_end {
            report(
                &format!("invented/after-{after}"),
                format!("loaded its log up to {end}; it never had more than {max_end}"),
            );
        }
        let broker = node.broker.unwrap_or(-1);
        if replica.lost_data {
            // The acknowledged records were lost with the replaced disk.
            self.acknowledged.at(index).swap_remove(&broker);
        }
        let acknowledged = self.acknowledged.at(index).get(&broker).copied().unwrap_or(0);
        if (min_end..acknowledged).contains(&end) {
            let problem =
                format!("loaded its log up to {end}, and had acknowledged all up to {acknowledged}, each flushed");
            report("lost/acknowledged-unflushed", problem);
            self.acknowledged.at(index).insert(broker, end);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        TestRun::new("recovery")
    }

    #[test]
    fn replica_that_is_deleted_and_created_again_may_lack_what_it_acknowledged() {
        let mut run = new_run();
        run.flush_every_message().commit(2).produce_acked(1, 0).elect(2, &[2, 3]).delete_replica(1);
        run.become_follower_at(1, 0).crash(1).restart(1, 0).assert_passes();
    }

    #[test]
    fn log_that_was_truncated_fully_may_be_empty_after_a_power_loss_until_it_is_flushed() {
        for restart_offset in [2, 49] {
            let truncated = || {
                let mut run = new_run();
                run.flush_every_message().commit(12).produce_acked(1, 0).flush(1, 12).elect(2, &[2, 3]);
                run.log_start(1, 5).truncate(1, restart_offset).log_start(1, restart_offset);
                run
            };
            truncated().power_loss(1).restart(1, 0).assert_passes();
            let mut flushed = truncated();
            flushed.flush(1, restart_offset).flush(1, restart_offset).power_loss(1).restart(1, 0);
            flushed.assert_violations(&["lost/after-power-loss"]);
        }
    }

    #[test]
    fn log_that_outlived_its_topic_is_named() {
        let mut run = new_run();
        run.commit(3).crash(2).recreate_without_deleting_on(2).restart(2, 0).become_follower(2).crash(2).restart(2, 3);
        run.assert_violations(&["invented/after-restart/stray-log"]);
        run.allow("stray-log").assert_passes();
    }

    #[test]
    fn log_end_that_changes_across_a_crash_is_reported() {
        new_run().commit(3).crash(2).restart(2, 3).assert_passes();
        new_run().commit(3).crash(2).restart(2, 2).assert_violations(&["lost/after-restart"]);
        new_run().commit(3).crash(2).restart(2, 4).assert_violations(&["invented/after-restart"]);
    }

    #[test]
    fn a_process_that_is_killed_after_it_closed_its_logs_need_not_recover() {
        new_run().commit(1).close_logs(2).crash(2).restart_clean(2, 1).assert_passes();
        new_run()
            .commit(1)
            .close_logs(2)
            .crash(2)
            .restart_clean(2, 1)
            .crash(2)
            .restart_clean(2, 1)
            .assert_violations(&["recovery-skipped"]);
    }

    #[test]
    fn power_loss_may_lose_only_unflushed_records() {
        new_run().commit(1).commit(1).flush(2, 1).power_loss(2).restart(2, 1).assert_passes();
        new_run().commit(1).commit(1).flush(2, 1).power_loss(2).restart(2, 2).assert_passes();
        new_run()
            .commit(1)
            .commit(1)
            .flush(2, 1)
            .power_loss(2)
            .restart(2, 0)
            .assert_violations(&["lost/after-power-loss"]);
    }

    #[test]
    fn log_lost_with_its_directory_is_reported() {
        // no-dir-fsync, KAFKA-3968: the broker creates a new log when it becomes a follower.
        new_run()
            .commit(1)
            .flush(2, 1)
            .power_loss(2)
            .restart_without_log(2)
            .become_follower_at(2, 0)
            .assert_violations(&["lost/after-power-loss"]);
    }

    #[test]
    fn an_unsynced_truncation_may_be_undone_by_a_power_loss() {
        new_run().produce(1, 2).produce(1, 2).truncate(1, 2).power_loss(1).restart(1, 4).assert_passes();
        new_run()
            .produce(1, 2)
            .produce(1, 2)
            .truncate(1, 2)
            .crash(1)
            .restart(1, 4)
            .assert_violations(&["invented/after-restart"]);
    }

    #[test]
    fn acknowledged_record_lost_despite_flush_every_message_is_reported() {
        let mut run = new_run();
        run.flush_every_message().commit(1).produce_acked(1, 0).power_loss(1).restart(1, 0);
        run.assert_violations(&["lost/acknowledged-unflushed"]);
    }

    #[test]
    fn skipping_recovery_after_a_crash_is_reported() {
        new_run().commit(1).crash(2).restart_clean(2, 1).assert_violations(&["recovery-skipped"]);
    }

    #[test]
    fn clean_shutdown_marker_may_outlive_only_a_process_that_loaded_no_log() {
        new_run().commit(1).exit(2).restart_without_log(2).crash(2).restart_clean(2, 1).assert_passes();
        // KAFKA-10471.
        new_run()
            .commit(1)
            .exit(2)
            .restart_clean(2, 1)
            .crash(2)
            .restart_clean(2, 1)
            .assert_violations(&["recovery-skipped"]);
    }

    #[test]
    fn replaced_disk_may_lose_flushed_records() {
        new_run()
            .commit(1)
            .flush(2, 1)
            .crash(3)
            .restart(3, 1)
            .crash(2)
            .fault("replace-disk", "broker-2")
            .restart(2, 0)
            .assert_passes();
    }
}
