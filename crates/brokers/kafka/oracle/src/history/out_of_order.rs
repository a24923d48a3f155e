//! `out-of-order`: reports records with the same key, producer and partition that are not stored in the order sent,
//! although the producer guarantees order (idempotence, or one request in flight).
//! If the scenario names this oracle, it also reports processing that a retry topic reordered (`retried`).
//!
//! Sources: Kafka's producer documentation (`max.in.flight.requests.per.connection`); KAFKA-5494.
//! Legal:
//! - reordering by retries without idempotence and with several requests in flight, unless the scenario expects this
//!   violation;
//! - later copies of a duplicate;
//! - records in flight when their topic was deleted, since brokers drop its producer state;
//! - records that a recreated topic skipped, because it takes any sequence number from a producer that is new to it;
//! - records in flight when the producer's process stopped, which may arrive after those of the next process;
//! - a record on which the producer gave up, and whose request arrives late, unless the same producer id fences it;
//! - records that the service itself resent.
//!
//! Not checked: one key in two partitions (after partitions were added); order between producers.

use judge::{Findings, ViolationDraft};
use trace::{EventId, Name, Partition};

use crate::final_read::ReadRecord;
use crate::fold::{Batch, World};
use crate::judge::{FinalContext, Oracle};
use crate::sparse::Table;

#[derive(Default)]
pub(crate) struct OutOfOrder;

impl Oracle for OutOfOrder {
    fn finish(&mut self, ctx: &FinalContext, findings: &mut Findings) {
        ctx.records.failures.order.check(ctx.context, ctx.end, crate::failures::NOUNS, findings);
        for read in ctx.reads {
            let recreated = ctx.world.partition(read.partition).and_then(|fold| fold.recreated);
            if read.stats.is_regular() && recreated.is_none() {
                findings.count_checks(read.stats.count(|producer| ctx.records.guarantees(producer).ordered));
                continue;
            }
            // The highest sequence number and its offset, by producer and key.
            let mut last: Table<(Name, u32), (u64, i64)> = Table::default();
            let mut stored: Table<(Name, u64), ()> = Table::default();
            let mut skipped_before: Table<Name, Option<EventId>> = Table::default();
            for ReadRecord { offset, producer, sequence, guarantees, record } in read.records() {
                let Some(record) = record.filter(|_| guarantees.ordered) else { continue };
                // A broker that has not learnt of the deletion may still hold the producer's earlier requests.
                let skipped_before = *skipped_before.entry(*producer).or_insert_with(|| {
                    let first = recreated.and_then(|_| first_batch_of_producer(ctx.world, read.partition, *offset));
                    first.filter(|batch| batch.sequence > 0).map(|_| record.sent)
                });
                if recreated.max(skipped_before) > Some(record.sent) {
                    continue;
                }
                if read.stats.is_ascending {
                    findings.count_check();
                    continue;
                }
                if stored.insert((*producer, *sequence), ()).is_some() {
                    continue;
                }
                findings.count_check();
                let known = last.entry((*producer, record.key)).or_insert((*sequence, *offset));
                if *sequence < known.0 {
                    let sender =
                        ctx.records.senders.get(producer).expect("the producer of a known record has a history");
                    let later =
                        ctx.records.record(*producer, known.0).expect("a record that was read earlier has a history");
                    let producer_id =
                        |offset| ctx.world.batch_at(read.partition, offset).map(|batch| batch.producer_id);
                    let is_fenced = producer_id(*offset).is_some_and(|id| id >= 0 && Some(id) == producer_id(known.1));
                    let is_late = !record.was_acked() && record.resolved != EventId::ROOT && !is_fenced;
                    if is_late || sender.was_in_flight_at_stop(record, later) || record.sent > later.sent {
                        continue;
                    }
                    let summary = format!(
                        "{}: {producer} sent record {sequence} before record {} of the same key, and they are at offsets {offset} and {}",
                        read.partition, known.0, known.1
                    );
                    let draft = ViolationDraft::at_end(ctx.end, Some(read.partition), "stored", summary);
                    findings.raise(draft.with_evidence([later.sent, record.sent]));
                } else {
                    *known = (*sequence, *offset);
                }
            }
        }
    }
}

/// The first batch with the producer id of the batch at `offset`, even if retention or compaction has removed it.
fn first_batch_of_producer(world: &World, partition: Partition, offset: i64) -> Option<Batch> {
    let producer_id = world.batch_at(partition, offset)?.producer_id;
    let is_own = |batch: &&Batch| batch.producer_id == producer_id && !batch.is_control();
    let firsts = world.partition(partition)?.replicas.iter().filter_map(|it| it.log.batches().iter().find(is_own));
    firsts.min_by_key(|batch| batch.base).copied()
}

#[cfg(test)]
mod tests {
    use crate::testing::{PRODUCER, TestRun};

    fn new_run() -> TestRun {
        TestRun::new("out-of-order")
    }

    #[test]
    fn records_of_different_keys_may_be_reordered() {
        new_run()
            .sent_with_key(0, 7)
            .sent_with_key(1, 8)
            .sent_with_key(2, 7)
            .read(&[(0, 1), (1, 0), (2, 2)])
            .assert_passes();
    }

    #[test]
    fn reordered_key_of_an_idempotent_producer_is_reported() {
        new_run().sent_with_key(0, 7).sent_with_key(1, 7).read(&[(0, 1), (1, 0)]).assert_violations(&["stored"]);
    }

    #[test]
    fn records_in_flight_at_a_topic_deletion_may_be_reordered() {
        let mut run = new_run();
        run.sent_with_key(0, 7).sent_with_key(1, 7).recreate();
        run.sent_with_key(2, 7).sent_with_key(3, 7).read(&[(0, 1), (1, 0), (2, 2), (3, 3)]).assert_passes();
        run.read(&[(0, 1), (1, 0), (2, 3), (3, 2)]).assert_violations(&["stored"]);
    }

    #[test]
    fn records_that_a_recreated_topic_skipped_may_follow_later_ones() {
        let with_first_sequence = |sequence| {
            let mut run = new_run();
            run.recreate().sent_with_key(0, 7).sent_with_key(1, 7).produce_as(1, 1, 9, 0, sequence);
            run.read(&[(0, 1), (1, 0)]);
            run
        };
        with_first_sequence(1).assert_passes();
        with_first_sequence(0).assert_violations(&["stored"]);
    }

    #[test]
    fn reordering_in_a_recreated_topic_is_reported_after_its_first_batch_has_expired() {
        let mut run = new_run();
        run.recreate().sent_with_key(0, 7).sent_with_key(1, 7).sent_with_key(2, 7);
        run.produce_as(1, 1, 9, 0, 0).produce_as(1, 2, 9, 0, 1).log_start(1, 1);
        run.read(&[(1, 2), (2, 1)]).assert_violations(&["stored"]);
    }

    #[test]
    fn records_in_flight_at_a_producer_crash_may_follow_those_of_its_successor() {
        let with_restart = || {
            let mut run = new_run();
            run.sent_with_key(0, 7).sent_with_key(1, 7).restart_client(PRODUCER).sent_with_key(2, 7);
            run
        };
        with_restart().read(&[(0, 0), (1, 2), (2, 1)]).assert_passes();
        with_restart().read(&[(0, 1), (1, 0), (2, 2)]).assert_violations(&["stored"]);
        let mut acked = new_run();
        acked.sent_with_key(0, 7).acked(0, 0).restart_client(PRODUCER).sent_with_key(1, 7).read(&[(0, 1), (1, 0)]);
        acked.assert_violations(&["stored"]);
    }

    #[test]
    fn resent_record_may_follow_later_ones() {
        let mut run = new_run();
        run.sent_with_key(0, 7)
            .failed(0)
            .sent_with_key(1, 7)
            .sent_with_key(0, 7)
            .read(&[(0, 1), (1, 0)])
            .assert_passes();
    }

    #[test]
    fn late_copy_of_a_duplicate_is_not_out_of_order() {
        new_run().sent_with_key(0, 7).sent_with_key(1, 7).read(&[(0, 0), (1, 1), (2, 0)]).assert_passes();
    }

    #[test]
    fn order_without_idempotence_is_checked_only_with_one_request_in_flight() {
        new_run().not_idempotent().sent_with_key(0, 7).sent_with_key(1, 7).read(&[(0, 1), (1, 0)]).assert_vacuous();
        let mut one = new_run();
        one.not_idempotent().one_in_flight().sent_with_key(0, 7).sent_with_key(1, 7).read(&[(0, 1), (1, 0)]);
        one.assert_violations(&["stored"]);
    }

    #[test]
    fn reordering_without_idempotence_is_reported_if_expected() {
        let mut run = new_run();
        run.not_idempotent().expect("out-of-order").sent_with_key(0, 7).sent_with_key(1, 7).read(&[(0, 1), (1, 0)]);
        run.assert_violations(&["stored"]);
    }
}
