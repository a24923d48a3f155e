//! Judges the run of a scenario.

use std::collections::BTreeMap;

use judge::Fate;
use outcome::{Activity, RunRecord, Verdict, ViolationRecord};
use plan::Signature;

use super::script::{Progress, Script};
use super::workload::Workload;
use crate::kafka::text::count;
use crate::subject::{Observation, Side};
use crate::{Effect, RunResult};

/// A shorter wait, in seconds, is not noticeable.
const NOTICEABLE: f64 = 2.0;

/// The observation of each row, or the reason why the run proves nothing.
pub(super) fn judge(
    script: &Script,
    workloads: &[Workload],
    result: &RunResult,
) -> Result<Vec<(usize, Observation)>, String> {
    let record = &result.record;
    check_run(record)?;
    let observe = |workload| Ok((workload, Counts::new(workload, result)?.observe(script)));
    let observed: Vec<(&Workload, Observation)> = workloads.iter().map(observe).collect::<Result<_, String>>()?;
    let is_harmed = |(_, observation): &(&Workload, Observation)| observation.effect >= Effect::Stops;
    for violation in &record.violations {
        let mut named = observed.iter().filter(|(workload, _)| concerns(violation, workload)).peekable();
        let is_explained = match named.peek() {
            Some(_) => named.any(is_harmed),
            None => may_harm_any_workload(violation, script) && observed.iter().any(is_harmed),
        };
        if !is_explained {
            return Err(format!("a violation has no known effect: {}: {}", violation.signature, violation.summary));
        }
    }
    if !crate::runner::has_passed(record) && !observed.iter().any(is_harmed) {
        return Err(record.reason.clone());
    }
    let of_rows = observed.iter().flat_map(|(workload, seen)| workload.rows.iter().map(|row| (*row, seen.clone())));
    Ok(of_rows.collect())
}

/// Refuses a run that broke, or in which a fault hit nothing.
pub(super) fn check_run(record: &RunRecord) -> Result<(), String> {
    match record.missed_fault() {
        _ if record.verdict == Verdict::Error => Err(record.reason.clone()),
        Some(fault) => Err(format!("{}: {}", fault.name(), fault.reason)),
        None => Ok(()),
    }
}

/// Whether a violation is about the workload. The signature of a condition contains its arguments.
fn concerns(violation: &ViolationRecord, workload: &Workload) -> bool {
    violation.partition.iter().chain(&violation.subject).chain([&violation.signature]).any(|it| names(it, workload))
}

/// Whether a violation that names no workload can be the cause of a workload's harm. An outage can, and so can the damage to an internal
/// topic or to a node's data. Any other one is a broken rule of the protocol, after which the run proves nothing.
fn may_harm_any_workload(violation: &ViolationRecord, script: &Script) -> bool {
    let is_internal = violation.partition.as_ref().is_some_and(|partition| partition.starts_with("__"));
    violation.oracle == "liveness" || is_internal || script.destroys_data
}

/// Whether a partition, a subject or a signature names the workload's topic, its group or one of its nodes.
fn names(text: &str, workload: &Workload) -> bool {
    let words = text.split(|it: char| !it.is_ascii_alphanumeric() && it != '-' && it != '_');
    let is_own =
        |rest: &str| rest.is_empty() || ["-producer", "-consumer", "-group"].iter().any(|it| rest.starts_with(it));
    words.filter_map(|word| word.strip_prefix(&workload.name)).any(is_own)
}

/// The counts of one workload in one run. Waits are in seconds.
#[derive(Default)]
struct Counts<'a> {
    acked: u64,
    failed: u64,
    lost: u64,
    stored_twice: u64,
    processed_twice: u64,
    write_wait: f64,
    read_wait: f64,
    fates: BTreeMap<Fate, u64>,
    /// The most frequent error with which brokers refused writes.
    refusal: Option<&'a str>,
    /// The most frequent error that the producer reported.
    failure: Option<&'a str>,
    /// The violated conditions.
    conditions: Vec<&'a ViolationRecord>,
}

impl<'a> Counts<'a> {
    fn new(workload: &Workload, RunResult { record, services }: &'a RunResult) -> Result<Counts<'a>, String> {
        let topic = &workload.name;
        let write_wait = record.blocked_seconds.get(topic).copied().unwrap_or_default();
        let mut counts = Counts { write_wait, ..Counts::default() };
        for service in services.iter().filter(|service| service.topic == *topic) {
            let wait = service.longest_wait_ns as f64 / 1e9;
            match service.activity {
                Activity::Produces { acked, failed, lost } => {
                    (counts.acked, counts.failed, counts.lost) = (acked, failed, lost);
                    (counts.stored_twice, counts.write_wait) = (service.duplicates, counts.write_wait.max(wait));
                }
                _ => (counts.processed_twice, counts.read_wait) = (service.duplicates, wait),
            }
        }
        match record.fates.iter().find(|fates| fates.topic == *topic) {
            Some(fates) => counts.fates.clone_from(&fates.fates),
            None if counts.acked > 0 && counts.lost == 0 && record.violations.is_empty() => {
                return Err(format!("the fates of the records of {topic} are unknown"));
            }
            None => {}
        }
        if let Some(errors) = record.errors.get(topic) {
            let most_frequent = |errors: &'a BTreeMap<String, u64>| {
                errors.iter().max_by_key(|(_, count)| **count).map(|(name, _)| name.as_str())
            };
            (counts.refusal, counts.failure) = (most_frequent(&errors.refused), most_frequent(&errors.failed));
        }
        let is_condition = |it: &&ViolationRecord| ["never", "eventually"].contains(&&*it.oracle);
        counts.conditions =
            record.violations.iter().filter(is_condition).filter(|it| names(&it.signature, workload)).collect();
        Ok(counts)
    }

    fn count(&self, fates: &[Fate]) -> u64 {
        fates.iter().filter_map(|fate| self.fates.get(fate)).sum()
    }

    /// Whether a condition of `never` or `eventually`, as `oracle` says, was violated.
    fn violates(&self, oracle: &str) -> bool {
        self.conditions.iter().any(|violation| violation.oracle == oracle)
    }

    /// Whether a condition of `never` was violated that begins with this function.
    fn exceeds(&self, function: &str) -> bool {
        let signatures = self.conditions.iter().map(|violation| Signature(&violation.signature));
        signatures.filter(|it| it.oracle() == "never").any(|it| it.detail().split('(').next() == Some(function))
    }

    fn observe(mut self, script: &Script) -> Observation {
        if matches!(script.progress, Progress::Backlog(_)) {
            // The scenario ends the producer, and with it the requests in flight.
            self.failed = 0;
        }
        // The wait of a consumer that is down or slow on purpose says nothing about the cluster.
        let counts_reads = matches!(script.progress, Progress::All | Progress::Records);
        let wait = if counts_reads { self.write_wait.max(self.read_wait) } else { self.write_wait };
        let found =
            self.loss().or_else(|| self.stop(script)).or_else(|| self.duplicates()).or_else(|| self.delay(wait));
        let (effect, side, event) = found.unwrap_or((Effect::Fine, Side::Write, script.harmless.to_owned()));
        let mut detail = format!("{}, {event}", script.circumstance);
        if let (1.., Some(error)) = (self.failed, self.failure) {
            detail += &format!("; the producer reported {} as failed ({error})", count(self.failed, "record"));
        }
        Observation { effect, side, wait_seconds: wait.ceil() as u64, detail }
    }

    fn loss(&self) -> Option<(Effect, Side, String)> {
        let skipped = self.count(&[Fate::Skipped, Fate::SentBeforeStart, Fate::CommittedOnly]);
        let losses = [
            (self.lost, Side::Write, "were lost"),
            (self.count(&[Fate::DeletedUnread]), Side::Read, "were deleted by retention before the group read them"),
            (skipped, Side::Read, "were skipped by the group"),
        ];
        let (count, side, fate) = losses.into_iter().find(|(count, ..)| *count > 0)?;
        Some((Effect::Lost, side, format!("{count} of {} acknowledged records {fate}", self.acked)))
    }

    fn stop(&self, script: &Script) -> Option<(Effect, Side, String)> {
        let error = self.refusal.map(|error| format!(" ({error})")).unwrap_or_default();
        let unread = self.count(&[Fate::Unread]);
        let is_backlog = matches!(script.progress, Progress::Backlog(_));
        let (side, event) = if self.acked == 0 {
            (Side::Write, format!("no write was ever acknowledged{error}"))
        } else if self.exceeds("blocked") {
            (Side::Write, format!("a partition took no writes for {:.0} s{error}", self.write_wait))
        } else if self.exceeds("failed") {
            (Side::Write, format!("a partition refused all writes{error}"))
        } else if unread == self.acked {
            (Side::Read, "the group never got a record".into())
        } else if self.exceeds("leaderless") {
            (Side::Write, format!("a partition had no leader for more than {} s", script.limit))
        } else if is_backlog && self.violates("never") {
            (Side::Read, format!("the group committed no offset, and processed {} records again", self.processed_twice))
        } else if self.exceeds("done") {
            (Side::Write, format!("no transaction was committed for more than {} s", script.limit))
        } else if self.exceeds("lag") {
            (Side::Read, format!("the group could not commit its offsets for more than {} s", script.limit))
        } else if self.exceeds("acked") && script.progress == Progress::Records {
            (Side::Read, "the consumers stayed with it and got none of its partitions' new records".into())
        } else if self.exceeds("acked") {
            (Side::Read, format!("acknowledged records could not be read for {:.0} s", self.read_wait))
        } else if unread > 0 {
            (Side::Read, format!("the group never got {unread} of {} acknowledged records", self.acked))
        } else if self.violates("eventually") {
            (Side::Read, "the group never committed its last records".into())
        } else {
            return None;
        };
        Some((Effect::Stops, side, event))
    }

    fn duplicates(&self) -> Option<(Effect, Side, String)> {
        let duplicates = [(self.stored_twice, Side::Write, "stored"), (self.processed_twice, Side::Read, "processed")];
        let (count, side, verb) = duplicates.into_iter().find(|(count, ..)| *count > 0)?;
        Some((Effect::Twice, side, format!("{count} of {} records were {verb} twice", self.acked)))
    }

    fn delay(&self, wait: f64) -> Option<(Effect, Side, String)> {
        let (side, waiting) = match wait > self.write_wait + NOTICEABLE {
            true => (Side::Read, "records reached the consumers after"),
            false => (Side::Write, "writes waited"),
        };
        (wait >= NOTICEABLE || self.failed > 0)
            .then(|| (Effect::Waits, side, format!("{waiting} up to {} s", wait.ceil())))
    }
}
