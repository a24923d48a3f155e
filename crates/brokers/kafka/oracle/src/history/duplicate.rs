//! `duplicate`: reports a record of an idempotent producer that is at more than one offset.
//!
//! The signature says whether the copies were polled or found by the final read. It has the prefix `forgotten` if the
//! leader restarted after it stored the first copy. Kafka's brokers then remember only each producer's last batch and
//! reject the retry of an earlier one, and the producer resends it under its next epoch (KIP-360). A recreated topic
//! that takes a later batch before the retry of an earlier one has the same effect. So has a leader that, as a follower,
//! began its log after the first copy: Kafka's `truncateFullyAndStartAt` discards the state of all producers.
//!
//! The prefix is `late-attempt` if the leader stored the first copy after the producer had begun its next epoch. A leader
//! learns of that epoch only from its first batch, and takes a delayed request of the old one until then. A producer whose
//! epochs are used up takes a new id, which fences nothing, so its delayed request may also be the second copy.
//!
//! The prefix is `timed-out` if a record of librdkafka timed out between the epochs of the two copies. That library then
//! sends all pending records again in a new epoch or under a new id, including those that are stored.
//!
//! Sources: Jepsen's Kafka workload; KIP-98.
//! Legal: duplicates from retries without idempotence (the tally counts them), unless the scenario expects this
//! violation; polling one offset twice, which is redelivery.
//! Not checked: an application that sends the same data as two records, except a scenario's producer with
//! `resends`; records sent before their topic was deleted (brokers drop the producer state with the topic, so a retry
//! may reach the recreated topic).

use judge::{Findings, Traffic, ViolationDraft};
use sorted::Set;
use trace::{Event, EventKind, Name, Partition, Phase};

use super::first_polls::FirstPolls;
use crate::final_read::ReadRecord;
use crate::fold::World;
use crate::judge::{EventContext, FinalContext, Obsolete, Oracle};
use crate::records::Record;
use crate::sparse::Table;

#[derive(Default)]
pub(crate) struct Duplicate {
    /// By producer and partition, since a record that a service resent may be in two partitions.
    first_polls: Table<(Name, Partition), FirstPolls>,
    /// By partition, producer id and producer epoch: the log end offset that the leader had loaded at its start, noted
    /// when that producer epoch began.
    log_end_at_leader_start: Table<(Partition, i64, i16), i64>,
    /// The same for the leader that last rejected a sequence number. Its successor may store the first batch of the next epoch.
    log_end_at_rejection: Table<Partition, i64>,
    /// Each producer's current id and epoch.
    current_epochs: Table<Name, (i64, i16)>,
    /// The ids and epochs that producers have left.
    former_epochs: Set<(i64, i16)>,
    /// The base offsets of the batches that were stored in such an epoch.
    late_batches: Set<(Partition, i64)>,
    /// The number of records of each librdkafka producer that have timed out, and that number when each of its epochs began.
    timeouts: Table<Name, u64>,
    timeouts_before: Table<(i64, i16), u64>,
}

impl Duplicate {
    fn note_late_attempt(&mut self, event: &Event) {
        match event.kind {
            EventKind::ProducerInitialized { producer_id, producer_epoch } => {
                let former = self.current_epochs.insert(event.node, (producer_id, producer_epoch));
                let timeouts = self.timeouts.get(&event.node).copied().unwrap_or(0);
                self.timeouts_before.entry((producer_id, producer_epoch)).or_insert(timeouts);
                self.former_epochs.extend(former.filter(|former| *former != (producer_id, producer_epoch)));
            }
            EventKind::Appended { leading: true, partition, base_offset, producer_id, producer_epoch, .. }
                if self.former_epochs.contains(&(producer_id, producer_epoch)) =>
            {
                self.late_batches.insert((partition, base_offset));
            }
            _ => {}
        }
    }

    fn note_timeout(&mut self, ctx: &EventContext) {
        if let EventKind::RecordFailed { error, .. } | EventKind::RecordUnknown { error, .. } = &ctx.event.kind
            && error.as_str() == "DELIVERY_TIMEOUT"
            && ctx.context.clients.get(&ctx.event.node).is_some_and(|it| it.resends_after_timeouts && !it.transactional)
        {
            *self.timeouts.entry(ctx.event.node).or_default() += 1;
        }
    }

    fn note_epoch(&mut self, ctx: &EventContext) {
        if let EventKind::ProduceRefused { partition, error, .. } = &ctx.event.kind
            && error.as_str() == "OUT_OF_ORDER_SEQUENCE_NUMBER"
        {
            let replica = ctx.world.find(*partition).and_then(|(index, _)| ctx.world.replica(index, ctx.event.node));
            self.log_end_at_rejection.insert(*partition, replica.map_or(0, |replica| replica.opened_at));
        }
        let EventKind::Appended { leading: true, partition, producer_id, producer_epoch, sequence: 0, .. } =
            &ctx.event.kind
        else {
            return;
        };
        let replica = ctx.partition_index.and_then(|index| ctx.world.replica(index, ctx.event.node));
        if let Some(replica) = replica.filter(|_| *producer_epoch > 0) {
            let end = replica.opened_at.max(self.log_end_at_rejection.get(partition).copied().unwrap_or(0));
            self.log_end_at_leader_start.insert((*partition, *producer_id, *producer_epoch), end);
        }
    }

    /// The signature for a record that is at both offsets, and a suffix for the summary.
    fn classify(
        &self,
        world: &World,
        partition: Partition,
        offsets: (i64, i64),
        source: &str,
    ) -> (String, &'static str) {
        let (first, second) = (offsets.0.min(offsets.1), offsets.0.max(offsets.1));
        let key_at =
            |offset| world.batch_at(partition, offset).map(|it| (partition, it.producer_id, it.producer_epoch));
        let producer_key = key_at(second);
        let id_at = |offset| key_at(offset).map(|(_, id, _)| id);
        let timeouts_before = |offset| key_at(offset).and_then(|(_, id, epoch)| self.timeouts_before.get(&(id, epoch)));
        let is_late = |offset| {
            world.batch_at(partition, offset).is_some_and(|it| self.late_batches.contains(&(partition, it.base)))
        };
        let is_recreated = world.partition(partition).is_some_and(|fold| fold.recreated.is_some());
        let opened_at = producer_key.and_then(|epoch| self.log_end_at_leader_start.get(&epoch));
        if opened_at.is_some_and(|end| first < *end) {
            let suffix = "; its leader had restarted in between, and knew only the last batch of each producer";
            (format!("forgotten/{source}"), suffix)
        } else if world.replication_start_of_writer(partition, second) > Some(first) {
            let suffix = "; its leader had begun to replicate after retention had removed the first copy";
            (format!("forgotten/{source}"), suffix)
        } else if is_recreated && key_at(first).zip(producer_key).is_some_and(|(first, second)| first != second) {
            let suffix =
                "; the topic was created again without the producer's state, and the producer began a new epoch";
            (format!("forgotten/{source}"), suffix)
        } else if (is_late(first) && key_at(first) != producer_key)
            || (is_late(second) && id_at(first) != id_at(second))
        {
            (
                format!("late-attempt/{source}"),
                "; a delayed request was stored after the producer had begun a new epoch",
            )
        } else if timeouts_before(first).zip(timeouts_before(second)).is_some_and(|(first, second)| first < second) {
            (
                format!("timed-out/{source}"),
                "; another record timed out, and librdkafka sent this one again in a new epoch",
            )
        } else {
            (source.to_owned(), "")
        }
    }
}

impl Oracle for Duplicate {
    fn subscribes_to(&self, traffic: Traffic) -> bool {
        matches!(traffic, Traffic::Polled | Traffic::Appended | Traffic::Resolved)
    }

    fn observe(&mut self, ctx: &EventContext, findings: &mut Findings) {
        self.note_timeout(ctx);
        self.note_epoch(ctx);
        self.note_late_attempt(ctx.event);
        let EventKind::RecordPolled { partition, producer, .. } = &ctx.event.kind else { return };
        if !ctx.records.guarantees(*producer).unique {
            return;
        }
        // The first polls of finished records are forgotten, and `finish` compares the records of the final read with each other.
        let is_finished = |(_, _, sequence)| ctx.records.is_finished(*producer, sequence);
        if ctx.world.phase == Some(Phase::Verify) && ctx.range.records().all(is_finished) {
            return findings.count_checks(ctx.range.count());
        }
        let key = (*producer, *partition);
        if !ctx.world.has_deleted_topics() && self.first_polls.entry(key).or_default().try_add_range(ctx.range) {
            return findings.count_checks(ctx.range.count());
        }
        let predates_deletion = |record: &Record| ctx.world.predates_deletion(*partition, record.sent);
        for (event, offset, sequence) in ctx.range.records() {
            if ctx.records.record(*producer, sequence).is_some_and(predates_deletion) {
                continue;
            }
            findings.count_check();
            let (before, first) = self.first_polls.entry(key).or_default().add(sequence, (offset, event));
            if before == offset {
                continue;
            }
            let (kind, suffix) = self.classify(ctx.world, *partition, (before, offset), "polled");
            let summary = format!(
                "{partition}: {producer}'s record {sequence} was polled at offset {offset}, and before at offset {before}{suffix}"
            );
            findings.raise(
                ViolationDraft::at(ctx.event, Some(*partition), kind, summary).at_event(event).with_evidence([first]),
            );
        }
    }

    fn forget(&mut self, obsolete: &Obsolete) {
        for ((producer, _), polls) in &mut self.first_polls {
            polls.forget(|sequence| obsolete.records.is_finished(*producer, sequence));
        }
    }

    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        for read in ctx.reads {
            if read.stats.is_ascending && !ctx.world.has_deleted_topics() {
                findings.count_checks(read.stats.count(|producer| ctx.records.guarantees(producer).unique));
                continue;
            }
            let mut first: Table<(Name, u64), i64> = Table::default();
            for ReadRecord { offset, producer, sequence, guarantees, record } in read.records() {
                let predates_deletion =
                    record.is_some_and(|record| ctx.world.predates_deletion(read.partition, record.sent));
                if !guarantees.unique || predates_deletion {
                    continue;
                }
                findings.count_check();
                let known = *first.entry((*producer, *sequence)).or_insert(*offset);
                if known != *offset {
                    let (kind, suffix) = self.classify(ctx.world, read.partition, (known, *offset), "stored");
                    let summary = format!(
                        "{}: {producer}'s record {sequence} is at offset {known} and at offset {offset}{suffix}",
                        read.partition
                    );
                    let sent = record.map(|record| record.sent);
                    let draft = ViolationDraft::at_end(ctx.end, Some(read.partition), kind, summary);
                    findings.raise(draft.with_evidence(sent));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use trace::{EventKind, Name};

    use crate::testing::{PRODUCER, TestRun, email};

    fn new_run() -> TestRun {
        TestRun::new("duplicate")
    }

    #[test]
    fn record_polled_twice_at_one_offset_is_no_duplicate() {
        new_run().sent(0).polled(0, 0).polled(0, 0).read(&[(0, 0)]).assert_passes();
    }

    #[test]
    fn record_at_two_offsets_is_reported_from_polls_and_the_final_read() {
        new_run().sent(0).polled(0, 0).polled(4, 0).assert_violations(&["polled"]);
        new_run().sent(0).read(&[(0, 0), (4, 0)]).assert_violations(&["stored"]);
    }

    #[test]
    fn duplicate_on_a_leader_whose_log_began_after_the_first_copy_has_the_forgotten_signature() {
        let retried = |first: i64| {
            let mut run = new_run();
            run.sent(0).produce_as(1, 2, 9, 0, 0).truncate(2, 2).log_start(2, 2).elect(2, &[2]);
            run.produce_as(2, 1, 9, 0, 2).produce_as(2, 1, 9, 0, 3).polled(first, 0).polled(3, 0);
            run
        };
        retried(1).assert_violations(&["forgotten/polled"]);
        retried(2).assert_violations(&["polled"]);
    }

    #[test]
    fn duplicate_after_a_leader_restart_has_the_forgotten_signature() {
        let retried = |leader_restarts: bool| {
            let mut run = new_run();
            run.sent(0).sent(1).produce_as(1, 1, 9, 0, 0).produce_as(1, 1, 9, 0, 1);
            if leader_restarts {
                run.crash(1).restart(1, 2).elect(1, &[1]);
            }
            run.produce_as(1, 1, 9, 1, 0);
            run
        };
        retried(true).read(&[(0, 0), (1, 1), (2, 0)]).assert_violations(&["forgotten/stored"]);
        retried(true).polled(0, 0).polled(2, 0).assert_violations(&["forgotten/polled"]);
        retried(false).read(&[(0, 0), (1, 1), (2, 0)]).assert_violations(&["stored"]);
    }

    #[test]
    fn duplicate_in_the_epoch_after_a_timeout_of_librdkafka_has_the_timed_out_signature() {
        let resent = |is_librdkafka, epoch| {
            let mut run = new_run();
            run.client(PRODUCER).resends_after_timeouts = is_librdkafka;
            run.receive_epoch(PRODUCER, 0).sent(0).sent(1).produce_as(1, 2, 9, 0, 0);
            let error = Name::new("DELIVERY_TIMEOUT");
            run.emit(PRODUCER, EventKind::RecordUnknown { partition: email(), sequence: 0, error });
            run.receive_epoch(PRODUCER, epoch).produce_as(1, 1, 9, epoch, 0).read(&[(0, 0), (1, 1), (2, 1)]);
            run
        };
        resent(true, 1).assert_violations(&["timed-out/stored"]);
        resent(true, 0).assert_violations(&["stored"]);
        resent(false, 1).assert_violations(&["stored"]);
    }

    #[test]
    fn duplicates_without_idempotence_are_not_checked() {
        new_run().not_idempotent().sent(0).polled(0, 0).polled(4, 0).read(&[(0, 0), (4, 0)]).assert_vacuous();
    }

    #[test]
    fn duplicate_without_idempotence_is_reported_if_expected() {
        new_run().not_idempotent().expect("duplicate").sent(0).read(&[(0, 0), (4, 0)]).assert_violations(&["stored"]);
    }
}
