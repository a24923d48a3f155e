//! Counts the runs of a sweep that have each warning.

use sim::RunWarning;
use sorted::{Map, Set};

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
    pub fn add(&mut self, seed: u64, warnings: &[RunWarning]) {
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
