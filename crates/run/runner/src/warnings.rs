//! Collects the warnings of one run or of many.

use std::collections::BTreeMap;

use outcome::{RunRecord, Warning};
use results::programs::Warnings;
use serde::{Deserialize, Serialize};
use sorted::{Map, Set};

use crate::Report;

/// The number of unchecked oracles and conditions that a short result names.
const MAX_NAMED: usize = 5;

/// The warnings of some runs from all sources, each once.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct AllWarnings {
    /// The first message of each signature.
    of_runs: BTreeMap<String, String>,
    of_programs: Warnings,
}

impl AllWarnings {
    /// The warnings of one run.
    pub fn of(report: &Report) -> AllWarnings {
        let mut of_runs: BTreeMap<_, _> =
            report.outcome.warnings.iter().map(|it| (it.signature.clone(), it.message.clone())).collect();
        of_runs.extend(describe_unchecked(&report.outcome.record).map(|text| ("unchecked".into(), text)));
        if report.same == Some(false) {
            of_runs.insert("differs".into(), "a second run differs from the first; `odradek check` shows where".into());
        }
        AllWarnings {
            of_runs,
            of_programs: report.programs.as_ref().map(|it| it.summary.warnings.clone()).unwrap_or_default(),
        }
    }

    /// Adds the warnings of other runs.
    pub fn merge(&mut self, other: &AllWarnings) {
        for (signature, message) in &other.of_runs {
            self.of_runs.entry(signature.clone()).or_insert_with(|| message.clone());
        }
        self.of_programs.merge(&other.of_programs);
    }

    /// Describes each warning, and says what to do.
    pub fn paragraphs(&self) -> Vec<String> {
        self.of_runs.values().cloned().chain(self.of_programs.paragraphs()).collect()
    }
}

/// Names the first checks that could not judge a run.
pub fn describe_unchecked(record: &RunRecord) -> Option<String> {
    let unchecked = &record.original.as_ref().filter(|it| !it.unchecked.is_empty())?.unchecked;
    let (named, others) = unchecked.split_at(unchecked.len().min(MAX_NAMED));
    let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
    Some(format!("{UNCHECKED}{}{more}", named.join(", ")))
}

/// The beginning of the line that lists the checks which could not judge.
pub const UNCHECKED: &str = "not checked on the original: ";

/// The warnings of some runs, by signature. The result does not depend on the order of the runs.
#[derive(Default, Debug)]
pub struct WarningCounts(Map<String, WarningGroup>);

#[derive(Debug)]
struct WarningGroup {
    runs: u64,
    /// The lowest seed with the warning, and its message.
    example: (u64, String),
}

impl WarningCounts {
    /// Adds the warnings of one run.
    pub fn add(&mut self, seed: u64, warnings: &[Warning]) {
        let mut counted = Set::new();
        for warning in warnings.iter().filter(|warning| counted.insert(warning.signature.as_str())) {
            let example = (seed, warning.message.clone());
            let new_group = || WarningGroup { runs: 0, example: example.clone() };
            let group = self.0.entry(warning.signature.clone()).or_insert_with(new_group);
            group.runs += 1;
            if example < group.example {
                group.example = example;
            }
        }
    }

    /// The number of runs with each signature.
    pub fn runs(&self) -> Map<String, u64> {
        self.0.iter().map(|(signature, group)| (signature.clone(), group.runs)).collect()
    }

    /// Describes each warning of a scenario that had `total` runs.
    pub fn lines(&self, scenario: &str, total: u64) -> Vec<String> {
        let line = |WarningGroup { runs, example: (seed, message) }: &WarningGroup| {
            format!("{runs} of {total} runs of {scenario}, such as seed {seed}: {message}")
        };
        self.0.values().map(line).collect()
    }
}
