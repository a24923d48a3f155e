//! Part of `liveness`: checks that after healing, every producer with records to send gets at least one acknowledged.
//!
//! A stuck producer sends nothing, so none of its records is missing. Only its silence reveals a leaked buffer or an
//! endless wait. (A stuck consumer lags, which `liveness` checks directly.)

use judge::{Context, Findings, LivenessExemption, ProducerActivity, ViolationDraft};
use plan::{OracleId, TRANSACTIONS_TOPIC};
use trace::{Event, EventId, EventKind, EventRange, Name};

use super::liveness::obstacles::Obstacles;
use super::liveness::stale_metadata::MetadataSources;
use super::overtaken_retry::OvertakenRetries;
use crate::fold::World;
use crate::records::{Outcome, Records, Sender};
use crate::sparse::Table;

#[derive(Default)]
pub(super) struct Progress {
    /// The time and event of each producer's last acknowledgement.
    acked: Table<Name, (u64, EventId)>,
}

impl Progress {
    pub fn observe(&mut self, range: EventRange<'_>) {
        let event = range.first();
        if let EventKind::RecordAcked { .. } = event.kind {
            self.acked.insert(event.node, (event.at, range.last_id()));
        }
    }

    /// Checks every producer once the clients have stopped.
    pub fn conclude(
        &self,
        (world, records): (&World, &Records),
        context: &Context,
        event: &Event,
        (sources, obstacles, overtaken): (&MetadataSources, &Obstacles, &OvertakenRetries),
        findings: &mut Findings,
    ) {
        let Some(settle) = world.settle_at else { return };
        for (name, spec) in &context.clients {
            // Services publish in the first half of settle.
            let has_work = spec.interval_ns > 0 && spec.interval_ns.saturating_mul(2) <= context.input_time_ns();
            let is_running = world.node(*name).is_some_and(|node| node.alive);
            let Some(sender) = records.senders.get(name).filter(|_| has_work && is_running) else { continue };
            let used_partitions = sender.records.iter().filter(|(_, record)| record.sent != EventId::ROOT);
            let mut used_partitions = used_partitions.map(|(_, record)| records.partition(record.partition));
            let Some(partition) = used_partitions.find(|partition| !world.is_deleted(*partition)) else { continue };
            findings.count_check();
            let last = self.acked.get(name).copied().unwrap_or((0, EventId::ROOT));
            let stop = settle.saturating_add(context.input_time_ns());
            // One partition of its topic can fill the producer's buffer.
            let is_needed = |it: trace::Partition| {
                it.topic == partition.topic || (spec.transactional && it.topic.as_str() == TRANSACTIONS_TOPIC)
            };
            let client = (*name, world.timing.writers.get(name));
            if let Some((partition, proof)) = obstacles.prove_unusable(client, stop, is_needed) {
                let exemptions = &mut findings.stats.exemptions;
                let is_known =
                    exemptions.iter().any(|it| it.partition == partition && it.group.is_none_or(|it| it == *name));
                if last.0 < settle && !is_known {
                    exemptions.push(LivenessExemption { partition, group: Some(*name), proof });
                }
                continue;
            }
            if overtaken.blocked_at(records, *name, stop) {
                continue;
            }
            if last.0 < settle
                && let Some(proof) = sources.prove_stale(world, context, *name)
                && !context.is_requested(OracleId::Liveness.slug())
            {
                findings.stats.exemptions.push(LivenessExemption { partition, group: Some(*name), proof });
            } else if last.0 < settle {
                let summary = format!(
                    "{name} got no record acknowledged since {} was healed; the last one was at {:.3} s",
                    context.healed_label(),
                    last.0 as f64 / 1e9
                );
                let draft = |partition| {
                    let draft = ViolationDraft::at(event, partition, "stands-still", summary.clone());
                    draft.about(*name).with_evidence([last.1])
                };
                // A known cause on any of the producer's partitions can fill its buffer.
                let partitions: sorted::Set<_> = std::iter::once(partition).chain(used_partitions).collect();
                let mut drafts = partitions.into_iter().map(|partition| draft(Some(partition)));
                let explained = drafts.find(|it| world.known_cause(context, OracleId::Liveness.slug(), it).is_some());
                findings.raise(explained.unwrap_or_else(|| draft(None)));
            } else if !spec.transactional {
                check_silence(*name, sender, (context, settle), event, findings);
            }
        }
    }
}

/// Reports a producer that stopped sending later in settle. One with transactions may wait for its coordinator instead.
fn check_silence(
    node: Name,
    sender: &Sender,
    (context, settle): (&Context, u64),
    event: &Event,
    findings: &mut Findings,
) {
    let latest =
        sender.records.pages().last().and_then(|(_, page)| page.iter().rfind(|it| it.outcome != Outcome::Unsent));
    let Some(latest) = latest.filter(|it| it.outcome == Outcome::Acked && it.sent > sender.last_stop()) else { return };
    let activity = ProducerActivity { node, last: (latest.resolved_at, latest.resolved) };
    if let Some(draft) = activity.check(context, settle, event) {
        findings.raise(draft);
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    #[test]
    fn producer_without_metadata_from_a_live_core_need_not_be_acknowledged() {
        let mut run = TestRun::new("liveness");
        run.set_live_core(&["broker-1", "broker-2"]).fault("isolate", "broker-3");
        run.publish_every(1).sent(0).produce(1, 1).acked(0, 0).settle().fail_to_connect(3);
        run.wait(31).verify().assert_passes();
        run.set_live_core(&["broker-1", "broker-2", "broker-3"]).assert_violations(&["stands-still"]);
    }

    #[test]
    fn producer_is_excused_only_if_the_leader_returns_to_the_live_core_too_late_for_it() {
        for (seconds, violations) in [(25, &[][..]), (15, &["stands-still"])] {
            let mut run = TestRun::new("liveness");
            run.use_timing().set_live_core(&["broker-2", "broker-3"]).elect_controller(2, 2);
            run.publish_every(1).sent(0).acked(0, 0).fault("partition", "broker-1 <-> order-service-0").settle();
            run.elapse(seconds).elect(2, &[1, 2, 3]).elapse(60 - seconds).verify().assert_violations(violations);
        }
    }

    #[test]
    fn partition_of_another_topic_that_cannot_recover_excuses_no_producer() {
        let mut run = TestRun::new("liveness");
        run.set_live_core(&["broker-2", "broker-3"]).elect_controller(2, 2).elect(2, &[2, 3]);
        run.lead_internal_topic("logs").publish_every(1).sent(0).acked(0, 0).crash(1).settle().elapse(60).verify();
        run.assert_violations(&["stands-still"]);
    }

    #[test]
    fn producer_that_never_asks_a_live_core_for_metadata_must_be_acknowledged() {
        let mut run = TestRun::new("liveness");
        run.set_live_core(&["broker-1", "broker-2", "broker-3"]);
        run.publish_every(1).sent(0).produce(1, 1).acked(0, 0).settle().wait(31).verify();
        run.assert_violations(&["stands-still"]);
    }

    #[test]
    fn producer_without_an_acknowledgement_after_healing_is_reported() {
        // buffer-memory-leak.
        let new_run = || {
            let mut run = TestRun::new("liveness");
            run.publish_every(1).sent(0).produce(1, 1).acked(0, 0).settle().wait(31);
            run
        };
        new_run().verify().assert_violations(&["stands-still"]);
        new_run().sent(1).failed(1).verify().assert_violations(&["stands-still"]);
        new_run().sent(1).acked(1, 1).verify().assert_passes();
        new_run().kill_client("order-service-0").verify().assert_passes();
        // The producer publishes too seldom to have a record due.
        new_run().publish_every(20).verify().assert_passes();
    }
}
