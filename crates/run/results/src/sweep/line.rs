//! Defines a line of `results.jsonl`, the stored result of one run. Sweeps resume and shards are merged from these
//! lines.

use outcome::guarantees::Guarantees;
use outcome::{Measures, RunRecord, Warning};
use plan::System;
use serde::{Deserialize, Serialize};
use sorted::Map;

use super::Extent;
use crate::Key;
use crate::explanation::Explanation;
use crate::programs::ProgramSummary;
use crate::system::QueueFlag;

/// The file of a sweep's results.
pub const RESULTS: &str = "results.jsonl";

/// Shortened ids of states, by area.
pub type StateIds = Map<String, Vec<u32>>;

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
    /// The seed and the millisecond of each continuation. Only the sweep that made them needs them.
    #[serde(skip)]
    pub steps: Vec<(u64, u32)>,
    /// In a sweep's first line, the states that its corpus had.
    #[serde(default, skip_serializing_if = "StateIds::is_empty")]
    pub corpus_states: StateIds,
}

/// One value of `--vary`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Varied {
    pub path: String,
    /// The value, as it was written.
    pub value: String,
    /// The variant of the scenario's file to which it was applied.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<String>,
}

impl Varied {
    /// The most characters of the path and of the value in a name.
    const MAX_CHARS: usize = 80;

    /// The name that the runs have as their variant, such as `cluster.brokers=5`. It is also the name of their folder.
    pub fn name(&self) -> String {
        let safe = |text: &str| {
            let is_safe = |it: char| it.is_ascii_alphanumeric() || "._-".contains(it);
            text.chars().take(Self::MAX_CHARS).map(|it| if is_safe(it) { it } else { '_' }).collect::<String>()
        };
        let variant = self.variant.as_ref().map(|variant| format!("{variant},")).unwrap_or_default();
        let name = format!("{variant}{}={}", safe(&self.path), safe(&self.value));
        if safe(&self.value) == self.value {
            return name;
        }
        // Two values may differ only in the characters that were replaced.
        format!("{name}-{:08x}", strings::fnv::hash32(self.value.bytes()))
    }
}

/// The stored result of one run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Line {
    pub key: Key,
    /// The commit of the build.
    #[serde(default)]
    pub commit: String,
    /// A hash of the executable. Older builds did not record it.
    #[serde(default)]
    pub executable: String,
    /// The scenario's file.
    pub file: String,
    /// The arguments that run the scenario. Older builds did not record them: use [`Line::run_command`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command: Option<super::RunCommand>,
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
    /// The value of `--vary`, whose [name](Varied::name) the record has as its variant.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub varied: Option<Varied>,
    /// The guarantees of a run that did not break. Older builds did not record them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guarantees: Option<Guarantees>,
    /// The files, warnings and last lines of the programs, if the plan has any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub programs: Option<ProgramSummary>,
    /// Whether this line takes back the earlier results with its key, because their checkpoints were rejected.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_withdrawn: bool,
    /// The key of the installed files that the programs have read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub installed: Option<Key>,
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
    pub warnings: Vec<Warning>,
    /// The harm of a run that has failed, with its cause and its fix. Older builds did not record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub explanation: Option<Explanation>,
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
