//! Estimates how much a plan's producers send, and the memory that a run needs for it.

use crate::limits::RECORD_OVERHEAD_BYTES;
use crate::{Config, FaultKind, Payload, Plan, Producer, System};

/// Bytes of memory for each byte of a value: the log, which replicas share, its spare capacity and the final read.
/// Measured with values of 900 kB.
const MEMORY_PER_BYTE: u128 = 3;
/// Bytes of memory for each record in a run without a trace. Measured with values of 100 bytes, as is the next.
const MEMORY_PER_RECORD: u128 = 300;
/// Bytes of memory for each record in a run with a full trace.
const MEMORY_PER_TRACED_RECORD: u128 = 2_000;

/// The records that are sent in a run.
#[derive(Clone, Copy, Default)]
pub(crate) struct Volume {
    pub(crate) records: u128,
    value_bytes: u128,
}

impl Volume {
    /// The volume of all producers.
    pub(crate) fn of(plan: &Plan) -> Volume {
        let volumes = plan.producers.iter().map(|producer| Volume::of_producer(producer, plan));
        volumes.fold(Volume::default(), |sum, one| Volume {
            records: sum.records + one.records,
            value_bytes: sum.value_bytes + one.value_bytes,
        })
    }

    fn of_producer(producer: &Producer, plan: &Plan) -> Volume {
        let (time, rate) = (u128::from(plan.phases.producers_stop().nanos()), producer.rate);
        let records = time * u128::from(rate.count) / u128::from(rate.per.nanos()) * u128::from(producer.count);
        let records = records + u128::from(plan.burst_records(&producer.name)) * u128::from(producer.count);
        let value = match &producer.payload {
            Payload::Bytes(size) => u128::from(size.0),
            Payload::Template(text) => text.len() as u128,
            Payload::Fields(fields) => fields.iter().map(|(name, text)| (name.len() + text.len()) as u128).sum(),
        };
        // A value that is too large is rejected and uses no memory.
        let topic = plan.topics.iter().find(|topic| topic.name == producer.topic && producer.direct.is_none());
        let is_refused = topic.is_some_and(|topic| {
            let max_message_bytes = topic.effective_config(&plan.cluster).integer("max.message.bytes");
            i64::try_from(value)
                .is_ok_and(|value| value > max_message_bytes.min(producer.config.integer("max.request.size")))
        });
        Volume { records, value_bytes: if is_refused { 0 } else { records * value } }
    }

    /// The bytes that count against [`RUN_BYTES`](crate::limits::RUN_BYTES).
    pub(crate) fn bytes(self) -> u128 {
        self.value_bytes + self.records * u128::from(RECORD_OVERHEAD_BYTES)
    }

    /// The estimated bytes of memory, if no record is deleted.
    pub(crate) fn memory(self, traced: bool) -> u128 {
        let per_record = if traced { MEMORY_PER_TRACED_RECORD } else { MEMORY_PER_RECORD };
        self.value_bytes * MEMORY_PER_BYTE + self.records * per_record
    }
}

impl Plan {
    /// Returns an error message if the run's estimated memory exceeds `limit` bytes. There is no estimate for a run
    /// that may delete or compress records, as a queue does.
    pub fn exceeds_memory(&self, limit: u64, traced: bool) -> Option<String> {
        let needed = Volume::of(self).memory(traced);
        (needed > limit.into() && self.keeps_all_bytes()).then(|| {
            format!(
                "the run needs about {} of memory, above the limit of {}",
                gibibytes(needed),
                gibibytes(limit.into())
            )
        })
    }

    fn keeps_all_bytes(&self) -> bool {
        let reduces_stored_bytes = |config: &Config| {
            config
                .given()
                .any(|(name, _)| ["retention", "cleanup.policy", "compression"].iter().any(|it| name.contains(it)))
        };
        let brokers = (1..=self.cluster.brokers).map(|id| self.cluster.broker_config(id));
        let topics = self.topics.iter().flat_map(|topic| self.versions(topic)).map(|topic| topic.config);
        let producers = self.producers.iter().map(|producer| producer.config.clone());
        let deletes_topic = self.faults.iter().any(|fault| matches!(fault.kind, FaultKind::DeleteTopic { .. }));
        self.system == System::Kafka
            && !deletes_topic
            && !brokers.chain(topics).chain(producers).any(|config| reduces_stored_bytes(&config))
    }
}

/// The index of the producer that sends the most bytes.
pub(crate) fn largest_producer(plan: &Plan) -> Option<usize> {
    (0..plan.producers.len()).max_by_key(|index| Volume::of_producer(&plan.producers[*index], plan).bytes())
}

/// Formats a number of bytes, such as `4.2GiB`.
pub(crate) fn gibibytes(bytes: u128) -> String {
    format!("{:.1}GiB", bytes as f64 / f64::from(1 << 30))
}
