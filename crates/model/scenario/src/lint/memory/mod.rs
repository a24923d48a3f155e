//! Estimates the memory of a run from its plan. Simulated disks and the oracles' records are in memory. So is a
//! trace that a caller of the library keeps, whereas the program streams its traces to disk.
//!
//! The figures are fitted to the runs in tests/cases/memory. Memory that depends on the course of the run, such
//! as the backlog of an outage, is left out, so that a run that may fit is not refused.

pub(crate) mod kafka;
pub(crate) mod queue;

use plan::{Duration, Payload, Plan, Problem, Producer, Terms, limits};

use super::warnings::Warnings;
use crate::read::volume::{Volume, gibibytes, largest_producer};

const MIB: f64 = (1 << 20) as f64;
/// The resident memory of a process with an idle cluster.
const BASE_BYTES: f64 = 45.0 * MIB;
/// The connections, tasks and buffers of one client's node.
const BYTES_PER_CLIENT: f64 = 100_000.0;
/// The address space that code and stacks take besides.
const BASE_RESERVED_BYTES: f64 = 210.0 * MIB;
/// An event of a full trace: its own 80 bytes, its text, and the smaller buffers that the trace has outgrown.
const BYTES_PER_EVENT: f64 = 140.0;
/// The unused capacity of the trace's buffer for each event, on average.
const RESERVED_BYTES_PER_EVENT: f64 = 35.0;
/// The number of records a second at which a batch has two on average.
const BATCHING_RATE: f64 = 550.0;

/// The size of a value from which a file shares its filler, and the bytes that it then takes.
const MIN_SHARED_FILLER: u64 = 256;
const STORED_BYTES_OF_FILLER: f64 = 40.0;

/// The estimated size of a run.
#[derive(Default)]
pub(crate) struct Estimate {
    events: f64,
    /// The resident memory without a trace.
    bytes: f64,
    /// The capacity of buffers that is never written, and takes only address space.
    reserved_bytes: f64,
}

impl Estimate {
    /// The size of a run in which the clients send nothing.
    fn idle(plan: &Plan, events_per_second: f64) -> Estimate {
        let counts = plan.producers.iter().map(|it| it.count).chain(plan.consumers.iter().map(|it| it.count));
        Estimate {
            events: events_per_second * seconds(plan.phases.end()),
            bytes: counts.map(f64::from).sum::<f64>() * BYTES_PER_CLIENT,
            reserved_bytes: 0.0,
        }
    }

    fn resident(&self, traced: bool) -> u128 {
        (BASE_BYTES + self.bytes + if traced { self.events * BYTES_PER_EVENT } else { 0.0 }) as u128
    }

    fn address_space(&self, traced: bool) -> u128 {
        let of_trace = if traced { self.events * RESERVED_BYTES_PER_EVENT } else { 0.0 };
        self.resident(traced).saturating_add((BASE_RESERVED_BYTES + self.reserved_bytes + of_trace) as u128)
    }
}

/// The records that reach a topic or a queue.
#[derive(Clone, Copy, Default)]
struct Load {
    records: f64,
    value_bytes: f64,
    /// The bytes that the values take in a simulated file, which stores long filler only once.
    stored_bytes: f64,
}

impl Load {
    /// The load of a producer. That of a program is unknown.
    fn of(plan: &Plan, producer: &Producer) -> Load {
        if producer.program.is_some() {
            return Load::default();
        }
        let Volume { records, value_bytes } = Volume::of_producer(producer, plan);
        let (records, value_bytes) = (records as f64, value_bytes as f64);
        let is_shared = matches!(producer.payload, Payload::Bytes(size) if size.0 >= MIN_SHARED_FILLER);
        Load {
            records,
            value_bytes,
            stored_bytes: if is_shared { records * STORED_BYTES_OF_FILLER } else { value_bytes },
        }
    }

    fn add(&mut self, other: Load, share: f64) {
        self.records += other.records * share;
        self.value_bytes += other.value_bytes * share;
        self.stored_bytes += other.stored_bytes * share;
    }

    /// The number of requests or disk writes that carry the records.
    fn batches(self, plan: &Plan) -> f64 {
        self.records / (1.0 + self.records / seconds(plan.phases.producers_stop()) / BATCHING_RATE)
    }
}

/// At least a nanosecond, so that the result can be a divisor.
fn seconds(duration: Duration) -> f64 {
    duration.nanos().max(1) as f64 / 1e9
}

/// The result of [`crate::exceeds_memory`].
pub(crate) fn exceeds_address_space(estimate: &Estimate, limit: u64, traced: bool) -> Option<String> {
    describe_excess(estimate, Estimate::address_space, limit, traced)
}

/// The result of [`crate::exceeds_resident_memory`].
pub(crate) fn exceeds_resident(estimate: &Estimate, limit: u64, traced: bool) -> Option<String> {
    describe_excess(estimate, Estimate::resident, limit, traced)
}

fn describe_excess(
    estimate: &Estimate,
    measure: fn(&Estimate, bool) -> u128,
    limit: u64,
    traced: bool,
) -> Option<String> {
    let limit = u128::from(limit);
    let needed = measure(estimate, traced);
    let untraced = measure(estimate, false);
    (needed > limit).then(|| {
        let hint =
            if untraced <= limit { format!(" ({} without a trace)", gibibytes(untraced)) } else { String::new() };
        format!("the run needs about {} of memory{hint}, above the limit of {}", gibibytes(needed), gibibytes(limit))
    })
}

/// Warns of a run that needs much memory, whatever the machine has.
pub(crate) fn warn(plan: &Plan, warnings: &mut Warnings<'_>) {
    let estimate = warnings.dialect.estimate(plan);
    let volume = Volume::of(plan);
    let is_large = estimate.resident(false) > u128::from(limits::MEMORY_WARNING_BYTES);
    let Some(index) = largest_producer(plan).filter(|_| is_large) else { return };
    let message = format!(
        "producers send {} {}s with {} in all: a run needs about {} of memory",
        volume.records,
        Terms::of(plan.system()).record,
        gibibytes(volume.bytes()),
        gibibytes(estimate.resident(false)),
    );
    let help = "lower `rate` or `value`, or shorten [phases]; a run that needs more memory than it may use is refused";
    warnings.add(&[format!("producer.{}.rate", plan.producers[index].name)], Problem::with_help(message, help));
}
