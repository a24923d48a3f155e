//! The parts of an assessment that all brokers of queues share.

use judge::Fate;
use outcome::{Activity, Verdict};
pub(crate) use strings::counted;
use toml::{Table, toml};

use crate::subject::Side;
use crate::{Failure, RunResult};

/// From Friday 18:00 to Monday 09:00.
pub(crate) const WEEKEND_SECONDS: u64 = 63 * 3600;
/// The time that the weekend takes in a run.
pub(crate) const SIMULATED_WEEKEND_SECONDS: u64 = 60;
/// A shorter wait counts as fine.
pub(crate) const NOTICEABLE_SECONDS: u64 = 2;
/// A wait that is this much shorter than an outage still lasted to its end.
const TOLERANCE_SECONDS: u64 = 5;

/// For example "jobs" or "jobs (and 3 more)".
pub(crate) fn subject(labels: &[String]) -> String {
    match labels.len() {
        1 => labels[0].clone(),
        count => format!("{} (and {} more)", labels[0], count - 1),
    }
}

/// Reduces a name to the characters and the length that a scenario accepts.
pub(crate) fn identifier(name: &str) -> String {
    name.chars().take(40).map(|it| if it.is_ascii_alphanumeric() { it.to_ascii_lowercase() } else { '_' }).collect()
}

/// A fault at `at` seconds. `length` is the key of its duration.
pub(crate) fn fault(at: u64, kind: &str, target: Table, length: &str, seconds: u64) -> Table {
    let mut table = toml! { at = (format!("{at}s")) kind = kind };
    table.extend(target);
    table.insert(length.into(), format!("{seconds}s").into());
    table
}

/// The scenario of a failure of the consumers. The fields are those of a broker's `Script`.
pub(crate) struct ConsumerFaults {
    pub event: &'static str,
    pub faults: Vec<Table>,
    pub seconds: u64,
    pub outage: Option<u64>,
    pub absence: u64,
}

impl ConsumerFaults {
    pub fn new(failure: Failure, consumers: Vec<String>) -> ConsumerFaults {
        let away = |event, seconds, outage| {
            let faults = vec![fault(1, "kill-client", toml! { node = (consumers.clone()) }, "down", seconds)];
            ConsumerFaults { event, faults, seconds, outage, absence: seconds }
        };
        match failure {
            Failure::ConsumerRestart => away("The consumer is away for 10 s", 10, None),
            // A scaled limit is reached after a third of the time.
            Failure::Weekend => away(
                "The consumer is away for a weekend",
                SIMULATED_WEEKEND_SECONDS,
                Some(SIMULATED_WEEKEND_SECONDS / 2),
            ),
            Failure::SlowConsumer => {
                let slow =
                    |name: String| fault(1, "slow-consumer", toml! { consumer = name process = "1s" }, "for", 30);
                let faults = consumers.into_iter().map(slow).collect();
                ConsumerFaults {
                    event: "Each message takes 1 s for 30 s",
                    faults,
                    seconds: 30,
                    outage: None,
                    absence: 0,
                }
            }
            other => unreachable!("{other:?} is no failure of consumers"),
        }
    }
}

/// Whether a wait lasted to the end of a failure that would not end by itself.
pub(crate) fn lasts(wait: u64, outage: Option<u64>) -> bool {
    outage.is_some_and(|outage| wait + TOLERANCE_SECONDS >= outage)
}

/// The counts of one queue or topic in one run. Waits are in whole seconds.
pub(crate) struct Counts<'a> {
    result: &'a RunResult,
    name: &'a str,
    pub acked: u64,
    pub write_wait: u64,
    /// Without the time for which the consumer was away on purpose.
    pub read_wait: u64,
    /// The side at which repeated messages arose.
    pub repeating_side: Side,
}

impl<'a> Counts<'a> {
    /// The error says why the run proves nothing.
    pub fn new(result: &'a RunResult, name: &'a str, absence: u64) -> Result<Counts<'a>, String> {
        let record = &result.record;
        if record.verdict == Verdict::Error || record.missed_fault().is_some() {
            return Err(record.reason.clone());
        }
        let service = |produces: bool| {
            let mut services = result.services.iter().filter(|service| is_of(&service.topic, name));
            services.find(|service| matches!(service.activity, Activity::Produces { .. }) == produces)
        };
        let read_wait = service(false).map_or(0, |consumer| (consumer.longest_wait_ns + 500_000_000) / 1_000_000_000);
        let blocked = record.blocked_seconds.iter().filter(|(queue, _)| is_of(queue, name));
        Ok(Counts {
            result,
            name,
            acked: record.fates.iter().filter(|fates| is_of(&fates.topic, name)).map(|fates| fates.acked).sum(),
            write_wait: blocked.map(|(_, seconds)| seconds.round() as u64).max().unwrap_or(0),
            read_wait: read_wait.saturating_sub(absence),
            repeating_side: if service(true).is_some_and(|it| it.duplicates > 0) { Side::Write } else { Side::Read },
        })
    }

    /// The number of acknowledged messages with a fate.
    pub fn of(&self, fate: Fate) -> u64 {
        let rows = self.result.record.fates.iter().filter(|fates| is_of(&fates.topic, self.name));
        rows.filter_map(|row| row.fates.get(&fate)).sum()
    }

    /// The longest wait, and the side that caused it.
    pub fn wait(&self) -> (u64, Side) {
        let side = if self.write_wait + 1 >= self.read_wait { Side::Write } else { Side::Read };
        (self.write_wait.max(self.read_wait), side)
    }
}

/// Whether a queue of a run has this name, or is a subscription `NODE:TOPIC` to it.
fn is_of(queue: &str, name: &str) -> bool {
    queue == name || queue.split_once(':').is_some_and(|(_, topic)| topic == name)
}
