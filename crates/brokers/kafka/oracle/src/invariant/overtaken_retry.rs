//! Part of `liveness`: names a retry that its leader rejects because later batches of the producer are stored.
//!
//! Java's producer limits its requests for each connection, so it sends later batches to a new leader while an earlier one
//! is in flight to the old leader (`RecordAccumulator.shouldStopDrainBatchesForPartition`). If the new leader does not
//! remember the earlier batch, it rejects the retry with `OUT_OF_ORDER_SEQUENCE_NUMBER`. The producer retries every batch
//! that does not directly follow the last acknowledged one (`TransactionManager.canRetry`) until its
//! `delivery.timeout.ms`. Retries are sent in order, so once a later batch needs one too, the whole partition waits.

use judge::{Context, Findings, ViolationDraft};
use sorted::{Map, Set};
use trace::{Event, EventId, EventKind, Name, Partition};

use super::stale_sequence::retried_records;
use crate::fold::World;
use crate::records::{Record, Records};

/// The number of batches that a leader remembers of each producer.
const NUM_BATCHES_TO_RETAIN: usize = 5;

#[derive(Default)]
pub(super) struct OvertakenRetries {
    /// The event and the time of each partition's last `OUT_OF_ORDER_SEQUENCE_NUMBER`.
    rejections: Map<Partition, (EventId, u64)>,
    /// The records that were reported, by producer and sequence number.
    reported: Set<(Name, u64)>,
}

impl OvertakenRetries {
    pub fn observe(&mut self, event: &Event) {
        if let EventKind::ProduceRefused { partition, error } = event.kind
            && error.as_str() == "OUT_OF_ORDER_SEQUENCE_NUMBER"
        {
            self.rejections.insert(partition, (event.id, event.at));
        }
    }

    /// Whether an overtaken retry blocks the producer's records for the partition. Reports each such retry once.
    pub fn report(
        &mut self,
        (world, records): (&World, &Records),
        context: &Context,
        event: &Event,
        (producer, partition): (Name, Partition),
        findings: &mut Findings,
    ) -> bool {
        let oldest = retried_records(world, records, (producer, partition), event.at).next();
        let Some(((sequence, record), &(rejection, at))) = oldest.zip(self.rejections.get(&partition)) else {
            return false;
        };
        let Some(reason) = explain((world, records), context, (producer, record), (rejection, at)) else {
            return false;
        };
        if self.reported.insert((producer, sequence)) {
            let summary = format!(
                "{partition}: {producer} retries its record {sequence} until delivery.timeout.ms: the leader \
                 responds with OUT_OF_ORDER_SEQUENCE_NUMBER, because {reason}"
            );
            let draft = ViolationDraft::at(event, Some(partition), "overtaken-retry", summary);
            findings.raise(draft.about(producer).with_evidence([record.sent]).caused_by(rejection, at));
        }
        true
    }

    /// Whether this record was reported.
    pub fn includes(&self, producer: Name, sequence: u64) -> bool {
        self.reported.contains(&(producer, sequence))
    }

    /// Whether a reported record still blocked the producer at this time.
    pub fn blocked_at(&self, records: &Records, producer: Name, at: u64) -> bool {
        let own = self.reported.iter().filter(|(name, _)| *name == producer);
        own.filter_map(|(_, sequence)| records.record(producer, *sequence)).any(|record| match record.resolved {
            EventId::ROOT => record.sent > records.senders[&producer].last_stop(),
            _ => record.resolved_at >= at,
        })
    }
}

/// The reason why a correct leader rejects the record; `None` if it has none, or if no later batch has overtaken it.
fn explain(
    (world, records): (&World, &Records),
    context: &Context,
    (producer, record): (Name, &Record),
    (rejection, rejected_at): (EventId, u64),
) -> Option<&'static str> {
    let fold = world.partition(records.partition(record.partition))?;
    let all = records.senders.get(&producer)?.records.iter().map(|(_, it)| it);
    let later = all.filter(|it| it.partition == record.partition && it.sent > record.sent && it.was_acked());
    let batches = later.filter(|it| it.resolved < rejection).filter_map(|it| world.batch_at(fold.partition, it.offset));
    let batches: Map<i64, i64> = batches.map(|batch| (batch.base, batch.producer_id)).collect();
    let ((&first, &producer_id), leader) = (batches.iter().next()?, fold.leader()?);
    let is_first_in_log = || leader.log.range(0, first).iter().all(|batch| batch.producer_id != producer_id);
    if batches.len() >= NUM_BATCHES_TO_RETAIN {
        Some("it remembers only five batches, and has taken as many later ones")
    } else if first < leader.opened_at {
        Some("it has restarted, and remembers only a later batch")
    } else if is_first_in_log() {
        Some("it had no batch of the producer, as in a topic that was created again, and took a later one first")
    } else {
        let own = || leader.log.batches().iter().filter(|batch| batch.producer_id == producer_id);
        let since = own().rfind(|batch| batch.base < first).into_iter().chain(own().filter(|it| it.base >= first));
        world
            .may_have_expired(context, fold, since, rejected_at)
            .then_some("it has taken a later batch, and forgets earlier ones after producer.id.expiration.ms")
    }
}

#[cfg(test)]
mod tests {
    use trace::{EventKind, Name};

    use crate::testing::{TestRun, email};

    /// Record 0 is stored and has no response. The leader takes `later` batches, and then responds with `error`.
    fn overtaken(later: u64, error: &str) -> TestRun {
        let mut run = TestRun::new("liveness");
        run.use_timing().chaos().sent(0).produce_as(1, 1, 7, 0, 0);
        for sequence in 1..=later {
            run.sent(sequence).produce_as(1, 1, 7, 0, sequence as i32).acked(sequence, sequence as i64);
        }
        run.emit_on_broker(1, EventKind::ProduceRefused { partition: email(), error: Name::new(error) }).elapse(40);
        run
    }

    const OUT_OF_ORDER: &str = "OUT_OF_ORDER_SEQUENCE_NUMBER";

    #[test]
    fn retry_is_named_only_if_a_correct_leader_rejects_it() {
        overtaken(5, OUT_OF_ORDER).assert_violations(&["overtaken-retry"]);
        overtaken(4, OUT_OF_ORDER).assert_violations(&["outage/blocked"]);
        overtaken(5, "NOT_ENOUGH_REPLICAS").assert_violations(&["outage/blocked"]);
    }

    #[test]
    fn overtaken_retry_explains_nothing_after_its_delivery_timeout() {
        let both = ["overtaken-retry", "outage/blocked"];
        overtaken(5, OUT_OF_ORDER).elapse(120).assert_violations(&both);
        let mut run = overtaken(5, OUT_OF_ORDER);
        run.sent(6).elapse(15).outcome_unknown(0).elapse(25).assert_violations(&both[..1]);
        run.elapse(10).assert_violations(&both);
    }
}
