//! Estimates how much a plan's producers send.

use plan::limits::RECORD_OVERHEAD_BYTES;
use plan::{Payload, Plan, Producer};

/// The records that are sent in a run.
#[derive(Clone, Copy, Default)]
pub(crate) struct Volume {
    pub(crate) records: u128,
    pub(crate) value_bytes: u128,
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

    pub(crate) fn of_producer(producer: &Producer, plan: &Plan) -> Volume {
        let (time, rate) = (u128::from(plan.phases.producers_stop().nanos()), producer.rate);
        let records = time * u128::from(rate.count) / u128::from(rate.per.nanos()) * u128::from(producer.count);
        let records = records + u128::from(producer.burst_records()) * u128::from(producer.count);
        let value = match &producer.payload {
            Payload::Bytes(size) => u128::from(size.0),
            Payload::Template(text) => text.len() as u128,
            Payload::Fields(fields) => fields.iter().map(|(name, text)| (name.len() + text.len()) as u128).sum(),
        };
        // A value that is too large is rejected and uses no memory.
        let topic = plan.topics().iter().find(|topic| topic.name == producer.topic && producer.direct.is_none());
        let is_refused = topic.is_some_and(|topic| {
            let max_message_bytes = topic.effective_config(plan.machines()).integer("max.message.bytes");
            i64::try_from(value)
                .is_ok_and(|value| value > max_message_bytes.min(producer.config.integer("max.request.size")))
        });
        Volume { records, value_bytes: if is_refused { 0 } else { records * value } }
    }

    /// The bytes that count against [`RUN_BYTES`](plan::limits::RUN_BYTES).
    pub(crate) fn bytes(self) -> u128 {
        self.value_bytes + self.records * u128::from(RECORD_OVERHEAD_BYTES)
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
