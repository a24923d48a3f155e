//! Finds the scenarios of a merge whose results come from several versions of their file, or from several builds.
//!
//! The earlier results still count. A sweep of a file that was changed back stores nothing new, so the last results need
//! not be those of the current file.

use results::Key;
use results::sweep::Line;
use sorted::{Map, Set};

/// The versions of each scenario, by its name and by its command without the seed, which has the file and any `--set`.
#[derive(Default)]
pub struct Versions(Map<(String, String), ScenarioVersions>);

/// The scenario as in [`results::sweep::Extent::scenarios`], and the hash of the executable.
type Version = (Key, String);

struct ScenarioVersions {
    file: String,
    /// The signatures of each version's failures.
    failures: Map<Version, Set<String>>,
    last: Version,
}

impl Versions {
    /// Adds a run. Runs arrive in the order in which they were stored.
    pub fn add(&mut self, line: &Line) {
        let Some(&key) = line.position.and_then(|it| line.extent.scenarios.get(it.scenario)) else { return };
        let version = (key, line.executable.clone());
        let again = line.record.again.as_str();
        let again = line.guided.as_ref().and_then(|it| again.strip_suffix(it.option.as_str())).unwrap_or(again);
        let command = again.replacen(&format!(" --seed {}", line.record.seed), "", 1);
        let new = || ScenarioVersions { file: line.file.clone(), failures: Map::new(), last: version.clone() };
        let scenario = self.0.entry((line.name(), command)).or_insert_with(new);
        scenario.failures.entry(version.clone()).or_default().extend(line.signature());
        scenario.last = version;
    }

    /// Returns a warning for each scenario with several versions.
    pub fn warnings(&self) -> Vec<String> {
        let mixed = self.0.iter().filter(|(_, scenario)| scenario.failures.len() > 1);
        mixed.map(|((name, _), scenario)| scenario.describe(name)).collect()
    }
}

impl ScenarioVersions {
    fn describe(&self, name: &str) -> String {
        let ScenarioVersions { file, failures, last } = self;
        let earlier = failures.values().flat_map(|it| it.iter()).filter(|it| !failures[last].contains(*it));
        let earlier: Vec<&str> = earlier.map(String::as_str).collect::<Set<_>>().into_iter().collect();
        let earlier = match earlier.is_empty() {
            true => String::new(),
            false => format!(" Only an earlier version has the failure {}.", earlier.join(", ")),
        };
        format!(
            "the results of {name} come from {} versions of {file} or of Odradek, and all count.{earlier} \
             To judge the current version alone, sweep with a new --out.",
            failures.len()
        )
    }
}
