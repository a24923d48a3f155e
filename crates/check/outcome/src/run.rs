//! The record of a run: its verdict, counts and violations.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::causes::Cause;
use crate::checks::{CheckKind, CheckRecord, Checks, Conclusion};
use crate::inputs::InputSearch;

/// The overall result of a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// Every expectation was met, and the run was not vacuous.
    Pass,
    /// An expectation failed, or the run is [incomplete](RunRecord::incomplete).
    Fail,
    /// The run could not be carried out, for example because its topics could not be created.
    #[default]
    Error,
}

/// Record counts over all topics.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Records {
    /// Passed to producers.
    pub sent: u64,
    /// Reported to the sender as acknowledged.
    pub acked: u64,
    /// Failed, and certainly not written.
    pub failed: u64,
    /// Not acknowledged, but possibly written.
    pub unknown: u64,
    /// Distinct records that consumers polled.
    pub delivered: u64,
    /// Records stored more than once.
    pub duplicated: u64,
    /// Acknowledged, not readable at the end, and not removed as the scenario ordered.
    pub lost: u64,
    /// Stored after a record of the same producer and partition that was sent later.
    #[serde(default)]
    pub out_of_order: u64,
    /// Acknowledged, but beyond the point that the final read of the partition reached. These also count as lost,
    /// except outside a live core.
    #[serde(default)]
    pub unreadable: u64,
    /// Acknowledged, in a transaction that was aborted.
    #[serde(default)]
    pub aborted: u64,
    /// Acknowledged, and deleted by retention when it was due.
    #[serde(default)]
    pub expired: u64,
    /// Acknowledged, and removed by compaction.
    #[serde(default)]
    pub compacted: u64,
    /// Acknowledged, in a topic that the scenario deleted.
    #[serde(default)]
    pub deleted: u64,
}

/// The fates of a topic's acknowledged records for one reader.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FateRecord {
    /// The topic's name.
    pub topic: String,
    /// The consumer group, or the consumer if it has no group.
    pub reader: String,
    /// The number of acknowledged records, which is the sum over `fates`.
    pub acked: u64,
    /// The number of records with each fate.
    pub fates: BTreeMap<judge::Fate, u64>,
    /// The causes of the fates, one line each.
    pub causes: Vec<String>,
    /// Why records were lost or dropped, without their number. The first reason if there are several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub loss_reason: Option<String>,
}

/// The errors of writes to one topic.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ErrorRecord {
    /// Records that failed or got an unknown outcome, by the error that their producer reports.
    pub failed: BTreeMap<String, u64>,
    /// Batches that brokers rejected, by error. A retry may have succeeded.
    pub refused: BTreeMap<String, u64>,
    /// Acknowledged records of aborted transactions, by reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub aborted: BTreeMap<String, u64>,
}

/// Statistics of one consumer group.
#[derive(Clone, Copy, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct GroupRecord {
    /// The number of generations that had members.
    pub generations: u64,
    /// The maximum number of simultaneous members.
    pub members: u32,
    /// The number of times that an already processed record was processed again.
    pub reprocessed: u64,
    /// The longest time that a previously assigned partition had no owner, in seconds.
    pub unowned_seconds: f64,
    /// The time without an owner summed over all partitions, in seconds.
    pub unowned_seconds_total: f64,
}

/// A latency distribution.
#[derive(Clone, Copy, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Percentiles {
    /// The median.
    pub p50: f64,
    /// The 99th percentile.
    pub p99: f64,
    /// The maximum.
    pub max: f64,
}

/// A failed check, as stored in the run's record.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ViolationRecord {
    /// The oracle's slug.
    pub oracle: String,
    /// Whether the scenario expects a violation of this oracle.
    pub expected: bool,
    /// The key that groups equal failures: the oracle, the kind of evidence and the protocol step.
    pub signature: String,
    /// The id of the event at which the violation occurred.
    pub event: u64,
    /// The time since the start of the run, such as `12.482s`.
    pub at: String,
    /// That time in nanoseconds. Older builds did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_ns: Option<u64>,
    /// The number of records that the violation stands for. Older builds did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
    /// The violation in words.
    pub summary: String,
    /// The start of a summary that goes on with details. Read it with [`crate::headline_of`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headline: Option<String>,
    /// The affected partition, as `TOPIC/INDEX`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub partition: Option<String>,
    /// The client, group, broker or topic that the violation is about, if its oracle names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<String>,
    /// In a run with programs, the id of the first message that violates a flow.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub id: Option<String>,
}

impl ViolationRecord {
    /// Whether the violation concerns one of the brokers' internal topics.
    pub fn is_internal(&self) -> bool {
        self.partition.as_ref().is_some_and(|partition| partition.starts_with("__"))
    }
}

/// The counts of one oracle.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OracleRecord {
    /// The oracle's slug.
    pub oracle: String,
    /// The number of checks that the oracle made.
    pub facts: u64,
    /// The number of violations that the oracle found.
    pub violations: u64,
    /// The checks of this oracle that have an exemption, by signature.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub exemptions: BTreeMap<String, ExemptionRecord>,
}

/// The number of times that an exemption replaced a check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExemptionRecord {
    /// The number of occasions on which the check was due.
    pub total: u64,
    /// The number of those on which it was excused.
    pub excused: u64,
}

impl ExemptionRecord {
    /// Adds the occasions of another run.
    pub fn add(&mut self, total: u64, excused: u64) {
        self.total += total;
        self.excused += excused;
    }

    /// The excused share, in whole percent.
    pub fn percent(&self) -> u64 {
        self.excused.saturating_mul(100) / self.total.max(1)
    }
}

/// The original broker of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OriginalRecord {
    /// The product and version with which the run began, such as `Kafka 4.3.2`, then those of its upgrades.
    pub releases: Vec<String>,
    /// The oracles and conditions of the scenario that could not judge the run, because they need events from inside the brokers.
    pub unchecked: Vec<String>,
}

/// A run's record: `verdict.json`, and one line of `--json`.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct RunRecord {
    /// Always `run`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The version of this format.
    pub schema: u32,
    /// The scenario's name.
    pub scenario: String,
    /// The variant's name, if a variant was run.
    pub variant: Option<String>,
    /// The seed for which the plan was resolved.
    pub seed: u64,
    /// The seed of task scheduling.
    pub schedule_seed: u64,
    /// The overall result.
    pub verdict: Verdict,
    /// The verdict and its reason in one sentence.
    pub reason: String,
    /// Whether the verdict is [`Verdict::Fail`] only because a required check was not made.
    #[serde(default)]
    pub incomplete: bool,
    /// The result of each check, from which the verdict follows.
    #[serde(default)]
    pub checks: Checks,
    /// The fingerprint, 16 hexadecimal digits; empty on real sockets.
    pub fingerprint: String,
    /// Record counts over all topics.
    pub records: Records,
    /// All violations, expected or not.
    pub violations: Vec<ViolationRecord>,
    /// Checks that could not have failed. An entry such as `fault ID: REASON` fails the run. An oracle's slug means
    /// that the oracle checked nothing.
    pub vacuous: Vec<String>,
    /// Proofs that partitions could not recover. Present only if `settle` heals just a live core.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excused: Vec<String>,
    /// The original broker, if one ran in place of the built-in one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original: Option<OriginalRecord>,
    /// The counts of each oracle.
    pub oracles: Vec<OracleRecord>,
    /// The total time without a successful write, in seconds, for the worst partition of each topic.
    pub unavailable_seconds: BTreeMap<String, f64>,
    /// The longest time without a successful write, in seconds, for the worst partition of each topic.
    #[serde(default)]
    pub blocked_seconds: BTreeMap<String, f64>,
    /// The longest time that `read_committed` consumers waited behind an open transaction, in seconds, by topic. Waits of up to
    /// a second are left out.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub read_blocked_seconds: BTreeMap<String, f64>,
    /// The longest time from sending a record until a reader began to process it, in seconds, by topic. For a program that is its first poll. A
    /// record that a built-in consumer has not processed waits until the end.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub read_wait_seconds: BTreeMap<String, f64>,
    /// The fates of acknowledged records, by topic and reader.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fates: Vec<FateRecord>,
    /// Write errors, by topic.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub errors: BTreeMap<String, ErrorRecord>,
    /// Statistics of consumer groups, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub groups: BTreeMap<String, GroupRecord>,
    /// The requests of callers, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub callers: BTreeMap<String, crate::CallerRecord>,
    /// The counts of the flows that had something to compare.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub flows: Vec<crate::FlowRecord>,
    /// The causes of violations that belong to no flow, by their signatures.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub causes: BTreeMap<String, Cause>,
    /// The result of the further runs that remove odd inputs. `None` if none were made.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub odd_inputs: Option<InputSearch>,
    /// The latency from sending a record to a reader's first poll of it, in milliseconds.
    #[serde(default)]
    pub send_to_poll_ms: Percentiles,
    /// The minimum number of network hops from producer to reader: 1 for a direct call, 2 through a broker, 3 if
    /// followers must replicate the record first.
    #[serde(default)]
    pub hops: u32,
    /// The number of times each mark was reached.
    pub marks: BTreeMap<String, u64>,
    /// The number of faults that hit something.
    pub faults: u64,
    /// The number of events, including those that the trace did not keep.
    pub events: u64,
    /// The run's duration on its own clock.
    pub simulated_seconds: f64,
    /// The run's wall-clock duration. The caller fills it in.
    pub wall_seconds: f64,
    /// The command that repeats the run.
    pub again: String,
}

impl RunRecord {
    /// The verdict, with an incomplete run apart from a failed one.
    pub fn conclusion(&self) -> Conclusion {
        self.checks_or_verdict().conclusion()
    }

    /// The first fault that had to hit something and did not.
    pub fn missed_fault(&self) -> Option<&CheckRecord> {
        self.checks.missing().find(|check| check.kind == CheckKind::Fault)
    }

    /// The known mistake behind the violation with this signature.
    pub fn mistake(&self, signature: &str) -> Option<&trace::Mistake> {
        let of_flow = self.flows.iter().find_map(|flow| flow.mistakes.get(signature));
        of_flow.or_else(|| self.causes.get(signature)?.mistake.as_ref())
    }

    /// The causes of the violation with this signature, that of its example first.
    pub fn causes_of<'a>(&'a self, signature: &'a str) -> impl Iterator<Item = &'a Cause> {
        let of_flows = self.flows.iter().filter_map(move |flow| flow.causes.get(signature));
        of_flows.flatten().chain(self.causes.get(signature))
    }

    /// This record with all that further runs have added to a repetition of its run.
    #[must_use]
    pub fn with_causes_of(self, repeated: &RunRecord) -> RunRecord {
        let RunRecord { flows, causes, odd_inputs, .. } = repeated.clone();
        RunRecord { flows, causes, odd_inputs, ..self }
    }

    /// The first of [`RunRecord::causes_of`].
    pub fn first_cause_mut(&mut self, signature: &str) -> Option<&mut Cause> {
        let of_flow = self.flows.iter_mut().find_map(|flow| flow.causes.get_mut(signature)?.first_mut());
        of_flow.or_else(|| self.causes.get_mut(signature))
    }

    /// One sentence for each entry of [`RunRecord::read_blocked_seconds`].
    pub fn read_outage_lines(&self) -> impl Iterator<Item = String> {
        self.read_blocked_seconds.iter().map(|(topic, seconds)| {
            format!("{topic}: read_committed consumers waited up to {seconds:.1} s behind an open transaction")
        })
    }

    /// The signature by which a failed run is grouped: that of its first unexpected violation, if it has one. `None` if
    /// the run passed.
    pub fn signature(&self) -> Option<String> {
        if self.verdict == Verdict::Pass {
            return None;
        }
        match self.violations.iter().find(|violation| !violation.expected) {
            Some(violation) => Some(violation.signature.clone()),
            None => self.checks_or_verdict().decisive().map(CheckRecord::signature),
        }
    }
}
