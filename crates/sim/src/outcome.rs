//! What a run came to: the verdict, its evidence, its story.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use state::Digest;
use trace::Event;

/// The verdict in one word.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// All that was expected came true, and the run proved something.
    Pass,
    /// An expectation failed.
    Fail,
    /// The run itself broke.
    Error,
}

/// Counts of records.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Records {
    /// Given to producers.
    pub sent: u64,
    /// Acknowledged.
    pub acked: u64,
    /// Surely not written.
    pub failed: u64,
    /// Of unknown outcome.
    pub unknown: u64,
    /// Distinct records that consumers polled.
    pub delivered: u64,
    /// Records stored more than once.
    pub duplicated: u64,
    /// Acknowledged, not readable at the end, and not removed as the scenario ordered.
    pub lost: u64,
    /// Stored behind a record of the same producer and partition that was sent later.
    #[serde(default)]
    pub out_of_order: u64,
    /// Acknowledged, in a partition that could not be read so far at the end. These count as lost too, except outside a live core.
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

/// What became of a topic's acknowledged records for one reader.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct FateRecord {
    /// The topic.
    pub topic: String,
    /// The group, or the consumer without one.
    pub reader: String,
    /// Records acknowledged: the sum of all fates.
    pub acked: u64,
    /// How many met each fate.
    pub fates: BTreeMap<oracle::Fate, u64>,
    /// Why, a line each.
    pub causes: Vec<String>,
}

/// Errors that writes to a topic met.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ErrorRecord {
    /// Records that failed or got an unknown outcome, by the error that their producer reports.
    pub failed: BTreeMap<String, u64>,
    /// How often brokers refused a batch, by error. The producer may have sent it again with success.
    pub refused: BTreeMap<String, u64>,
    /// Acknowledged records of aborted transactions, by reason.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub aborted: BTreeMap<String, u64>,
}

/// What a consumer group went through.
#[derive(Clone, Copy, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct GroupRecord {
    /// Generations with members.
    pub generations: u64,
    /// The most members at once.
    pub members: u32,
    /// How often a record was processed that a member had processed before.
    pub reprocessed: u64,
    /// The longest that a partition had no owner, in seconds, once it had had one.
    pub unowned_seconds: f64,
    /// The same over all partitions.
    pub unowned_seconds_total: f64,
}

/// How long something took.
#[derive(Clone, Copy, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct Percentiles {
    /// Half took at most this.
    pub p50: f64,
    /// 99 in 100 took at most this.
    pub p99: f64,
    /// The longest.
    pub max: f64,
}

/// One violation.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ViolationRecord {
    /// The oracle's slug.
    pub oracle: String,
    /// Whether the scenario expects it.
    pub expected: bool,
    /// Oracle, kind of evidence, place in the protocol.
    pub signature: String,
    /// The event that committed it.
    pub event: u64,
    /// When, such as `12.482s`.
    pub at: String,
    /// One sentence.
    pub summary: String,
}

impl ViolationRecord {
    /// Whether the violation concerns one of the brokers' internal topics.
    pub(crate) fn is_internal(&self) -> bool {
        self.summary.starts_with("__")
    }
}

/// What an oracle saw.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct OracleRecord {
    /// Its slug.
    pub oracle: String,
    /// How many facts it judged.
    pub facts: u64,
    /// How many violations it found.
    pub violations: u64,
}

/// A run's record: `verdict.json`, and one line of `--json`.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct RunRecord {
    /// Always `run`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Version of this record.
    pub schema: u32,
    /// The scenario's name.
    pub scenario: String,
    /// The variant, where one was run.
    pub variant: Option<String>,
    /// The seed.
    pub seed: u64,
    /// The schedule seed.
    pub schedule_seed: u64,
    /// The verdict.
    pub verdict: Verdict,
    /// Why, in one sentence.
    pub reason: String,
    /// The fingerprint, 16 hexadecimal digits; empty on real sockets.
    pub fingerprint: String,
    /// Counts of records.
    pub records: Records,
    /// Violations.
    pub violations: Vec<ViolationRecord>,
    /// Checks that could not have failed. An entry such as `fault ID: why` fails the run; an oracle's slug says that it saw no fact.
    pub vacuous: Vec<String>,
    /// What could not recover, with the proof: only where `settle` heals a core alone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub excused: Vec<String>,
    /// What every oracle saw.
    pub oracles: Vec<OracleRecord>,
    /// Seconds without a successful write in all, by topic: the worst partition's.
    pub unavailable_seconds: BTreeMap<String, f64>,
    /// The longest time without a successful write, in seconds, by topic: the worst partition's.
    #[serde(default)]
    pub blocked_seconds: BTreeMap<String, f64>,
    /// What became of every acknowledged record, by topic and reader.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fates: Vec<FateRecord>,
    /// Errors that writes met, by topic.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub errors: BTreeMap<String, ErrorRecord>,
    /// What consumer groups went through, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub groups: BTreeMap<String, GroupRecord>,
    /// From a record's sending to a reader's first poll of it, in milliseconds.
    #[serde(default)]
    pub send_to_poll_ms: Percentiles,
    /// Over how many network hops a record goes at least until its reader has it: 1 if the reader is called directly, 2 through a broker
    /// alone, 3 through one whose followers must have it first.
    #[serde(default)]
    pub hops: u32,
    /// Marks reached.
    pub marks: BTreeMap<String, u64>,
    /// Faults that hit something.
    pub faults: u64,
    /// Events.
    pub events: u64,
    /// Simulated time.
    pub simulated_seconds: f64,
    /// Wall time.
    pub wall_seconds: f64,
    /// The command that repeats the run.
    pub again: String,
}

impl RunRecord {
    /// The verdict for people: [`RunRecord::reason`], except that a run which passes with an expected loss states the loss.
    pub fn verdict_line(&self) -> String {
        let Records { acked, lost, .. } = self.records;
        let expected: sorted::Set<&str> = self.violations.iter().map(|it| it.oracle.as_str()).collect();
        if self.verdict != Verdict::Pass || lost == 0 || expected.is_empty() {
            return self.reason.clone();
        }
        let oracles = expected.into_iter().collect::<Vec<_>>().join(", ");
        format!("PASS: {lost} of {acked} acknowledged records lost, as the scenario expects ({oracles})")
    }

    /// The signature under which a run that did not pass is filed: its first violation that was not expected. None if it passed.
    pub fn signature(&self) -> Option<String> {
        if self.verdict == Verdict::Pass {
            return None;
        }
        let first = self.violations.iter().find(|violation| !violation.expected);
        Some(match first {
            Some(violation) => violation.signature.clone(),
            None if self.verdict == Verdict::Error => "broken/setup".into(),
            None if self.reason.contains("expects a violation") => "missing/expected-violation".into(),
            None => format!("vacuous/{}", self.idle()),
        })
    }

    /// The first subject in `vacuous`: a fault by its id, `records`, `transactions`, a service or a condition.
    fn idle(&self) -> &str {
        let first = self.vacuous.first().map_or("", String::as_str);
        let what = first.split(':').next().unwrap_or_default();
        what.strip_prefix("fault ").unwrap_or(what)
    }
}

/// All that a run leaves.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// The record.
    pub record: RunRecord,
    /// The story.
    pub digest: Digest,
    /// The records from the view of each service.
    pub services: Vec<crate::ServiceRow>,
    /// The detailed tables, as text.
    pub tables: String,
    /// The events kept.
    pub events: Vec<Event>,
}

impl Outcome {
    /// The header of the run's trace file. `commit` is that of the program that writes it.
    pub fn trace_header(&self, plan: &scenario::Plan, commit: &str) -> trace::Header {
        trace::Header {
            format: trace::Header::FORMAT.into(),
            schema: trace::SCHEMA_VERSION,
            scenario: plan.name.clone(),
            seed: plan.seed,
            plan: plan.to_toml(),
            version: env!("CARGO_PKG_VERSION").into(),
            commit: commit.into(),
            dropped: self.record.events - self.events.len() as u64,
        }
    }

    /// The signatures of the violations that were not expected, sorted: what a replay must show again.
    pub fn signature(&self) -> Vec<String> {
        let mut signatures: Vec<String> = self.record.violations.iter().map(|it| it.signature.clone()).collect();
        signatures.sort();
        signatures.dedup();
        signatures
    }
}
