//! `client-contract` (O21): checks the guarantees of the producer and consumer APIs.
//!
//! - A consumer's position moves only by delivery, seek or a declared reset, and the reset's reason is true.
//! - A recreated topic is not read from a position in the deleted one (see `recreated_topic`).
//! - Each send completes once.
//!
//! Sources: KafkaConsumer's and KafkaProducer's contracts; librdkafka 1.8.0 (a reset on disconnect), KAFKA-12257 (a
//! recreated topic).
//! Legal: an out-of-range reset after a leader lost the end of its log or moved its start (`committed-durability`
//! checks whether that was legal), or after an unclean election.
//! Not checked: the position after a move (`poll-skip` and `nonmonotonic-poll` check the next poll); a client that
//! still returns records fetched before their topic was deleted.

use judge::{Findings, Traffic, ViolationDraft};
use trace::{Event, EventId, EventKind, Name, Partition};

use super::recreated_topic::RecreatedTopics;
use crate::fold::{Loss, PartitionFold, Replica};
use crate::judge::{EventContext, Oracle};
use crate::records::{Outcome, Record};
use crate::sparse::Table;

/// The maximum number of OffsetFetch responses for one partition that may be in flight to a client.
const MAX_IN_FLIGHT_RESPONSES: usize = 8;

#[derive(Default)]
pub(crate) struct ClientContract {
    /// The committed offsets served to a client since it was assigned the partition.
    served: Table<(Name, Partition), Vec<i64>>,
    recreated_topics: RecreatedTopics,
}

impl Oracle for ClientContract {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Polled | Traffic::Resolved | Traffic::Served)
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        let event = ctx.event;
        self.recreated_topics.observe(ctx, findings);
        match &event.kind {
            EventKind::RecordPolled { partition, offset, .. } => check_declared(ctx, *partition, *offset, findings),
            EventKind::RecordAcked { partition, .. } => {
                let Some(sender) = ctx.records.senders.get(&event.node) else { return };
                for (id, _, sequence) in ctx.range.records() {
                    check_outcome((event, id), *partition, sequence, sender.record(sequence), findings);
                }
            }
            EventKind::RecordFailed { partition, sequence, .. }
            | EventKind::RecordUnknown { partition, sequence, .. } => {
                let record = ctx.records.record(event.node, *sequence);
                check_outcome((event, event.id), *partition, *sequence, record, findings);
            }
            EventKind::OffsetServed { partition, offset, client, .. } => {
                let served = self.served.entry((*client, *partition)).or_default();
                served.push(*offset);
                if served.len() > MAX_IN_FLIGHT_RESPONSES {
                    served.remove(0);
                }
            }
            EventKind::PartitionsAssigned { partitions, .. } => {
                for partition in partitions {
                    self.served.swap_remove(&(event.node, *partition));
                }
            }
            EventKind::PositionReset { partition, from, to, reason } => {
                self.check_reset(ctx, *partition, (*from, *to), *reason, findings);
            }
            _ => {}
        }
    }
}

/// Checks that a consumer has declared its starting position before it polls.
fn check_declared(ctx: &EventContext, partition: Partition, offset: i64, findings: &mut Findings) {
    let client = ctx.event.node;
    // A direct call between services has no partition.
    if !ctx.records.has_client(client) || ctx.world.partition(partition).is_none() {
        return;
    }
    findings.count_checks(ctx.range.count());
    if ctx.position.is_none() {
        let summary = format!("{partition}: {client} polled offset {offset} and never said where it begins");
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), "undeclared-position", summary));
    }
}

/// Checks that the send had no outcome yet. `id` is an event of the range that begins with `event`.
#[inline]
fn check_outcome(
    (event, id): (&Event, EventId),
    partition: Partition,
    sequence: u64,
    record: Option<&Record>,
    findings: &mut Findings,
) {
    let producer = event.node;
    let Some(record) = record else { return };
    findings.count_check();
    if record.outcome != Outcome::Pending {
        let summary = format!("{partition}: {producer} was told a second time what became of its record {sequence}");
        let draft = ViolationDraft::at(event, Some(partition), "resolved-twice", summary).at_event(id);
        findings.raise(draft.with_evidence([record.sent, record.resolved]));
    }
}

/// Whether a leader's log may have started after `position`, or ended before it, when the consumer fetched.
fn was_out_of_range(fold: &PartitionFold, position: i64) -> bool {
    let led_since = |replica: &Replica, loss: EventId| {
        replica.role.is_leader() || fold.terms.iter().any(|term| term.broker == replica.broker && term.event > loss)
    };
    fold.replicas.iter().any(|replica| {
        let removed_position = |loss: &Loss| loss.to < position && position <= loss.from;
        let lost = replica.losses.iter().any(|loss| removed_position(loss) && led_since(replica, loss.event));
        lost || replica.log.start > position || (replica.role.is_leader() && replica.log.end < position)
    })
}

impl ClientContract {
    fn check_reset(
        &self,
        ctx: &EventContext,
        partition: Partition,
        (from, to): (i64, i64),
        reason: Name,
        findings: &mut Findings,
    ) {
        let client = ctx.event.node;
        let served = || self.served.get(&(client, partition)).map_or([].as_slice(), Vec::as_slice);
        let is_in_group = ctx.records.group_of(client).is_some();
        let (kind, detail) = match reason.as_str() {
            "out-of-range" => {
                let fold = ctx.world.partition(partition);
                let excused = fold.is_some_and(|it| it.unclean.is_some() || it.rewritten.is_some())
                    || ctx.world.was_ever_deleted(partition);
                findings.count_check();
                // A consumer without a position sends no fetch, so it cannot be out of range.
                if from >= 0 && (excused || fold.is_some_and(|fold| was_out_of_range(fold, from))) {
                    return;
                }
                ("reset-without-cause", "which is out of no leader's range".to_owned())
            }
            "committed" => {
                findings.count_check();
                if served().contains(&to) {
                    return;
                }
                ("not-as-served", format!("and was told that {:?} is committed", served()))
            }
            "initial" if is_in_group => {
                findings.count_check();
                if served().contains(&-1) {
                    return;
                }
                ("initial-despite-committed", format!("and was told that {:?} is committed", served()))
            }
            _ => return,
        };
        let summary = format!("{partition}: {client} went from offset {from} to {to} ({reason}), {detail}");
        findings.raise(ViolationDraft::at(ctx.event, Some(partition), kind, summary));
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::TestRun;

    fn new_run() -> TestRun {
        let mut run = TestRun::new("client-contract");
        run.commit(1).commit(1).commit(1);
        run
    }

    fn member() -> TestRun {
        let mut run = TestRun::with_group("client-contract");
        run.commit(1).commit(1).commit(1).acquire("a", 1, &[0]);
        run
    }

    #[test]
    fn polls_from_a_declared_position_pass() {
        new_run()
            .start_by_reset("a", 0)
            .polled(0, 0)
            .polled(1, 1)
            .reset_position("a", "seek", 2, 0)
            .polled(0, 0)
            .assert_passes();
        member().served_offset("a", 1).start_at_committed("a", 1).polled(1, 1).assert_passes();
        member().served_offset("a", -1).start_by_reset("a", 0).polled(0, 0).assert_passes();
    }

    #[test]
    fn poll_without_a_declared_position_is_reported() {
        new_run().polled(0, 0).assert_violations(&["undeclared-position"]);
        let mut reassigned = member();
        reassigned
            .served_offset("a", 0)
            .start_at_committed("a", 0)
            .polled(0, 0)
            .revoke("a", 1, &[0])
            .acquire("a", 2, &[0])
            .polled(1, 1);
        reassigned.assert_violations(&["undeclared-position"]);
    }

    #[test]
    fn out_of_range_reset_within_the_log_is_reported() {
        // reset-on-transient-error, librdkafka 1.8.0.
        new_run()
            .start_by_reset("a", 0)
            .polled(0, 0)
            .reset_position("a", "out-of-range", 1, 3)
            .assert_violations(&["reset-without-cause"]);
        new_run().reset_position("a", "out-of-range", -1, 3).assert_violations(&["reset-without-cause"]);
    }

    #[test]
    fn out_of_range_reset_after_retention_or_data_loss_passes() {
        new_run().start_by_reset("a", 0).log_start(1, 2).reset_position("a", "out-of-range", 0, 2).assert_passes();
        let mut lost = new_run();
        lost.start_by_reset("a", 3)
            .power_loss(1)
            .restart(1, 1)
            .elect(1, &[1])
            .produce(1, 5)
            .reset_position("a", "out-of-range", 3, 6)
            .assert_passes();
        new_run().start_by_reset("a", 3).elect_unclean(3).reset_position("a", "out-of-range", 3, 0).assert_passes();
    }

    #[test]
    fn earlier_data_loss_does_not_excuse_a_reset_from_a_later_offset() {
        let mut run = new_run();
        run.power_loss(1).restart(1, 1).elect(1, &[1]).produce(1, 5).start_by_reset("a", 5);
        run.reset_position("a", "out-of-range", 5, 6).assert_violations(&["reset-without-cause"]);
    }

    #[test]
    fn start_at_another_offset_than_the_served_one_is_reported() {
        member().served_offset("a", 1).start_at_committed("a", 2).assert_violations(&["not-as-served"]);
        member().start_at_committed("a", 2).assert_violations(&["not-as-served"]);
        member().served_offset("a", 1).served_offset("a", 2).start_at_committed("a", 1).assert_passes();
    }

    #[test]
    fn auto_offset_reset_despite_a_committed_offset_is_reported() {
        member().served_offset("a", 1).start_by_reset("a", 3).assert_violations(&["initial-despite-committed"]);
    }

    #[test]
    fn second_outcome_of_a_send_is_reported() {
        new_run().sent(0).acked(0, 0).sent(1).outcome_unknown(1).assert_passes();
        new_run().sent(0).acked(0, 0).outcome_unknown(0).assert_violations(&["resolved-twice"]);
        new_run().sent(0).failed(0).acked(0, 0).assert_violations(&["resolved-twice"]);
    }
}
