//! Times out librdkafka's records, each on its own and only while it is queued (`rd_kafka_broker_toppar_msgq_scan`). A
//! record in flight returns to its queue when its request times out.

use std::time::Duration;

use host::Time;
use trace::Name;

use crate::producer::Outcome;
use crate::producer::batch::{Batch, BatchId};
use crate::producer::core::{Cluster, CompletedBatch, Effects, InDoubtPolicy, ProducerCore, RequestId};

/// librdkafka scans its queues at this interval, so a record fails at most this long after its timeout.
const SCAN_INTERVAL: Duration = Duration::from_secs(1);

impl ProducerCore {
    /// The timeout of a Produce request, which ends with that of its oldest record.
    pub(in crate::producer) fn request_timeout(&self, request: RequestId, now: Time) -> Duration {
        let oldest = self.requests[&request].iter().map(|(_, id)| self.batches[id].created).fold(now, Time::min);
        self.config.delivery_timeout.saturating_sub(now - oldest)
    }

    /// The time of the next scan that finds a record.
    pub(in crate::producer) fn next_timeout_scan(&self) -> Time {
        let first_batches = self.queues.iter().filter_map(|queue| queue.waiting.front());
        first_batches.map(|id| self.scan_time(&self.batches[id])).min().unwrap_or(Time::NEVER)
    }

    /// One scan takes all records of a batch that time out within an interval after the first.
    fn scan_time(&self, batch: &Batch) -> Time {
        let count = batch.record_times.partition_point(|time| *time < batch.created + SCAN_INTERVAL);
        batch.record_times[count - 1] + self.config.delivery_timeout
    }

    /// Fails the records that have timed out, in the queues whose scan is due or whose leader takes requests.
    pub(in crate::producer) fn expire_records(&mut self, now: Time, cluster: &dyn Cluster) -> Effects {
        let (mut effects, timeout) = (Effects::default(), self.config.delivery_timeout);
        // A batch that has lost its first records is younger than later batches, so each queue is examined.
        let mut first_batches = self.queues.iter().filter_map(|queue| queue.waiting.front());
        if first_batches.all(|id| self.batches[id].created + timeout > now) {
            return effects;
        }
        for index in 0..self.queues.len() {
            let mut is_scanning = cluster.leader(self.queues[index].partition).is_some_and(|it| cluster.can_send(it));
            while let Some(&id) = self.queues[index].waiting.front() {
                let batch = &self.batches[&id];
                let count = batch.record_times.partition_point(|time| *time + timeout <= now);
                is_scanning |= self.scan_time(batch) <= now;
                if count == 0 || !is_scanning {
                    break;
                }
                self.expire_first(id, count, &mut effects);
                self.request_epoch_bump(index);
            }
        }
        effects
    }

    fn expire_first(&mut self, id: BatchId, count: usize, effects: &mut Effects) {
        let error = Name::new("DELIVERY_TIMEOUT");
        let batch = self.batches.get_mut(&id).expect("waiting batches exist");
        let cause = batch.cause;
        // A transaction cannot renumber the other records, and must be aborted with them.
        if count == batch.records.len() || (self.txn_partitions.is_some() && batch.sequence_range.is_some()) {
            return self.fail_batch(id, error, cause, effects);
        }
        let reserved = batch.reserved;
        let records = batch.remove_first(count);
        self.free_memory += reserved - batch.reserved;
        self.records -= count;
        let (outcome, cause) = match batch.in_doubt {
            Some(in_doubt) => (Outcome::Unknown { error }, in_doubt.max(cause)),
            None => (Outcome::Failed { error }, cause),
        };
        effects.completed.push(CompletedBatch {
            partition: self.queues[batch.queue].partition,
            records,
            outcome,
            cause,
        });
    }

    /// After any timeout, an idempotent producer begins a new epoch in all partitions (`rd_kafka_idemp_drain_epoch_bump`).
    fn request_epoch_bump(&mut self, timed_out_queue: usize) {
        if !self.config.enable_idempotence || self.txn_partitions.is_some() {
            return;
        }
        for (index, queue) in self.queues.iter().enumerate() {
            if index == timed_out_queue || !queue.sequenced.is_empty() {
                self.to_renumber.insert(index, InDoubtPolicy::Resend);
            }
        }
    }
}
