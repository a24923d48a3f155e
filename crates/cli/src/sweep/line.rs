//! Defines a line of `results.jsonl`, the stored result of one run. Sweeps resume and shards are merged from these
//! lines.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;

use scenario::{Plan, System};
use serde::{Deserialize, Serialize};
use sim::{Measures, Records, RunRecord, RunWarning, Verdict, ViolationRecord};

use super::Extent;
use super::states::StateIds;
use crate::lines::JsonLines;
use crate::programs::{ProgramSummary, files};
use crate::rabbitmq::QueueFlag;
use crate::worker::{COMMIT, Job, WorkerError};

/// The file of a sweep's results.
pub const RESULTS: &str = "results.jsonl";

/// Identifies a run by a hash of its plan, its variant and the build.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Key(u128);

impl Key {
    /// The key of a plan's run. A program's folder counts from the current one, so that checkouts in different places agree.
    pub fn of_plan(mut plan: Plan, variant: Option<&str>) -> Key {
        plan.all_programs_mut().for_each(|program| program.dir = files::shorten(Path::new(&program.dir)));
        scenario::original_paths(&mut plan).for_each(|path| *path = files::shorten(Path::new(path)));
        Key::of(&plan.to_toml(), variant)
    }

    /// Hashes a plan's TOML, the variant's name and this build's commit.
    pub fn of(plan: &str, variant: Option<&str>) -> Key {
        let hash = |start| fnv(start, plan.bytes().chain(COMMIT.bytes()).chain(variant.unwrap_or_default().bytes()));
        Key(u128::from(hash(0xcbf2_9ce4_8422_2325)) << 64 | u128::from(hash(0x84222325cbf29ce4)))
    }
}

/// The 64-bit FNV-1a hash with the offset basis `start`.
pub fn fnv(start: u64, bytes: impl Iterator<Item = u8>) -> u64 {
    bytes.fold(start, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3))
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:032x}", self.0)
    }
}

impl TryFrom<String> for Key {
    type Error = std::num::ParseIntError;

    fn try_from(digits: String) -> Result<Key, Self::Error> {
        u128::from_str_radix(&digits, 16).map(Key)
    }
}

impl From<Key> for String {
    fn from(key: Key) -> String {
        key.to_string()
    }
}

/// The shard that ran a seed, and which of the sweep's scenarios it ran.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Position {
    /// I and N of `--shard I/N`; 0 and 1 for a whole sweep.
    pub shard: (u64, u64),
    /// An index into [`Extent::scenarios`].
    pub scenario: usize,
}

/// The part of a result that only a guided sweep records.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Guided {
    /// The seed of the sweep that the run used up.
    pub seed: u64,
    /// The option of `odradek run` that continues the record's seed, after a space. Empty for a seed's own plan.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub option: String,
    /// In a sweep's first line, the states that its corpus had.
    #[serde(default, skip_serializing_if = "StateIds::is_empty")]
    pub corpus_states: StateIds,
}

/// The stored result of one run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Line {
    pub key: Key,
    /// The commit of the build.
    #[serde(default)]
    pub commit: String,
    /// The scenario's file.
    pub file: String,
    /// The marks that the scenario expects some run of the sweep to reach.
    pub sometimes: Vec<String>,
    /// The number of runs in the whole sweep.
    pub total: u64,
    /// The scenarios and seeds of the whole sweep. Older builds recorded only `total`.
    #[serde(default)]
    pub extent: Extent,
    /// The run's position in the sweep. Older builds did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<Position>,
    /// Whether an earlier scenario of the sweep, from another file, has the same name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub name_is_taken: bool,
    #[serde(flatten)]
    pub queue_flag: QueueFlag,
    /// The value of `[cluster] system`, or `none` without a cluster. Older builds recorded only `queue_flag`.
    #[serde(default)]
    pub system: Option<String>,
    /// Whether a second run gave the same fingerprint. `None` if the run was not repeated.
    pub same: Option<bool>,
    /// The figures for a comparison with other systems, if the scenario makes one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub measures: Option<Measures>,
    /// The files, warnings and last lines of the programs, if the plan has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub programs: Option<ProgramSummary>,
    /// The run's states, except those that an earlier line lists for a lower seed. Older builds did not record them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub states: Option<StateIds>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guided: Option<Guided>,
    /// Whether the budget or a failure had ended the sweep when the run was stored. Older builds did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub is_stopping: Option<bool>,
    /// The files in the sweep's folders that it left out because they have an error.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub invalid_files: Vec<String>,
    /// The facts that limit the meaning of the verdict.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<RunWarning>,
    pub record: RunRecord,
}

impl Line {
    /// The seed of the sweep that the run used up.
    pub fn seed(&self) -> u64 {
        self.guided.as_ref().map_or(self.record.seed, |guided| guided.seed)
    }

    /// The kind of broker that the run was on. `None` if it had no cluster.
    pub fn system(&self) -> Option<System> {
        self.queue_flag.system(self.system.as_deref().unwrap_or_default())
    }

    /// The scenario's name, followed by its file if the name is taken.
    pub fn scenario(&self) -> String {
        let name = &self.record.scenario;
        if self.name_is_taken { format!("{name} ({})", self.file) } else { name.clone() }
    }

    /// The run's display name: `SCENARIO` or `SCENARIO/VARIANT`.
    pub fn name(&self) -> String {
        let scenario = self.scenario();
        self.record.variant.as_ref().map_or(scenario.clone(), |variant| format!("{scenario}/{variant}"))
    }

    /// The signature by which the failure is grouped. `None` if the run passed.
    pub fn signature(&self) -> Option<String> {
        self.record.signature()
    }
}

/// Builds the record of a run for which the worker returned no report.
pub fn error_record(plan: &Plan, job: &Job, error: &WorkerError) -> RunRecord {
    let violation = ViolationRecord {
        oracle: "broken".into(),
        expected: false,
        signature: error.signature().into(),
        event: 0,
        at: "0s".into(),
        summary: error.to_string(),
    };
    RunRecord {
        original: None,
        kind: "run".into(),
        schema: 1,
        scenario: plan.name.clone(),
        variant: job.variant.clone(),
        seed: plan.seed,
        schedule_seed: plan.schedule_seed,
        verdict: Verdict::Error,
        reason: format!("ERROR: {error}"),
        fingerprint: String::new(),
        records: Records::default(),
        violations: vec![violation],
        vacuous: Vec::new(),
        excused: Vec::new(),
        oracles: Vec::new(),
        unavailable_seconds: BTreeMap::new(),
        blocked_seconds: BTreeMap::new(),
        read_blocked_seconds: BTreeMap::new(),
        fates: Vec::new(),
        errors: BTreeMap::new(),
        groups: BTreeMap::new(),
        callers: BTreeMap::new(),
        flows: Vec::new(),
        send_to_poll_ms: sim::Percentiles::default(),
        hops: 0,
        marks: BTreeMap::new(),
        faults: 0,
        events: 0,
        simulated_seconds: 0.0,
        wall_seconds: error.seconds(),
        again: job.again.clone(),
    }
}

/// A sweep's results file. Lines are appended as runs finish, so they survive if the sweep is killed.
pub type Results = JsonLines<Line>;

/// A record that the tests of several commands share.
#[cfg(test)]
pub mod examples {
    use std::time::Duration;

    use super::*;

    /// Builds the record of a run that timed out.
    pub fn hung() -> RunRecord {
        let again = "odradek run x.toml --seed 1".into();
        let job = Job {
            plan: String::new(),
            trace: trace::Mode::None,
            trace_file: None,
            variant: None,
            is_measured: false,
            has_coverage: false,
            again,
        };
        error_record(&crate::bench::score::tests::plan(), &job, &WorkerError::Hung(Duration::from_secs(9)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_vacuous_run_has_the_signature_of_its_first_vacuous_check() {
        let signature_of = |what: &str| {
            let vacuous = vec![what.to_owned(), "recovery".to_owned()];
            let record = RunRecord { verdict: Verdict::Fail, violations: Vec::new(), vacuous, ..examples::hung() };
            record.signature()
        };
        assert_eq!(signature_of("fault cut: its time or condition never came").as_deref(), Some("vacuous/cut"));
        assert_eq!(signature_of("records: none was acknowledged").as_deref(), Some("vacuous/records"));
    }
}
